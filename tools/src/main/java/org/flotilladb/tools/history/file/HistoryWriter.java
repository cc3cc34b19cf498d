package org.flotilladb.tools.history.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.WorkloadKind;

/**
 * Writes a history while it happens. The first line has the workload and its parameters. Each operation then has one line when it is
 * invoked, with its planned steps, and one when it is completed, with its results. The outcome of an operation without a second line is
 * unknown. Safe for use by many threads. Nothing is synced: after a crash of the machine, lines may be missing.
 */
public final class HistoryWriter implements AutoCloseable {

    static final int FORMAT = 1;

    private final Writer out;

    public HistoryWriter(Writer out, WorkloadKind workload, ConsistencyLevel level, Map<String, Integer> parameters) {
        this.out = out;
        StringBuilder line = new StringBuilder(
                "{\"flotilla-history\":" + FORMAT + ",\"workload\":" + JsonText.quoted(workload.label()) + ",\"level\":"
                        + JsonText.quoted(level.label()) + ",\"parameters\":{");
        String comma = "";
        for (Map.Entry<String, Integer> each : new TreeMap<>(parameters).entrySet()) {
            line.append(comma)
                    .append(JsonText.quoted(each.getKey()))
                    .append(':')
                    .append(each.getValue());
            comma = ",";
        }
        write(line.append("}}"));
    }

    /** Creates the file, or replaces it. */
    public static HistoryWriter create(
            Path file, WorkloadKind workload, ConsistencyLevel level, Map<String, Integer> parameters)
            throws IOException {
        return new HistoryWriter(Files.newBufferedWriter(file, StandardCharsets.UTF_8), workload, level, parameters);
    }

    /** Writes a complete history. */
    public static void write(Path file, ClientHistory history) throws IOException {
        try (HistoryWriter writer = create(file, history.workload(), history.level(), history.parameters())) {
            for (ClientOperation each : history.operations()) {
                writer.invoked(each.id(), each.process(), each.invokedNs(), each.steps());
                if (each.completedNs() != ClientOperation.NEVER) {
                    writer.completed(each);
                }
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    public void invoked(int id, int process, long invokedNs, List<HistoryStep> plan) {
        StringBuilder line =
                new StringBuilder("{\"invoked\":" + id + ",\"process\":" + process + ",\"ns\":" + invokedNs);
        write(steps(line, plan).append('}'));
    }

    public void completed(ClientOperation operation) {
        StringBuilder line = new StringBuilder("{\"completed\":" + operation.id() + ",\"ns\":" + operation.completedNs()
                + ",\"outcome\":" + JsonText.quoted(operation.outcome().name().toLowerCase(java.util.Locale.ROOT)));
        if (!operation.error().isEmpty()) {
            line.append(",\"error\":").append(JsonText.quoted(operation.error()));
        }
        write(steps(line, operation.steps()).append('}'));
    }

    private static StringBuilder steps(StringBuilder line, List<HistoryStep> steps) {
        line.append(",\"steps\":[");
        String comma = "";
        for (HistoryStep step : steps) {
            line.append(comma)
                    .append("[\"")
                    .append(step.kind().label())
                    .append("\",")
                    .append(step.key());
            comma = ",";
            if (step.values() == null) {
                line.append(",null");
            } else {
                line.append(",[");
                for (int i = 0; i < step.values().length; i++) {
                    line.append(i == 0 ? "" : ",").append(step.values()[i]);
                }
                line.append(']');
            }
            line.append(']');
        }
        return line.append(']');
    }

    private void write(StringBuilder line) {
        line.append('\n');
        try {
            synchronized (out) {
                out.append(line);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        synchronized (out) {
            out.close();
        }
    }
}
