package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.await;
import static org.flotilladb.sqltests.life.Patience.require;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;

/** The platform of the application. It starts and ends instances, and keeps their common name in a hosts file. Thread-safe. */
final class Fleet {
    static final String NAME = "shop.test";
    static final int PORT = 7411;
    static final int SIZE = 3;

    private static final int MAX_STARTS = 3;
    private static final long END_MS = 360_000;

    /** Only the optimizing compiler uses the processor's instructions for TLS. All its other work would take the shared processors. */
    private static final String COMPILER_DIRECTIVES = """
            [{match: ["com/sun/crypto/provider/*.*", "sun/security/provider/*.*"], c2: {Exclude: false}}, {match: "*.*", c2: {Exclude: true}}]
            """;

    /**
     * What is deployed.
     *
     * @param settings of the URL
     * @param version the number of its last migration
     */
    record Release(String classPath, String settings, int version) {}

    private final Path folder;
    private final Map<String, String> environment;
    private final Ledger ledger;
    private final Consumer<String> narrator;
    private final List<Instance> instances = new CopyOnWriteArrayList<>();
    private final AtomicInteger machines = new AtomicInteger();
    private final AtomicInteger starts = new AtomicInteger();
    private volatile Release release;
    private volatile long signalledNs;

    final class Instance {
        final Machine machine = new Machine(folder, machines.incrementAndGet());

        /** One event at a time may start, end or harm an instance. */
        private final AtomicBoolean isTaken = new AtomicBoolean(true);

        private final AtomicInteger orders = new AtomicInteger();
        private volatile boolean hasStarted;
        private volatile JavaProcess process;
        private volatile Release running;
        private int failedStarts;

        Instance() throws IOException, InterruptedException {}

        private void start() throws IOException {
            int start = starts.incrementAndGet();
            running = release;
            hasStarted = false;
            List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", machine.toString(), "env"));
            environment.forEach((name, value) -> command.add(name + "=" + value));
            command.addAll(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx384m",
                    "-XX:+UseSerialGC",
                    "-XX:+UnlockDiagnosticVMOptions",
                    "-XX:-BytecodeVerificationRemote",
                    "-XX:CompilerDirectivesFile=compiler.json",
                    "-XX:-DisplayVMOutput",
                    "-Djdk.net.hosts.file=hosts",
                    "-Dsun.net.inetaddr.ttl=1",
                    "-cp",
                    running.classPath,
                    "shop.Shop",
                    "--shop.start=" + start,
                    "--logging.file.name=" + machine + ".log",
                    "--spring.flyway.locations=classpath:db/migration,filesystem:migrations",
                    "--spring.flyway.target=" + running.version,
                    "--spring.datasource.url=jdbc:flotilla:node:"
                            + machine.disk().resolve("data") + ";DISCOVER=" + NAME + ":"
                            + PORT + ";EXPECT=" + SIZE + ";EPHEMERAL=TRUE;CERTS=certs/" + NAME + ";HTTP=0.0.0.0:"
                            + Machine.HTTP_PORT + ";SERVE_SESSIONS=TRUE;START_TIMEOUT_MS=300000" + running.settings));
            process = JavaProcess.start(folder, command, line -> {
                hasStarted |= line.equals("started");
                orders.addAndGet(line.startsWith("ordered ") ? 1 : 0);
                ledger.heard(machine.toString(), line);
            });
        }

        /** Like a platform, it starts a process again that has failed at its start. */
        private boolean checkStart() throws IOException {
            if (!process.isAlive() && !hasStarted) {
                require(++failedStarts < MAX_STARTS, machine + " does not start: see its log" + process.errors());
                narrator.accept(machine + " has failed at its start, and starts again");
                start();
            }
            return hasStarted;
        }

        void signal(String name) {
            process.signal(name);
        }

        /** As for a container that the platform restarts, the directory stays. */
        void killAndRestart() throws Exception {
            process.kill();
            start();
            awaitStart(List.of(this));
        }

        void giveBack() {
            isTaken.set(false);
        }

        @Override
        public String toString() {
            return machine.toString();
        }
    }

    Fleet(Path folder, Map<String, String> environment, Ledger ledger, Consumer<String> narrator) throws IOException {
        this.folder = folder;
        this.environment = environment;
        this.ledger = ledger;
        this.narrator = narrator;
        Files.writeString(folder.resolve("compiler.json"), COMPILER_DIRECTIVES);
    }

    Release release() {
        return release;
    }

    /** For the instances that start from now on. */
    void use(Release next) {
        release = next;
    }

    private synchronized void publishName() throws IOException {
        List<String> lines = instances.stream()
                .map(each -> each.machine.address() + " " + NAME)
                .toList();
        Files.move(
                Files.write(folder.resolve("hosts.new"), lines),
                folder.resolve("hosts"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    void add(int count) throws Exception {
        List<Instance> added = new ArrayList<>();
        while (added.size() < count) {
            added.add(new Instance());
        }
        instances.addAll(added);
        publishName();
        narrator.accept(added + " start with release " + release.version);
        for (Instance instance : added) {
            instance.start();
        }
        awaitStart(added);
        added.forEach(Instance::giveBack);
    }

    /** Watches all at once, because founders wait for one another. */
    private static void awaitStart(List<Instance> starting) throws Exception {
        await(() -> "the start of " + starting, () -> {
            boolean haveStarted = true;
            for (Instance instance : starting) {
                haveStarted &= instance.checkStart();
            }
            return haveStarted;
        });
    }

    /** Takes a running instance that no other event uses. */
    Instance take(int choice) {
        List<Instance> all = List.copyOf(instances);
        for (int i = 0; i < all.size(); i++) {
            Instance instance = all.get((choice + i) % all.size());
            if (instance.isTaken.compareAndSet(false, true)) {
                return instance;
            }
        }
        throw new IllegalStateException("all instances are in use");
    }

    List<Instance> takeAll() {
        instances.forEach(instance -> instance.isTaken.set(true));
        return List.copyOf(instances);
    }

    /** Sends the signal to all at once, and removes their machines when they have ended. */
    void end(List<Instance> ending, String signal) throws Exception {
        narrator.accept(ending + " get SIG" + signal);
        ending.forEach(instance -> instance.signal(signal));
        signalledNs = System.nanoTime();
        ending.forEach(instance -> instance.process.waitFor(END_MS));
        instances.removeAll(ending);
        publishName();
        for (Instance instance : ending) {
            instance.machine.destroy();
        }
    }

    /** Copies the disks of all instances at one moment, as a platform does. */
    void snapshotVolumes() throws Exception {
        instances.forEach(each -> each.signal("STOP"));
        for (Instance each : instances) {
            Machine.run("cp -a \"$1/data\" \"$1.snapshot\"", each.machine.disk());
        }
        instances.forEach(each -> each.signal("CONT"));
    }

    void restartFromSnapshots() throws Exception {
        signalledNs = System.nanoTime();
        instances.forEach(each -> each.process.kill());
        for (Instance each : instances) {
            Machine.run("rm -r \"$1/data\" && mv \"$1.snapshot\" \"$1/data\"", each.machine.disk());
            each.start();
        }
        awaitStart(instances);
    }

    /** Runs the command line as the administrator. Returns its exit code and its output. */
    String flotilla(String... arguments) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder builder = new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=hosts",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName());
        builder.command().addAll(List.of(arguments));
        builder.command().addAll(List.of("--user", "SA", "--password", Story.PASSWORD));
        builder.environment().putAll(environment);
        Process process =
                builder.directory(folder.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return process.waitFor() + " " + output.strip();
    }

    /** When instances have last got a signal to end. */
    long signalledNs() {
        return signalledNs;
    }

    /** Replaces the instances of other releases one by one, as docs/deployment.md describes it. */
    void rollOut(Release next) throws Exception {
        use(next);
        for (Instance old : instances) {
            if (old.running.equals(next) || !instances.contains(old)) {
                continue;
            }
            add(1);
            awaitReady();
            await(
                    () -> "the end of a fault at " + old,
                    () -> !instances.contains(old) || old.isTaken.compareAndSet(false, true));
            if (instances.contains(old)) {
                end(List.of(old), "TERM");
            }
        }
    }

    /** A fault during a rollout may have replaced an instance that the rollout has replaced, too. */
    void shrink() throws Exception {
        while (instances.size() > SIZE) {
            awaitReady();
            end(List.of(take(0)), "TERM");
        }
    }

    void awaitReady() throws Exception {
        await(
                () -> "readiness: "
                        + instances.stream()
                                .map(each -> each + " " + each.machine.probe("/ready"))
                                .toList(),
                () -> instances.stream()
                        .allMatch(each -> each.machine.probe("/ready").isEmpty()));
    }

    void awaitOrdersOfAll() throws Exception {
        for (Instance instance : instances) {
            int before = instance.orders.get();
            await(() -> "an order at " + instance, () -> {
                require(instance.process.isAlive(), instance + " has ended by itself" + instance.process.errors());
                return instance.orders.get() > before;
            });
        }
    }

    /** Leaves the stacks of all instances beside their logs. */
    void dumpThreads() throws IOException, InterruptedException {
        for (Instance instance : instances) {
            Machine.run(
                    "timeout 20 \"$1/bin/jstack\" $2 >\"$3\" 2>&1 || true",
                    System.getProperty("java.home"),
                    instance.process.pid(),
                    folder.resolve(instance + ".threads"));
        }
    }
}
