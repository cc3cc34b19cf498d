package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With autocommit off, a session follows the definitions and rights that another process changes. */
@Timeout(300)
@Tag("heavy")
class CurrentCatalogTest {
    private static final String READ = "SELECT id FROM salaries";

    private static RemoteDatabase database;
    private static Connection admin;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        admin = database.connectApart();
        change("CREATE USER reports PASSWORD 'r'");
    }

    @AfterAll
    static void close() throws SQLException {
        admin.close();
        database.close();
    }

    @BeforeEach
    void define() throws SQLException {
        change(
                "DROP TABLE IF EXISTS salaries, queue, added CASCADE",
                "CREATE TABLE salaries (id INT PRIMARY KEY) AS SELECT 1",
                "CREATE TABLE queue (id INT PRIMARY KEY) AS SELECT 1",
                "CREATE OR REPLACE VIEW v AS SELECT id FROM queue",
                "GRANT ALL ON salaries, queue, v TO reports");
    }

    private static void change(String... statements) throws SQLException {
        for (String sql : statements) {
            rows(admin, sql);
        }
    }

    private static Connection user(String place) throws SQLException {
        Connection user = database.connect(";USER=reports;PASSWORD=r;SQL_AT=" + place);
        user.setAutoCommit(false);
        return user;
    }

    private static String error(Connection connection, String sql) {
        return assertThrows(SQLException.class, () -> rows(connection, sql)).getSQLState();
    }

    @Test
    void textThatIsPreparedAgainFollowsTheCatalog() throws SQLException {
        String sql = "SELECT * FROM salaries";
        try (Connection user = user("CLIENT")) {
            user.prepareStatement(sql).close();
            change("ALTER TABLE salaries ADD b INT");
            try (PreparedStatement again = user.prepareStatement(sql)) {
                assertEquals(2, again.getMetaData().getColumnCount());
            }
            change("ALTER TABLE salaries ADD c INT");
            try (PreparedStatement again = user.prepareStatement(sql)) {
                assertEquals(3, again.executeQuery().getMetaData().getColumnCount());
            }
            change("REVOKE SELECT ON salaries FROM reports");
            assertEquals(
                    "90096",
                    assertThrows(
                                    SQLException.class,
                                    () -> user.prepareStatement(sql).executeQuery())
                            .getSQLState());
        }
    }

    /** The first statement of the transaction ends before, or without, a check of the catalog. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            READ COMMITTED; SELECT id FROM queue
            READ COMMITTED; SELECT 1 / (id - 1) FROM queue
            READ COMMITTED; SELECT id FROM queue WHERE id = 1 FOR UPDATE NOWAIT
            REPEATABLE READ; SELECT id FROM queue WHERE id = 1 FOR UPDATE NOWAIT
            REPEATABLE READ; SELECT * FROM queue, SYSTEM_RANGE(1, (SELECT MAX(id) FROM queue))
            """)
    void revokeAppliesToTheNextTransaction(String isolation, String first) throws SQLException {
        for (String place : List.of("CLIENT", "NODE")) {
            change("GRANT SELECT ON salaries TO reports");
            try (Connection user = user(place);
                    Connection locker = database.connectApart()) {
                rows(user, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + isolation);
                assertEquals(List.of("1"), rows(user, READ));
                user.commit();
                change("REVOKE SELECT ON salaries FROM reports");
                locker.setAutoCommit(false);
                rows(locker, "SELECT * FROM queue FOR UPDATE");
                try {
                    rows(user, first);
                } catch (SQLException e) {
                    assertTrue(List.of("22012", "HYT00").contains(e.getSQLState()), e::toString);
                }
                rows(user, "SAVEPOINT later");
                assertEquals("90096", error(user, READ), place);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "NODE"})
    void transactionThatHasOnlyReadFollowsEachChange(String place) throws SQLException {
        try (Connection user = user(place)) {
            assertEquals(List.of("1"), rows(user, "SELECT * FROM v"));
            change("CREATE OR REPLACE VIEW v AS SELECT 2 id");
            assertEquals(List.of("2"), rows(user, "SELECT * FROM v"));
            assertEquals(List.of("1"), rows(user, READ));
            change("CREATE OR REPLACE VIEW v AS SELECT 3 id");
            assertEquals(List.of("3"), rows(user, "SELECT * FROM v"));
            assertEquals(List.of("1"), rows(user, READ));
            change("DROP VIEW v", "CREATE TABLE added AS SELECT 4 id", "GRANT SELECT ON added TO reports");
            assertEquals(List.of("4"), rows(user, "SELECT * FROM added"));
            assertEquals("42S02", error(user, "SELECT * FROM v"));
            change("REVOKE SELECT ON salaries FROM reports");
            assertEquals("90096", error(user, READ));
        }
    }

    private static Connection writer(String place, String isolation) throws SQLException {
        Connection user = user(place);
        rows(user, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + isolation);
        rows(user, READ);
        rows(user, "INSERT INTO queue VALUES 2");
        return user;
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            GRANT ALL ON salaries TO reports; REVOKE ALL ON salaries FROM reports
            GRANT ALL ON salaries TO reports; REVOKE SELECT, UPDATE ON salaries FROM reports
            GRANT ALL ON salaries TO reports; EXECUTE IMMEDIATE 'REVOKE ALL ON salaries FROM reports'
            GRANT ALL ON salaries TO PUBLIC; REVOKE ALL ON salaries FROM PUBLIC
            GRANT ALL ON SCHEMA PUBLIC TO reports; REVOKE ALL ON SCHEMA PUBLIC FROM reports
            GRANT ALTER ANY SCHEMA TO reports; REVOKE ALTER ANY SCHEMA FROM reports
            GRANT staff TO reports; REVOKE staff FROM reports
            GRANT staff TO reports; DROP ROLE staff
            """)
    void revokeReachesATransactionWithWrites(String grant, String revoke) throws SQLException {
        change("REVOKE ALL ON salaries FROM reports");
        List<String> statements = List.of(
                READ,
                READ + " WHERE id = 1",
                "UPDATE salaries SET id = 5 WHERE id = 1",
                "SELECT * FROM FLOTILLA_CHANGES(NULL, NULL, 'salaries')");
        // The cases begin with different combinations.
        int turn = grant.length() + revoke.length();
        for (String sql : statements) {
            String place = List.of("CLIENT", "NODE").get(turn % 2);
            String isolation =
                    List.of("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE").get(turn++ % 3);
            change("CREATE ROLE IF NOT EXISTS staff", "GRANT ALL ON salaries TO staff", grant);
            try (Connection user = writer(place, isolation)) {
                change(revoke);
                assertEquals("40001", error(user, sql), place + " " + isolation + " " + sql);
                user.rollback();
                assertEquals("90096", error(user, sql));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "SERIALIZABLE"})
    void transactionOutlastsRevocationsThatItDoesNotMeet(String isolation) throws SQLException {
        change("CREATE USER IF NOT EXISTS other PASSWORD 'o'", "GRANT ALL ON queue TO other");
        try (Connection user = writer("CLIENT", isolation)) {
            change("REVOKE ALL ON queue FROM other", "REVOKE ALL ON salaries FROM reports");
            rows(user, "INSERT INTO queue VALUES 3");
            rows(user, "COMMIT");
        }
        assertEquals(List.of("1", "2", "3"), rows(admin, "SELECT * FROM queue"));
    }

    @Test
    void formerAdministratorLosesItsRightsInItsTransaction() throws SQLException {
        change("REVOKE ALL ON salaries FROM reports", "ALTER USER reports ADMIN TRUE");
        try (Connection user = writer("CLIENT", "READ COMMITTED")) {
            change("ALTER USER reports ADMIN FALSE");
            assertEquals("40001", error(user, READ));
            user.rollback();
            assertEquals("90096", error(user, READ));
        }
    }

    @Test
    void preparedStatementLosesARightThatItsOwnProcessRevokes() throws SQLException {
        try (Connection user = user("CLIENT");
                PreparedStatement copy = user.prepareStatement("INSERT INTO queue SELECT id + 1 FROM salaries")) {
            copy.execute();
            user.rollback();
            rows(database.flotilla, "REVOKE SELECT ON salaries FROM reports");
            assertEquals(
                    "90096", assertThrows(SQLException.class, copy::execute).getSQLState());
        }
    }

    /** The session closes its connection with the mirror of the statement after a few moves. */
    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "NODE"})
    void oldPreparedStatementGetsARightThatItsSessionHasNotSeen(String place) throws SQLException {
        try (Connection user = user(place);
                PreparedStatement read = user.prepareStatement(READ + " WHERE id = ?")) {
            read.setInt(1, 1);
            assertTrue(read.executeQuery().next());
            for (int i = 0; i < 5; i++) {
                change("GRANT SELECT ON salaries TO reports", "REVOKE SELECT ON salaries FROM reports");
                assertEquals("90096", error(user, READ));
            }
            change("GRANT SELECT ON salaries TO reports");
            read.setInt(1, 1);
            assertTrue(read.executeQuery().next());
        }
    }

    @Test
    void savepointOutlastsAChangeOfTheCatalog() throws SQLException {
        try (Connection user = user("CLIENT")) {
            rows(user, READ);
            Savepoint savepoint = user.setSavepoint();
            change("CREATE TABLE added (id INT)");
            rows(user, "INSERT INTO queue VALUES 2");
            user.rollback(savepoint);
            assertEquals(List.of("1"), rows(user, "SELECT * FROM queue"));
        }
    }

    @Test
    void transactionOfBeginEndsWithItsCommitOnANewerCatalog() throws SQLException {
        try (Connection user = user("CLIENT")) {
            user.setAutoCommit(true);
            rows(user, "BEGIN");
            rows(user, READ);
            change("CREATE TABLE added (id INT)");
            rows(user, "INSERT INTO queue VALUES 2");
            assertEquals(List.of("1"), rows(admin, "SELECT * FROM queue"));
            rows(user, "COMMIT");
            assertTrue(user.getAutoCommit());
        }
    }
}
