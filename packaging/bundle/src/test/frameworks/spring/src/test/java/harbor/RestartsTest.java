package harbor;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;

/** Three processes of the application are their own cluster. Two clients send requests to them in turn, like a load balancer. */
class RestartsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final long PAUSE_MS = 200;

    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> reservations = new ArrayList<>();
    private final List<Instance> instances = new ArrayList<>();
    private final HikariDataSource pool = new HikariDataSource();
    private final JdbcTemplate sql = new JdbcTemplate(pool, true);

    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final List<Long> orders = new CopyOnWriteArrayList<>();
    private final List<Long> nightlyRuns = new CopyOnWriteArrayList<>();

    /** Spring Batch creates executions under SERIALIZABLE, so two starts at the same time may conflict in any database. */
    private final Lock batchStart = new ReentrantLock(true);

    private volatile boolean done;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    @Timeout(1500)
    void jobsRunOnceAndRequestsSucceedThroughRollingRestartAndKill() throws Exception {
        for (int i = 0; i < 3; i++) {
            instances.add(new Instance(i, "127.0.0.1:" + reservePort(), reservePort()));
        }
        for (Instance instance : instances) {
            instance.start();
        }
        instances.forEach(Instance::awaitReady);
        pool.setJdbcUrl("jdbc:flotilla://" + peers() + "/main");
        List<Future<?>> clients = List.of(client(this::order), client(this::runNightly));
        awaitProgress();
        for (Instance instance : instances) {
            terminateDuringRequest(instance);
            restart(instance);
        }
        restart(killDuringJobs());
        done = true;
        for (Future<?> client : clients) {
            client.get();
        }

        assertEquals(List.of(), failures);
        assertTrue(numbers("order").containsAll(orders), "an order is lost");
        eventually("each order is delivered", () -> sql.queryForList(
                "SELECT number FROM work WHERE kind = 'order' EXCEPT SELECT number FROM work WHERE kind LIKE '%delivery'").isEmpty());
        assertEquals(List.of(), sql.queryForList(
                "SELECT kind, number FROM work WHERE kind <> 'recovered delivery' GROUP BY kind, number HAVING COUNT(*) > 1"));
        assertEquals(nightlyRuns.stream().sorted().distinct().toList(), nightlyRuns);
        assertTrue(numbers("nightly").containsAll(nightlyRuns), "a run of the nightly job is lost");
        assertEquals(LongStream.rangeClosed(1, Harbor.CARGO_ITEMS).boxed().toList(), numbers("cargo"));
        System.out.println(sql.queryForList("SELECT kind, COUNT(*) AS count FROM work GROUP BY kind"));
    }

    @AfterEach
    void stopEverything() throws Exception {
        done = true;
        threads.shutdownNow();
        pool.close();
        for (Instance instance : instances) {
            instance.process.destroyForcibly().waitFor();
        }
        for (Socket reservation : reservations) {
            reservation.close();
        }
    }

    private void terminateDuringRequest(Instance instance) throws Exception {
        Future<Optional<String>> inFlight = threads.submit(() -> instance.post("/last/" + instance.number));
        eventually("the request has begun", () -> numbers("before shutdown").contains((long) instance.number));
        instance.running = false;
        instance.process.destroy();
        assertTrue(inFlight.get().isPresent(), () -> "the request in flight at SIGTERM has failed: " + failures);
        assertTrue(instance.process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS), "the process does not end");
        assertEquals(143, instance.process.exitValue());
    }

    /** Kills the instance that is in the middle of a job of Quartz and one of Spring Batch. The others complete both. */
    private Instance killDuringJobs() throws Exception {
        instances.get(0).post("/orders/" + Harbor.STUCK_ORDER);
        eventually("Quartz starts the job", () -> numbers("delivery").contains(Harbor.STUCK_ORDER));
        long pid = sql.queryForObject("SELECT process FROM work WHERE kind = 'delivery' AND number = ?", Long.class, Harbor.STUCK_ORDER);
        Instance victim = instances.stream().filter(each -> each.process.pid() == pid).findAny().orElseThrow();
        withBatchStart(() -> {
            threads.submit(() -> victim.post("/jobs/cargo"));
            eventually("half of the cargo is loaded", () -> numbers("cargo").size() == Harbor.CARGO_ITEMS / 2);
            return null;
        });
        victim.running = false;
        victim.process.destroyForcibly().waitFor();
        awaitProgress();
        Instance survivor = instances.get((victim.number + 1) % instances.size());
        assertEquals(Optional.of("COMPLETED"), withBatchStart(() -> survivor.post("/jobs/cargo/recover")), failures::toString);
        eventually("Quartz repeats the job", () -> numbers("recovered delivery").contains(Harbor.STUCK_ORDER));
        return victim;
    }

    private void restart(Instance instance) throws IOException {
        instance.start();
        instance.awaitReady();
        awaitProgress();
    }

    /** Waits until each library has worked as often as there are instances. */
    private void awaitProgress() {
        for (String kind : List.of("delivery", "nightly", "tide")) {
            int before = numbers(kind).size();
            eventually(kind + " continues", () -> numbers(kind).size() >= before + instances.size());
        }
    }

    private void order(Instance instance, long number) throws Exception {
        instance.post("/orders/" + number).ifPresent(answer -> orders.add(number));
    }

    private void runNightly(Instance instance, long ignored) throws Exception {
        withBatchStart(() -> instance.post("/jobs/nightly")).ifPresent(answer -> {
            if (answer.startsWith("COMPLETED ")) {
                nightlyRuns.add(Long.valueOf(answer.split(" ")[1]));
            } else {
                failures.add("instance " + instance.number + ", nightly job: " + answer);
            }
        });
    }

    private interface Request {
        void send(Instance instance, long number) throws Exception;
    }

    private Future<?> client(Request request) {
        return threads.submit(() -> {
            for (int number = 0; !done; number++) {
                Instance instance = instances.get(number % instances.size());
                if (instance.running) {
                    request.send(instance, number);
                }
                // Limits the load, so that a starting instance gets its share of two cores.
                Thread.sleep(PAUSE_MS);
            }
            return null;
        });
    }

    private <T> T withBatchStart(Callable<T> start) throws Exception {
        batchStart.lock();
        try {
            return start.call();
        } finally {
            batchStart.unlock();
        }
    }

    private void eventually(String what, Callable<Boolean> condition) {
        await(what + "; the logs are in " + directory).atMost(PATIENCE).pollInterval(Duration.ofMillis(PAUSE_MS))
                .failFast(() -> assertEquals(List.of(), failures, "the logs are in " + directory))
                .until(condition);
    }

    private List<Long> numbers(String kind) {
        return sql.queryForList("SELECT number FROM work WHERE kind = ? ORDER BY number", Long.class, kind);
    }

    private String peers() {
        return String.join(",", instances.stream().map(instance -> instance.address).toList());
    }

    /** A bound socket that does not listen keeps its port from other processes, and lets a server listen on it. */
    private int reservePort() throws IOException {
        Socket reservation = new Socket();
        reservations.add(reservation);
        reservation.setReuseAddress(true);
        reservation.bind(new InetSocketAddress("127.0.0.1", 0));
        return reservation.getLocalPort();
    }

    private final class Instance {
        final int number;
        final String address;
        final int httpPort;
        volatile Process process;

        /** From its first answer until it gets a signal. */
        volatile boolean running;

        Instance(int number, String address, int httpPort) {
            this.number = number;
            this.address = address;
            this.httpPort = httpPort;
        }

        void start() throws IOException {
            Path log = directory.resolve(number + ".log");
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                            "-Xmx300m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Harbor.class.getName(),
                            "--server.port=" + httpPort,
                            "--spring.datasource.url=jdbc:flotilla:node:" + directory.resolve("node-" + number)
                                    + ";LISTEN=" + address + ";PEERS=" + peers())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        }

        void awaitReady() {
            eventually("instance " + number + " answers", () -> {
                assertTrue(process.isAlive(), "instance " + number + " has ended; the logs are in " + directory);
                return post("/ready").isPresent();
            });
            running = true;
        }

        /** Returns the body of a success. An error status is always a failure, a lost connection only while the instance runs. */
        Optional<String> post(String path) throws InterruptedException {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + path))
                    .timeout(PATIENCE)
                    .POST(HttpRequest.BodyPublishers.noBody())
                    .build();
            try {
                HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
                if (response.statusCode() == 200) {
                    return Optional.of(response.body());
                }
                failures.add("instance " + number + ", " + path + ": " + response.body());
            } catch (IOException e) {
                if (running) {
                    failures.add("instance " + number + ", " + path + ": " + e);
                }
            }
            return Optional.empty();
        }
    }
}
