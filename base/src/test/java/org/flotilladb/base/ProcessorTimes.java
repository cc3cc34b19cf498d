package org.flotilladb.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Appends the processor time of each test class to the file that the environment variable FLOTILLA_TEST_TIMES names, for
 * {@code .ci/budget}. The time includes the processes that the class has started. Classes that run concurrently share it. Needs Linux.
 */
public final class ProcessorTimes implements TestExecutionListener {
    private static final Path STAT = Path.of("/proc/self/stat");
    private static final double TICKS_IN_SECOND = 100;

    /** A test may run others, which count for itself. */
    private static final AtomicBoolean IS_LISTENING = new AtomicBoolean();

    private final Map<String, Double> running = new HashMap<>();
    private Path file;
    private double countedSeconds;

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        String name = System.getenv("FLOTILLA_TEST_TIMES");
        file = name != null && Files.exists(STAT) && IS_LISTENING.compareAndSet(false, true) ? Path.of(name) : null;
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        if (file != null) {
            IS_LISTENING.set(false);
        }
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (isOuterClass(test)) {
            distribute();
            running.put(test.getLegacyReportingName(), 0.0);
        }
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (isOuterClass(test)) {
            distribute();
            String name = test.getLegacyReportingName();
            String line = String.format(
                    Locale.ROOT,
                    "%.2f %s %s%n",
                    running.remove(name),
                    Path.of("").toAbsolutePath().getFileName(),
                    name.substring(name.lastIndexOf('.') + 1));
            try {
                Files.writeString(file, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private boolean isOuterClass(TestIdentifier test) {
        String type = test.getUniqueIdObject().getLastSegment().getType();
        return file != null && (type.equals("class") || type.equals("class-template"));
    }

    private void distribute() {
        double seconds = usedSeconds();
        running.replaceAll((name, before) -> before + (seconds - countedSeconds) / running.size());
        countedSeconds = seconds;
    }

    private static double usedSeconds() {
        try {
            String stat = Files.readString(STAT);
            // After the name of the program: its own time in user mode and in the kernel, and that of its ended
            // children.
            return Arrays.stream(stat.substring(stat.lastIndexOf(')') + 2).split(" "), 11, 15)
                            .mapToLong(Long::parseLong)
                            .sum()
                    / TICKS_IN_SECOND;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
