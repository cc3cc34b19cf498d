package org.flotilladb.testcontainers;

import static org.flotilladb.testcontainers.SqlValues.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.OneShotStartupCheckStrategy;

@Tag("container")
@Timeout(600)
class FlotillaContainerTest {
    @AfterEach
    void noContainerIsLeft() {
        assertEquals(
                List.of(),
                DockerClientFactory.lazyClient()
                        .listContainersCmd()
                        .withShowAll(true)
                        .withLabelFilter(Map.of(
                                DockerClientFactory.TESTCONTAINERS_SESSION_ID_LABEL, DockerClientFactory.SESSION_ID))
                        .exec());
    }

    @Test
    void databaseHasItsLoginSettingsAndScript() throws SQLException {
        try (FlotillaContainer flotilla = new FlotillaContainer()
                .withDatabaseName("harbor")
                .withUsername("ann")
                .withPassword("a;b&c")
                .withUrlParam("MODE", "PostgreSQL")
                .withTmpFs(Map.of("/data", "uid=10001"))
                .withInitScript("boats.sql")) {
            flotilla.start();
            for (String place : List.of("CLIENT", "NODE")) {
                String url = flotilla.getJdbcUrl() + ";SQL_AT=" + place;
                assertEquals(
                        "28000",
                        assertThrows(SQLException.class, () -> DriverManager.getConnection(url, "ann", "wrong"))
                                .getSQLState());
                try (Connection connection = DriverManager.getConnection(url, "ann", "a;b&c")) {
                    assertEquals(
                            "HARBOR ANN Ægir; the first",
                            value(
                                    connection,
                                    "SELECT CONCAT_WS(' ', UPPER(DATABASE()), CURRENT_USER, name) FROM boats"));
                    assertEquals("PostgreSQL", mode(connection));
                }
            }
        }
    }

    @Test
    void poolsContinueWhileEachNodeEndsAndReturns() throws SQLException {
        try (FlotillaContainer flotilla = new FlotillaContainer().withNodes(3).withInitScript("boats.sql")) {
            flotilla.start();
            String url = flotilla.getJdbcUrl();
            try (HikariDataSource inClient = pool(url + ";SQL_AT=CLIENT");
                    HikariDataSource atNode = pool(url + ";SQL_AT=NODE")) {
                int boats = 1;
                for (int node = 1; node <= 3; node++) {
                    addBoat(inClient, ++boats);
                    addBoat(atNode, ++boats);
                    if (node == 2) {
                        flotilla.stopNode(node);
                    } else {
                        flotilla.killNode(node);
                    }
                    addBoat(inClient, ++boats);
                    addBoat(atNode, ++boats);
                    try (Connection connection = flotilla.createConnection("")) {
                        assertEquals(
                                "flotilla:741" + node,
                                value(
                                        connection,
                                        "SELECT LISTAGG(node) FROM FLOTILLA_STATUS() WHERE name = 'unreachable'"));
                    }
                    flotilla.startNode(node);
                }
            }
            assertEquals(url, flotilla.getJdbcUrl());
        }
    }

    @Test
    void clusterKeepsItsRowsWhileAllNodesAreDown() throws SQLException {
        try (FlotillaContainer flotilla = new FlotillaContainer().withNodes(3).withInitScript("boats.sql")) {
            flotilla.start();
            // A second call for a node changes nothing.
            List.of(1, 2, 3, 3).forEach(flotilla::killNode);
            assertEquals(
                    "08001",
                    assertThrows(
                                    SQLException.class,
                                    () -> DriverManager.getConnection(
                                            flotilla.getJdbcUrl() + ";OPERATION_TIMEOUT_MS=500", "test", "test"))
                            .getSQLState());
            List.of(3, 3, 2).forEach(flotilla::startNode);
            try (Connection connection = flotilla.createConnection("")) {
                assertEquals("1", value(connection, "SELECT COUNT(*) FROM boats"));
            }
        }
    }

    @Test
    void containerOfUrlLivesAsLongAsItsConnections() throws SQLException {
        String url = "jdbc:tc:flotilla:///harbor?TC_NODES=3&TC_INITSCRIPT=boats.sql&MODE=MySQL&SQL_AT=NODE&user=ann";
        try (Connection first = DriverManager.getConnection(url);
                Connection second = DriverManager.getConnection(url)) {
            first.createStatement().execute("INSERT INTO boats VALUES (2, CURRENT_USER)");
            assertEquals("ANN", value(second, "SELECT name FROM boats WHERE id = 2"));
            assertEquals("MySQL", mode(second));
            assertEquals("3", value(second, "SELECT COUNT(*) FROM FLOTILLA.STORES"));
        }
    }

    @Test
    void otherContainerOfNetworkConnectsByAlias() {
        try (Network network = Network.newNetwork();
                FlotillaContainer flotilla = new FlotillaContainer()
                        .withNetwork(network)
                        .withNetworkAliases("db")
                        .withInitScript("boats.sql");
                GenericContainer<?> shell = new GenericContainer<>(FlotillaImage.configured())) {
            shell.dependsOn(flotilla)
                    .withNetwork(network)
                    .withEnv("FLOTILLA_PASSWORD", "test")
                    .withCommand("shell", "jdbc:flotilla://db/test", "--user", "test", "-c", "TABLE boats")
                    .withStartupCheckStrategy(new OneShotStartupCheckStrategy())
                    .start();
            assertTrue(shell.getLogs().contains("the first"), shell.getLogs());
            assertFalse(shell.getLogs().contains("does not respond"), shell.getLogs());
        }
    }

    @Test
    void scriptCanAllowJavaFunctions() throws SQLException {
        try (FlotillaContainer flotilla = new FlotillaContainer().withInitScript("functions.sql")) {
            flotilla.start();
            try (Connection connection = flotilla.createConnection("")) {
                assertEquals("3.0", value(connection, "CALL root(9)"));
            }
        }
    }

    @Test
    void missingImageSaysHowToBuildIt() {
        try (FlotillaContainer flotilla = new FlotillaContainer("flotilla:absent")) {
            String message =
                    assertThrows(RuntimeException.class, flotilla::start).getMessage();
            assertTrue(message.contains("docker build -t flotilla:absent -f packaging/Dockerfile"), message);
        }
    }

    @Test
    void startReportsWrongOptionOrSetting() {
        assertStartFails("--region-split-bytes must be", new FlotillaContainer().withCommand("--region-split-bytes=1"));
        assertStartFails("did you mean MODE?", new FlotillaContainer().withUrlParam("MODEL", "MySQL"));
    }

    @Test
    void startEndsAtItsTimeLimitIfANodeHangs() {
        assertStartFails(
                "took more than 1 s",
                new FlotillaContainer()
                        .withEnv("FLOTILLA_JAVA_OPTS", "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y")
                        .withStartupTimeoutSeconds(0));
    }

    private static void assertStartFails(String words, FlotillaContainer flotilla) {
        try (flotilla) {
            Throwable failure = assertThrows(RuntimeException.class, flotilla::start);
            while (failure.getCause() != null) {
                failure = failure.getCause();
            }
            assertTrue(failure.getMessage().contains(words), failure.getMessage());
        }
    }

    private static HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername("test");
        pool.setPassword("test");
        pool.setMaximumPoolSize(2);
        return pool;
    }

    private static void addBoat(HikariDataSource pool, int id) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.createStatement().execute("INSERT INTO boats (id) VALUES (" + id + ")");
            assertEquals("" + id, value(connection, "SELECT COUNT(*) FROM boats"));
        }
    }

    private static String mode(Connection connection) throws SQLException {
        return value(connection, "SELECT setting_value FROM INFORMATION_SCHEMA.SETTINGS WHERE setting_name = 'MODE'");
    }
}
