package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CheckCommandTest {
    private static final String URL = "jdbc:flotilla:mem:check-command";

    private Connection connection;

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection(URL);
        execute("CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR UNIQUE)");
        execute("CREATE TABLE c (id INT PRIMARY KEY, t INT, CONSTRAINT c_t FOREIGN KEY (t) REFERENCES t (id))");
        execute("INSERT INTO t VALUES (1, 'a'), (2, 'b')");
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Test
    void checkOfConsistentDatabasePrintsSummary() {
        CapturedMain all = CapturedMain.run("check", URL);
        assertEquals("2 tables, 2 rows, 2 index entries: no differences.\n", all.out());
        assertEquals("", all.err());
        assertEquals(0, all.code());
        assertEquals(
                "1 table, 0 rows, 0 index entries: no differences.\n",
                CapturedMain.run("check", URL, "c").out());
    }

    @Test
    void checkRejectsUnknownDatabase() {
        CapturedMain run = CapturedMain.run("check", URL + "x");
        assertEquals(1, run.code());
        assertTrue(run.err().contains("not found"), run.err());
    }

    @Test
    void checkPrintsEachDifferenceAndFails() throws SQLException {
        execute("SET REFERENTIAL_INTEGRITY FALSE");
        execute("INSERT INTO c VALUES (7, 3)");
        CapturedMain run = CapturedMain.run("check", URL);
        assertTrue(
                run.out()
                        .startsWith("wrong: PUBLIC.C: primary key 7: The row refers to a missing row of PUBLIC.T"
                                + " with T = 3 (foreign key C_T). (key 74"),
                run.out());
        assertEquals(1, run.out().lines().count());
        assertEquals("flotilla: 2 tables, 3 rows, 3 index entries: 1 difference.\n", run.err());
        assertEquals(1, run.code());
    }

    @Test
    void checkReportsUnknownTable() {
        CapturedMain run = CapturedMain.run("check", URL, "none");
        assertEquals(1, run.code());
        assertTrue(run.err().startsWith("flotilla: Table \"none\" not found"), run.err());
    }
}
