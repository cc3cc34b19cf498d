package org.flotilladb.engine.internal.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.flotilladb.engine.internal.Outcomes;
import org.flotilladb.engine.internal.migration.MigratedDatabase.Mishap;
import org.flotilladb.engine.internal.migration.MigratedDatabase.Neighbor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random migrations have the outcomes of plain H2, both as small statements and as jobs. About half of them fail. They run beside open
 * transactions, time out, are cancelled and lose their commits. After each one, all mirrors equal a new one.
 */
@Tag("heavy")
@Timeout(300)
class MigrationComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270104L);
    private static final int RUNS = Integer.getInteger("flotilla.runs", 2);

    /** Each is followed by a write, so a run has twice as many statements, without those of the neighbors. */
    private static final int MIGRATIONS = 50;

    private static final List<String> DEFINITIONS = List.of(
            "SELECT table_name, column_name, ordinal_position, data_type, character_maximum_length, domain_name, is_nullable,"
                    + " column_default, generation_expression, is_identity, remarks FROM information_schema.columns"
                    + " WHERE table_schema = 'PUBLIC'",
            "SELECT table_name, constraint_type, CASE WHEN LENGTH(constraint_name) = 2 THEN constraint_name END"
                    + " FROM information_schema.table_constraints",
            "SELECT table_name, index_name, index_type_name FROM information_schema.indexes WHERE LENGTH(index_name) = 2",
            "SELECT table_name, view_definition FROM information_schema.views WHERE table_schema = 'PUBLIC'",
            "SELECT sequence_name, increment, minimum_value FROM information_schema.sequences",
            "SELECT domain_name, domain_default FROM information_schema.domains",
            "SELECT domain_name FROM information_schema.domain_constraints",
            "SELECT grantee, table_name, rights FROM information_schema.rights WHERE grantee = 'READER'");

    private static final List<String> ROWS =
            List.of("SELECT * FROM t", "SELECT * FROM u", "SELECT * FROM journal", "SELECT * FROM copied");

    /** What has succeeded on H2. */
    private final List<String> history = new ArrayList<>();

    private final List<String> log = new ArrayList<>();
    private final List<MigratedDatabase> databases = new ArrayList<>();
    private Random random;
    private MigrationGrammar grammar;
    private Connection h2;

    /** H2 copies a table also for a change without effect. A foreign key may then take an index that Flotilla can still drop. */
    private boolean hasCopiedInVain;

    static LongStream seeds() {
        return LongStream.range(SEED, SEED + RUNS);
    }

    @AfterEach
    void close() throws SQLException {
        h2.close();
        databases.forEach(MigratedDatabase::close);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void migrationsBehaveAsOnH2AndLeaveNoTraceUnlessTheyCommit(long seed) throws SQLException {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        grammar = new MigrationGrammar(random);
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        databases.addAll(List.of(new MigratedDatabase(false), new MigratedDatabase(true)));
        try {
            MigrationGrammar.SCHEMA.forEach(this::same);
            for (int i = 0; i < MIGRATIONS; i++) {
                migrate(i);
                restartNumbers();
                same(grammar.write());
                restartNumbers();
                ROWS.forEach(this::same);
            }
            for (MigratedDatabase database : databases) {
                database.assertIntact();
            }
        } catch (AssertionError | SQLException | RuntimeException e) {
            throw new AssertionError("-Dflotilla.seed=" + seed + ": " + e + ", after\n" + String.join(";\n", log), e);
        }
    }

    /** A statement that fails may have taken any number of values. */
    private void restartNumbers() {
        if (!onH2("SELECT base_value FROM information_schema.sequences WHERE sequence_name = 'NUMBERS'")
                        .equals("[1]")
                || log.get(log.size() - 1).startsWith("--")) {
            same("ALTER SEQUENCE numbers RESTART");
        }
    }

    private void migrate(int number) throws SQLException {
        String statement = grammar.migration();
        boolean allowsNeighbor = allowsUpdates();
        // A statement takes other values if it runs again after it has computed its rows, as after a wait for the
        // parent of a foreign key.
        boolean takesValues = statement.contains("number") || statement.contains("tick");
        Mishap mishap = random.nextBoolean() || takesValues
                ? Mishap.NONE
                : Mishap.values()[random.nextInt(Mishap.values().length)];
        List<String> before = DEFINITIONS.stream().map(this::onH2).toList();
        // Such a function must be called only once for a row, so the fence comes first. SET DATA TYPE repeats the
        // default.
        boolean hasEffects = (statement + (statement.contains("SET DATA TYPE") ? before : ""))
                .matches("(?is).*(tenant_below|rows_of_t|tick).*");
        String expected = onH2(MigrationGrammar.forH2(statement));
        boolean changes = !Outcomes.isError(expected)
                && (statement.contains("USING")
                        || !before.equals(DEFINITIONS.stream().map(this::onH2).toList()));
        if (Outcomes.isError(expected)) {
            // H2 keeps parts of a statement that fails.
            h2.close();
            h2 = DriverManager.getConnection("jdbc:h2:mem:");
            history.forEach(this::onH2);
        } else {
            history.add(MigrationGrammar.forH2(statement));
            hasCopiedInVain |= !changes && statement.contains("ALTER COLUMN");
        }
        if (hasCopiedInVain && expected.equals("error 90085")) {
            return;
        }
        Neighbor neighbor = neighbor(
                number,
                takesValues ? statement.split(" ")[2] : grammar.table(),
                allowsNeighbor && allowsUpdates() && (changes || !hasEffects));
        log.add("/* " + mishap + ", " + neighbor + " */\n" + statement);
        for (MigratedDatabase database : databases) {
            log.add("-- " + database + ": " + expected);
            assertEquals(expected, database.migrate(statement, changes, neighbor, mishap));
        }
        if (!neighbor.first().isEmpty()) {
            List<String> transaction = new ArrayList<>(List.of("BEGIN"));
            transaction.addAll(neighbor.first());
            transaction.addAll(neighbor.last());
            transaction.add("COMMIT");
            transaction.forEach(this::onH2);
            history.addAll(transaction);
        }
        // A query of the view itself may still have its earlier plan.
        String view = onH2("SELECT view_definition FROM information_schema.views WHERE table_name = 'V'");
        if (!view.equals("[]")
                && (Outcomes.isError(onH2("TABLE v"))
                        || Outcomes.isError(onH2(view.substring(1, view.length() - 1))))) {
            // A rename may have broken the view. H2 knows its table and types only until it opens the database again.
            same("DROP VIEW v");
        }
        DEFINITIONS.forEach(this::same);
    }

    /** After NOCHECK or USING, the row of the neighbors may violate a constraint. */
    private boolean allowsUpdates() {
        return MigrationGrammar.TABLES.stream()
                .noneMatch(table -> Outcomes.isError(onH2("UPDATE " + table + " SET hits = hits WHERE id = 1")));
    }

    /** Its writes commute with each migration. */
    private Neighbor neighbor(int number, String table, boolean isAllowed) {
        String update = "UPDATE " + table + " SET hits = hits + 1 WHERE id = 1";
        String insert = "INSERT INTO journal VALUES " + number;
        boolean isInSameProcess = random.nextBoolean();
        return switch (isAllowed ? random.nextInt(6) : 0) {
            case 0 -> new Neighbor(isInSameProcess, false, List.of(), List.of());
            case 1, 2 -> new Neighbor(isInSameProcess, false, List.of(update), List.of(update));
            case 3 ->
                new Neighbor(
                        isInSameProcess,
                        true,
                        List.of("SELECT hits FROM " + table + " WHERE id = 1 FOR UPDATE"),
                        List.of(update));
            case 4 -> new Neighbor(isInSameProcess, false, List.of(insert), List.of(update));
            default ->
                new Neighbor(
                        isInSameProcess,
                        false,
                        List.of("SAVEPOINT empty", insert, "SAVEPOINT p", update, "INSERT INTO journal VALUES -1"),
                        List.of("SELECT * FROM " + table, "ROLLBACK TO SAVEPOINT p", update));
        };
    }

    private String onH2(String statement) {
        MigrationGrammar.resetTicks();
        return Outcomes.of(() -> Outcomes.rows(h2, statement));
    }

    private void same(String statement) {
        String expected = onH2(statement);
        if (!statement.startsWith("SELECT")) {
            history.add(statement);
            log.add((Outcomes.isError(expected) ? "-- " : "") + statement);
        }
        boolean inMigratingProcess = random.nextInt(3) > 0;
        for (MigratedDatabase database : databases) {
            assertEquals(expected, database.outcome(inMigratingProcess, statement), () -> statement + ", " + database);
        }
    }
}
