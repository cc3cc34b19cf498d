package org.flotilladb.engine.internal.session;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.map;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.h2.NestedStatementsTest;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.engine.memory.MemoryCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which statements read the newest versions from a replica in their process, and when they fall back to a timestamp.
 */
class NewestReadsTest {
    private final MemoryCluster cluster = new MemoryCluster();
    /** The requests of the sessions in the process with the replica: "newest" or "timestamp". */
    private final List<String> asked = new ArrayList<>();

    private final List<SqlDatabase> databases = new ArrayList<>();
    private final List<RemoteReadReason> counted = new ArrayList<>();
    private boolean hasLease = true;
    /** The number of reads of the newest versions that will fail. */
    private int refusals;

    private RemoteReadReason refusal = RemoteReadReason.ROW_LOCKED;

    private SqlSession session;
    private SqlSession elsewhere;

    @BeforeEach
    void open() throws SQLException {
        elsewhere = connect(cluster.process());
        run(elsewhere, "CREATE TABLE T(ID INT PRIMARY KEY, V INT)", "INSERT INTO T VALUES (1, 10), (2, 20)");
        session = connect(withReplica(cluster.process()));
        query(session, "SELECT V FROM T WHERE ID = 1");
        asked.clear();
    }

    @AfterEach
    void close() {
        databases.forEach(SqlDatabase::close);
    }

    @Test
    void queryReadsNewestVersionsWithoutTimestamp() throws SQLException {
        check(session, "SELECT V FROM T WHERE ID = 1", "10");
        run(elsewhere, "UPDATE T SET V = 11 WHERE ID = 1");
        check(session, "SELECT V FROM T WHERE ID = 1", "11");
        assertEquals(List.of("newest", "newest"), asked);
    }

    private SqlSession connect(KeySpace keySpace) throws SQLException {
        SqlDatabase database = SqlDatabases.open(keySpace, "main", map());
        databases.add(database);
        return database.connect("SA", new char[0], map());
    }

    private KeySpace withReplica(KeySpace below) {
        return proxy(KeySpace.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "servesNewest" -> true;
            case "countRemoteQuery" -> counted.add((RemoteReadReason) arguments[0]);
            case "begin" -> withReplica(below.begin((TransactionMode) arguments[0]));
            default -> call(below, method, arguments);
        });
    }

    private StatementTransaction withReplica(StatementTransaction below) {
        boolean[] newest = {false};
        return proxy(StatementTransaction.class, (proxy, method, arguments) -> {
            switch (method.getName()) {
                case "readNewest" -> {
                    newest[0] = hasLease;
                    if (hasLease) {
                        asked.add("newest");
                    }
                    return hasLease;
                }
                case "beginStatement" -> newest[0] = false;
                case "whyNotNewest" -> {
                    return RemoteReadReason.NO_LEASE;
                }
                case "describeReads" -> {
                    return newest[0] ? "newest" : "timestamp";
                }
                case "start" -> asked.add("timestamp");
                case "get", "getAll", "scan" -> {
                    if (newest[0] && refusals > 0) {
                        refusals--;
                        throw new KeySpaceException(refusal);
                    }
                }
                default -> {
                    // The other sessions need no replica.
                }
            }
            return call(below, method, arguments);
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object call(Object below, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(below, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE T SET V = V + 1",
                "SELECT V FROM T WHERE ID = 1 FOR UPDATE",
                "SELECT * FROM FINAL TABLE (UPDATE T SET V = 3 WHERE ID = 1)",
                "SET @A = SELECT V FROM T WHERE ID = 1"
            })
    void writingOrLockingStatementReadsAtTimestamp(String sql) throws SQLException {
        run(session, sql);
        assertTrue(asked.contains("timestamp"), asked::toString);
        assertFalse(asked.contains("newest"), asked::toString);
    }

    @Test
    void queryIsRetriedAtTimestampIfNewestVersionsAreInsufficient() throws SQLException {
        refusals = 2;
        check(session, "SELECT SUM(V) FROM T", "30");
        assertEquals("newest", asked.get(0));
        assertTrue(asked.contains("timestamp"), asked::toString);
    }

    @ParameterizedTest
    @CsvSource({"5, false", "6, true"})
    void queryWhoseRowsHaveChangedStartsAgainLocallyAFewTimes(int changes, boolean takesTimestamp) throws SQLException {
        refusal = RemoteReadReason.ROW_CHANGED;
        refusals = changes;
        check(session, "SELECT V FROM T WHERE ID = 2", "20");
        assertEquals(takesTimestamp, asked.contains("timestamp"), asked::toString);
    }

    @Test
    void retriedQueryKeepsWritesOfItsTransaction() throws SQLException {
        session.setAutoCommit(false);
        run(session, "UPDATE T SET V = 100 WHERE ID = 1");
        refusals = 2;
        check(session, "SELECT SUM(V) FROM T", "120");
        session.commit();
        check(elsewhere, "SELECT SUM(V) FROM T", "120");
    }

    @Test
    void queryReadsAtTimestampUntilReplicaHasLease() throws SQLException {
        hasLease = false;
        check(session, "SELECT V FROM T WHERE ID = 2", "20");
        hasLease = true;
        asked.clear();
        while (!asked.contains("newest")) {
            check(session, "SELECT V FROM T WHERE ID = 2", "20");
            assertTrue(asked.size() < 100, "the statement still requests timestamps");
        }
    }

    @Test
    void querySeesTablesAndIndexesChangedByOtherProcess() throws SQLException {
        run(elsewhere, "ALTER TABLE T ADD COLUMN W INT DEFAULT 7");
        check(session, "SELECT * FROM T WHERE ID = 1", "1,10,7");
        run(elsewhere, "CREATE INDEX TV ON T(V)", "INSERT INTO T VALUES (3, 30, 8)");
        check(session, "SELECT ID FROM T WHERE V = 30", "3");
        run(elsewhere, "CREATE TABLE U(ID INT)");
        check(session, "SELECT COUNT(*) FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME = 'U'", "1");
        check(session, "SELECT COUNT(*) FROM U", "0");
        run(elsewhere, "DROP TABLE U");
        assertEquals("42S02", fails(session, "SELECT COUNT(*) FROM U").getSQLState());
    }

    @Test
    void queryAfterFailedSchemaChangeSeesOldTable() throws SQLException {
        SqlSession open = databases.get(1).connect("SA", new char[0], map());
        open.setAutoCommit(false);
        check(open, "SELECT SUM(V) FROM T", "30");
        assertEquals(
                "23505",
                fails(session, "ALTER TABLE T ADD W INT DEFAULT 1 UNIQUE").getSQLState());
        check(session, "SELECT * FROM T WHERE ID = 1", "1,10");
        check(open, "SELECT * FROM T WHERE ID = 1", "1,10");
    }

    @Test
    void queryIsLocalAsSoonAsLeaseArrives() throws SQLException {
        hasLease = false;
        for (int i = 0; i < 20; i++) {
            check(session, "SELECT V FROM T WHERE ID = 1", "10");
        }
        hasLease = true;
        asked.clear();
        check(session, "SELECT V FROM T WHERE ID = 1", "10");
        assertEquals(List.of("newest"), asked);
    }

    private void createObjects() throws SQLException {
        run(
                session,
                "ALTER TABLE T ADD (UPDATED_AT INT, SHARES INT, NEXTVAL_ INT, \"FLOTILLA_X\" INT)",
                "CREATE SEQUENCE S",
                "CREATE ALIAS PURE DETERMINISTIC FOR 'java.lang.Math.abs(int)'",
                "CREATE ALIAS IMPURE FOR 'java.lang.Math.abs(int)'",
                "CREATE VIEW PLAIN AS SELECT ID, PURE(V) AS V FROM T",
                "CREATE VIEW CALLS AS SELECT ID, IMPURE(V) AS V FROM T",
                "CREATE VIEW TAKES AS SELECT NEXT VALUE FOR S AS N FROM T",
                "SET @A = 1");
        check(session, "SELECT V FROM T WHERE ID = 1", "10");
        asked.clear();
        counted.clear();
    }

    @Test
    void queryThatOnlyReadsIsLocalWhateverItsText() throws SQLException {
        createObjects();
        for (String lazy : List.of("FALSE", "TRUE")) {
            run(session, "SET LAZY_QUERY_EXECUTION " + lazy);
            asked.clear();
            for (String sql : List.of(
                    "SELECT V FROM T WHERE ID = 1 AND UPDATED_AT IS NULL AND SHARES IS NULL AND FLOTILLA_X IS NULL",
                    "SELECT V FROM T WHERE ID = 1 AND 'a@b; FOR UPDATE' <> 'NEXT VALUE FOR S'",
                    "/* create; */ SELECT V FROM T WHERE ID = 1; -- drop",
                    "WITH C AS (SELECT * FROM T) SELECT V FROM C WHERE ID = @A",
                    "((SELECT V FROM T WHERE ID = 1) UNION (SELECT V FROM T WHERE V = 10))",
                    "SELECT {fn ABS(V)} FROM PLAIN WHERE ID = 1 AND RAND() < 1",
                    "CALL (SELECT MIN(V) FROM T)")) {
                check(session, sql, "10");
                assertFalse(asked.contains("timestamp"), sql);
            }
        }
        assertEquals(List.of(), counted);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SELECT IMPURE(V) FROM T | FUNCTION",
                "SELECT * FROM CALLS | FUNCTION",
                "SELECT * FROM T, (VALUES (SELECT IMPURE(MAX(V)) FROM T)) | FUNCTION",
                "SELECT * FROM T ORDER BY ID FETCH FIRST IMPURE(1) ROWS ONLY | FUNCTION",
                "SELECT @A := V FROM T | FUNCTION",
                "SELECT * FROM TAKES | SEQUENCE",
                "SELECT * FROM T WHERE ID IN (SELECT ID FROM T FOR UPDATE) | LOCKING"
            })
    void queryThatIsNotLocalIsCountedAndExplained(String sql, RemoteReadReason reason) throws SQLException {
        createObjects();
        String plan = query(session, "EXPLAIN ANALYZE " + sql);
        assertTrue(plan.contains("not local, because " + reason.text()), plan);
        run(session, sql);
        assertEquals(List.of(reason, reason), counted);
        assertFalse(asked.contains("newest"), asked::toString);
    }

    @Test
    void largeLazyResultIsReadAtTimestamp() throws SQLException {
        run(session, "SET LAZY_QUERY_EXECUTION TRUE");
        for (int rows : new int[] {4200, 4300, 9000}) {
            counted.clear();
            String result = query(session, "SELECT V FROM T, SYSTEM_RANGE(1, " + rows + ") WHERE ID = 1");
            assertEquals(rows, result.split("10", -1).length - 1);
            assertTrue(rows < 4300 || counted.equals(List.of(RemoteReadReason.LAZY_RESULT)), counted::toString);
        }
    }

    @Test
    void queryWhoseFirstAttemptMeetsWriteStaysLocal() throws SQLException {
        refusals = 1;
        check(session, "SELECT SUM(V) FROM T", "30");
        assertEquals(List.of("newest", "newest"), asked);
    }

    @Test
    void functionThatHidesRefusedReadDoesNotChangeResult() throws SQLException {
        run(session, "CREATE ALIAS TRY_TO DETERMINISTIC FOR '" + NestedStatementsTest.class.getName() + ".tryTo'");
        refusals = 2;
        check(
                session,
                "SELECT TRY_TO('SELECT * FROM T WHERE ID = ' || X) FROM SYSTEM_RANGE(1, 1) WHERE RAND() < 1",
                "1");
    }

    @Test
    void invalidMaximumAgeIsRejectedWithExample() throws SQLException {
        run(session, "CALL FLOTILLA_SET_STALENESS('5s')", "CALL FLOTILLA_SET_STALENESS('0')");
        SQLException refused = fails(session, "CALL FLOTILLA_SET_STALENESS('soon')");
        assertTrue(
                refused.getMessage().contains("'soon' is not a valid age: use a number with a unit"),
                refused.getMessage());
    }
}
