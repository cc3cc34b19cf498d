package org.flotilladb.sqltests.processes;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A child JVM with the class path of this JVM. All running children are killed when this JVM ends. Safe for use by many
 * threads.
 */
public final class JavaProcess implements AutoCloseable {

    /** The default options of a JVM. */
    public static final List<String> USUAL_OPTIONS = Stream.concat(
                    Stream.of("-Xmx512m", "-XX:+UseSerialGC", "-ea:org.flotilladb..."),
                    // The compilers and verifiers of several new processes would take most of a short test.
                    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                            .filter(option -> option.matches(
                                    "-XX:(TieredStopAtLevel|.UnlockDiagnostic|.BytecodeVerification).*")))
            .toList();

    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();
    private static final int KEPT_LINES = 10_000;

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(Process::destroyForcibly)));
    }

    private final Process process;
    private final Output out;
    private final Output err;

    private JavaProcess(Process process, Consumer<String> onOutputLine) {
        this.process = process;
        this.out = new Output(process.inputReader(StandardCharsets.UTF_8), onOutputLine);
        this.err = new Output(process.errorReader(StandardCharsets.UTF_8), line -> {});
    }

    /** Returns the default options and further ones, which take precedence. */
    public static List<String> usualOptionsAnd(String... more) {
        return Stream.concat(USUAL_OPTIONS.stream(), Stream.of(more)).toList();
    }

    /** Starts {@code mainClass} in {@code directory}. */
    public static JavaProcess start(Path directory, String mainClass, List<String> arguments) throws IOException {
        return start(directory, USUAL_OPTIONS, mainClass, arguments, line -> {});
    }

    /** @param onOutputLine receives each line of standard output, on another thread */
    public static JavaProcess start(
            Path directory,
            List<String> javaOptions,
            String mainClass,
            List<String> arguments,
            Consumer<String> onOutputLine)
            throws IOException {
        return start(directory, command(javaOptions, mainClass, arguments), onOutputLine);
    }

    /** Starts any command. Its output must be UTF-8. */
    public static JavaProcess start(Path directory, List<String> command, Consumer<String> onOutputLine)
            throws IOException {
        Process process =
                new ProcessBuilder(command).directory(directory.toFile()).start();
        RUNNING.add(process);
        process.onExit().thenAccept(RUNNING::remove);
        return new JavaProcess(process, onOutputLine);
    }

    /** Returns the command that starts a JVM with the class path and the number of processors of this JVM. */
    public static List<String> command(List<String> javaOptions, String mainClass, List<String> arguments) {
        List<String> command = java(javaOptions);
        command.addAll(SharedClasses.options());
        command.add(mainClass);
        command.addAll(arguments);
        return command;
    }

    /** Returns a command with another class path. It has no {@link SharedClasses}, which Java would prefer to the classes of that path. */
    public static List<String> commandOn(String classPath, String mainClass, List<String> arguments) {
        List<String> command = java(USUAL_OPTIONS);
        command.addAll(List.of("-cp", classPath, mainClass));
        command.addAll(arguments);
        return command;
    }

    /** Returns the beginning of a command, up to its class path. */
    static List<String> java(List<String> javaOptions) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // The script sets the same option, because RocksDB and Netty load native code.
        command.add("--enable-native-access=ALL-UNNAMED");
        // Nodes choose other code on larger machines. This comes first, so that a test can still set its own count.
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.startsWith("-XX:ActiveProcessorCount="))
                .forEach(command::add);
        command.addAll(javaOptions);
        return command;
    }

    /** Returns the class path of this JVM with absolute paths. */
    public static String classPath() {
        List<String> entries = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            // Maven names the classes of a module even if it has none.
            if (Files.exists(Path.of(entry))) {
                entries.add(Path.of(entry).toAbsolutePath().toString());
            }
        }
        return String.join(File.pathSeparator, entries);
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Sends SIGKILL and waits for the end of the process. */
    public void kill() {
        sendKill();
        waitFor(30_000);
    }

    /** Sends SIGKILL. */
    void sendKill() {
        process.destroyForcibly();
    }

    /** Sends SIGTERM. */
    public void terminate() {
        process.destroy();
    }

    /** Sends SIGTERM. Unlike {@link #terminate}, it leaves the streams open for the last lines of the process. */
    public void terminateAndKeepOutput() {
        process.toHandle().destroy();
    }

    /** Sends a signal by its name in the command {@code kill}. */
    public void signal(String name) {
        try {
            int code = new ProcessBuilder("kill", "-" + name, String.valueOf(pid()))
                    .start()
                    .waitFor();
            if (code != 0) {
                throw new IllegalStateException("process " + pid() + " does not take the signal " + name + this);
            }
        } catch (IOException e) {
            throw new IllegalStateException("there is no command kill", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Waits for the end of the process and of its output, and returns the exit code. */
    public int waitFor(long timeoutMs) {
        try {
            if (!process.waitFor(timeoutMs, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("process " + pid() + " still runs after " + timeoutMs + " ms" + this);
            }
            out.join(timeoutMs);
            err.join(timeoutMs);
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Writes to the standard input of the process. */
    public void send(String text) throws IOException {
        Writer in = new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8);
        in.write(text);
        in.flush();
    }

    /** Closes the standard input of the process. */
    public void endInput() throws IOException {
        process.getOutputStream().close();
    }

    /** Waits for a line of standard output and returns it. */
    public String awaitOutput(Predicate<String> wanted, long timeoutMs) throws InterruptedException {
        return out.await(wanted, timeoutMs, this);
    }

    /** Returns the last lines of standard output. */
    public List<String> output() {
        return out.lines();
    }

    /** Returns the last lines of standard error. */
    public List<String> errors() {
        return err.lines();
    }

    @Override
    public String toString() {
        return "\n  command: " + process.info().commandLine().orElse("?") + "\n  output: "
                + String.join("\n    ", output()) + "\n  errors: " + String.join("\n    ", errors());
    }

    @Override
    public void close() {
        kill();
    }

    /** Reads an output stream to its end and keeps the last lines. */
    private static final class Output {
        private final List<String> lines = new ArrayList<>();
        private final Thread reader;
        private boolean ended;

        Output(BufferedReader in, Consumer<String> onLine) {
            reader = new Thread(() -> read(in, onLine), "process output");
            reader.setDaemon(true);
            reader.start();
        }

        private void read(BufferedReader in, Consumer<String> onLine) {
            try (in) {
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    onLine.accept(line);
                    add(line);
                }
            } catch (IOException e) {
                add("(reading ended: " + e.getMessage() + ")");
            } finally {
                end();
            }
        }

        private synchronized void add(String line) {
            if (lines.size() >= KEPT_LINES) {
                lines.subList(0, KEPT_LINES / 2).clear();
            }
            lines.add(line);
            notifyAll();
        }

        private synchronized void end() {
            ended = true;
            notifyAll();
        }

        synchronized List<String> lines() {
            return List.copyOf(lines);
        }

        void join(long timeoutMs) throws InterruptedException {
            reader.join(timeoutMs);
        }

        synchronized String await(Predicate<String> wanted, long timeoutMs, JavaProcess process)
                throws InterruptedException {
            long deadlineNs = System.nanoTime() + timeoutMs * 1_000_000;
            int seen = 0;
            while (true) {
                // Lines are rarely dropped. In that case the remaining lines are searched again.
                seen = Math.min(seen, lines.size());
                for (; seen < lines.size(); seen++) {
                    if (wanted.test(lines.get(seen))) {
                        return lines.get(seen);
                    }
                }
                long leftMs = (deadlineNs - System.nanoTime()) / 1_000_000;
                if (ended || leftMs <= 0) {
                    throw new IllegalStateException("the expected line was not printed" + process);
                }
                wait(leftMs);
            }
        }
    }
}
