package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applications with one URL, TLS and ephemeral directories run under the bank load. Each has a new loopback address.
 * The name server is a file for each process, which Java reads for each look-up.
 *
 * <p>{@code flotilla.megabytes} is the size of further rows, and
 * {@code flotilla.maxWaitMs} a limit for the longest write during an orderly end, which is otherwise only printed.
 */
abstract class BankDeployment {
    private static final String NAME = "bank.test";
    private static final int MEGABYTES = Integer.getInteger("flotilla.megabytes", 0);
    static final long MAX_WAIT_MS = Long.getLong("flotilla.maxWaitMs", Long.MAX_VALUE);
    private static final long TIMEOUT_MS = 600_000;

    /** A poll takes a tenth of a second, and the Placement Driver plans once a second. */
    private static final int IDLE_POLLS = 15;
    /** The first transfers of a process load its classes. */
    private static final int COLD_TRANSFERS = 3;

    /** More new processes on a busy machine miss the time limit of their TLS handshakes. */
    private static final int MAX_STARTING = 2;

    /**
     * Only the optimizing compiler uses the processor's instructions for TLS, which further rows need. If it compiled everything, ten of them would take
     * the processors that the instances share here.
     */
    private static final String COMPILER_DIRECTIVES = """
            [{match: ["com/sun/crypto/provider/*.*", "sun/security/provider/*.*"], c2: {Exclude: false}}, {match: "*.*", c2: {Exclude: true}}]
            """;

    @TempDir
    Path folder;

    private final int port = ReservedPorts.port();
    private final int httpPort = ReservedPorts.port();
    final List<Instance> running = new ArrayList<>();
    private final Set<Long> committed = ConcurrentHashMap.newKeySet();
    final List<String> failures = new CopyOnWriteArrayList<>();
    private final AtomicLong longestMs = new AtomicLong();
    private volatile boolean measures;
    private int started;

    /** Added to the URL and to the environment of the next instances. */
    String settings = "";

    Map<String, String> environment = Map.of();

    final class Instance {
        private final int number = ++started;
        private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
        private final AtomicLong transfers = new AtomicLong();
        JavaProcess process;

        String host() {
            return "127.0.26." + number;
        }

        Path hosts() {
            return folder.resolve("hosts" + number);
        }

        void start() throws IOException {
            String url = "jdbc:flotilla:node:data" + number + ";DISCOVER=" + NAME + ":" + port
                    + ";EXPECT=3;EPHEMERAL=TRUE;CERTS=certs/" + NAME + ";START_TIMEOUT_MS=" + TIMEOUT_MS
                    + ";OPERATION_TIMEOUT_MS=" + TIMEOUT_MS + settings;
            List<String> options = new ArrayList<>(JavaProcess.usualOptionsAnd(
                    "-Djdk.net.hosts.file=" + hosts(),
                    "-Dsun.net.inetaddr.ttl=1",
                    "-Dflotilla.http=" + host() + ":" + httpPort));
            if (MEGABYTES > 0) {
                options.addAll(List.of(
                        "-XX:TieredStopAtLevel=4",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:CompilerDirectivesFile=compiler.json",
                        "-XX:-DisplayVMOutput"));
            }
            process = JavaProcess.start(folder, command(options, BankInstance.class, url, "" + number), this::printed);
        }

        private void printed(String line) {
            String[] words = line.split(" ", 3);
            switch (words[0]) {
                case "committed" -> {
                    committed.add(Long.parseLong(words[1]));
                    if (transfers.incrementAndGet() > COLD_TRANSFERS && measures) {
                        longestMs.accumulateAndGet(Long.parseLong(words[2]), Math::max);
                    }
                }
                case "failed" -> failures.add(host() + " " + line);
                case "connected", "answer" ->
                    answers.add(line.substring(words[0].length()).strip());
                default -> System.out.println(host() + " " + line);
            }
        }

        String answer() throws InterruptedException {
            await(() -> !answers.isEmpty());
            return answers.take();
        }

        String ask(String sql) throws Exception {
            process.send(sql + "\n");
            return answer();
        }

        void awaitTransfers() {
            long before = transfers.get();
            await(() -> transfers.get() > before + COLD_TRANSFERS);
        }

        boolean isReady() {
            try {
                HttpURLConnection http = (HttpURLConnection) URI.create("http://" + host() + ":" + httpPort + "/ready")
                        .toURL()
                        .openConnection(java.net.Proxy.NO_PROXY);
                return http.getResponseCode() == 200;
            } catch (IOException e) {
                return false;
            }
        }

        void await(BooleanSupplier condition) {
            for (long leftMs = TIMEOUT_MS; !condition.getAsBoolean(); leftMs -= 100) {
                assertTrue(leftMs > 0 && process.isAlive(), () -> failures + " " + process);
                LockSupport.parkNanos(100_000_000);
            }
        }
    }

    List<String> command(List<String> javaOptions, Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>(environment.isEmpty() ? List.of() : List.of("env"));
        environment.forEach((name, value) -> command.add(name + "=" + value));
        command.addAll(JavaProcess.command(javaOptions, main.getName(), List.of(arguments)));
        return command;
    }

    void foundBank() throws Exception {
        new ClusterCertificates(folder.resolve("certs"), Clock.systemUTC())
                .issue(List.of(CertificateRequest.forNode(NAME)), 90, false);
        Files.writeString(folder.resolve("compiler.json"), COMPILER_DIRECTIVES);
        Instance first = launch(3).get(0);
        first.ask("CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT)");
        first.ask("CREATE TABLE transfers (id BIGINT PRIMARY KEY)");
        first.ask("INSERT INTO accounts SELECT x - 1, 0 FROM SYSTEM_RANGE(1, " + BankInstance.ACCOUNTS + ")");
        first.ask("CALL FLOTILLA_SPLIT('ACCOUNTS', 250, 500, 750)");
        first.ask("CREATE TABLE documents (id INT PRIMARY KEY, content VARBINARY)");
        for (int megabyte = 0; megabyte < MEGABYTES; megabyte += 4) {
            first.ask("INSERT INTO documents SELECT x, SECURE_RAND(16384) FROM SYSTEM_RANGE(%d, %d)"
                    .formatted(64 * megabyte, 64 * megabyte + 255));
        }
        putToWork(running);
    }

    @AfterEach
    void killAll() {
        running.forEach(instance -> instance.process.close());
    }

    /** All loopback addresses belong to each process, and it takes the first free one. So its own one comes first. */
    private void publishNames() throws IOException {
        for (Instance reader : running) {
            List<String> lines = Stream.concat(Stream.of(reader), running.stream())
                    .distinct()
                    .map(each -> each.host() + " " + NAME)
                    .toList();
            Files.move(Files.write(folder.resolve("hosts"), lines), reader.hosts(), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    List<Instance> launch(int count) throws Exception {
        List<Instance> added = Stream.generate(Instance::new).limit(count).toList();
        running.addAll(added);
        publishNames();
        for (Instance instance : added) {
            instance.start();
        }
        for (Instance instance : added) {
            instance.answer();
        }
        return added;
    }

    void putToWork(List<Instance> instances) throws IOException {
        for (Instance instance : instances) {
            instance.process.send("work\n");
        }
        instances.forEach(Instance::awaitTransfers);
        instances.forEach(instance -> instance.await(instance::isReady));
    }

    void add(int count) throws Exception {
        List<Instance> added = new ArrayList<>();
        while (added.size() < count) {
            added.addAll(launch(Math.min(MAX_STARTING, count - added.size())));
        }
        putToWork(added);
    }

    /** While ten processes on one machine copy their Regions, a write can wait a second for the processors without any end. */
    void awaitBalance() throws Exception {
        long deadlineNs = System.nanoTime() + TIMEOUT_MS * 1_000_000;
        for (int idlePolls = 0; idlePolls < IDLE_POLLS; ) {
            boolean isIdle = running.get(0)
                    .ask("SELECT COUNT(*) FROM FLOTILLA.OPERATORS WHERE RUNNING")
                    .equals("0");
            idlePolls = isIdle ? idlePolls + 1 : 0;
            assertTrue(System.nanoTime() - deadlineNs < 0, "the Regions still move");
        }
    }

    /** Sends SIGTERM to the oldest instances at the same time. */
    List<Instance> end(int count, boolean isMeasured) throws IOException {
        List<Instance> ending = List.copyOf(running.subList(0, count));
        long beganNs = System.nanoTime();
        measures = isMeasured;
        ending.forEach(instance -> instance.process.terminateAndKeepOutput());
        ending.forEach(instance -> instance.process.waitFor(TIMEOUT_MS));
        long tookMs = (System.nanoTime() - beganNs) / 1_000_000;
        running.removeAll(ending);
        publishNames();
        running.forEach(Instance::awaitTransfers);
        measures = false;
        System.out.printf(
                "%d ended in %d ms, %d remain; longest write so far: %d ms%n",
                count, tookMs, running.size(), longestMs.get());
        return ending;
    }

    void verify() throws Exception {
        running.get(0).await(running.get(0)::isReady);
        verifyCommits();
        assertEquals(List.of(), failures);
        assertTrue(longestMs.get() <= MAX_WAIT_MS, longestMs + " ms");
    }

    /** Accepts failed and slow transfers, which a busy machine can cause, and an instance that is not ready while another is down. */
    void verifyCommits() throws Exception {
        Instance any = running.get(0);
        List<Long> acknowledged = List.copyOf(committed);
        Set<Long> stored = Stream.of(
                        any.ask("SELECT LISTAGG(id) FROM transfers").split(","))
                .map(Long::valueOf)
                .collect(Collectors.toSet());
        assertEquals(
                List.of(),
                acknowledged.stream().filter(id -> !stored.contains(id)).toList());
        assertEquals("0", any.ask("SELECT SUM(balance) FROM accounts"));
        assertEquals("0", any.ask("SELECT SUM(ABS(balance)) - 2 * (SELECT COUNT(*) FROM transfers) FROM accounts"));
        assertEquals("" + 256 * ((MEGABYTES + 3) / 4), any.ask("SELECT COUNT(*) FROM documents"));
        System.out.println(acknowledged.size() + " acknowledged transfers are stored");
    }
}
