package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.MirrorObjects;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two processes run random DDL statements, beside queries and with commits that fail. Their renewed mirrors equal a new one, and a
 * statement on an outdated mirror has the outcome that it has on the newest.
 */
@Timeout(300)
class RenewalComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270109L);
    private static final int RUNS = Integer.getInteger("flotilla.runs", 1);
    private static final int STATEMENTS = 300;

    private final SqlFixture sql = new SqlFixture();
    private final List<String> log = new ArrayList<>();
    private final AtomicBoolean failsCommit = new AtomicBoolean();

    private record Process(SqlDatabase database, SqlSession session, SqlSession reader) {}

    static LongStream seeds() {
        return LongStream.range(SEED, SEED + RUNS);
    }

    @AfterEach
    void close() {
        sql.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void renewedMirrorsEqualNewOnes(long seed) throws SQLException {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        CatalogGrammar grammar = new CatalogGrammar(random);
        List<Process> processes = List.of(process(), process());
        run(processes.getFirst().session, ParkedQuery.FUNCTION);
        sql.cluster.beforeEachCatalogChange(() -> {
            if (failsCommit.getAndSet(false)) {
                throw new KeySpaceException(FailureKind.REFUSED, "a mishap");
            }
        });
        Set<CatalogMirror> mirrors = Collections.newSetFromMap(new IdentityHashMap<>());
        try {
            for (int i = 0; i < STATEMENTS; i++) {
                Process process = processes.get(random.nextInt(2));
                boolean isBesideQuery = random.nextInt(4) == 0;
                String statement = grammar.statement();
                try (ParkedQuery query = isBesideQuery ? new ParkedQuery(process.reader) : null) {
                    failsCommit.set(random.nextInt(6) == 0);
                    log.add("/* in " + processes.indexOf(process) + (isBesideQuery ? " beside a query, " : ", ")
                            + outcome(process.session, statement) + " */ " + statement);
                    failsCommit.set(false);
                }
                if (random.nextInt(3) == 0) {
                    Process checked = processes.get(random.nextInt(2));
                    MirrorObjects.assertFresh(sql, checked.session, checked.reader);
                }
                mirrors.add(((FlotillaDatabase) process.database).knownMirror());
            }
        } catch (AssertionError | SQLException | RuntimeException e) {
            throw new AssertionError("-Dflotilla.seed=" + seed + ": " + e + ", after\n" + String.join(";\n", log), e);
        }
        assertTrue(mirrors.size() < STATEMENTS / 3, mirrors.size() + " mirrors were loaded");
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void statementsOnOutdatedMirrorHaveTheOutcomesOfTheNewest(long seed) throws Exception {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        CatalogGrammar grammar = new CatalogGrammar(random);
        SqlSession migration = sql.session();
        run(migration, ParkedQuery.FUNCTION);
        for (int i = 0; i < STATEMENTS / 2; i++) {
            log.add(grammar.statement());
            outcome(migration, log.getLast());
        }
        for (int round = 0; round < STATEMENTS / 30; round++) {
            Process process = process();
            try (ParkedQuery query = new ParkedQuery(process.reader)) {
                for (int i = 0; i < 3; i++) {
                    log.add(grammar.statement());
                    outcome(migration, log.getLast());
                }
                compareUntilLoad(process.session, migration, grammar, seed);
            }
        }
    }

    private void compareUntilLoad(SqlSession outdated, SqlSession newest, CatalogGrammar grammar, long seed)
            throws Exception {
        // These run first, because they may load the catalog themselves.
        Map<String, String> outcomes = new LinkedHashMap<>();
        for (int i = 0; i < 30; i++) {
            outcomes.computeIfAbsent(grammar.use(), use -> outcome(newest, use));
        }
        try (HeldLoad load = new HeldLoad(sql.cluster)) {
            // A statement that the outdated mirror rejects ends the load.
            for (Map.Entry<String, String> each : outcomes.entrySet().stream()
                    .sorted(Map.Entry.comparingByValue(Comparator.comparing(text -> text.startsWith("error"))))
                    .toList()) {
                assertEquals(
                        each.getValue(),
                        load.run(() -> outcome(outdated, each.getKey())),
                        () -> "-Dflotilla.seed=" + seed + ": " + each + ", after\n" + String.join(";\n", log));
            }
        }
    }

    private Process process() throws SQLException {
        SqlDatabase database = sql.process();
        // DDL on a global temporary table waits for the query beside it.
        return new Process(database, sql.session(database, "LOCK_TIMEOUT=1"), sql.session(database));
    }

    /** The names and types of the columns and the first row, or the count, or the state of the error. */
    private static String outcome(SqlSession session, String text) {
        try {
            return session.execute(text, h2 -> {
                try (Statement statement = h2.createStatement()) {
                    if (!statement.execute(text)) {
                        return "count " + statement.getUpdateCount();
                    }
                    ResultSet rows = statement.getResultSet();
                    boolean hasRow = rows.next();
                    List<String> columns = new ArrayList<>();
                    for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                        columns.add(rows.getMetaData().getColumnLabel(i) + " "
                                + rows.getMetaData().getColumnTypeName(i) + (hasRow ? " " + rows.getString(i) : ""));
                    }
                    return columns.toString();
                }
            });
        } catch (SQLException e) {
            return "error " + e.getSQLState();
        }
    }
}
