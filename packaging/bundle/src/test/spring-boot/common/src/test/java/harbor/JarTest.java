package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flywaydb.core.Flyway;
import org.h2.api.Trigger;
import org.junit.jupiter.api.Test;

/** Features that must work although the jar relocates the packages of H2. */
class JarTest {

    /** A trigger written for H2, without the package names of Flotilla. */
    public static class UpperCase implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) {
            after[0] = after[0].toString().toUpperCase();
        }
    }

    @Test
    void triggerForH2Runs() throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:trigger");
                Statement sql = db.createStatement()) {
            sql.execute("CREATE TABLE boat (name VARCHAR(100))");
            sql.execute("CREATE TRIGGER upper_case BEFORE INSERT ON boat FOR EACH ROW CALL 'harbor.JarTest$UpperCase'");
            sql.execute("INSERT INTO boat VALUES ('Ada')");
            try (ResultSet rows = sql.executeQuery("SELECT name FROM boat")) {
                assertTrue(rows.next());
                assertEquals("ADA", rows.getString(1));
            }
        }
    }

    @Test
    void classesOfH2HaveTheirNamesInFunctionsAndInSql() throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:names");
                Statement sql = db.createStatement()) {
            sql.execute("CREATE ALIAS simple AS $$ import java.sql.ResultSet; import org.h2.tools.*; @CODE ResultSet f() {"
                    + " SimpleResultSet r = new SimpleResultSet(); r.addColumn(\"NAME\", 12, 100, 0);"
                    + " r.addRow(\"Ada\"); return r; } $$");
            sql.execute("CREATE ALIAS source AS $$ ResultSet f() throws Exception {"
                    + " return new org.h2.tools.Csv().read(new java.io.StringReader(\"NAME\\nBea\"), null); } $$");
            sql.execute("CREATE ALIAS imported AS $$ import org.h2.api.*; import org.h2.tools.SimpleResultSet; @CODE int f() {"
                    + " new SimpleResultSet(); return Trigger.INSERT + ErrorCode.NO_DATA_AVAILABLE; } $$");
            sql.execute("CREATE TABLE boat (id INT PRIMARY KEY, name VARCHAR(100))");
            sql.execute("CREATE ALIAS ft_init FOR 'org.h2.fulltext.FullText.init'");
            sql.execute("CALL ft_init()");
            sql.execute("CALL ft_create_index('PUBLIC', 'BOAT', NULL)");
            sql.execute("INSERT INTO boat SELECT 1, c.name || ' ' || s.name FROM simple() c, source() s");
            try (ResultSet rows = sql.executeQuery("SELECT * FROM ft_search('Ada Bea', 0, 0)")) {
                assertTrue(rows.next());
            }
        }
    }

    @Test
    void h2MessagesAreAvailable() throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:messages");
                Statement sql = db.createStatement()) {
            SQLException e = assertThrows(SQLException.class, () -> sql.execute("SELECT * FROM missing"));
            assertTrue(e.getMessage().startsWith("Table \"MISSING\" not found"), e.getMessage());
        }
    }

    @Test
    void h2DriverIsNotRegistered() throws SQLException {
        DriverManager.getConnection("jdbc:flotilla:mem:driver").close();
        assertThrows(SQLException.class, () -> DriverManager.getConnection("jdbc:h2:mem:driver"));
    }

    @Test
    void flywayAcceptsUrl() throws SQLException {
        String url = "jdbc:flotilla:mem:flyway;DB_CLOSE_DELAY=-1";
        assertEquals(2, Flyway.configure().dataSource(url, "sa", "").load().migrate().migrationsExecuted);
    }
}
