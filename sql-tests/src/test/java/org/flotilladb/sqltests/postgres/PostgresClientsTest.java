package org.flotilladb.sqltests.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs a script for each of PostgreSQL's clients, from the folder {@code flotilla.conformance.postgres}. A script is skipped without its
 * client. {@code flotilla.postgres.jars} names a folder with the drivers for Java.
 */
@Tag("postgres")
@Timeout(900)
class PostgresClientsTest {
    private static final Path SCRIPTS = Path.of(System.getProperty("flotilla.conformance.postgres", "absent"));
    private static final String JARS = System.getProperty("flotilla.postgres.jars", "absent");
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();
    private static final List<PortProcess> PROCESSES = new ArrayList<>();

    @TempDir
    static Path folder;

    private static Connection application;
    private static Path authority;

    @BeforeAll
    static void start() throws Exception {
        assumeTrue(Files.isDirectory(SCRIPTS), "the scripts are not in " + SCRIPTS);
        try (JavaProcess certs =
                JavaProcess.start(folder, PortProcess.MAIN, List.of("certs", "certs", "127.0.0.1,localhost"))) {
            assertEquals(0, certs.waitFor(120_000), certs.toString());
        }
        authority = folder.resolve("certs/127.0.0.1/ca.crt");
        // Only its owner can read a temporary file, as a server demands.
        String password = Files.writeString(Files.createTempFile(folder, "password", ""), "secret")
                .toString();
        List<String> nodes = ReservedPorts.addresses(3);
        for (String node : nodes) {
            PROCESSES.add(PortProcess.start(
                    folder,
                    JavaProcess.USUAL_OPTIONS,
                    "server",
                    "--data",
                    "node" + PROCESSES.size(),
                    "--listen",
                    node,
                    "--peers",
                    String.join(",", nodes),
                    "--certs",
                    "certs/127.0.0.1",
                    "--admin-password-file",
                    password,
                    "--postgres"));
        }
        try (Connection admin = DriverManager.getConnection(
                "jdbc:flotilla://" + String.join(",", nodes) + "/main;CA=" + authority, "SA", "secret")) {
            PortProcess.run(admin, PortProcess.CREATE_USER);
        }
        String url = "jdbc:flotilla:file:" + folder.resolve("shop");
        application = DriverManager.getConnection(url + ";AUTO_SERVER=TRUE", "sa", "secret");
        PortProcess.run(application, PortProcess.CREATE_USER);
        PROCESSES.add(PortProcess.start(folder, JavaProcess.USUAL_OPTIONS, "postgres", url, "--listen"));
    }

    @AfterAll
    static void stop() throws SQLException {
        PROCESSES.forEach(PortProcess::close);
        if (application != null) {
            application.close();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "psql.sh | bash | psql --version",
                "psycopg_check.py | python3 | python3 -c 'import psycopg'",
                "pandas_check.py | python3 | python3 -c 'import psycopg, pandas, sqlalchemy'",
                "node-postgres.js | node | node -e 'require(\"pg-cursor\")'",
                "dashboard.js | node | node -e 'require(\"pg\")'",
                "Pgjdbc.java | \"$JAVA\" -cp \"$JARS/*\" | ls \"$JARS\"/postgresql-*",
                "R2dbc.java | \"$JAVA\" -cp \"$JARS/*\" | ls \"$JARS\"/r2dbc-postgresql-*",
                "pgx.go | go run | go list github.com/jackc/pgx/v4",
                "libpq.go | go run | go list github.com/lib/pq"
            })
    void scriptPassesAgainstAClusterWithCertificatesAndAgainstADirectory(String script, String program, String probe)
            throws Exception {
        assumeTrue(shell(probe, Map.of()).waitFor() == 0, "the client of " + script + " is not installed");
        Map<String, String> tls = Map.of(
                "PGSSLMODE",
                "verify-full",
                "PGSSLROOTCERT",
                authority.toString(),
                "NODE_EXTRA_CA_CERTS",
                authority.toString());
        for (boolean isCluster : List.of(true, false)) {
            int port = PROCESSES.get(isCluster ? 1 : 3).port();
            String command = program + " \"$SCRIPTS/" + script + "\" 127.0.0.1 " + port + " app pw "
                    + (isCluster ? "main" : "shop");
            int code = shell(command, isCluster ? tls : Map.of()).waitFor();
            List<String> output = Files.readAllLines(folder.resolve("output"));
            String place = script + (isCluster ? " at the cluster: " : " at the directory: ");
            assertEquals(0, code, place + String.join("\n", output));
            System.out.println(place + output.get(output.size() - 1));
        }
        assertTrue(
                PROCESSES.get(3).process().errors().stream().anyMatch(line -> line.contains("Login: user APP")),
                "the command writes no audit log");
    }

    private static Process shell(String command, Map<String, String> variables) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile());
        shell.environment()
                .putAll(Map.of(
                        "SCRIPTS",
                        SCRIPTS.toString(),
                        "JARS",
                        JARS,
                        "JAVA",
                        JAVA,
                        "GO111MODULE",
                        "off",
                        "GOPATH",
                        "/usr/share/gocode"));
        shell.environment().putAll(variables);
        return shell.start();
    }
}
