package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The differences that a judge has found. It reports the shortest ones, which are the easiest to understand. */
final class Verdicts {
    private static final int MAX_DIFFERENCES = 200;
    private static final int REPORTED = Integer.getInteger("flotilla.differences", 3);

    private record Difference(String question, String report) {}

    private final List<Difference> differences = new ArrayList<>();
    private int statements;
    private int errors;

    void compare(long seed, JudgedDatabase db, List<String> script, List<String> right, List<String> found) {
        if (!right.equals(found) && !List.of(right, found).contains(JudgedDatabase.NO_ANSWER)) {
            differences.add(new Difference(
                    script.toString(),
                    "seed " + seed + " lacks " + without(right, found) + ", and has " + without(found, right) + ":\n"
                            + db.describe(script)));
        }
    }

    private static List<String> without(List<String> rows, List<String> others) {
        List<String> rest = new ArrayList<>(rows);
        others.forEach(rest::remove);
        return rest.subList(0, Math.min(5, rest.size()));
    }

    void count(JudgedDatabase db) {
        statements += db.statements;
        errors += db.errors;
    }

    boolean needMore(int wantedStatements) {
        return statements < wantedStatements && differences.size() < MAX_DIFFERENCES;
    }

    void assertNoDifference() {
        String summary = statements + " statements, " + errors + " errors, " + differences.size() + " differences";
        System.out.println(summary);
        differences.sort(Comparator.comparingInt(each -> each.question.length()));
        List<String> reports =
                differences.stream().limit(REPORTED).map(Difference::report).toList();
        assertTrue(reports.isEmpty(), () -> summary + "\n" + String.join("\n\n", reports));
        assertTrue(errors < statements / 50, summary);
    }
}
