package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.postgres.PostgresPort;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** How commands and servers offer the port for PostgreSQL's clients. The module {@code postgres} tests the port itself. */
class PostgresCommandTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:7411, 0.0.0.0:7412, passwords need TLS",
        "jdbc:flotilla://127.0.0.1/main;CERTS=client-SA, 127.0.0.1:7412, remove CERTS",
        "jdbc:flotilla:file:x;USER=sa, 127.0.0.1:7412, remove USER",
        "jdbc:flotilla:node:x, 127.0.0.1:7412, SERVE_SESSIONS=TRUE"
    })
    void commandRefusesWhatWouldBypassALogin(String url, String listen, String advice) {
        CapturedMain run = CapturedMain.run("postgres", url, "--listen", listen);
        assertEquals(2, run.code(), run.err());
        assertTrue(run.err().contains(advice), run.err());
    }

    @Test
    void commandCreatesNoDatabase() {
        CapturedMain run = CapturedMain.run("postgres", "jdbc:flotilla:file:" + folder.resolve("typo"));
        assertTrue(run.code() != 0 && run.err().contains("there is no database"), run.err());
        assertFalse(Files.exists(folder.resolve("typo")));
    }

    @Test
    @Tag("heavy")
    void portOfAServerNeedsTlsAndLogsTheAddressOfItsClient() throws Exception {
        assertEquals(
                0, CapturedMain.run("certs", folder.toString(), "127.0.0.1").code());
        Path authority = folder.resolve("127.0.0.1/ca.crt");
        NodeSecurity security = NodeSecurity.of(authority.getParent(), false, "secret");
        NodeOptions options =
                NodeOptions.of(folder.resolve("data"), ReservedPorts.address()).withSecurity(security);
        ServerDatabases databases = new ServerDatabases();
        ListAppender<ILoggingEvent> audit = new ListAppender<>();
        audit.start();
        ch.qos.logback.classic.Logger log =
                (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("org.flotilladb.audit");
        log.addAppender(audit);
        try (ServerNode node = ServerNode.start(options, message -> {}, message -> {});
                PostgresPort port = new PostgresPort(
                        new InetSocketAddress("0.0.0.0", 0), security.certificates()::serverContext, databases);
                Connection admin = DriverManager.getConnection(
                        "jdbc:flotilla://" + options.listen() + "/main;CA=" + authority, "SA", "secret")) {
            String host = "jdbc:postgresql://127.0.0.1:" + port.port();
            String tls = "?sslmode=verify-full&sslrootcert=" + authority;
            assertEquals("57P03", refusal(host + "/main" + tls, "secret"));
            databases.nodeStarted(options);
            assertEquals("28000", refusal(host + "/main?sslmode=disable", "secret"));
            assertEquals("28P01", refusal(host + "/main" + tls, "wrong"));
            assertEquals("3D000", refusal(host + "/typo" + tls, "secret"));
            try (Connection client = DriverManager.getConnection(host + "/main" + tls, "sa", "secret");
                    Statement statement = client.createStatement()) {
                assertEquals(
                        "42501",
                        assertThrows(SQLException.class, () -> statement.execute("SELECT FILE_READ('pom.xml')"))
                                .getSQLState());
            }
        } finally {
            log.detachAppender(audit);
        }
        List<String> lines =
                audit.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        assertTrue(
                lines.contains("Login: user SA, database main, from /127.0.0.1, by password at the PostgreSQL port"),
                lines.toString());
    }

    private static String refusal(String url, String password) {
        return assertThrows(SQLException.class, () -> DriverManager.getConnection(url, "sa", password))
                .getSQLState();
    }
}
