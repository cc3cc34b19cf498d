package org.flotilladb.sqltests.scripts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The steps of a script file. */
public record SqlScript(String name, List<Step> steps) {

    /** A directive or a statement. */
    public sealed interface Step permits Directive, SqlStep {
        /** The number of the last line, from 1. */
        int line();
    }

    /** A directive: a line that starts with {@code @}. */
    public record Directive(int line, String text) implements Step {}

    /**
     * A statement.
     *
     * @param runs the executions of a statement with parameters, otherwise empty
     * @param expected the lines with the expected result, which start with {@code >}
     */
    public record SqlStep(int line, String sql, List<ParameterRun> runs, List<String> expected) implements Step {}

    /** The parameters of one execution, and its expected result. */
    public record ParameterRun(String values, List<String> expected) {}

    public static SqlScript read(Path file, String name) throws IOException {
        return parse(name, Files.readAllLines(file));
    }

    /** Ignores comment lines and empty lines, also inside statements, like H2. */
    public static SqlScript parse(String name, List<String> lines) {
        List<Step> steps = new ArrayList<>();
        StringBuilder sql = new StringBuilder();
        List<String> expected = null;
        List<ParameterRun> runs = null;
        boolean inBraces = false;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith("--") || line.isBlank()) {
                continue;
            }
            line = line.trim();
            if (line.startsWith(">")) {
                if (expected == null || sql.length() > 0) {
                    throw new IllegalArgumentException(name + ":" + (i + 1) + " expects a result of no statement");
                }
                expected.add(line);
            } else if (inBraces) {
                if (line.startsWith("}")) {
                    inBraces = false;
                    expected = ((SqlStep) steps.get(steps.size() - 1)).expected();
                } else {
                    expected = new ArrayList<>();
                    runs.add(new ParameterRun(line, expected));
                }
            } else if (line.equals("{") && runs != null && runs.isEmpty() && sql.length() == 0) {
                inBraces = true;
            } else if (line.startsWith("@") && sql.length() == 0) {
                steps.add(new Directive(i + 1, line));
                expected = null;
            } else if (line.endsWith(";")) {
                sql.append(line, 0, line.length() - 1);
                expected = new ArrayList<>();
                runs = new ArrayList<>();
                steps.add(new SqlStep(i + 1, sql.toString(), runs, expected));
                sql.setLength(0);
            } else {
                sql.append(line).append('\n');
            }
        }
        if (sql.length() > 0) {
            throw new IllegalArgumentException(name + " ends in the middle of a statement");
        }
        return new SqlScript(name, steps);
    }
}
