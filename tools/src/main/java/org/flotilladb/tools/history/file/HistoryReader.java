package org.flotilladb.tools.history.file;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;
import org.flotilladb.tools.history.WorkloadKind;

/** Reads the files of {@link HistoryWriter}. An error message names the number of the invalid line. */
public final class HistoryReader {

    private final List<ClientOperation> operations = new ArrayList<>();
    private final Map<Long, Invocation> open = new LinkedHashMap<>();
    private Map<String, Object> line;

    private record Invocation(int process, long ns, List<HistoryStep> plan) {}

    private HistoryReader() {}

    public static ClientHistory read(Path file) throws IOException {
        try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            return read(in);
        }
    }

    /** Reads to the end, and does not close the reader. */
    public static ClientHistory read(BufferedReader in) throws IOException {
        return new HistoryReader().readAll(in);
    }

    private ClientHistory readAll(BufferedReader in) throws IOException {
        int number = 1;
        String text = in.readLine();
        Map<String, Object> header;
        try {
            line = JsonText.object(text == null ? "" : text);
            header = line;
            checkFormat();
            WorkloadKind workload = constant(WorkloadKind.values(), text("workload"), "workload");
            ConsistencyLevel level = constant(ConsistencyLevel.values(), text("level"), "isolation level");
            Map<String, Integer> parameters = parameters(header);
            for (text = in.readLine(); text != null; text = in.readLine()) {
                number++;
                line = JsonText.object(text);
                readLine();
            }
            open.forEach((id, each) -> operations.add(new ClientOperation(
                    toInt(id), each.process, each.ns, ClientOperation.NEVER, OperationOutcome.UNKNOWN, each.plan, "")));
            return new ClientHistory(workload, level, parameters, operations);
        } catch (HistoryFormatException | IllegalArgumentException e) {
            throw new HistoryFormatException("line " + number + " is not of a history: " + e.getMessage());
        }
    }

    private void checkFormat() {
        if (!(line.get("flotilla-history") instanceof Long format)) {
            throw new HistoryFormatException("the first line has no \"flotilla-history\"");
        }
        if (format != HistoryWriter.FORMAT) {
            throw new HistoryFormatException(
                    "it has format " + format + ", but this release reads format " + HistoryWriter.FORMAT);
        }
    }

    private static Map<String, Integer> parameters(Map<String, Object> header) {
        Map<String, Integer> parameters = new TreeMap<>();
        if (header.get("parameters") instanceof Map<?, ?> map) {
            map.forEach((name, value) -> parameters.put(String.valueOf(name), toInt(value)));
        }
        return parameters;
    }

    private void readLine() {
        if (line.get("invoked") instanceof Long id) {
            Invocation before = open.put(id, new Invocation(toInt(line.get("process")), number("ns"), steps()));
            if (before != null) {
                throw new HistoryFormatException("operation " + id + " is invoked twice");
            }
        } else if (line.get("completed") instanceof Long id) {
            Invocation invocation = open.remove(id);
            if (invocation == null) {
                throw new HistoryFormatException("operation " + id + " is completed, but was not invoked");
            }
            operations.add(new ClientOperation(
                    toInt(id),
                    invocation.process,
                    invocation.ns,
                    number("ns"),
                    constant(OperationOutcome.values(), text("outcome"), "outcome"),
                    steps(),
                    line.get("error") instanceof String error ? error : ""));
        } else {
            throw new HistoryFormatException("it has neither \"invoked\" nor \"completed\"");
        }
    }

    private List<HistoryStep> steps() {
        if (!(line.get("steps") instanceof List<?> list)) {
            throw new HistoryFormatException("it has no \"steps\"");
        }
        List<HistoryStep> steps = new ArrayList<>(list.size());
        for (Object each : list) {
            steps.add(step(each));
        }
        return steps;
    }

    private static HistoryStep step(Object given) {
        if (given instanceof List<?> parts && parts.size() == 3) {
            HistoryStep.Kind kind = constant(HistoryStep.Kind.values(), String.valueOf(parts.get(0)), "step");
            return new HistoryStep(kind, toInt(parts.get(1)), values(parts.get(2)));
        }
        throw new HistoryFormatException("a step is not [kind, key, values]");
    }

    private static int[] values(Object given) {
        if (given == null) {
            return null;
        }
        if (given instanceof List<?> list) {
            int[] values = new int[list.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = toInt(list.get(i));
            }
            return values;
        }
        throw new HistoryFormatException("the values of a step are not an array");
    }

    private String text(String name) {
        return line.get(name) instanceof String text ? text : "";
    }

    private long number(String name) {
        if (line.get(name) instanceof Long number) {
            return number;
        }
        throw new HistoryFormatException("it has no number \"" + name + "\"");
    }

    private static int toInt(Object value) {
        if (value instanceof Long number && number == number.intValue()) {
            return number.intValue();
        }
        throw new HistoryFormatException(value + " is not a 32-bit integer");
    }

    private static <E extends Enum<E>> E constant(E[] constants, String name, String what) {
        String wanted = name.toUpperCase(Locale.ROOT).replace('-', '_');
        return Arrays.stream(constants)
                .filter(each -> each.name().equals(wanted))
                .findAny()
                .orElseThrow(() -> new HistoryFormatException("there is no " + what + " '" + name + "'"));
    }
}
