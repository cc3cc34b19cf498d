package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.text.Collator;
import java.text.ParseException;
import java.text.RuleBasedCollator;
import java.text.spi.CollatorProvider;
import java.util.List;
import java.util.Locale;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two processes use one database, and their Java versions have different rules for the same collation. */
@Tag("process")
class CollationRulesTest {
    private static final long TIMEOUT_MS = 60_000;
    private static final List<String> OTHER_RULES = JavaProcess.usualOptionsAnd("-Djava.locale.providers=SPI,CLDR");

    private static final String FIND = "SELECT ID FROM CITY WHERE NAME = 'zurich'";

    /** Stands for another Java version. Java asks this service only with the option above. */
    public static final class OtherSwedish extends CollatorProvider {
        @Override
        public Collator getInstance(Locale locale) {
            try {
                return new RuleBasedCollator("< z < y < x < u < o < m < g");
            } catch (ParseException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public Locale[] getAvailableLocales() {
            return new Locale[] {Locale.of("sv")};
        }
    }

    @Test
    void fileDatabaseOpensWithOtherCollationRules(@TempDir Path folder) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("db") + ";COLLATION=SWEDISH";
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            create(statement);
        }
        assertEquals(List.of("ID", "3"), elsewhere(folder, url, FIND));
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            assertEquals("3", value(statement, FIND));
            assertEquals("0", value(statement, "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE"));
        }
    }

    @Test
    @Tag("slow")
    void clientsMustHaveCollationRulesOfIndexes(@TempDir Path folder) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 1)) {
            String url = cluster.url("cities") + ";COLLATION=SWEDISH";
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement()) {
                create(statement);
                String refused = String.join("\n", elsewhere(folder, url, FIND));
                assertTrue(refused.contains("CALL FLOTILLA_REBUILD_INDEXES()"), refused);
                assertEquals("3", value(statement, FIND));

                List<String> rebuilt = elsewhere(folder, url, "CALL FLOTILLA_REBUILD_INDEXES()");
                assertTrue(rebuilt.contains("Rebuilt 1 index with 4 entries."), rebuilt::toString);
                assertEquals(List.of("ID", "3"), elsewhere(folder, url, FIND));
                assertEquals(
                        "55000",
                        assertThrows(SQLException.class, () -> value(statement, FIND))
                                .getSQLState());

                statement.execute("CALL FLOTILLA_REBUILD_INDEXES()");
                assertEquals("3", value(statement, FIND));
            }
        }
    }

    private static String value(Statement statement, String sql) throws SQLException {
        try (ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getString(1);
        }
    }

    private static void create(Statement statement) throws SQLException {
        statement.execute("CREATE TABLE CITY(ID INT PRIMARY KEY, NAME VARCHAR(50) UNIQUE)");
        statement.execute("INSERT INTO CITY VALUES (1, 'oslo'), (2, 'malmö'), (3, 'zurich'), (4, 'göteborg')");
    }

    /**
     * Runs statements in a process with other collation rules. Returns its output without header lines, or its errors.
     */
    private static List<String> elsewhere(Path folder, String url, String sql) throws Exception {
        try (JavaProcess shell = JavaProcess.start(
                folder, OTHER_RULES, "org.flotilladb.server.cli.Main", List.of("shell", url, "-c", sql), line -> {})) {
            return shell.waitFor(TIMEOUT_MS) == 0 ? shell.output() : shell.errors();
        }
    }
}
