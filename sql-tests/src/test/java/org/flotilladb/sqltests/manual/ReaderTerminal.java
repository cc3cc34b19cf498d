package org.flotilladb.sqltests.manual;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.manual.ManualPage.Example;
import org.flotilladb.sqltests.processes.JavaProcess;

/** Runs the examples of the manual in Bash, and compares their output. Numbers, IDs and spaces may differ, and "..." stands for any text. */
final class ReaderTerminal implements AutoCloseable {
    private static final long LIMIT_MS = 120_000;
    private static final Pattern NUMBER_OR_ID = Pattern.compile("\\b[0-9a-f]{12,}\\b|\\d+([.,]\\d+)*");

    private final Path folder;
    private final Map<String, String> replacements = new LinkedHashMap<>();
    private final List<JavaProcess> servers = new ArrayList<>();
    private final List<String> differences = new ArrayList<>();

    ReaderTerminal(Path folder) throws IOException {
        this.folder = folder;
        String java = JavaProcess.command(JavaProcess.USUAL_OPTIONS, Main.class.getName(), List.of()).stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path script = Files.writeString(folder.resolve("flotilla"), "#!/bin/sh\nexec " + java + " \"$@\"\n");
        script.toFile().setExecutable(true);
    }

    /** Puts an address, path or time of this test where the manual has its own. */
    void replace(String inManual, String here) {
        replacements.put(inManual, here);
    }

    String local(String text) {
        for (Map.Entry<String, String> each : replacements.entrySet()) {
            text = text.replace(each.getKey(), each.getValue());
        }
        return text;
    }

    /** A different output does not end the test, so that one run shows all of them. */
    void run(Example example) {
        List<String> printed = outputOf(example);
        if (!shows(example, printed)) {
            differences.add(describe(example, printed));
        }
    }

    /** For an output that depends on work in the background. */
    void repeatUntilItShows(Example example) {
        await(example, () -> outputOf(example));
    }

    JavaProcess startServer(Example example) {
        JavaProcess server = start(example);
        servers.add(server);
        await(example, () -> lines(server));
        return server;
    }

    List<String> differences() {
        return differences;
    }

    private void await(Example example, Supplier<List<String>> output) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LIMIT_MS);
        for (List<String> printed = output.get(); !shows(example, printed); printed = output.get()) {
            assertFalse(Thread.interrupted());
            if (System.nanoTime() - deadlineNs > 0) {
                fail(describe(example, printed) + differences + servers);
            }
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
        }
    }

    private List<String> outputOf(Example example) {
        try (JavaProcess process = start(example)) {
            int code = process.waitFor(LIMIT_MS);
            assertFalse(code != 0 && example.output().isEmpty(), process::toString);
            return lines(process);
        }
    }

    private JavaProcess start(Example example) {
        System.out.println("$ " + example.command());
        try {
            return JavaProcess.start(folder, List.of("bash", "-c", "exec " + local(example.command())), line -> {});
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static List<String> lines(JavaProcess process) {
        return Stream.concat(process.output().stream(), process.errors().stream())
                .toList();
    }

    private boolean shows(Example example, List<String> printed) {
        Iterator<String> lines = printed.iterator();
        for (String expected : example.output()) {
            String pattern = Stream.of(comparable(local(expected)).split("\\.\\.\\.", -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining(".*"));
            do {
                if (!lines.hasNext()) {
                    return false;
                }
            } while (!comparable(lines.next()).matches(pattern));
        }
        return true;
    }

    /** The rule of a table is as wide as its values. */
    private static String comparable(String line) {
        return NUMBER_OR_ID.matcher(line).replaceAll("0").replaceAll("\\s", "").replaceAll("-+", "-");
    }

    private static String describe(Example example, List<String> printed) {
        return "\n$ " + example.command() + "\nshould print\n" + String.join("\n", example.output()) + "\nbut prints\n"
                + String.join("\n", printed) + "\n";
    }

    @Override
    public void close() {
        servers.forEach(JavaProcess::close);
    }
}
