package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.postgres.TestPort.rows;
import static org.flotilladb.postgres.TestPort.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.flotilladb.postgres.sql.TypedSql;
import org.h2.api.ErrorCode;
import org.junit.jupiter.api.Test;

/**
 * A statement that PostgreSQL accepts has its result at the port, or fails. With the variable FLOTILLA_POSTGRES_URL a server is the
 * judge. Without it, the checksums of its results are. {@code -Dflotilla.record=true} writes them again after a change of the grammar.
 */
class PortComparisonTest {
    private static final String JUDGE = System.getenv("FLOTILLA_POSTGRES_URL");
    private static final int RECORDED = 1200;
    private static final String REJECTED = "-";

    private static final List<String> MODES = List.of("", ";MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE");
    private static final List<String> ZONES =
            List.of("UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "America/Santiago");

    private static List<PortAnswers.Case> cases(long seed, int statements) throws IOException {
        Random random = new Random(seed);
        PortGrammar grammar = new PortGrammar(random);
        List<PortAnswers.Case> cases = new ArrayList<>();
        for (int count = 0;
                count < statements;
                count += cases.getLast().statements().size()) {
            int choice = random.nextInt(100);
            String kind = choice < 78
                    ? "query"
                    : choice < 83 ? "ordered" : choice < 88 ? "approximate" : choice < 98 ? "change" : "step";
            cases.add(new PortAnswers.Case(
                    kind,
                    ZONES.get(random.nextInt(ZONES.size())),
                    random.nextInt(PortAnswers.PROTOCOLS.size()),
                    Stream.generate(() -> grammar.next(kind))
                            .limit(kind.equals("step") ? 10 : 1)
                            .toList()));
        }
        return cases;
    }

    private static String checksum(String text) {
        CRC32 sum = new CRC32();
        sum.update(text.getBytes(UTF_8));
        return Long.toString(sum.getValue(), 36);
    }

    @Test
    void portHasTheRecordedResults() throws Exception {
        List<PortAnswers.Case> cases = cases(1, RECORDED);
        List<String> recorded =
                List.of(PortGrammar.resource("results.txt").strip().split("\\s+"));
        assertEquals(cases.size(), recorded.size(), "the grammar has changed: record its results again");
        compare(cases, recorded, PortComparisonTest::checksum);
    }

    @Test
    void portHasTheResultsOfAServer() throws Exception {
        assumeTrue(JUDGE != null, "needs FLOTILLA_POSTGRES_URL");
        boolean records = Boolean.getBoolean("flotilla.record");
        List<PortAnswers.Case> cases = records
                ? cases(1, RECORDED)
                : cases(Long.getLong("flotilla.seed", 2), Integer.getInteger("flotilla.statements", 3000));
        List<String> results = new ArrayList<>();
        try (Connection admin = DriverManager.getConnection(JUDGE)) {
            run(admin, "DROP DATABASE IF EXISTS port_judge");
            // This collation sorts by code points, and knows the cases of all letters.
            run(
                    admin,
                    "CREATE DATABASE port_judge TEMPLATE template0 ENCODING UTF8 LOCALE_PROVIDER builtin BUILTIN_LOCALE 'C.UTF-8'");
        }
        try (PortAnswers judge = new PortAnswers(
                options -> DriverManager.getConnection(JUDGE.replace("/postgres?", "/port_judge?") + options), true)) {
            for (PortAnswers.Case each : cases) {
                results.add(Objects.requireNonNullElse(judge.of(each).text(), REJECTED));
            }
        }
        if (records) {
            String sums = results.stream()
                    .map(each -> each.equals(REJECTED) ? each : checksum(each))
                    .collect(Collectors.joining(" "));
            Files.writeString(
                    Path.of("src/test/resources/judge/results.txt"),
                    sums.replaceAll("((?:\\S+ ){19}\\S+) ", "$1\n") + "\n");
        }
        compare(cases, results, text -> text);
    }

    /** The cases alternate between the modes. */
    private static void compare(List<PortAnswers.Case> cases, List<String> expected, UnaryOperator<String> form)
            throws Exception {
        List<String> differences = new ArrayList<>();
        Map<String, List<PortAnswers.Case>> refused = new TreeMap<>();
        int right = 0;
        for (int mode = 0; mode < MODES.size(); mode++) {
            try (TestPort port =
                            new TestPort(MODES.get(mode) + ";DEFAULT_NULL_ORDERING=HIGH", PostgresPort.Limits.DEFAULT);
                    PortAnswers answers = new PortAnswers(options -> port.client("app", "pw", options), false)) {
                for (int i = mode; i < cases.size(); i += MODES.size()) {
                    PortAnswers.Answer answer = answers.of(cases.get(i));
                    boolean isAccepted = !expected.get(i).equals(REJECTED);
                    if (answer.text() == null
                            && Set.of("XX000", "HY000")
                                    .contains(answer.failure().getSQLState())) {
                        differences.add(cases.get(i) + "\n  " + answer.failure().getMessage());
                    } else if (isAccepted && answer.text() == null) {
                        String message = answer.failure().getMessage().replaceAll("(?s)\".*\"", "...");
                        refused.computeIfAbsent(message, _ -> new ArrayList<>()).add(cases.get(i));
                    } else if (isAccepted && !form.apply(answer.text()).equals(expected.get(i))) {
                        int from = Math.max(
                                0,
                                Arrays.mismatch(
                                                expected.get(i).toCharArray(),
                                                answer.text().toCharArray())
                                        - 40);
                        differences.add(cases.get(i) + " in mode " + mode + "\n  PostgreSQL: "
                                + expected.get(i).substring(from) + "\n  the port:   "
                                + answer.text().substring(from));
                    } else {
                        right += isAccepted ? 1 : 0;
                    }
                }
            }
        }
        int refusals = refused.values().stream().mapToInt(List::size).sum();
        System.out.printf(
                "%d cases: %d right, %d refused, %d different%n", cases.size(), right, refusals, differences.size());
        if (Boolean.getBoolean("flotilla.refusals")) {
            refused.forEach((message, all) -> System.out.println(all.size() + " " + message + ": "
                    + Collections.min(
                                    all,
                                    Comparator.comparing(each -> each.toString().length()))
                            .statements()));
        }
        differences.sort(Comparator.comparing(each -> each.indexOf('\n')));
        assertTrue(
                differences.isEmpty(),
                () -> differences.stream().limit(40).collect(Collectors.joining("\n", "\n", "")));
        assertTrue(refusals < right / 8, "refusing is no way to be right: " + refused.keySet());
    }

    /** Any other name passes to H2, so none may have a meaning in PostgreSQL. */
    @Test
    void tableHasEachFunctionAndTypeThatBothDatabasesHave() throws Exception {
        assumeTrue(JUDGE != null, "needs FLOTILLA_POSTGRES_URL");
        List<String> passed = new ArrayList<>();
        try (Connection judge = DriverManager.getConnection(JUDGE);
                Connection h2 = DriverManager.getConnection("jdbc:h2:mem:;MODE=PostgreSQL")) {
            Set<String> listed = Set.copyOf(List.of(new String(
                            TypedSql.class.getResourceAsStream("meanings.txt").readAllBytes(), UTF_8)
                    .split("[\\s,(]+")));
            String names =
                    "SELECT DISTINCT proname, 'SELECT %s()' FROM pg_proc UNION SELECT typname, 'SELECT CAST(NULL AS %s)' FROM pg_type";
            for (String row : rows(judge, names).split("\\|", -1)) {
                String name = row.substring(0, row.indexOf(','));
                try {
                    h2.prepareStatement(row.substring(name.length() + 1).formatted(name))
                            .close();
                    passed.add(name);
                } catch (SQLException e) {
                    if (e.getErrorCode() != ErrorCode.FUNCTION_NOT_FOUND_1
                            && e.getErrorCode() != ErrorCode.UNKNOWN_DATA_TYPE_1) {
                        passed.add(name);
                    }
                }
            }
            passed.removeAll(listed);
        }
        assertEquals(List.of(), passed);
    }
}
