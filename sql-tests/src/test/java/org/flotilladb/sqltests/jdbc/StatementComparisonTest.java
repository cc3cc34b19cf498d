package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.SqlPlace;
import org.flotilladb.sqltests.jdbc.GeneratedStatements.Dimension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Generated statements have the same results, errors and effects as on H2. A failure prints a short sequence of statements
 * with the same kind of difference.
 */
@Timeout(1800)
@Tag("heavy")
class StatementComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261226L);
    private static final int RUNS = Integer.getInteger("flotilla.runs", 1);
    private static final int STATEMENTS = 80;
    private static final int MAX_FAILURES = 3;

    /** The dimensions that run. */
    private static final Set<Dimension> ENABLED = EnumSet.allOf(Dimension.class);

    private static final AtomicInteger DATABASES = new AtomicInteger();

    /** Its process can read the newest versions, and it keeps the data while a remote client closes its database. */
    private static FlotillaDataSource node;

    private static String address;

    /** @param session 0 and 1 have transactions; 2 is in autocommit mode */
    private record Step(int session, String sql, String varied) {}

    /** @param steps how many have run */
    private record Difference(int steps, String kind, String details) {}

    @BeforeAll
    static void start(@TempDir Path folder) throws SQLException {
        address = ReservedPorts.address();
        node = new FlotillaDataSource();
        node.setUrl("jdbc:flotilla:node:" + folder.resolve("n1") + ";LISTEN=" + address + ";SERVE_SESSIONS=TRUE");
        node.getConnection().close();
    }

    @AfterAll
    static void stop() throws SQLException {
        node.close();
    }

    /** Each dimension alone, and all together. */
    static Stream<Set<Dimension>> dimensions() {
        Set<Dimension> all = EnumSet.copyOf(ENABLED);
        all.remove(Dimension.LOCKS);
        Set<Dimension> inOneProcess = EnumSet.copyOf(all);
        inOneProcess.remove(Dimension.REOPENING);
        return Stream.concat(ENABLED.stream().map(EnumSet::of), Stream.of(inOneProcess, all));
    }

    @ParameterizedTest
    @MethodSource("dimensions")
    void generatedStatementsBehaveAsOnH2(Set<Dimension> dimensions) throws SQLException {
        search(dimensions, SqlPlace.CLIENT);
    }

    /** A node runs no triggers and functions. */
    @Test
    void generatedStatementsAtNodeBehaveAsOnH2() throws SQLException {
        Set<Dimension> dimensions =
                EnumSet.complementOf(EnumSet.of(Dimension.LOCKS, Dimension.TRIGGERS, Dimension.FUNCTIONS));
        search(dimensions, SqlPlace.NODE);
        search(EnumSet.of(Dimension.LOCKS), SqlPlace.NODE);
    }

    private static void search(Set<Dimension> dimensions, SqlPlace place) throws SQLException {
        List<String> failures = new ArrayList<>();
        for (long seed = SEED; seed < SEED + RUNS && failures.size() < MAX_FAILURES; seed++) {
            Random random = new Random(seed);
            GeneratedStatements generator = new GeneratedStatements(
                    random.nextLong()
                            + dimensions.stream()
                                    .mapToInt(each -> each.name().hashCode())
                                    .sum(),
                    dimensions);
            List<Step> steps = new ArrayList<>();
            generator.schema().forEach(sql -> steps.add(new Step(2, sql, GeneratedStatements.vary(sql, random))));
            int fixed = steps.size();
            int session = 2;
            for (int i = 0; i < STATEMENTS; i++) {
                boolean locks = dimensions.contains(Dimension.LOCKS);
                boolean ends = i % 8 == 7;
                String sql = locks
                        ? generator.nextLocking()
                        : ends ? random.nextBoolean() ? "COMMIT" : "ROLLBACK" : generator.next();
                steps.add(new Step(session, sql, GeneratedStatements.vary(sql, random)));
                if (locks || (ends && !dimensions.contains(Dimension.REOPENING))) {
                    session = random.nextInt(3);
                }
            }
            Difference difference = compare(dimensions, place, steps, fixed);
            if (difference != null) {
                failures.add("seed " + seed + ", " + dimensions + ": "
                        + shrink(dimensions, place, steps, fixed, difference));
            }
        }
        assertTrue(failures.isEmpty(), String.join("\n", failures));
    }

    /** Leaves out each step after the schema that the difference does not need. */
    private static String shrink(Set<Dimension> dimensions, SqlPlace place, List<Step> all, int fixed, Difference first)
            throws SQLException {
        Difference difference = first;
        List<Step> steps = all.subList(0, first.steps);
        for (int size = 16; size > 0; size /= 2) {
            for (int end = steps.size() - 1; end > fixed; end = Math.min(end - size, steps.size() - 1)) {
                List<Step> fewer = new ArrayList<>(steps);
                fewer.subList(Math.max(fixed, end - size), end).clear();
                Difference still = compare(dimensions, place, fewer, fixed);
                if (still != null && still.kind.equals(first.kind)) {
                    difference = still;
                    steps = fewer.subList(0, still.steps);
                }
            }
        }
        StringBuilder text = new StringBuilder(difference.kind + ": " + difference.details + ", after the schema and");
        for (Step step : steps.subList(Math.min(fixed, steps.size() - 1), steps.size())) {
            text.append("\n  session " + step.session + ": "
                    + (dimensions.contains(Dimension.TEXT) ? step.varied : step.sql));
        }
        return text.toString();
    }

    /**
     * Returns the first difference, or null.
     *
     * @param fixed how many steps create the schema
     */
    private static Difference compare(Set<Dimension> dimensions, SqlPlace place, List<Step> steps, int fixed)
            throws SQLException {
        String name = "compared" + DATABASES.incrementAndGet();
        String settings = (dimensions.contains(Dimension.LOWER_CASE) ? ";DATABASE_TO_LOWER=TRUE" : "")
                + (dimensions.contains(Dimension.LOCKS) ? ";LOCK_TIMEOUT=1" : "");
        boolean reopens = dimensions.contains(Dimension.REOPENING);
        boolean varies = dimensions.contains(Dimension.TEXT);
        String url = reopens || place == SqlPlace.NODE
                ? "jdbc:flotilla://" + address + "/" + name
                : varies ? node.getUrl() + ";DATABASE=" + name : "jdbc:flotilla:mem:" + name;
        try (Sessions h2 = new Sessions("jdbc:h2:mem:" + name + settings);
                Sessions ours = new Sessions(url + settings + (place == SqlPlace.NODE ? ";SQL_AT=NODE" : ""));
                Sessions plain = new Sessions(url + "plain" + settings)) {
            for (int i = 0; i < steps.size(); i++) {
                Step step = steps.get(i);
                if (i > 0 && steps.get(i - 1).session != step.session && !dimensions.contains(Dimension.LOCKS)) {
                    // A shortened sequence may lack the end of a transaction.
                    for (Sessions each : varies && !reopens ? List.of(h2, ours, plain) : List.of(h2, ours)) {
                        each.outcome(steps.get(i - 1).session, "COMMIT");
                    }
                }
                String expected = step.sql.contains("FINAL TABLE")
                        ? h2.atomicOutcome(step.session, step.sql)
                        : h2.outcome(step.session, step.sql);
                assertTrue(i >= fixed || !expected.startsWith("error"), step.sql + ": " + expected);
                if (expected.equals("error HY000")) {
                    // An internal error: after a failed ALTER TABLE, H2's views may refer to the dropped copy of the
                    // table.
                    return null;
                }
                String repair = GeneratedStatements.repairOfH2(step.sql, expected);
                if (repair != null) {
                    // In another session, because a DDL statement that has found nothing to do has not committed.
                    h2.outcome(2, repair);
                }
                String found = ours.outcome(step.session, varies ? step.varied : step.sql);
                if (!expected.equals(found)) {
                    return new Difference(i + 1, "result", found + " instead of " + expected);
                }
                if (dimensions.contains(Dimension.LOCKS) && found.startsWith("error")) {
                    // Unlike H2, a failed statement keeps its locks until the transaction ends.
                    h2.outcome(step.session, "ROLLBACK");
                    ours.outcome(step.session, "ROLLBACK");
                }
                if (i + 1 < fixed && !varies) {
                    continue;
                }
                if (reopens && GeneratedStatements.defines(step.sql)) {
                    ours.close();
                }
                for (String probe : probes(dimensions)) {
                    int session = dimensions.contains(Dimension.LOCKS) ? 2 : step.session;
                    expected = h2.outcome(session, probe);
                    found = ours.outcome(session, varies ? GeneratedStatements.vary(probe, new Random(i)) : probe);
                    if (!expected.equals(found)) {
                        return new Difference(i + 1, probe, found + " instead of " + expected);
                    }
                }
                if (varies && !reopens) {
                    plain.outcome(step.session, step.sql);
                    if (GeneratedStatements.onlyReads(step.sql)) {
                        expected = plain.kindOfRead(step.session, step.sql);
                        found = ours.kindOfRead(step.session, step.varied);
                        if (!expected.equals(found)) {
                            return new Difference(i + 1, "kind of read", found + " instead of " + expected);
                        }
                    }
                }
            }
            String findings = ours.outcome(2, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE");
            return findings.equals("[]") ? null : new Difference(steps.size(), "check", findings);
        }
    }

    private static List<String> probes(Set<Dimension> dimensions) {
        return dimensions.contains(Dimension.LOCKS)
                ? List.of("SELECT id, amount FROM item FOR UPDATE SKIP LOCKED")
                : GeneratedStatements.CONTENTS;
    }

    /** The connections to one database, which are opened when they are needed. */
    private static final class Sessions implements AutoCloseable {
        /** The counters of the reasons that follow from the statement alone. */
        private static final String REASONS = "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME IN"
                + " ('remote_queries_locking', 'remote_queries_sequence')";

        private final String url;
        private final Connection[] connections = new Connection[3];

        Sessions(String url) {
            this.url = url;
        }

        /** Returns the sorted rows, the update count, or the SQLState. */
        String outcome(int session, String sql) {
            try {
                if (connections[session] == null) {
                    connections[session] = DriverManager.getConnection(url);
                    connections[session].setAutoCommit(session == 2);
                }
                return rows(connections[session], sql).stream()
                        .sorted()
                        .toList()
                        .toString();
            } catch (SQLException e) {
                return "error " + e.getSQLState();
            }
        }

        /** H2 keeps the writes of a query that fails. Flotilla must undo them. */
        String atomicOutcome(int session, String query) {
            outcome(session, "SET AUTOCOMMIT FALSE");
            outcome(session, "SAVEPOINT query");
            String outcome = outcome(session, query);
            if (outcome.startsWith("error")) {
                outcome(session, "ROLLBACK TO SAVEPOINT query");
            }
            if (session == 2) {
                outcome(session, "COMMIT");
                outcome(session, "SET AUTOCOMMIT TRUE");
            }
            return outcome;
        }

        /** Returns whether a query can read the newest versions. Background work may prevent this for a moment. */
        String kindOfRead(int session, String query) {
            boolean isNewest = Stream.generate(() -> outcome(session, "EXPLAIN ANALYZE " + query))
                    .limit(3)
                    .anyMatch(plan -> plan.contains("(the newest versions"));
            String before = outcome(session, REASONS);
            outcome(session, query);
            return (isNewest ? "newest versions" : "timestamp")
                    + (before.equals(outcome(session, REASONS)) ? "" : ", counted as locking");
        }

        @Override
        public void close() throws SQLException {
            for (int i = 0; i < connections.length; i++) {
                if (connections[i] != null) {
                    connections[i].close();
                    connections[i] = null;
                }
            }
        }
    }
}
