package org.flotilladb.engine.internal.sequence;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sequences within the default and ON UPDATE expressions of columns and domains. */
class SequenceDefaultsTest {
    private static final String DOMAIN = "CREATE DOMAIN invoice AS VARCHAR DEFAULT 'D' || NEXT VALUE FOR s";
    private static final List<String> WRITES = List.of(
            "INSERT INTO t (id, v) SELECT X, X FROM SYSTEM_RANGE(1, 60)",
            "UPDATE t SET v = -v",
            "UPDATE t SET v = v",
            "UPDATE t SET no = DEFAULT",
            "INSERT INTO t VALUES (61, 61, NULL), (62, 62, 'given')",
            "INSERT INTO t (id, v) VALUES (63, 63), (1, 64), (65, 65), (66, 66)",
            "INSERT INTO t (id, v) VALUES (67, 67), (68, 61), (69, 69)",
            "MERGE INTO t (id, v) SELECT X, X + 100 FROM SYSTEM_RANGE(40, 90)",
            "MERGE INTO t USING SYSTEM_RANGE(70, 120) r ON id = r.X WHEN MATCHED THEN UPDATE SET no = DEFAULT"
                    + " WHEN NOT MATCHED THEN INSERT (id, v) VALUES (r.X, r.X + 200)",
            "INSERT INTO t (id, v) VALUES (200, NEXT VALUE FOR s + 1000)",
            "INSERT INTO t (id) VALUES (201)");

    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "VARCHAR DEFAULT NEXT VALUE FOR s",
                "VARCHAR DEFAULT 'INV-' || NEXT VALUE FOR s",
                "VARCHAR DEFAULT LPAD(CAST(NEXT VALUE FOR s AS VARCHAR), 8, '0') DEFAULT ON NULL",
                "VARCHAR DEFAULT CASE WHEN MOD(NEXT VALUE FOR other, 3) = 0 THEN NEXT VALUE FOR s END",
                "VARCHAR DEFAULT NEXT VALUE FOR s || '/' || NEXT VALUE FOR s || '/' || CURRENT VALUE FOR s",
                "VARCHAR DEFAULT NEXTVAL('s')",
                "VARCHAR DEFAULT NEXTVAL('public.other') || NEXTVAL('public', 's') || CURRVAL('s')",
                "VARCHAR DEFAULT (SELECT SUM(NEXTVAL('s')) FROM SYSTEM_RANGE(1, 2))",
                "VARCHAR ON UPDATE NEXT VALUE FOR s",
                "VARCHAR DEFAULT 'N' || NEXT VALUE FOR s ON UPDATE 'U' || NEXT VALUE FOR s",
                "invoice"
            })
    void statementsTakeTheValuesOfH2WithFewCommits(String column) throws SQLException {
        compareWithH2("CACHE 1000", column, 3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "NO CACHE", "MAXVALUE 7 CYCLE", "MAXVALUE 151", "INCREMENT BY -3"})
    void severalValuesOfARowEqualThoseOfH2(String options) throws SQLException {
        compareWithH2(
                options,
                "VARCHAR DEFAULT NEXT VALUE FOR s || '/' || NEXTVAL('s') ON UPDATE 'U' || NEXT VALUE FOR s",
                Long.MAX_VALUE);
    }

    private void compareWithH2(String options, String column, long maxCommits) throws SQLException {
        SqlSession session = fixture.session();
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            for (String sql : List.of(
                    "CREATE SEQUENCE s " + options,
                    "CREATE SEQUENCE other " + options,
                    DOMAIN,
                    "CREATE TABLE t (id INT PRIMARY KEY, v INT UNIQUE, no " + column + ")")) {
                run(session, sql);
                outcome(h2, sql);
            }
            for (String sql : WRITES) {
                long before = fixture.cluster.commits();
                assertEquals(outcome(h2, sql), outcome(session, sql), sql);
                long commits = fixture.cluster.commits() - before;
                assertTrue(commits <= maxCommits, commits + " commits: " + sql);
                String rows = "SELECT LISTAGG(CONCAT(id, ':', v, ':', no), ' ') WITHIN GROUP (ORDER BY id) FROM t";
                assertEquals(outcome(h2, rows), query(session, rows), sql);
            }
        }
    }

    private static String outcome(Connection h2, String sql) {
        try (Statement statement = h2.createStatement()) {
            if (!statement.execute(sql)) {
                return String.valueOf(statement.getUpdateCount());
            }
            ResultSet rows = statement.getResultSet();
            rows.next();
            return String.valueOf(rows.getString(1));
        } catch (SQLException e) {
            return "error " + e.getErrorCode();
        }
    }

    private static String outcome(SqlSession session, String sql) {
        try {
            return String.valueOf(run(session, sql));
        } catch (SQLException e) {
            return "error " + e.getErrorCode();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"NEXT VALUE FOR s", "'INV-' || NEXT VALUE FOR s"})
    void rowsThatTakeNoValueReserveNone(String value) throws SQLException {
        SqlSession session = fixture.session();
        run(
                session,
                "CREATE SEQUENCE s NO CACHE",
                "CREATE TABLE t (id INT PRIMARY KEY, no VARCHAR DEFAULT " + value + ")");
        long before = fixture.cluster.commits();

        run(session, "INSERT INTO t SELECT X, 'given' FROM SYSTEM_RANGE(1, 20)", "UPDATE t SET id = -id");

        assertEquals(2, fixture.cluster.commits() - before);
    }

    @Test
    void changedDefaultOfADomainKeepsTheOrderOfProcesses() throws SQLException {
        SqlSession[] sessions = {fixture.session(), fixture.session()};
        run(
                sessions[0],
                "CREATE SEQUENCE s NO CACHE",
                "CREATE DOMAIN serial_no AS INT DEFAULT 0",
                "CREATE TABLE t (id INT, no serial_no)",
                "INSERT INTO t (id) VALUES (0)",
                "ALTER DOMAIN serial_no SET DEFAULT NEXTVAL('s')");
        for (int i = 1; i <= 6; i++) {
            run(sessions[i / 2 % 2], "INSERT INTO t (id) VALUES (" + i + ")");
        }
        check(sessions[0], "SELECT COUNT(*) FROM t WHERE id = no", "7");
    }

    /** The other process asks between the commits that reserve single values. */
    @Test
    void statementReservesItsNextValueAfterADefaultHasTakenOne() throws SQLException {
        SqlSession here = fixture.session();
        run(here, "CREATE SEQUENCE s NO CACHE", "CREATE TABLE t (a BIGINT, b BIGINT DEFAULT NEXT VALUE FOR s)");
        SqlSession there = fixture.session();
        AtomicBoolean asks = new AtomicBoolean();
        List<String> taken = new ArrayList<>();
        int[] commits = {0};
        fixture.cluster.beforeEachCommit(() -> {
            if (asks.compareAndSet(false, true)) {
                try {
                    if (++commits[0] % 2 == 1) {
                        taken.add(query(there, "SELECT NEXT VALUE FOR s"));
                    }
                } catch (SQLException e) {
                    throw new AssertionError(e);
                }
                asks.set(false);
            }
        });

        run(here, "INSERT INTO t (a) VALUES (NEXT VALUE FOR s), (NEXT VALUE FOR s), (NEXT VALUE FOR s)");

        asks.set(true);
        String values = "(" + String.join(",", taken) + ")";
        check(here, "SELECT COUNT(*) FROM t WHERE a IN " + values + " OR b IN " + values, "0");
    }

    /** One statement holds the sequence and needs the identity, while rows of the others need both in either order. */
    @ParameterizedTest
    @ValueSource(strings = {"", "NO CACHE"})
    void concurrentRowsOfTwoProcessesGetUniqueValues(String options) throws Exception {
        SqlDatabase[] processes = {fixture.process(), fixture.process()};
        SqlSession reader = fixture.session(processes[0]);
        run(
                reader,
                "CREATE SEQUENCE s " + options,
                "CREATE TABLE t (a BIGINT DEFAULT -NEXT VALUE FOR s, id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,"
                        + " b BIGINT DEFAULT -NEXTVAL('s') ON UPDATE -NEXT VALUE FOR s, v INT)");
        List<Callable<Void>> writers = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            SqlSession session = fixture.session(processes[i % 2]);
            String sql = List.of(
                            "INSERT INTO t (a, v) SELECT -NEXT VALUE FOR s, 0 FROM SYSTEM_RANGE(1, 3)",
                            "INSERT INTO t (v) VALUES (0), (0), (0)",
                            "INSERT INTO t (v) VALUES (%1$d); UPDATE t SET v = 0 WHERE v = %1$d")
                    .get(i / 2)
                    .formatted(i);
            writers.add(() -> {
                for (int n = 0; n < 30; n++) {
                    run(session, sql.split(";"));
                }
                return null;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(writers.size());
        try {
            for (Future<Void> writer : threads.invokeAll(writers)) {
                writer.get();
            }
        } finally {
            threads.shutdownNow();
        }
        check(reader, "SELECT COUNT(*), COUNT(DISTINCT a) FROM (SELECT a FROM t UNION ALL SELECT b FROM t)", "840,840");
    }
}
