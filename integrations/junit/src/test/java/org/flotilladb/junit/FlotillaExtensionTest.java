package org.flotilladb.junit;

import static org.flotilladb.junit.TestRuns.update;
import static org.flotilladb.junit.TestRuns.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FlotillaTest(setup = FlotillaExtensionTest.CountedSetup.class, scripts = "bank.sql")
class FlotillaExtensionTest {
    private static final AtomicInteger SETUPS = new AtomicInteger();

    static final class CountedSetup implements DatabaseSetup {
        @Override
        public void run(DataSource database) throws SQLException {
            SETUPS.incrementAndGet();
            update(database, "CREATE TABLE dropped AS SELECT * FROM SYSTEM_RANGE(1, 10); TRUNCATE TABLE dropped");
            update(database, "CREATE USER reader PASSWORD 'secret'");
        }
    }

    private final DataSource database;

    FlotillaExtensionTest(DataSource database) {
        this.database = database;
    }

    @RepeatedTest(8)
    @Execution(ExecutionMode.CONCURRENT)
    void eachTestHasItsOwnCopyAlsoInParallel() throws SQLException {
        update(
                database,
                "UPDATE account SET balance = balance + 1; ALTER TABLE account ADD closed BOOLEAN; DROP TABLE transfer");
        assertEquals("102", value(database, "SELECT amount FROM total"));
        assertEquals(1, SETUPS.get());
    }

    @Nested
    class AfterAMethodHasClosedTheConnection {
        @BeforeEach
        void close(Connection connection) throws SQLException {
            connection.close();
        }

        @Test
        void testGetsANewOne(Connection connection) throws SQLException {
            assertTrue(connection.isValid(0));
        }
    }

    @Test
    void copyContinuesSequencesAndKeepsConstraintsAndLobs() throws SQLException {
        assertEquals("2", value(database, "SELECT NEXT VALUE FOR ticket"));
        assertEquals("2", value(database, "SELECT id FROM FINAL TABLE (INSERT INTO note (account) VALUES (2))"));
        assertEquals("ä".repeat(100_000), value(database, "SELECT text FROM note WHERE account = 1"));
        assertEquals("0", value(database, "SELECT COUNT(*) FROM dropped"));
        assertEquals(
                "23503",
                assertThrows(SQLException.class, () -> update(database, "DELETE FROM account"))
                        .getSQLState());
        assertEquals("0", value(database, "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE damage"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "sa", "reader"})
    void allParametersMeanOneDatabase(String user, Connection connection, @FlotillaUrl String url, TestCluster cluster)
            throws SQLException {
        update(database, "GRANT SELECT ON account TO reader; UPDATE account SET balance = 7");
        assertEquals(cluster.url(), url);
        try (Connection other = DriverManager.getConnection(url, user, user.equals("reader") ? "secret" : "")) {
            for (Connection each : List.of(connection, other)) {
                ResultSet row = each.createStatement().executeQuery("SELECT balance FROM account");
                assertTrue(row.next());
                assertEquals(7, row.getInt(1));
            }
        }
    }

    @Nested
    class Inner {
        @Test
        void nestedTestSharesTheDatabaseOfItsOuterInstance(DataSource own) throws SQLException {
            update(own, "UPDATE account SET balance = 1");
            assertEquals("2", value(database, "SELECT amount FROM total"));
        }
    }

    @FlotillaTest(
            settings = "MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE;INIT=SET @a = 1\\;SET @b = 2",
            scripts = "/bank.sql")
    static class WithSettings {
        @Test
        void test(DataSource database) throws SQLException {
            assertEquals(
                    "account",
                    value(database, "SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'acc%'"));
            assertEquals("3", value(database, "SELECT @a + @b FROM pg_catalog.pg_am LIMIT 1"));
        }
    }

    @Test
    void settingsApplyToTemplateAndCopies() {
        assertEquals(Map.of("test(DataSource)", "ok"), TestRuns.run(WithSettings.class));
    }

    @FlotillaTest
    static class Careless {
        static Connection left;
        static String url;

        @Test
        void test(@FlotillaUrl String own) throws SQLException {
            url = own;
            left = DriverManager.getConnection(own);
            left.setAutoCommit(false);
            left.createStatement().execute("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
        }
    }

    @Test
    void databaseEndsWithItsTestAlthoughAConnectionIsOpen() throws SQLException {
        assertEquals(Map.of("test(String)", "ok"), TestRuns.run(Careless.class));
        assertThrows(SQLException.class, () -> Careless.left.createStatement().executeQuery("SELECT * FROM t"));
        assertFalse(Careless.left.isValid(1));
        Careless.left.close();
        assertEquals(
                "90146",
                assertThrows(SQLException.class, () -> DriverManager.getConnection(Careless.url))
                        .getSQLState());
    }

    @FlotillaTest(scripts = "it's missing.sql")
    static class MissingScript {
        @Test
        void missing(Connection connection) {}
    }

    @FlotillaTest(scripts = {"bank.sql", "classpath:bank.sql"})
    static class BrokenScript {
        @Test
        void broken(Connection connection) {}
    }

    @FlotillaTest
    static class ForAll {
        @BeforeAll
        static void prepare(Connection connection) {}

        @Test
        void test() {}
    }

    @FlotillaTest(nodes = 9)
    static class Crowd {
        @Test
        void crowd(Connection connection) {}
    }

    @Test
    void mistakesAreNamed(TestCluster cluster) {
        List<String> messages =
                List.copyOf(TestRuns.run(MissingScript.class, BrokenScript.class, ForAll.class, Crowd.class)
                        .values());
        for (String expected :
                List.of("script it's missing.sql", "\"ACCOUNT\" already exists", "Use @BeforeEach", "from 1 to 5")) {
            assertTrue(
                    messages.stream().anyMatch(message -> message.contains(expected)),
                    expected + " is not in " + messages);
        }
        assertTrue(assertThrows(IllegalStateException.class, () -> cluster.stopNode(1))
                .getMessage()
                .contains("nodes = 3"));
    }
}
