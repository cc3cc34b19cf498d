package org.flotilladb.sqltests.cluster;

import static org.flotilladb.sqltests.cluster.SessionsAtNodesTest.execute;
import static org.flotilladb.sqltests.cluster.SessionsAtNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Instances of one database see and end the sessions of each other. Each spelling of the node's address is an instance of its own. */
@Timeout(120)
class ActivityTablesTest {
    private static final String OWN_ID = "SELECT SESSION_ID FROM FLOTILLA.SESSIONS WHERE IS_CURRENT";
    private static final String UPDATE = "UPDATE accounts SET balance = 1 WHERE code = 'it''s'";

    @TempDir
    private static Path folder;

    private static String address;
    private static ServerNode node;
    private static int databases;

    private final String database = "db" + ++databases;
    private final List<Connection> connections = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @BeforeAll
    static void start() {
        address = ReservedPorts.addresses(1).get(0);
        node = ServerNode.start(
                NodeOptions.of(folder.resolve("node"), address).withTiming(NodeTiming.FAST),
                failure -> {},
                notice -> {});
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
        threads.shutdownNow();
    }

    /** @param instance 1 to 3 */
    private Connection connect(int instance, String settings) throws SQLException {
        String hosts = List.of(
                        address,
                        address.replace("127.0.0.1", "localhost"),
                        address + "," + address.replace("127.0.0.1", "localhost"))
                .get(instance - 1);
        Connection connection =
                DriverManager.getConnection("jdbc:flotilla://" + hosts + "/" + database + ";" + settings);
        connections.add(connection);
        return connection;
    }

    private Connection observer() throws SQLException {
        Connection observer = connect(3, "");
        execute(
                observer,
                "CREATE TABLE accounts (code VARCHAR PRIMARY KEY, balance INT) AS VALUES ('it''s', 0), ('b', 0)");
        return observer;
    }

    /** An instance begins to listen in the background. */
    private static String idOf(Connection session, Connection observer) throws SQLException {
        String id = value(session, OWN_ID);
        await(observer, "SELECT 1 FROM FLOTILLA.SESSIONS WHERE SESSION_ID = " + id);
        return id;
    }

    private static String await(Connection connection, String query) throws SQLException {
        String found;
        do {
            assertFalse(Thread.interrupted(), query);
            found = value(connection, query);
        } while (found == null);
        return found;
    }

    private Future<Void> run(Connection connection, String sql) {
        return threads.submit(() -> {
            execute(connection, sql);
            return null;
        });
    }

    private static SQLException failureOf(Future<?> statement) {
        return (SQLException)
                assertThrows(ExecutionException.class, statement::get).getCause();
    }

    @ParameterizedTest
    @CsvSource({"CLIENT, TRUE", "CLIENT, FALSE", "NODE, TRUE"})
    void thirdInstanceFindsHolderAndTerminatesIt(String place, boolean waiterCommitsItself) throws Exception {
        Connection observer = observer();
        Connection holder = connect(1, "AUTOCOMMIT=FALSE;SQL_AT=" + place);
        Connection waiter = connect(2, "LOCK_TIMEOUT=100000;AUTOCOMMIT=" + waiterCommitsItself);
        String holderId = idOf(holder, observer);
        String waiterId = idOf(waiter, observer);
        execute(holder, UPDATE);
        Future<Void> blocked = run(waiter, UPDATE);

        assertEquals(
                holderId,
                await(
                        observer,
                        "SELECT BLOCKED_BY FROM FLOTILLA.SESSIONS WHERE STATE = 'WAITING' AND SESSION_ID = "
                                + waiterId));
        assertEquals(
                "IDLE IN TRANSACTION|UPDATE accounts SET balance = ? WHERE code = ?|TRUE",
                value(
                        observer,
                        "SELECT CONCAT_WS('|', STATE, STATEMENT, TRANSACTION_MS >= 0) FROM FLOTILLA.SESSIONS WHERE SESSION_ID = "
                                + holderId));
        assertEquals(
                "PUBLIC.ACCOUNTS|CODE = 'it''s'|" + holderId + "|" + waiterId,
                value(
                        observer,
                        "SELECT LISTAGG(CONCAT_WS('|', TABLE_NAME, LOCKED_KEY, HOLDER, WAITERS[1])) FROM FLOTILLA.LOCKS"));

        assertEquals("TRUE", value(observer, "CALL FLOTILLA_TERMINATE(" + holderId + ")"));
        blocked.get();
        SQLException ended = assertThrows(SQLException.class, holder::commit);
        assertTrue(
                ended.getSQLState().startsWith("08") && ended.getMessage().contains("FLOTILLA_TERMINATE"),
                ended.toString());
        assertFalse(holder.isValid(10));
        await(observer, "SELECT 1 WHERE NOT FLOTILLA_TERMINATE(" + holderId + ")");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "NODE"})
    void cancelEndsStatementAndTerminateDoesNotRepeatIt(String place) throws Exception {
        Connection observer = observer();
        Connection busy = connect(1, "SQL_AT=" + place);
        String id = idOf(busy, observer);
        for (String function : List.of("CANCEL", "TERMINATE")) {
            Future<Void> query = run(busy, "SELECT SUM(x) AS " + function + "_ME FROM SYSTEM_RANGE(1, 1000000000000)");
            await(
                    observer,
                    "SELECT 1 FROM FLOTILLA.SESSIONS WHERE STATE = 'RUNNING' AND STATEMENT LIKE '%" + function
                            + "_ME%' AND STATEMENT_MS > 50");
            assertEquals("TRUE", value(observer, "CALL FLOTILLA_" + function + "(" + id + ")"));
            assertEquals(
                    function.equals("CANCEL") ? "57014" : "08006",
                    failureOf(query).getSQLState());
            assertEquals(function.equals("CANCEL"), busy.isValid(10));
        }
    }

    @ParameterizedTest
    @CsvSource({"CLIENT, CANCEL, 57014", "NODE, CANCEL, 57014", "NODE, TERMINATE, 08006"})
    void writeInAutocommitModeEndsItsWaitWithoutEffect(String place, String function, String sqlState)
            throws Exception {
        Connection observer = observer();
        Connection holder = connect(1, "AUTOCOMMIT=FALSE");
        Connection waiter = connect(2, "LOCK_TIMEOUT=1000000;SQL_AT=" + place);
        String id = idOf(waiter, observer);
        execute(holder, UPDATE);
        Future<Void> blocked = run(waiter, UPDATE);
        await(observer, "SELECT 1 FROM FLOTILLA.SESSIONS WHERE STATE = 'WAITING'");
        assertEquals("TRUE", value(observer, "CALL FLOTILLA_" + function + "(" + id + ")"));
        assertEquals(sqlState, failureOf(blocked).getSQLState());
        holder.rollback();
        assertEquals("0", value(observer, "SELECT SUM(balance) FROM accounts"));
    }

    @Test
    void errorsNameTableKeyAndOtherSession() throws Exception {
        Connection observer = observer();
        Connection holder = connect(1, "AUTOCOMMIT=FALSE;LOCK_TIMEOUT=100000");
        String named = "The table is PUBLIC.ACCOUNTS, the key is CODE = 'it''s'. The other session is "
                + idOf(holder, observer);
        execute(holder, UPDATE);
        Connection impatient = connect(2, "LOCK_TIMEOUT=1");
        assertNames("HYT00", named, () -> execute(impatient, UPDATE));
        impatient.setAutoCommit(false);
        assertNames("HYT00", named, () -> execute(impatient, UPDATE));
        impatient.rollback();

        Connection younger = connect(2, "AUTOCOMMIT=FALSE;LOCK_TIMEOUT=100000");
        execute(younger, "DELETE FROM accounts WHERE code = 'b'");
        Future<Void> older = run(holder, "DELETE FROM accounts WHERE code = 'b'");
        assertNames("40001", named, () -> execute(younger, UPDATE));
        older.get();

        younger.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        assertEquals("2", value(younger, "SELECT COUNT(*) FROM accounts"));
        holder.commit();
        assertNames("40001", named, () -> execute(younger, UPDATE));
    }

    private static void assertNames(String sqlState, String text, Executable statement) {
        SQLException e = assertThrows(SQLException.class, statement);
        assertEquals(sqlState, e.getSQLState(), e.getMessage());
        assertTrue(e.getMessage().contains(text), e.getMessage());
    }

    @Test
    void conflictOfForeignKeyNamesParentTable() throws Exception {
        Connection child = observer();
        execute(child, "CREATE TABLE cards (code VARCHAR REFERENCES accounts)");
        Connection parent = connect(3, "AUTOCOMMIT=FALSE");
        execute(parent, "DELETE FROM accounts WHERE code = 'b'");
        execute(child, "INSERT INTO cards VALUES 'b'");
        assertNames("40001", "PUBLIC.ACCOUNTS, the key is one to which a foreign key refers", parent::commit);
    }

    @Test
    void statementsOfAllInstancesAreSummedUp() throws Exception {
        List<Connection> sessions = List.of(connect(1, "SQL_AT=CLIENT"), connect(2, "SQL_AT=NODE"));
        // Their catalogs do not have the table yet.
        Connection observer = observer();
        for (int instance = 1; instance <= 2; instance++) {
            Connection session = sessions.get(instance - 1);
            execute(
                    session,
                    "SELECT balance FROM accounts WHERE code IN ('b', 'it''s', '" + instance + "') -- " + instance);
            execute(session, "UPDATE accounts SET balance = " + instance);
            idOf(session, observer);
        }
        String totals =
                "SELECT CONCAT_WS('|', KIND, CALLS, ROW_COUNT, TOTAL_MS >= MAX_MS, PLAN LIKE '%ACCOUNTS%' AND PLAN NOT LIKE '%''%') FROM FLOTILLA.STATEMENTS WHERE STATEMENT = ";
        assertEquals(
                "QUERY|2|4|TRUE|TRUE",
                value(observer, totals + "'SELECT balance FROM accounts WHERE code IN (?, ...)'"));
        assertEquals("UPDATE|2|4|TRUE|TRUE", value(observer, totals + "'UPDATE accounts SET balance = ?'"));
        // Each commit counts. A read does not, if its response has come before its thread began to wait.
        assertEquals(
                "TRUE", value(observer, "SELECT REQUESTS >= CALLS FROM FLOTILLA.STATEMENTS WHERE KIND = 'UPDATE'"));
        assertEquals("3", value(observer, "SELECT COUNT(*) FROM FLOTILLA.STATEMENTS"));
        assertEquals(
                "3|5", value(observer, "SELECT COUNT(*) || '|' || SUM(CALLS) FROM FLOTILLA.INSTANCES WHERE ANSWERS"));
    }

    @Test
    void userSeesAndEndsOnlyItsOwn() throws Exception {
        Connection admin = observer();
        execute(
                admin,
                "CREATE TABLE secrets (id INT PRIMARY KEY) AS VALUES 7; CREATE USER app PASSWORD 'word'; GRANT ALL ON accounts TO app");
        execute(admin, "REVOKE ALL ON FLOTILLA.SESSIONS FROM PUBLIC");
        String adminId = value(admin, OWN_ID);
        Connection app = connect(1, "USER=app;PASSWORD=word;SQL_AT=NODE;LOCK_TIMEOUT=1");
        Connection second = connect(1, "USER=app;PASSWORD=word;SQL_AT=NODE");
        String secondId = idOf(second, admin);
        admin.setAutoCommit(false);
        execute(admin, "DELETE FROM secrets; " + UPDATE);

        String message =
                assertThrows(SQLException.class, () -> execute(app, UPDATE)).getMessage();
        assertFalse(message.contains("process"), message);
        assertEquals("APP,APP", value(app, "SELECT LISTAGG(COALESCE(USER_NAME, '')) FROM FLOTILLA.SESSIONS"));
        assertEquals("APP", value(app, "SELECT LISTAGG(DISTINCT COALESCE(USER_NAME, '')) FROM FLOTILLA.STATEMENTS"));
        assertEquals("0", value(app, "SELECT COUNT(*) FROM FLOTILLA.LOCKS"));
        assertEquals("ACCOUNTS 2", value(app, "SELECT LISTAGG(TABLE_NAME || ' ' || ROW_COUNT) FROM FLOTILLA.TABLES"));
        assertEquals("FALSE", value(app, "CALL FLOTILLA_TERMINATE(" + adminId + ")"));
        assertEquals("TRUE", value(app, "CALL FLOTILLA_TERMINATE(" + secondId + ")"));
        assertEquals("0", value(admin, "SELECT COUNT(*) FROM FLOTILLA.STATEMENTS WHERE STATEMENT LIKE '%word%'"));
        assertEquals("2", value(admin, "SELECT COUNT(*) FROM FLOTILLA.LOCKS"));
    }
}
