package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Clusters with certificates: accepted and rejected logins, and the databases that each user reaches. */
@Timeout(300)
@Tag("heavy")
class SecureClusterTest {
    private static final String REJECTED = "28000";
    private static final String ALLOW_JAVA =
            "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'allow_java'";

    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new ArrayList<>();
    private Path certificates;

    @BeforeEach
    void createCertificates() throws Exception {
        certificates = folder.resolve("certs");
        new ClusterCertificates(certificates, Clock.systemUTC())
                .issue(
                        List.of(
                                CertificateRequest.forNode("localhost"),
                                CertificateRequest.forUser("SA"),
                                CertificateRequest.forUser("app")),
                        1,
                        false);
    }

    @AfterEach
    void close() {
        nodes.forEach(ServerNode::close);
    }

    @Test
    void initialPasswordCreatesAdministrator() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        assertRejected(node, "main", "SA", "wrong", "rong user name or password");
        assertRejected(node, "main", "OTHER", "first", "no administrator yet");
        assertEquals("SA", value(node, "main", "SA", "first", "SELECT CURRENT_USER"));
        value(node, "main", "SA", "first", "ALTER USER SA SET PASSWORD 'second'");
        assertRejected(node, "main", "SA", "first", "rong user name or password");
        assertEquals("SA", value(node, "main", "SA", "second", "SELECT CURRENT_USER"));
    }

    @Test
    void initialPasswordAlsoHoldsAfterLoginByCertificate() throws Exception {
        for (String first : List.of("client-SA", "localhost")) {
            String node =
                    start("after-" + first, ReservedPorts.addresses(1), "first").get(0);
            String byCertificate = "jdbc:flotilla://" + node + "/main;CERTS=" + certificates.resolve(first);
            value(byCertificate, "", "", "CREATE TABLE t (id INT)");

            assertRejected(node, "main", "SA", "wrong", "rong user name or password");
            assertEquals("SA", value(node, "main", "SA", "first", "SELECT CURRENT_USER"));
            assertEquals("0", value(byCertificate, "", "", "SELECT COUNT(*) FROM t"));
        }
    }

    @Test
    void initialPasswordDoesNotReplaceOneThatTheAdministratorHasSet() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(
                "jdbc:flotilla://" + node + "/main;CERTS=" + certificates.resolve("client-SA"),
                "",
                "",
                "ALTER USER SA SET PASSWORD 'own'");

        assertRejected(node, "main", "SA", "first", "rong user name or password");
        assertEquals("SA", value(node, "main", "SA", "own", "SELECT CURRENT_USER"));
    }

    @Test
    void applicationWithoutUserLeavesTheClusterAnAdministrator() throws Exception {
        String node = ReservedPorts.addresses(1).get(0);
        FlotillaDataSource application = new FlotillaDataSource();
        application.setUrl("jdbc:flotilla:node:" + folder.resolve("app") + ";LISTEN=" + node + ";CERTS="
                + certificates.resolve("localhost"));
        try (application;
                Connection first = application.getConnection()) {
            assertEquals("", first.getMetaData().getUserName());

            String byCertificate = "jdbc:flotilla://" + node + "/main;CERTS=" + certificates.resolve("client-SA");
            assertEquals("SA", value(byCertificate, "", "", "CREATE USER app PASSWORD 'x'; SELECT CURRENT_USER"));
            assertRejected(node, "main", "SA", "guess", "rong user name or password");
        }
    }

    @Test
    void usersAreKnownAndForgottenOnAllNodes() throws Exception {
        List<String> three = start3();
        value(three.get(0), "main", "SA", "first", "CREATE USER app PASSWORD 'secret'");
        for (String node : three) {
            assertEquals("APP", value(node, "main", "app", "secret", "SELECT CURRENT_USER"));
        }
        value(three.get(0), "main", "SA", "first", "DROP USER app");
        for (String node : three) {
            assertRejected(node, "main", "app", "secret", "rong user name or password");
        }
    }

    @Test
    void openConnectionOutlastsChangeOfPasswordAndRestartOfNode() throws Exception {
        List<String> one = start("n1", ReservedPorts.addresses(1), "first");
        String node = one.get(0);
        value(node, "main", "SA", "first", "CREATE USER app PASSWORD 'old' ADMIN; CREATE TABLE t (id INT)");
        try (Connection open = DriverManager.getConnection(url(node, "main"), "app", "old");
                Statement statement = open.createStatement()) {
            value(node, "main", "SA", "first", "ALTER USER app SET PASSWORD 'new'");
            assertRejected(node, "main", "app", "old", "rong user name or password");
            nodes.remove(0).close();
            start("n1", one, null);

            assertEquals(1, statement.executeUpdate("INSERT INTO t VALUES (1)"));
            assertEquals("1", value(node, "main", "app", "new", "SELECT COUNT(*) FROM t"));
            assertRejected(node, "main", "app", "", "requires a login");
            String noFiles = "jdbc:flotilla://" + node + "/main;CERTS=" + folder.resolve("none");
            assertThrows(SQLException.class, () -> value(noFiles, "app", "", "SELECT 1"));

            value(node, "main", "SA", "first", "DROP USER app; CREATE USER app PASSWORD 'third' ADMIN");
            SQLException dropped = assertThrows(SQLException.class, () -> statement.execute("SELECT * FROM t"));
            assertEquals("08003", dropped.getSQLState(), dropped.getMessage());
        }
    }

    @Test
    void ticketEndsWithItsUser() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(node, "main", "SA", "first", "CREATE USER app PASSWORD 'old' ADMIN");
        ClientSecurity process = DatabaseAccess.security(url(node, "main") + ";USER=app;PASSWORD=old", null);
        Executable connect = () ->
                ClusterKeySpaces.connect(List.of(node), process, 20_000, 0).close();
        assertDoesNotThrow(connect);
        value(node, "main", "SA", "first", "ALTER USER app SET PASSWORD 'new'");
        assertDoesNotThrow(connect);
        value(node, "main", "SA", "first", "DROP USER app; CREATE USER app PASSWORD 'new'");
        assertEquals(REJECTED, assertThrows(SQLException.class, connect).getSQLState());
    }

    @Test
    void administratorsOfMainOpenAndDropEveryDatabase() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(
                node,
                "shop",
                "SA",
                "first",
                "CREATE USER ada PASSWORD 'local' ADMIN; CREATE TABLE t (id INT) AS SELECT 1");
        value(node, "main", "SA", "first", "CREATE USER app PASSWORD 'x' ADMIN; CREATE USER ada PASSWORD 'y' ADMIN");
        String byCertificate = "jdbc:flotilla://" + node + "/shop;CERTS=" + certificates.resolve("client-app");
        assertEquals("APP", value(byCertificate, "", "", "SELECT CURRENT_USER"));
        for (String password : List.of("local", "y", "local")) {
            assertEquals("ADA", value(node, "shop", "ada", password, "SELECT CURRENT_USER"));
        }
        String drop = "CALL FLOTILLA_DROP_DATABASE('shop')";
        assertThrows(SQLException.class, () -> value(node, "shop", "ada", "local", drop));

        // The reset of a forgotten password.
        String ofNode = certificates.resolve("localhost").toString();
        value(
                "jdbc:flotilla://" + node + "/main;CERTS=" + ofNode,
                "",
                "",
                "ALTER USER SA SET PASSWORD 'second'; DROP USER app");
        assertRejected(node, "shop", "SA", "first", "rong user name or password");
        assertEquals(
                REJECTED,
                assertThrows(SQLException.class, () -> value(byCertificate, "", "", "SELECT 1"))
                        .getSQLState());

        try (Connection open = DriverManager.getConnection(url(node, "shop"), "SA", "second")) {
            assertEquals(
                    new CapturedMain(0, "shop\nmain\n", ""),
                    CapturedMain.run("cluster", node, "--certs", ofNode, "databases"));
            assertEquals(
                    new CapturedMain(0, "The database shop is dropped.\n", ""),
                    CapturedMain.run("cluster", node, "--certs", ofNode, "drop-database", "shop"));
            assertRejected(node, "shop", "ada", "local", "rong user name or password");
            assertEquals("0", value(node, "shop", "SA", "second", "CREATE TABLE t (id INT); SELECT COUNT(*) FROM t"));
            assertFalse(open.isValid(0));
        }
    }

    @Test
    void userOfDatabaseChangesLargeTableOnline() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(node, "shop", "SA", "first", "CREATE USER app PASSWORD 'secret' ADMIN");
        value(
                node,
                "shop",
                "app",
                "secret",
                "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t SELECT x, x FROM SYSTEM_RANGE(1, 12000)");
        assertEquals(
                "1", value(node, "shop", "app", "secret", "CREATE INDEX ON t (v); SELECT COUNT(*) FROM FLOTILLA.JOBS"));
    }

    @Test
    void withoutMajorityLoginCannotConnectAndStatusNamesMissingNodes() throws Exception {
        List<String> three = start3();
        String all = String.join(",", three);
        value(all, "main", "SA", "first", "SELECT 1");
        String impatient = url(all, "main") + ";OPERATION_TIMEOUT_MS=3000";
        try (FlotillaDataSource source = new FlotillaDataSource(impatient, "SA", "first");
                Connection open = source.getConnection()) {
            nodes.remove(2).close();
            nodes.remove(1).close();
            source.setLoginTimeout(1);
            SQLException refusal = assertThrows(SQLException.class, () -> {
                // If the last node leads, it answers until its lease ends.
                while (!Thread.currentThread().isInterrupted()) {
                    source.getConnection().close();
                }
            });
            assertEquals("08001", refusal.getSQLState(), refusal.getMessage());
        }
        SQLException first = assertThrows(SQLException.class, () -> value(impatient, "SA", "first", "SELECT 1"));
        assertEquals("08001", first.getSQLState(), first.getMessage());
        for (String login : List.of(
                ";CERTS=" + certificates.resolve("client-SA"),
                ";USER=SA;PASSWORD=first;CA=" + certificates.resolve("ca.crt"))) {
            ClientSecurity security = DatabaseAccess.security("jdbc:flotilla://" + all + "/main" + login, null);
            String problem;
            do {
                problem = NodeReports.ask(three, security).problem();
            } while (problem == null || problem.startsWith("No node answers"));
            assertTrue(problem.contains("no majority: only 1 of its 3") && problem.contains(three.get(2)), problem);
        }
    }

    @Test
    void auditLogHasDdlAndGrantsWithoutPasswords() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        Logger audit = (Logger) LoggerFactory.getLogger("org.flotilladb.audit");
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        audit.setLevel(Level.INFO);
        audit.addAppender(events);
        try {
            value(node, "main", "SA", "first", "CREATE USER app PASSWORD 'secret'");
            value(node, "main", "SA", "first", "GRANT SELECT ON SCHEMA PUBLIC TO app");
            assertThrows(SQLException.class, () -> value(node, "main", "app", "secret", "DROP USER SA"));
            try (Connection admin = DriverManager.getConnection(
                    "jdbc:flotilla://" + node + "/main;CERTS=" + certificates.resolve("client-SA"))) {
                admin.prepareStatement("DROP USER app").close();
            }
        } finally {
            audit.detachAppender(events);
            audit.setLevel(null);
        }

        assertTrue(events.list.get(0).getFormattedMessage().startsWith("Login: user SA, database main"));

        assertEquals(
                List.of(
                        "Statement: user SA, database main, done: CREATE USER app PASSWORD ?",
                        "Statement: user SA, database main, done: GRANT SELECT ON SCHEMA PUBLIC TO app",
                        "Statement: user APP, database main, failed with 90040: DROP USER SA"),
                events.list.stream()
                        .map(ILoggingEvent::getFormattedMessage)
                        .filter(line -> line.startsWith("Statement"))
                        .toList());
    }

    @Test
    void usersReachOnlyTheirDatabase() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(node, "main", "SA", "first", "CREATE TABLE t (id INT PRIMARY KEY)");
        value(node, "shop", "SA", "first", "CREATE USER app PASSWORD 'secret' ADMIN");
        assertEquals("1", value(node, "shop", "app", "secret", "CREATE TABLE t (id INT PRIMARY KEY); SELECT 1"));
        assertRejected(node, "main", "app", "secret", "rong user name or password");
        assertRejected(node, "new", "app", "secret", "rong user name or password");
        SQLException denied = assertThrows(
                SQLException.class,
                () -> value(node, "shop", "app", "secret", "CALL FLOTILLA_SET_PLACEMENT('replicas', '1')"));
        assertTrue(denied.getMessage().contains("may use the database shop only"), denied.getMessage());
    }

    @Test
    void onlyAdministratorsOfTheClusterAllowCode() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(node, "main", "SA", "first", "CREATE TABLE t (id INT PRIMARY KEY)");
        value(node, "shop", "SA", "first", "CREATE USER app PASSWORD 'secret' ADMIN");
        String alias = "CREATE ALIAS hex FOR 'java.lang.Integer.toHexString'";
        assertNotAllowed("CREATE ALIAS", () -> value(node, "shop", "app", "secret", alias));
        assertNotAllowed("CREATE ALIAS", () -> value(node, "main", "SA", "first", alias));
        SQLException denied = assertThrows(
                SQLException.class,
                () -> value(node, "shop", "app", "secret", "CALL FLOTILLA_SET_PLACEMENT('allow_java', 'true')"));
        assertTrue(denied.getMessage().contains("may use the database shop only"), denied.getMessage());
        assertFalse(denied.getMessage().contains("did not respond"), denied.getMessage());

        value(node, "main", "SA", "first", "CALL FLOTILLA_SET_PLACEMENT('allow_java', 'true')");
        assertEquals("ff", value(node, "shop", "app", "secret", alias + "; SELECT hex(255)"));
        assertEquals("true", value(node, "shop", "app", "secret", ALLOW_JAVA));
        value(node, "main", "SA", "first", "CALL FLOTILLA_SET_PLACEMENT('allow_java', 'false')");
        assertNotAllowed("CREATE ALIAS", () -> value(node, "shop", "app", "secret", "SELECT 1"));
    }

    @Test
    void commandAllowsCodeThatTheCatalogContains() throws Exception {
        List<String> address = ReservedPorts.addresses(1);
        try (ServerNode open = ServerNode.start(
                        NodeOptions.of(folder.resolve("n1"), address.get(0))
                                .withTiming(NodeTiming.FAST)
                                .withPeers(address),
                        failure -> {},
                        notice -> {});
                Connection first =
                        DriverManager.getConnection("jdbc:flotilla://" + address.get(0) + "/main", "SA", "secret");
                Statement statement = first.createStatement()) {
            statement.execute("CREATE ALIAS hex FOR 'java.lang.Integer.toHexString'");
        }
        String node = start("n1", address, null).get(0);
        assertNotAllowed("CREATE ALIAS", () -> value(node, "main", "SA", "secret", "SELECT 1"));
        String user = certificates.resolve("client-SA").toString();
        CapturedMain set = CapturedMain.run("cluster", node, "--certs", user, "set", "allow_java", "true");
        assertEquals(new CapturedMain(0, "allow_java is true from now on.\n", ""), set);
        assertEquals("ff", value(node, "main", "SA", "secret", "SELECT hex(255)"));
        CapturedMain settings = CapturedMain.run("cluster", node, "--certs", user, "settings");
        assertTrue(settings.out().contains("allow_java\ttrue\n"), settings.out());
    }

    @Test
    void protectedDatabaseRejectsInitInUrl() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        String url = "jdbc:flotilla://" + node + "/main;CA=" + certificates.resolve("ca.crt") + ";INIT=SELECT 1";
        assertNotAllowed("INIT in a URL", () -> value(url, "SA", "first", "SELECT 1"));
    }

    @Test
    void exposedNodesProtectTheirDatabases() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        InetAddress other = InetAddress.getByName("10.0.0.5");
        NodeSecurity encrypted = NodeSecurity.of(certificates.resolve("localhost"), false, null);
        assertTrue(encrypted.isExposed(loopback));
        assertTrue(NodeSecurity.of(null, true, null).isExposed(other));
        assertFalse(NodeSecurity.of(null, true, null).isExposed(loopback));
        assertFalse(NodeSecurity.of(null, false, null).isExposed(loopback));
    }

    @Test
    void applicationNodeWithCertificatesProtectsItsDatabases() throws Exception {
        String address = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder.resolve("n1") + ";LISTEN=" + address + ";CERTS="
                + certificates.resolve("localhost");
        try (FlotillaDataSource source = new FlotillaDataSource(url, "SA", "secret");
                Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            assertNotAllowed("FILE_READ", () -> statement.execute("CALL FILE_READ('file')"));
        }
    }

    private static void assertNotAllowed(String feature, Executable action) {
        SQLException e = assertThrows(SQLException.class, action);
        assertEquals("42501", e.getSQLState(), e.getMessage());
        assertTrue(e.getMessage().startsWith(feature + " is not allowed in this cluster"), e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void administratorOpensDatabaseOfApplicationThatWasFirst(boolean nodeOpensMain) throws Exception {
        String node = ReservedPorts.address();
        String own = ";CERTS=" + certificates.resolve("localhost");
        try (FlotillaDataSource source = new FlotillaDataSource(
                        "jdbc:flotilla:node:" + folder.resolve("app") + ";LISTEN=" + node + ";DATABASE=shop" + own,
                        "shop",
                        "secret");
                Connection application = source.getConnection()) {
            assertTrue(application.isValid(0));
            if (nodeOpensMain) {
                assertEquals("SA", value("jdbc:flotilla://" + node + "/main" + own, "", "", "SELECT CURRENT_USER"));
            }
            String url = "jdbc:flotilla://" + node + "/shop;CERTS=" + certificates.resolve("client-SA");
            assertEquals("SA", value(url, "", "", "SELECT CURRENT_USER"));
        }
    }

    @Test
    void certificateOpensSession() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), null).get(0);
        String url = "jdbc:flotilla://" + node + "/main;CERTS=" + certificates;
        assertEquals("SA", value(url + "/client-SA", "", "", "SELECT CURRENT_USER"));
        value(url + "/client-SA", "", "", "CREATE USER app PASSWORD 'secret'");
        assertEquals("APP", value(url + "/client-app", "", "", "SELECT CURRENT_USER"));
        assertEquals("SA", value(url + "/localhost", "", "", "SELECT CURRENT_USER"), "the certificate of the node");
        SQLException other =
                assertThrows(SQLException.class, () -> value(url + "/client-app", "SA", "", "SELECT CURRENT_USER"));
        assertTrue(other.getMessage().contains("certificate is for the user APP"), other.getMessage());
    }

    @Test
    void usersOfUnprotectedClusterKeepTheirPasswords() throws Exception {
        List<String> address = ReservedPorts.addresses(1);
        ServerNode open = ServerNode.start(
                NodeOptions.of(folder.resolve("n1"), address.get(0))
                        .withTiming(NodeTiming.FAST)
                        .withPeers(address),
                failure -> {},
                notice -> {});
        try (Connection first = DriverManager.getConnection(
                        "jdbc:flotilla://" + address.get(0) + "/main", "admin", "old secret");
                Statement statement = first.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
        } finally {
            open.close();
        }
        start("n1", address, "unused");
        assertRejected(address.get(0), "main", "admin", "wrong", "rong user name or password");
        assertEquals("0", value(address.get(0), "main", "admin", "old secret", "SELECT COUNT(*) FROM t"));
        assertEquals("0", value(address.get(0), "main", "admin", "old secret", "SELECT COUNT(*) FROM t"), "SCRAM");
        assertRejected(address.get(0), "main", "SA", "unused", "rong user name or password");
    }

    @Test
    void applicationServesClientsThatLogIn() throws Exception {
        String address = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder.resolve("application") + ";LISTEN=" + address + ";CERTS="
                + certificates.resolve("localhost");
        FlotillaDataSource application = new FlotillaDataSource();
        application.setUrl(url);
        application.setUser("SA");
        application.setPassword("own");
        try (Connection first = application.getConnection();
                Statement statement = first.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
            assertEquals("0", value(address, "main", "SA", "own", "SELECT COUNT(*) FROM t"));
            assertRejected(address, "main", "SA", "wrong", "rong user name or password");
        } finally {
            application.close();
        }
    }

    @Test
    void nodesJoinOnlyWithCertificateOfCluster() throws Exception {
        String node = start("n1", ReservedPorts.addresses(1), "first").get(0);
        value(node, "main", "SA", "first", "CREATE TABLE t (id INT PRIMARY KEY)");
        Path foreign = folder.resolve("foreign");
        new ClusterCertificates(foreign, Clock.systemUTC())
                .issue(List.of(CertificateRequest.forNode("localhost")), 1, false);
        NodeStartException rejected =
                assertThrows(NodeStartException.class, () -> join("n2", node, foreign.resolve("localhost")));
        assertTrue(rejected.getMessage().contains("authority that this side does not trust"), rejected.getMessage());
        rejected = assertThrows(NodeStartException.class, () -> join("n3", node, null));
        assertTrue(rejected.getMessage().contains("this node uses TLS"), rejected.getMessage());
        assertTrue(join("n4", node, certificates.resolve("localhost")).hasCluster());
    }

    private ServerNode join(String name, String node, Path directory) throws Exception {
        ServerNode joined = ServerNode.start(
                NodeOptions.of(folder.resolve(name), ReservedPorts.address())
                        .withTiming(NodeTiming.FAST)
                        .withJoin(List.of(node))
                        .withJoinTimeoutMs(10_000)
                        .withSecurity(NodeSecurity.of(directory, false, null)),
                failure -> {},
                notice -> {});
        nodes.add(joined);
        return joined;
    }

    @Test
    void statusWarnsOfExpiryAndOfMissingProtection() throws Exception {
        String secured = start("n1", ReservedPorts.addresses(1), "first").get(0);
        String open = ReservedPorts.address();
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve("n2"), open)
                        .withTiming(NodeTiming.FAST)
                        .withSecurity(NodeSecurity.of(null, true, null)),
                failure -> {},
                notice -> {}));

        CapturedMain expiring = CapturedMain.run(
                "status", secured, "--certs", certificates.resolve("client-SA").toString());
        assertTrue(expiring.toString().contains("expires"), expiring.toString());
        CapturedMain refused = CapturedMain.run("status", secured);
        assertTrue(refused.toString().contains("No node accepts this client"), refused.toString());
        CapturedMain insecure = CapturedMain.run("status", open);
        assertTrue(insecure.toString().contains("neither encryption nor a login"), insecure.toString());
        assertEquals(
                "",
                NodeSecurity.of(certificates.resolve("localhost"), false, null)
                        .warning(Instant.now().minus(Duration.ofDays(31))));
    }

    @Test
    void otherAddressesNeedCertificates() {
        NodeSecurity none = NodeSecurity.of(null, false, null);
        NodeStartException refused = assertThrows(
                NodeStartException.class,
                () -> none.check("10.0.0.5:7411", InetAddress.getByName("10.0.0.5"), "db1:7411"));
        assertTrue(refused.getMessage().contains("flotilla certs certs db1"), refused.getMessage());
        assertTrue(refused.getMessage().contains("--certs certs/db1"), refused.getMessage());
        assertThrows(
                NodeStartException.class,
                () -> NodeSecurity.of(null, true, null)
                        .check("0.0.0.0:7411", InetAddress.getByName("0.0.0.0"), "0.0.0.0:7411"));
    }

    private List<String> start3() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            start("n" + i, three.get(i), three, "first");
        }
        return three;
    }

    private List<String> start(String name, List<String> one, String password) {
        start(name, one.get(0), one, password);
        return one;
    }

    private void start(String name, String address, List<String> peers, String password) {
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve(name), address)
                        .withTiming(NodeTiming.FAST)
                        .withPeers(peers)
                        .withSecurity(NodeSecurity.of(certificates.resolve("localhost"), false, password)),
                failure -> {},
                notice -> {}));
    }

    private void assertRejected(String node, String database, String user, String password, String reason) {
        SQLException rejected =
                assertThrows(SQLException.class, () -> value(node, database, user, password, "SELECT 1"));
        assertEquals(REJECTED, rejected.getSQLState(), rejected.getMessage());
        assertTrue(rejected.getMessage().contains(reason), rejected.getMessage());
    }

    private String value(String node, String database, String user, String password, String sql) throws SQLException {
        return value(url(node, database), user, password, sql);
    }

    private String url(String node, String database) {
        return "jdbc:flotilla://" + node + "/" + database + ";CA=" + certificates.resolve("ca.crt");
    }

    /** Returns the first value of the last result, or null. */
    private static String value(String url, String user, String password, String sql) throws SQLException {
        String value = null;
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement()) {
            for (String one : sql.split("; ")) {
                if (statement.execute(one)) {
                    try (ResultSet rows = statement.getResultSet()) {
                        value = rows.next() ? rows.getString(1) : null;
                    }
                }
            }
        }
        return value;
    }
}
