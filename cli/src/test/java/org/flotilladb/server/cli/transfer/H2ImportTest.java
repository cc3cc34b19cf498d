package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class H2ImportTest extends TransferFixture {

    private Connection h2(String sql) throws SQLException {
        Connection h2 = DriverManager.getConnection("jdbc:h2:" + directory.resolve("old"), "sa", "");
        try (Statement statement = h2.createStatement()) {
            statement.execute(sql);
        }
        return h2;
    }

    @Test
    void importCopiesDefinitionsAndRowsAndListsTheRest() throws Exception {
        String query = "SELECT *, hidden FROM shop.item ORDER BY id";
        List<String> expected;
        try (Connection h2 = h2("""
                CREATE SCHEMA shop;
                CREATE DOMAIN amount AS NUMERIC(8, 2) CHECK (VALUE >= 0);
                CREATE SEQUENCE tickets START WITH 100;
                CREATE TABLE shop.item (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, parent INT REFERENCES shop.item,
                    name VARCHAR UNIQUE, price amount, twice INT AS (id * 2), hidden INT INVISIBLE, text CLOB,
                    e ENUM('a', 'b'), r ROW(a INT, b DATE), a INT ARRAY);
                CREATE INDEX by_price ON shop.item (price);
                INSERT INTO shop.item (name, price, hidden, text, e, r, a)
                    VALUES ('a', 1.5, 7, REPEAT('x', 9000), 'b', (1, DATE '1500-01-01'), ARRAY[1, NULL]);
                INSERT INTO shop.item (name) VALUES ('b'), ('c');
                DELETE FROM shop.item WHERE id = 3;
                UPDATE shop.item SET parent = 2 WHERE id = 1;
                CALL NEXT VALUE FOR tickets;
                CREATE VIEW names AS SELECT name FROM shop.item;
                CREATE ALIAS reversed FOR 'java.lang.Integer.reverse';
                CREATE VIEW needs_code AS SELECT reversed(1) AS one;
                CREATE USER guest PASSWORD 'secret'""")) {
            expected = rows(h2, query);
        }
        Path file = directory.resolve("old.mv.db");
        byte[] before = Files.readAllBytes(file);

        CapturedMain result = run("import", file);

        assertEquals(3, result.code(), result.toString());
        assertEquals(3, result.out().split("Left out:\n", -1)[1].lines().count(), result.out());
        assertContains(result.out(), "CREATE VIEW \"PUBLIC\".\"NEEDS_CODE\"");
        assertArrayEquals(before, Files.readAllBytes(file));
        assertEquals(expected, rows(query));
        assertEquals(List.of("a", "b"), rows("SELECT * FROM names ORDER BY 1"));
        assertEquals(List.of("101"), rows("VALUES NEXT VALUE FOR tickets"));
        assertEquals(List.of("4"), rows("SELECT id FROM FINAL TABLE (INSERT INTO shop.item (name) VALUES ('d'))"));
        assertEquals(
                List.of("1"), rows("SELECT COUNT(*) FROM INFORMATION_SCHEMA.INDEXES WHERE INDEX_NAME = 'BY_PRICE'"));
        for (String violation : List.of("(parent) VALUES (99)", "(name) VALUES ('a')", "(price) VALUES (-1)")) {
            assertThrows(SQLException.class, () -> execute("INSERT INTO shop.item " + violation));
        }
        assertEquals(List.of(), rows("SELECT * FROM FLOTILLA_CHECK() WHERE damage"));
        importFails(file, "table SHOP.ITEM exists in both databases");
    }

    @Test
    void importCopiesSynonyms() throws Exception {
        h2("CREATE TABLE a (id INT) AS VALUES 1; CREATE SYNONYM other FOR a").close();
        succeeds("import", directory.resolve("old.mv.db"));
        assertEquals(List.of("1"), rows("SELECT * FROM other"));
    }

    @Test
    void sameCommandContinuesWithinATable() throws Exception {
        h2("""
                CREATE TABLE a (id INT PRIMARY KEY) AS VALUES 1;
                CREATE TABLE b (id INT) AS SELECT x FROM SYSTEM_RANGE(1, 4100);
                ALTER TABLE b ADD CONSTRAINT small CHECK (id < 4050 OR DATABASE_PATH() IS NOT NULL
                    OR EXISTS (SELECT 1 FROM a WHERE id = 2))""").close();
        Path file = directory.resolve("old.mv.db");
        importFails(file, "table B, row 4050");
        execute("INSERT INTO a VALUES (2)");
        assertContains(
                succeeds("import", Files.copy(file, directory.resolve("copy.mv.db")))
                        .out(),
                "Continuing job");
        assertEquals(
                List.of("4100|4100|2"), rows("SELECT COUNT(*), COUNT(DISTINCT id), (SELECT COUNT(*) FROM a) FROM b"));
    }

    /** In read-only mode, H2 opens these files without an error and without their tables. */
    @Test
    void importNoticesTablesThatNeedSettingsOfTheUrl() throws Exception {
        for (String name : List.of("lower;DATABASE_TO_LOWER=TRUE", "legacy;MODE=LEGACY")) {
            try (Connection h2 = DriverManager.getConnection("jdbc:h2:" + directory.resolve(name), "sa", "");
                    Statement statement = h2.createStatement()) {
                statement.execute("CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1");
                if (name.startsWith("legacy")) {
                    statement.execute("CREATE TABLE u (id BIGINT DEFAULT SCOPE_IDENTITY())");
                }
            }
        }
        importFails(directory.resolve("legacy.mv.db"), "H2 cannot load CREATE CACHED TABLE \"PUBLIC\".\"U\"");
        importFails(directory.resolve("lower.mv.db"), "DATABASE_TO_LOWER=true");
        url = "jdbc:flotilla:mem:H2ImportInLowerCase;DATABASE_TO_LOWER=TRUE";
        try (Connection lower = DriverManager.getConnection(url)) {
            succeeds("import", directory.resolve("lower.mv.db"));
            assertEquals(List.of("1"), rows(lower, "SELECT id FROM t"));
        }
    }

    private static Path jar(String version) {
        return Path.of("target", "old-h2", "h2-" + version + ".jar");
    }

    /** Returns the rows of the query. */
    private List<String> inOldH2(String version, String settings, String sql, String query) throws Exception {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {jar(version).toUri().toURL()}, ClassLoader.getPlatformClassLoader())) {
            Driver driver =
                    (Driver) loader.loadClass("org.h2.Driver").getConstructor().newInstance();
            String oldUrl = "jdbc:h2:" + directory.resolve("old") + ";USER=sa;DB_CLOSE_ON_EXIT=FALSE" + settings;
            try (Connection h2 = driver.connect(oldUrl, new Properties());
                    Statement statement = h2.createStatement()) {
                statement.execute(sql);
            }
            // Rows from the file are written in another way than those in memory.
            try (Connection h2 = driver.connect(oldUrl, new Properties())) {
                return rows(h2, query);
            }
        }
    }

    private static final String OLD_DATABASE = """
            CREATE DOMAIN mood AS ENUM('a', 'b');
            CREATE DOMAIN money AS DECIMAL;
            CREATE TABLE prices (id BIGINT AUTO_INCREMENT PRIMARY KEY, number DECIMAL, fixed NUMERIC(9, 2), cost money,
                raw BINARY(4), note CLOB, seen DATETIME(3), state ENUM('new', 'paid'), mood mood, twice INT AS (id * 2),
                secret INT INVISIBLE DEFAULT 5);
            CREATE VIEW top_view AS SELECT 1 id;
            CREATE VIEW cheap AS SELECT id, CAST(number AS DECIMAL) number FROM prices;
            CREATE OR REPLACE VIEW top_view AS SELECT id FROM cheap;
            COMMENT ON VIEW top_view IS 'used';
            INSERT INTO prices (number, fixed, cost, raw, note, seen, state, mood)
                VALUES (2.75, 1.5, 0.125, X'01', REPEAT('x', 70000), '2024-03-31 12:30:00', 'paid', 'a');
            ALTER TABLE prices ADD COLUMN added INT DEFAULT 3;
            CREATE TABLE copies AS SELECT number FROM prices""";

    private static final String OLD_QUERY =
            "SELECT p.id, p.number, fixed, cost, RAWTOHEX(raw), note, seen, state, mood, twice, secret, added,"
                    + " c.number, t.id, k.number FROM prices p, cheap c, top_view t, copies k";

    @ParameterizedTest
    @CsvSource({"1.4.200, '', old.mv.db", "1.4.200, ;MV_STORE=FALSE, old.h2.db", "2.1.214, '', old.mv.db"})
    @Tag("heavy")
    void olderFileImportsWithItsJar(String version, String settings, String name) throws Exception {
        List<String> expected = inOldH2(version, settings, OLD_DATABASE, OLD_QUERY);
        Path file = directory.resolve(name);
        byte[] before = Files.readAllBytes(file);

        succeeds("import", file, "--h2-jar", jar(version).toString());

        assertArrayEquals(before, Files.readAllBytes(file));
        assertEquals(expected, rows(OLD_QUERY));
        assertEquals(List.of("2"), rows("SELECT id FROM FINAL TABLE (INSERT INTO prices DEFAULT VALUES)"));
    }

    @Test
    void runScriptKeepsTheDecimalsAndViewsOfVersion1() throws Exception {
        Path script = directory.resolve("old.sql");
        inOldH2("1.4.200", "", OLD_DATABASE, "SCRIPT NOPASSWORDS NOSETTINGS TO '" + script + "'");
        execute("RUNSCRIPT FROM '" + script + "' FROM_1X");
        assertEquals(
                List.of("2.75|0.125|1|paid"),
                rows("SELECT c.number, cost, t.id, state FROM prices, cheap c, top_view t"));
    }

    @Test
    void fileOfAnOlderVersionGetsAdvice() throws Exception {
        importFails(file("a.mv.db", "H:2,block:2,blockSize:1000,format:1,version:3\n"), "--h2-jar lib/h2-1.4.200.jar");
        importFails(file("b.mv.db", "H:2,block:2,blockSize:1000,format:2,version:3\n"), "H2 2.0 or 2.1");
    }

    @Test
    void tableThatCannotBeCreatedStopsTheImportBeforeAnyRow() throws Exception {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:" + directory.resolve("coded"), "sa", "");
                Statement statement = h2.createStatement()) {
            statement.execute("""
                    CREATE ALIAS reversed FOR 'java.lang.Integer.reverse';
                    CREATE TABLE plain (n INT) AS VALUES 1;
                    CREATE TABLE coded (n INT DEFAULT reversed(1)) AS VALUES 2""");
        }
        Path file = directory.resolve("coded.mv.db");
        importFails(file, "TABLE \"PUBLIC\".\"CODED\": Function");
        assertEquals(List.of(), rows("TABLE plain"));
        assertEquals(3, run("import", file, "--accept-losses").code());
        assertEquals(List.of("1"), rows("TABLE plain"));
    }
}
