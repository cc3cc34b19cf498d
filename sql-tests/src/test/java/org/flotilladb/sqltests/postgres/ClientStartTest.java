package org.flotilladb.sqltests.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Map;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a short script for each client that needs the catalog or RETURNING to start. A script is skipped without its client. */
@Tag("postgres")
@Timeout(300)
class ClientStartTest {
    @TempDir
    static Path folder;

    @AutoClose
    private static Connection application;

    @AutoClose
    private static PortProcess port;

    @BeforeAll
    static void start() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("shop");
        application = DriverManager.getConnection(url + ";AUTO_SERVER=TRUE", "sa", "secret");
        PortProcess.run(application, PortProcess.CREATE_USER);
        port = PortProcess.start(folder, JavaProcess.USUAL_OPTIONS, "postgres", url, "--listen");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "asyncpg_start.py | python3 | -c 'import asyncpg'",
                "psycopg2_start.py | python3 | -c 'import psycopg2'",
                "pandas_start.py | python3 | -c 'import pandas, psycopg, psycopg2, sqlalchemy'",
                "rpostgres_start.R | Rscript | -e 'library(RPostgres)'",
                "knex_start.js | node | -e 'require(\"knex\"), require(\"pg\")'",
                "kysely_start.js | node | -e 'require(\"kysely\"), require(\"pg\")'"
            })
    void clientConnectsAndUsesATable(String script, String program, String probe) throws Exception {
        assumeTrue(shell(program + " " + probe) == 0, "the client of " + script + " is not installed");
        try (InputStream text = getClass().getResourceAsStream("/postgres-clients/" + script)) {
            Files.copy(text, folder.resolve(script));
        }
        int code = shell(program + " " + script);
        assertEquals(0, code, Files.readString(folder.resolve("output")));
    }

    private static int shell(String command) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", "exec " + command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile());
        shell.environment().keySet().removeIf(name -> name.startsWith("PG"));
        shell.environment()
                .putAll(Map.of(
                        "PGHOST",
                        "127.0.0.1",
                        "PGPORT",
                        "" + port.port(),
                        "PGUSER",
                        "app",
                        "PGPASSWORD",
                        "pw",
                        "PGDATABASE",
                        "shop"));
        Process process = shell.start();
        try {
            return process.waitFor();
        } finally {
            process.destroyForcibly();
        }
    }
}
