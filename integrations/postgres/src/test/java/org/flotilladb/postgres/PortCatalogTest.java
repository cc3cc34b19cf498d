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

/** What psql lists, and what a query of the catalog cannot do. */
class PortCatalogTest {
    private static TestPort port;

    @BeforeAll
    static void start() throws Exception {
        port = new TestPort();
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
                    CONSTRAINT positive CHECK (home > 0))""");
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
                "Name | character varying(9) | | not null | 'x'",
                "sizes | numeric(5,1)[] |",
                "PRIMARY KEY, btree (id)",
                "\"positive\" CHECK (",
                "\"at_home\" FOREIGN KEY (home) REFERENCES public.ports(id) ON DELETE CASCADE",
                "TABLE \"fleet.boats\" CONSTRAINT \"at_home\"")) {
            assertTrue(output.contains(line), line + " is missing in\n" + output);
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
                "SELECT * FROM pg_class, CSVREAD('pom.xml')",
                "SELECT * FROM pg_class, pg_catalog.(SELECT 1)",
                "SELECT * FROM pg_class, OLD TABLE (DELETE FROM pg_type)",
                "SELECT REPEAT('x', 2000000000) FROM pg_class",
                "SELECT CAST('x' AS CHAR(1000000000)) FROM pg_class",
                "SELECT * FROM pg_class JOIN (SELECT 1) a ON TRUE",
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
            String sql = "SELECT * FROM pg_type a, pg_type b, pg_type c, pg_type d, pg_type e, pg_type f";
            String state =
                    assertThrows(SQLException.class, () -> run(client, sql)).getSQLState();
            assertTrue(Set.of("53200", "57014").contains(state), state);
            assertEquals("23", rows(client, "SELECT oid FROM pg_type WHERE typname = 'int4'"));
        }
    }
}
