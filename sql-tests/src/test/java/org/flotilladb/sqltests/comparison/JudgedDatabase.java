package org.flotilladb.sqltests.comparison;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.engine.ShortcutProbe;

/** Runs the statements of {@link JudgedGrammar}, and returns answers that can be compared. For one thread. */
final class JudgedDatabase implements AutoCloseable {
    private static final Pattern CONSTANT = Pattern.compile("\\{([^}]*)}");
    private static final Map<String, Object> TYPED = Map.ofEntries(
            Map.entry("'s1'", "s1"),
            Map.entry("TRUE", true),
            Map.entry("0.25", new BigDecimal("0.25")),
            Map.entry("1.5", new BigDecimal("1.5")),
            Map.entry("2.0", new BigDecimal("2.0")),
            Map.entry("5000000000", 5_000_000_000L),
            Map.entry("X'9f86d081'", HexFormat.of().parseHex("9f86d081")),
            Map.entry("DATE '2024-02-29'", LocalDate.of(2024, 2, 29)));
    static final List<String> TYPED_LITERALS = TYPED.keySet().stream().sorted().toList();

    /** H2 fails in these with an internal error: see docs/internals/h2-behavior.md. That is no wrong result. */
    private static final Set<String> CRASHING_METHODS = Set.of("cloneWithIndexColumns", "getCurrentGroupExprData");

    static final List<String> NO_ANSWER = List.of("a known internal error of H2");

    private final Connection connection;
    private final List<String> definitions = new ArrayList<>();

    int statements;
    int errors;

    JudgedDatabase(String url) throws SQLException {
        connection = DriverManager.getConnection(url);
        connection.setAutoCommit(false);
    }

    /** With half of the seeds, the engine treats the small tables like large ones. The test removes the probe. */
    static Random begin(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        int threshold = 1 + random.nextInt(6);
        ShortcutProbe.uninstall();
        if (seed % 2 == 0) {
            new ShortcutProbe() {
                @Override
                protected int maxRows() {
                    return threshold;
                }

                @Override
                protected boolean plansSmallTables() {
                    return true;
                }
            }.install();
        }
        return random;
    }

    static String withLiterals(String sql) {
        return CONSTANT.matcher(sql).replaceAll("$1");
    }

    void define(List<String> schema) throws SQLException {
        for (String sql : schema) {
            definitions.add(withLiterals(sql));
            run(withLiterals(sql), new ArrayList<>());
        }
        connection.commit();
    }

    /** Returns the sorted rows of all queries among the statements, or the first error. Takes the changes back. */
    List<String> answer(List<String> script) throws SQLException {
        List<String> rows = new ArrayList<>();
        try {
            for (String sql : script) {
                run(sql, rows);
            }
            rows.sort(null);
            return rows;
        } catch (SQLException e) {
            errors++;
            if (isKnownCrash(e)) {
                return NO_ANSWER;
            }
            return List.of("error " + e.getSQLState() + " " + e.getMessage().split(";|\n", 2)[0]);
        } finally {
            connection.rollback();
        }
    }

    private static boolean isKnownCrash(Throwable e) {
        return e.getCause() != null
                ? isKnownCrash(e.getCause())
                : Stream.of(e.getStackTrace())
                        .limit(1)
                        .anyMatch(frame -> CRASHING_METHODS.contains(frame.getMethodName()));
    }

    private void run(String sql, List<String> rows) throws SQLException {
        statements++;
        try (PreparedStatement statement =
                connection.prepareStatement(CONSTANT.matcher(sql).replaceAll("?"))) {
            int position = 0;
            for (var each = CONSTANT.matcher(sql); each.find(); ) {
                Object typed = TYPED.get(each.group(1));
                statement.setObject(++position, typed == null ? Integer.valueOf(each.group(1)) : typed);
            }
            ResultSet result = statement.execute() ? statement.getResultSet() : null;
            while (result != null && result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(text(result.getObject(i)));
                }
                rows.add(row.toString());
            }
        }
    }

    /** The standard leaves the precision and scale of a computed number to the database. */
    private static String text(Object value) {
        return switch (value) {
            case Number number ->
                new BigDecimal(number.toString()).stripTrailingZeros().toPlainString();
            case byte[] bytes -> HexFormat.of().formatHex(bytes);
            case null, default -> String.valueOf(value);
        };
    }

    /** Returns a script that repeats a difference. */
    String describe(List<String> script) {
        return String.join(";\n", definitions) + ";\n" + String.join(";\n", script);
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
