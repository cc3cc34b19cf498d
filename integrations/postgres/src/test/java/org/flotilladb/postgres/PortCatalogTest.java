package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.postgres.TestPort.assertState;
import static org.flotilladb.postgres.TestPort.rows;
import static org.flotilladb.postgres.TestPort.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.postgres.catalog.CatalogDatabase;
import org.flotilladb.postgres.session.ErrorTranslation;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients read from the catalog, and what a query of the catalog cannot do. */
class PortCatalogTest {
    private static final String SCHEMA = """
            CREATE TABLE docks (a INT, b INT, CONSTRAINT dock_key PRIMARY KEY (b, a));
            CREATE TABLE ships (id BIGINT GENERATED ALWAYS AS IDENTITY (START WITH 5), name VARCHAR(9) DEFAULT 'ä' CHECK (name <> 'x'),
                tons NUMERIC(5,1), seen TIMESTAMP(3), tags VARCHAR(4) ARRAY, a INT, b INT,
                CONSTRAINT moored FOREIGN KEY (a, b) REFERENCES docks (a, b));
            CREATE INDEX by_name ON ships (LOWER(name), tons DESC);
            COMMENT ON TABLE ships IS 'afloat';
            CREATE SCHEMA navy;
            CREATE TABLE navy.ships (id INT)""";

    private static TestPort port;

    @BeforeAll
    static void start() throws Exception {
        port = new TestPort();
        run(port.admin, SCHEMA);
    }

    @AfterAll
    static void stop() throws Exception {
        port.close();
    }

    @Test
    void psqlDescribesSchemasTablesAndColumns() throws Exception {
        run(port.admin, """
                CREATE SCHEMA fleet;
                CREATE TABLE ports (id INT PRIMARY KEY);
                CREATE TABLE fleet.boats (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, "Name" VARCHAR(9) DEFAULT 'x' NOT NULL,
                    sizes NUMERIC(5,1) ARRAY, home INT, CONSTRAINT at_home FOREIGN KEY (home) REFERENCES public.ports ON DELETE CASCADE,
                    CONSTRAINT positive CHECK (home > 0));
                CREATE UNIQUE INDEX one_at_home ON fleet.boats ("Name") WHERE home = 1;
                CREATE INDEX by_name ON fleet.boats (LOWER("Name"), home DESC)""");
        ProcessBuilder psql = new ProcessBuilder(
                        "psql", "-X", "-w", "-c", "\\dn", "-c", "\\dt", "-c", "\\d fleet.boats", "-c", "\\d ports")
                .redirectErrorStream(true);
        psql.environment().keySet().removeIf(name -> name.startsWith("PG"));
        psql.environment()
                .putAll(Map.of(
                        "PGHOST",
                        "127.0.0.1",
                        "PGPORT",
                        "" + port.port.port(),
                        "PGUSER",
                        "app",
                        "PGPASSWORD",
                        "pw",
                        "PGDATABASE",
                        "shop",
                        "LC_ALL",
                        "C"));
        Process process;
        try {
            process = psql.start();
        } catch (IOException e) {
            assumeTrue(false, "psql is not installed");
            return;
        }
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).replaceAll(" +", " ");
        for (String line : List.of(
                "fleet | sa",
                "public | ports | table | sa",
                "id | bigint | | not null | generated always as identity",
                "Name | character varying(9) | | not null | 'x'::character varying",
                "sizes | numeric(5,1)[] |",
                "PRIMARY KEY, btree (id)",
                "UNIQUE, btree (\"Name\") WHERE home = 1",
                "\"by_name\" btree (lower(\"Name\"), home DESC)",
                "\"positive\" CHECK (home > 0)",
                "\"at_home\" FOREIGN KEY (home) REFERENCES ports(id) ON DELETE CASCADE",
                "TABLE \"fleet.boats\" CONSTRAINT \"at_home\"")) {
            assertTrue(output.contains(line), line + " is missing in\n" + output);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ";MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE",
                ";MODE=MSSQLServer",
                ";MODE=Oracle",
                ";DATABASE_TO_UPPER=FALSE"
            })
    void catalogHasTheResultsOfPostgresInEachMode(String settings) throws Exception {
        String cases;
        try (InputStream file = getClass().getResourceAsStream("/catalog-queries.txt")) {
            cases = new String(file.readAllBytes(), UTF_8).replaceAll("(?m)^#.*\n", "");
        }
        try (TestPort other = new TestPort(settings, PostgresPort.Limits.DEFAULT);
                Connection client = other.client()) {
            run(other.admin, SCHEMA);
            for (String each : cases.strip().split("\n\n", -1)) {
                String[] parts = each.split("\n=> ?", -1);
                assertEquals(parts[1], rows(client, parts[0]), parts[0]);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT * FROM pg_class",
                "SELECT reltuples FROM pg_class",
                "SELECT relname FROM pg_class WHERE reltuples > 0",
                "SELECT indkey[0] FROM pg_index",
                "SELECT unnest(indkey) FROM pg_index",
                "SELECT 1 FROM pg_class, ships",
                "SELECT 1 FROM pg_depend",
                "SELECT 1 FROM information_schema.views WHERE table_schema = 'public'",
                "INSERT INTO docks SELECT 1, 1 FROM information_schema.tables WHERE table_name = 'ships'"
            })
    void catalogRefusesWhatItWouldAnswerDifferently(String sql) throws Exception {
        try (Connection client = port.client()) {
            assertState("0A000", () -> run(client, sql));
        }
    }

    @Test
    void viewsOfFlotillaStayReadable() throws Exception {
        try (Connection client = port.client()) {
            assertEquals(
                    "SHIPS",
                    rows(
                            client,
                            "SELECT table_name FROM information_schema.indexes WHERE index_name = 'BY_NAME' AND table_schema = 'PUBLIC'"));
            assertEquals(
                    "MOORED",
                    rows(
                            client,
                            "SELECT constraint_name FROM \"INFORMATION_SCHEMA\".referential_constraints WHERE constraint_schema = 'PUBLIC'"));
        }
    }

    @Test
    void temporaryTableHasItsOwnSchemaInItsSessionOnly() throws Exception {
        try (Connection client = port.client();
                Connection other = port.client()) {
            run(client, "CREATE TEMPORARY TABLE notes (id INT)");
            String query = "SELECT table_schema, table_type FROM information_schema.tables"
                    + " WHERE table_name = 'notes' AND table_schema = ANY(current_schemas(true))";
            assertEquals("pg_temp_1,LOCAL TEMPORARY", rows(client, query));
            assertEquals("", rows(other, query));
        }
    }

    @Test
    void earlierSchemaOfTheSearchPathHidesATable() throws Exception {
        try (Connection client = port.client()) {
            run(client, "SET search_path = navy, public");
            assertEquals(
                    "public.ships,f|ships,t",
                    rows(
                            client,
                            "SELECT oid::regclass, pg_table_is_visible(oid) FROM pg_class WHERE relname = 'ships' ORDER BY 2"));
        }
    }

    /** The query has the beginning and the end of asyncpg's, by which the port knows it. */
    @Test
    void asyncpgLearnsTheElementsOfAnArrayType() throws Exception {
        String sql = """
                WITH RECURSIVE typeinfo_tree(oid, ns, name, kind, basetype, elemtype, elemdelim, range_subtype, attrtypoids, attrnames, depth)
                AS (SELECT oid FROM pg_type WHERE oid = any(?::oid[]))
                SELECT DISTINCT *, range_subtype::regtype::text AS range_subtype_name FROM typeinfo_tree ORDER BY depth DESC""";
        try (Connection client = port.client("app", "pw", "&stringtype=unspecified")) {
            assertEquals(
                    "23,pg_catalog,int4,b,null,0,null,null,null,null,1,null,-,null"
                            + "|1007,pg_catalog,_int4,b,null,23,,,null,null,null,0,null,integer,null",
                    rows(client, sql, "{1007}"));
        }
    }

    @Test
    void poolOfAsyncpgResetsItsSession() throws Exception {
        try (Connection client = port.client("app", "pw", "&preferQueryMode=simple")) {
            run(client, "SET client_encoding = '''utf-8'''");
            assertEquals(
                    "off,5s",
                    rows(
                            client,
                            "SELECT current_setting('jit') AS cur, set_config('statement_timeout', '5000', false) AS new"));
            run(client, "SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL");
            assertEquals("0", rows(client, "SHOW statement_timeout"));
        }
    }

    @Test
    void slowRegularExpressionsEndWithTheTimeout() throws Exception {
        try (Connection client = port.client()) {
            run(client, "SET statement_timeout = 50");
            String search = "a.typname || '%s' ~ 'a.*a.*b\\d' OR ".formatted("a".repeat(100));
            String sql = "SELECT count(*) FROM pg_type a, pg_type b, pg_type c WHERE " + search.repeat(20)
                    + "a.oid + b.oid < c.oid";
            assertState("57014", () -> run(client, sql));
        }
    }

    @Test
    void catalogFollowsTheDdlOfOtherSessions() throws Exception {
        try (Connection client = port.client()) {
            String query = "SELECT relkind FROM pg_catalog.pg_class WHERE relname = 'later'";
            assertEquals("", rows(client, query));
            run(port.admin, "CREATE VIEW later AS SELECT 1 AS one");
            assertEquals("v", rows(client, query));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT FILE_READ('pom.xml') FROM pg_class",
                "SELECT \"FILE_READ\"('pom.xml') FROM pg_class",
                "SELECT FILE_READ pg_catalog.('pom.xml') FROM pg_class",
                "SELECT 1 FROM pg_class, CSVREAD('pom.xml')",
                "SELECT r || r FROM pg_class, pg_catalog.(SELECT 'a' AS r)",
                "SELECT 1 FROM pg_class, OLD TABLE (DELETE FROM pg_type)",
                "SELECT REPEAT('x', 2000000000) FROM pg_class",
                "SELECT CAST('x' AS CHAR(1000000000)) FROM pg_class",
                "SELECT r || r FROM (SELECT relname || relname AS r FROM pg_class) a",
                "SELECT ARRAY[r, r]::clob FROM (SELECT relname AS r FROM pg_class) a",
                "SELECT 1 FROM pg_class WHERE relname REGEXP '(a+)+b'",
                "SELECT 1 FROM pg_class WHERE _ROWID_ ~ '(a+)+b'",
                "WITH a AS (SELECT relname || relname AS r FROM pg_class) SELECT r || r FROM a"
            })
    void queryOfTheCatalogCannotReadFilesOrBuildHugeValues(String sql) throws Exception {
        try (Connection client = port.client()) {
            assertState("0A000", () -> run(client, sql));
        }
    }

    /** The second guard, behind the list of functions. */
    @Test
    void readerOfTheCatalogHasOnlyTheRightToSelect() throws Exception {
        try (CatalogDatabase catalog = new CatalogDatabase(new MemoryAccount(new AtomicLong()))) {
            for (String sql : List.of(
                    "SELECT FILE_READ('pom.xml')",
                    "CREATE ALIAS x FOR 'java.lang.System.nanoTime'",
                    "DELETE FROM pg_type")) {
                assertEquals(
                        "42501",
                        ErrorTranslation.of(assertThrows(SQLException.class, () -> run(catalog.reader(), sql)))
                                .getSQLState());
            }
        }
    }

    @Test
    void hugeJoinOfTheCatalogIsCancelled() throws Exception {
        try (Connection client = port.client()) {
            String sql =
                    "SELECT a.typname, f.typname FROM pg_type a, pg_type b, pg_type c, pg_type d, pg_type e, pg_type f";
            String state =
                    assertThrows(SQLException.class, () -> run(client, sql)).getSQLState();
            assertTrue(Set.of("53200", "57014").contains(state), state);
            assertEquals("23", rows(client, "SELECT oid FROM pg_type WHERE typname = 'int4'"));
        }
    }
}
