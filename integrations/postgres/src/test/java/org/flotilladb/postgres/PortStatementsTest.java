package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.postgres.TestPort.assertState;
import static org.flotilladb.postgres.TestPort.rows;
import static org.flotilladb.postgres.TestPort.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.time.LocalDateTime;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions, portals, settings and names. */
class PortStatementsTest {
    private static final String ENDLESS =
            "SELECT SUM(a.x + b.x) FROM SYSTEM_RANGE(1, 1000000) a, SYSTEM_RANGE(1, 1000000) b";
    private static TestPort port;

    @BeforeAll
    static void start() throws Exception {
        port = new TestPort();
    }

    @BeforeEach
    void createTable() throws Exception {
        run(port.admin, "DROP TABLE IF EXISTS items; CREATE TABLE items (id INT PRIMARY KEY)");
    }

    @AfterAll
    static void stop() throws Exception {
        port.close();
    }

    private static String ids() throws SQLException {
        return rows(port.admin, "SELECT id FROM items ORDER BY id");
    }

    @Test
    void statementsOfOneMessageOrBeforeOneSyncFailTogether() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "C E:23505 Z:I",
                    client.query(
                            "INSERT INTO items VALUES (1); INSERT INTO items VALUES (1); INSERT INTO items VALUES (2)"));
            client.parse("add", "INSERT INTO items VALUES ($1)");
            for (String id : List.of("1", "1", "2")) {
                client.bind("", "add", 0, id.getBytes(UTF_8)).execute("", 0);
            }
            assertEquals("1 2 C 2 E:23505 Z:I", client.sync());
            assertEquals("", ids());
        }
    }

    @Test
    void upsertTakesTypesOfItsColumnsAndReturnsRows() throws Exception {
        try (Connection client = port.client()) {
            run(
                    client,
                    "ALTER TABLE items ADD doc jsonb DEFAULT '{}', ADD tags text[] DEFAULT '{a,b}', ADD seen timestamptz");
            try (PreparedStatement upsert = client.prepareStatement(
                    "INSERT INTO items (id) VALUES (?) ON CONFLICT (id) DO UPDATE SET doc = ? RETURNING doc->>'a', CARDINALITY(tags)",
                    Statement.RETURN_GENERATED_KEYS)) {
                upsert.setInt(1, 1);
                upsert.setObject(2, "{\"a\": 5}", Types.OTHER);
                for (String member : new String[] {null, "5"}) {
                    assertEquals(1, upsert.executeUpdate());
                    ResultSet returned = upsert.getGeneratedKeys();
                    assertTrue(returned.next());
                    assertEquals(member + " 2", returned.getString(1) + " " + returned.getInt(2));
                }
            }
            assertEquals(
                    "1",
                    rows(
                            client,
                            "UPDATE items SET doc = jsonb_set(doc, '{a}', '6') WHERE doc @> '{\"a\": 5.0}' RETURNING id"));
            assertEquals("1", rows(client, "DELETE FROM items WHERE doc->'a' = '6' RETURNING id"));
        }
    }

    @Test
    void failedTransactionAcceptsOnlyItsRollback() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "C C C C E:22012 Z:E",
                    client.query(
                            "BEGIN; INSERT INTO items VALUES (1); SAVEPOINT s; INSERT INTO items VALUES (2); SELECT 1/0"));
            assertEquals("E:25P02 Z:E", client.query("SELECT 1"));
            assertEquals("C C Z:I", client.query("ROLLBACK TO s; COMMIT"));
            assertEquals("C C E:42P01 Z:E", client.query("BEGIN; DELETE FROM items; TABLE nothing"));
            assertEquals("C Z:I", client.query("COMMIT"));
            assertEquals("1", ids());
        }
    }

    @Test
    void writeIsUndoneIfItsRowsCannotBeSent() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "T E:22021 Z:I",
                    client.query("SELECT CHAR(55357) FROM FINAL TABLE (INSERT INTO items VALUES (1))"));
            assertEquals("", ids());
        }
    }

    @Test
    void ddlCommitsNoRowsAndNoRollbackPretendsToUndoIt() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "C C E:25001 Z:E", client.query("BEGIN; INSERT INTO items VALUES (1); CREATE INDEX ON items (id)"));
            assertEquals(
                    "C C E:25001 Z:I",
                    client.query("ROLLBACK; INSERT INTO items VALUES (1); CREATE INDEX ON items (id)"));
            assertEquals(
                    "C N:01000 C C E:0A000 Z:I",
                    client.query("BEGIN; CREATE INDEX ON items (id); INSERT INTO items VALUES (1); ROLLBACK"));
            assertEquals("", ids());
            assertEquals("C C Z:I", client.query("INSERT INTO items VALUES (2); INSERT INTO items VALUES (3)"));
            assertEquals("C E:0A000 Z:E", client.query("BEGIN; TRUNCATE items"));
            assertEquals("2|3", ids());
            assertEquals("C Z:I", client.query("ROLLBACK"));
            assertEquals("C Z:I", client.query("TRUNCATE items"));
            assertEquals("", ids());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "TRUNCATE items; SELECT 1 / 0",
                "DELETE FROM items WHERE ctid = (SELECT min(i.ctid) FROM items i)",
                "CREATE TABLE docs (doc jsonb UNIQUE)",
                "CREATE TABLE counted (id serial); UPDATE counted SET id = DEFAULT",
                "CREATE TABLE numbered (id serial); ALTER TABLE numbered ALTER id SET DEFAULT 7",
                "CREATE TABLE shown (id int); CREATE VIEW showing AS TABLE shown; ALTER TABLE shown RENAME TO hidden",
                "SELECT id FROM items WHERE id IN (SELECT id FROM items ORDER BY random() LIMIT 1)",
                "SELECT x'ff'"
            })
    void statementThatH2ReadsInAnotherWayIsRefused(String sql) throws Exception {
        try (Connection client = port.client("app", "pw", "&preferQueryMode=simple")) {
            assertState("0A000", () -> run(client, sql));
        }
    }

    @Test
    void definitionFindsTheObjectThatAClientSees() throws Exception {
        try (TestPort lower = new TestPort(";DATABASE_TO_LOWER=TRUE", PostgresPort.Limits.DEFAULT);
                Connection other = lower.client();
                Connection client = port.client()) {
            run(other, "CREATE TABLE keep (id int); CREATE TABLE \"API\" (id int); DROP TABLE IF EXISTS \"KEEP\", api");
            assertEquals("0", rows(other, "SELECT count(*) FROM keep, \"API\""));
            run(
                    client,
                    "ALTER TABLE \"items\" ADD n int; CREATE UNIQUE INDEX one_n ON items (n); DROP INDEX IF EXISTS \"one_n\"");
            run(
                    client,
                    "CREATE SEQUENCE tickets; INSERT INTO items VALUES (nextval('tickets'), 7), (nextval('tickets'::regclass), 7)");
            assertEquals("1|2", ids());
            assertEquals(2, client.createStatement().executeUpdate("CREATE TABLE copied AS TABLE items"));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "SELECT TOP 50 PERCENT x FROM SYSTEM_RANGE(1, 2) | 1",
                "SELECT x FROM SYSTEM_RANGE(1, 3) QUALIFY row_number() OVER (ORDER BY x) > 1 LIMIT 1, 1 | 3",
                "SELECT extract(iso_day_of_week FROM DATEADD(DAY, 1, timestamp '2024-01-01') + 1) | 3",
                "SELECT LISTAGG(a, '+') WITHIN GROUP (ORDER BY a DESC) FROM TABLE(a INT = (1, 2)) | 2+1",
                "SELECT DECODE(@n := 3, 3, 'three', 'other') | three",
                "SELECT '\\x01'::bytea = X'01' | t",
                "SELECT * EXCEPT (a) FROM (VALUES (1, IFNULL(NULL, 2))) v (a, b) | 2"
            })
    void ownSqlOfFlotillaPasses(String sql, String result) throws Exception {
        try (Connection client = port.client()) {
            assertEquals(result, rows(client, sql));
        }
    }

    @Test
    void scriptWithAnOpenCommentRunsNothing() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "E:42601 Z:I",
                    client.query("INSERT INTO items VALUES (1); COMMIT; DELETE FROM items /* logs/* */ WHERE id = 2"));
            assertEquals("", ids());
        }
    }

    @Test
    void preparedStatementFollowsTheSearchPathAndTheTypesOfItsColumns() throws Exception {
        run(port.admin, """
        CREATE SCHEMA acme; CREATE TABLE acme.bills (id INT, n INT) AS SELECT 1, 7;
        CREATE SCHEMA "acme-eu"; CREATE TABLE "acme-eu".bills (id INT, n INT) AS SELECT 1, 9""");
        String half = "SELECT (n / 2)::float FROM bills";
        try (Connection client = port.client("app", "pw", "&prepareThreshold=1")) {
            for (String schema : List.of("acme", "acme-eu", "acme")) {
                client.setSchema(schema);
                assertEquals(schema.equals("acme") ? "7" : "9", rows(client, "SELECT n FROM bills WHERE id = ?", 1));
            }
            assertEquals(3, Double.parseDouble(rows(client, half)));
            run(port.admin, "ALTER TABLE acme.bills ALTER COLUMN n SET DATA TYPE NUMERIC(9)");
            assertEquals(3.5, Double.parseDouble(rows(client, half)));
            run(client, "SET search_path = later, acme; CREATE SCHEMA later; CREATE TABLE bills (id INT)");
            assertEquals("0", rows(client, "SELECT count(*) FROM later.bills"));
        }
    }

    @Test
    void temporaryTableBelongsToItsSessionUntilDiscard() throws Exception {
        try (Connection one = port.client();
                Connection other = port.client()) {
            for (Connection client : List.of(one, other)) {
                run(client, "CREATE TEMP TABLE IF NOT EXISTS picked (id INT); INSERT INTO picked VALUES (1)");
                assertEquals("1", rows(client, "TABLE picked"));
            }
            run(port.admin, "CREATE SCHEMA shelf; CREATE TABLE shelf.picked (id INT)");
            run(other, "SET search_path = shelf; INSERT INTO picked VALUES (2)");
            assertEquals("1|2", rows(other, "TABLE picked"));
            run(one, "DISCARD ALL");
            assertState("42P01", () -> run(one, "TABLE picked"));
            assertState("0A000", () -> run(one, "CREATE TEMP TABLE IF NOT EXISTS items (id INT)"));
        }
    }

    @Test
    void timeoutAfterASavepointLosesNoWriteSilently() throws Exception {
        try (RawClient client = port.raw()) {
            assertEquals(
                    "C C C C E:57014 Z:E",
                    client.query("BEGIN; INSERT INTO items VALUES (1); SAVEPOINT s; SET statement_timeout = 50; "
                            + ENDLESS));
            assertEquals("C C Z:I", client.query("ROLLBACK TO s; COMMIT"));
            assertEquals("1", ids());
        }
    }

    @Test
    void bothTimeoutsEndTheWaitForALock() throws Exception {
        run(port.admin, "INSERT INTO items VALUES (1)");
        try (Connection holder = port.client();
                Connection client = port.client()) {
            run(holder, "BEGIN; UPDATE items SET id = 1");
            run(client, "SET lock_timeout = 0; SET statement_timeout = '50ms'");
            assertState("57014", () -> run(client, "DELETE FROM items"));
            run(client, "SET lock_timeout = 50; RESET statement_timeout");
            assertState("55P03", () -> run(client, "DELETE FROM items"));
        }
    }

    @Test
    void userWhoMayOnlyInsertGetsTheTypesOfTheColumns() throws Exception {
        run(
                port.admin,
                "ALTER TABLE items ADD tags VARCHAR ARRAY; CREATE USER feed PASSWORD 'pw'; GRANT INSERT ON items TO feed");
        try (Connection client = port.client("feed", "pw", "")) {
            rows(client, "INSERT INTO items VALUES (1, ?)", "{a,b}");
            assertState("42501", () -> run(client, "TABLE items"));
            assertEquals("2", rows(port.admin, "SELECT CARDINALITY(tags) FROM items"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM items",
                "SELECT * FROM OLD TABLE (DELETE FROM items)",
                "EXPLAIN ANALYZE DELETE FROM items",
                "DROP TABLE items"
            })
    void readOnlyTransactionRefusesWrites(String sql) throws Exception {
        run(port.admin, "INSERT INTO items VALUES (1)");
        try (Connection client = port.client("app", "pw", "&options=-c%20default_transaction_read_only=on")) {
            assertState("25006", () -> run(client, sql));
            assertEquals("1", rows(client, "TABLE items"));
        }
    }

    @Test
    void portalsOfOneStatementAreIndependentAndEndWithTheirTransaction() throws Exception {
        run(port.admin, "INSERT INTO items VALUES 1, 2, 3");
        try (RawClient client = port.raw()) {
            client.query("BEGIN");
            client.parse("", "TABLE items").bind("a", "", 0).bind("b", "", 0);
            assertEquals(
                    "1 2 2 D s D D s Z:T",
                    client.execute("a", 1).execute("b", 2).sync());
            assertEquals("D D C D C Z:T", client.execute("a", 0).execute("b", 0).sync());
            client.query("COMMIT");
            assertEquals("E:34000 Z:I", client.execute("a", 0).sync());
        }
    }

    @Test
    void preparedQueryFailsWhenItsColumnsHaveChanged() throws Exception {
        try (RawClient client = port.raw()) {
            client.parse("all", "SELECT * FROM items").sync();
            run(port.admin, "ALTER TABLE items ADD COLUMN name VARCHAR");
            assertEquals(
                    "2 E:0A000 Z:I", client.bind("", "all", 0).execute("", 0).sync());
        }
    }

    @Test
    void pgjdbcPreparesAStaleQueryAgain() throws Exception {
        run(port.admin, "INSERT INTO items VALUES (1)");
        try (Connection client = port.client("app", "pw", "&prepareThreshold=1")) {
            assertEquals("1", rows(client, "SELECT * FROM items"));
            run(port.admin, "ALTER TABLE items ADD COLUMN n INT DEFAULT 2");
            assertEquals("1,2", rows(client, "SELECT * FROM items"));
        }
    }

    @Test
    void cancellationAndTimeoutEndAStatement() throws Exception {
        try (Connection client = port.client();
                Statement slow = client.createStatement()) {
            // The driver sends a request to cancel when this time is over.
            slow.setQueryTimeout(1);
            assertState("57014", () -> slow.execute(ENDLESS));
            run(client, "SET statement_timeout = '50ms'");
            assertState("57014", () -> run(client, ENDLESS));
        }
    }

    @Test
    void rollbackUndoesSettings() throws Exception {
        try (Connection client = port.client()) {
            run(client, "SET TIME ZONE 'GMT-2'; CREATE SCHEMA IF NOT EXISTS other");
            run(client, "BEGIN; SET TIME ZONE 'asia/tokyo'; SET search_path = \"$user\", other, public");
            assertEquals(
                    "Asia/Tokyo,other,9",
                    rows(
                            client,
                            "SELECT current_setting('TimeZone'), current_schema(), EXTRACT(TIMEZONE_HOUR FROM CURRENT_TIMESTAMP)"));
            run(client, "ROLLBACK");
            assertEquals(
                    "public,2", rows(client, "SELECT current_schema(), EXTRACT(TIMEZONE_HOUR FROM CURRENT_TIMESTAMP)"));
            assertState("22023", () -> run(client, "SET TIME ZONE '+02:00'"));
            assertState("22023", () -> run(client, "SET client_encoding = 'LATIN1'"));
        }
    }

    @Test
    void nameChangesItsCaseOnlyWhereItIsNotFound() throws Exception {
        run(
                port.admin,
                "CREATE TABLE ships (id INT, ships INT) AS SELECT 1, 1; CREATE TABLE \"ships\" (\"id\" INT, ships INT) AS SELECT 2, 2");
        try (Connection client = port.client()) {
            assertEquals("1,2", rows(client, "SELECT a.\"id\", b.\"id\" FROM \"public\".ships a, \"ships\" b"));
            assertEquals("2,id", rows(client, "SELECT id, 'id' FROM \"ships\""));
            assertEquals("2", rows(client, "SELECT SUM(\"ships\".ships) FROM \"ships\""));
            assertEquals(
                    "SHIPS|ships",
                    rows(client, "SELECT relname FROM pg_class WHERE LOWER(relname) = 'ships' ORDER BY 1"));
            assertTrue(assertState("42703", () -> rows(client, "SELECT \"nope\" FROM \"items\""))
                    .contains("\"nope\""));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "SELECT * FROM items a FULL JOIN items b ON a.id = b.id | UNION ALL",
                "SELECT now() AT LOCAL | zone of the session",
                "SELECT now() AT TIME ZONE 'CET' | Europe/Rome",
                "SELECT 1::money | numeric",
                "SELECT 1 << 40 | power of two",
                "COPY items TO STDOUT | export",
                "DECLARE c CURSOR FOR TABLE items | fetch size",
                "SELECT E'\\101' | parameter",
                "SELECT * FROM pg_catalog.pg_proc | INFORMATION_SCHEMA"
            })
    void unsupportedStatementNamesItsAlternative(String sql, String alternative) throws Exception {
        try (Connection client = port.client()) {
            String message = assertState("0A000", () -> run(client, sql));
            assertTrue(message.contains(alternative), message);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REGULAR;DATABASE_TO_UPPER=FALSE",
                "PostgreSQL;DATABASE_TO_LOWER=TRUE",
                "PostgreSQL",
                "MySQL",
                "MariaDB",
                "Oracle",
                "MSSQLServer",
                "DB2",
                "Derby",
                "HSQLDB",
                "STRICT",
                "LEGACY"
            })
    void databaseWorksInEachMode(String mode) throws Exception {
        try (TestPort other = new TestPort(";MODE=" + mode, PostgresPort.Limits.DEFAULT);
                Connection client = other.client()) {
            run(other.admin, "CREATE TABLE SALES (ID INT PRIMARY KEY, REGION VARCHAR(9), SOLD TIMESTAMP)");
            rows(
                    client,
                    "INSERT INTO \"public\".\"sales\" VALUES (?, ?, ?)",
                    1,
                    "north",
                    LocalDateTime.of(2024, 1, 1, 0, 0));
            try (ResultSet row = client.createStatement()
                    .executeQuery(
                            "SELECT \"region\", COUNT(*), MAX(id) + 1 AS value FROM sales GROUP BY 1 ORDER BY value")) {
                row.next();
                ResultSetMetaData shape = row.getMetaData();
                assertEquals(
                        "region count value",
                        shape.getColumnLabel(1) + " " + shape.getColumnLabel(2) + " " + shape.getColumnLabel(3));
                assertEquals("north 2", row.getString(1) + " " + row.getInt(3));
            }
            assertEquals("2.5", rows(client, "SELECT id + ? FROM sales", new BigDecimal("1.5")));
            assertEquals(
                    "id,integer|region,character varying|sold,timestamp without time zone",
                    rows(
                            client,
                            "SELECT column_name, data_type FROM information_schema.columns WHERE table_schema = 'public' ORDER BY ordinal_position"));
        }
    }
}
