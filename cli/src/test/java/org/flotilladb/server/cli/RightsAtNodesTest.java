package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.h2.tools.Server;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the users of a cluster with certificates can do, with the driver and with any request of the protocol. */
@Timeout(300)
@Tag("heavy")
class RightsAtNodesTest {

    private static Path certificates;
    private static String address;
    private static ServerNode node;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        certificates = folder.resolve("certs");
        new ClusterCertificates(certificates, Clock.systemUTC())
                .issue(
                        List.of(CertificateRequest.forNode("localhost"), CertificateRequest.forUser("loader")),
                        1,
                        false);
        address = ReservedPorts.address();
        node = ServerNode.start(
                NodeOptions.of(folder.resolve("n1"), address)
                        .withTiming(NodeTiming.FAST)
                        .withSecurity(NodeSecurity.of(certificates.resolve("localhost"), false, "sa")),
                failure -> {},
                notice -> {});
        run(
                "main",
                "sa",
                "CREATE TABLE salaries (id INT PRIMARY KEY, pay INT)",
                "INSERT INTO salaries VALUES (1, 5000)");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void userWithoutRightsCanOnlyAskForSessionsAndStatus() throws Exception {
        run("main", "sa", "CREATE USER guest PASSWORD 'guest'");
        try (ClusterNetwork guest = logIn("main", "guest")) {
            assertEquals(Set.of("status_request", "session_request.open"), accepted(guest));
        }
    }

    @Test
    void administratorOfOtherDatabaseCanOnlyFindItsWay() throws Exception {
        run("other", "sa", "CREATE USER owner PASSWORD 'owner' ADMIN");
        try (ClusterNetwork owner = logIn("other", "owner")) {
            assertEquals(
                    new TreeSet<>(List.of(
                            "placement_request.announce",
                            "placement_request.cluster_info",
                            "placement_request.confirm_guards",
                            "placement_request.find_region",
                            "placement_request.judge_locks",
                            "placement_request.list_operators",
                            "placement_request.list_regions",
                            "placement_request.list_stores",
                            "placement_request.locate",
                            "placement_request.raise_catalog_epoch",
                            "placement_request.renew_lease",
                            "region_request.confirm",
                            "session_request.open",
                            "status_request")),
                    accepted(owner));
            SessionRequest open = SessionRequest.newBuilder()
                    .setSession(1000)
                    .setOpen(OpenSession.newBuilder().setDatabase("main").setUser("SA"))
                    .build();
            assertFalse(
                    send(owner, Envelope.newBuilder().setSessionRequest(open).build())
                            .getSessionResponse()
                            .hasOpened());
        }
        for (String sql : List.of(
                "CALL FLOTILLA_SET_PLACEMENT('allow_java', TRUE)",
                "CALL FLOTILLA_SET_PLACEMENT('replicas', 5)",
                "CALL FLOTILLA_DROP_DATABASE('other')",
                "CALL FLOTILLA_DRAIN('" + address + "')")) {
            for (String place : List.of("NODE", "CLIENT")) {
                assertEquals("error 55000", run("other;SQL_AT=" + place, "owner", sql), sql + " at " + place);
            }
        }
    }

    @Test
    void droppedAdministratorCanDoNothingOnItsOpenConnection() throws Exception {
        run("main", "sa", "CREATE USER deputy PASSWORD 'deputy' ADMIN");
        try (ClusterNetwork deputy = logIn("main", "deputy")) {
            Envelope.Builder read = Envelope.newBuilder();
            read.getRegionRequestBuilder().getGetBuilder().setKey(keyOfSalaries());
            assertFalse(isRefusal(send(deputy, read.build())));
            run("main", "sa", "DROP USER deputy");
            assertEquals(Set.of(), accepted(deputy));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "NODE"})
    void lockInDroppedDatabaseStopsWorkInNewOne(String place) throws Exception {
        String database = "jobs;SQL_AT=" + place;
        String table = "CREATE TABLE mutex (id INT PRIMARY KEY) AS VALUES 1";
        run(database, "sa", table);
        try (Connection locking = DriverManager.getConnection(url(database), "sa", "sa")) {
            locking.setAutoCommit(false);
            locking.createStatement().execute("SELECT * FROM mutex FOR UPDATE");
            run("main", "sa", "CALL FLOTILLA_DROP_DATABASE('jobs')");
            assertEquals("error 40001", run(database, "sa", table));
        }
        assertEquals("count 0", run(database, "sa", table));
        run("main", "sa", "CALL FLOTILLA_DROP_DATABASE('jobs')");
    }

    @Test
    void lockOfEndedLoginStopsWorkOfNextOne() throws Exception {
        String create = "CREATE USER keeper PASSWORD 'keeper' ADMIN";
        String database = "main;SQL_AT=NODE";
        run("main", "sa", create, "CREATE TABLE mutex (id INT PRIMARY KEY) AS VALUES 1");
        try (Connection locking = DriverManager.getConnection(url(database), "keeper", "keeper")) {
            locking.setAutoCommit(false);
            locking.createStatement().execute("SELECT * FROM mutex FOR UPDATE");
            run("main", "sa", "DROP USER keeper", create);
            assertEquals("error 40001", run(database, "keeper", "INSERT INTO mutex VALUES 2"));
        }
        assertEquals("count 1", run(database, "keeper", "INSERT INTO mutex VALUES 2"));
        run("main", "sa", "DROP USER keeper");
    }

    @Test
    void grantsGiveTheAnswersOfH2Server(@TempDir Path folder) throws Exception {
        int port = ReservedPorts.port();
        Server h2 = Server.createTcpServer("-tcpPort", "" + port, "-baseDir", folder.toString(), "-ifNotExists")
                .start();
        Map<String, Connection> open = new TreeMap<>();
        try {
            List<String> differences = new ArrayList<>();
            for (String line : GRANTS.strip().lines().toList()) {
                String user = line.substring(0, line.indexOf(':'));
                String sql = line.substring(user.length() + 2);
                if (!open.containsKey(user)) {
                    open.put(user, DriverManager.getConnection(url("grants"), user, user));
                    open.put(
                            "h2 " + user,
                            DriverManager.getConnection("jdbc:h2:tcp://127.0.0.1:" + port + "/mem:grants", user, user));
                }
                String expected = outcome(open.get("h2 " + user), sql);
                String found = outcome(open.get(user), sql);
                if (!expected.equals(found)) {
                    differences.add(line + " gives " + found + " instead of " + expected);
                }
            }
            assertEquals("", String.join("\n", differences));
        } finally {
            for (Connection connection : open.values()) {
                connection.close();
            }
            h2.stop();
        }
    }

    private static final String GRANTS = """
            sa: CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 10), (2, 20)
            sa: CREATE TABLE child (id INT PRIMARY KEY, t INT REFERENCES t ON DELETE CASCADE); INSERT INTO child VALUES (1, 2)
            sa: CREATE VIEW few AS SELECT id FROM t; CREATE SEQUENCE numbers
            sa: CREATE USER ann PASSWORD 'ann'; CREATE USER bob PASSWORD 'bob'; CREATE ROLE readers; CREATE ROLE staff
            sa: CREATE SCHEMA shop; CREATE TABLE shop.items (id INT PRIMARY KEY); CREATE SCHEMA own AUTHORIZATION ann
            ann: SELECT * FROM t
            ann: SELECT v FROM t WHERE id = 1
            ann: SELECT COUNT(*) FROM t
            ann: SELECT SUM(v) FROM t WHERE v > 5
            ann: SELECT 1 WHERE EXISTS (SELECT 1 FROM t)
            ann: WITH x AS (SELECT * FROM t) SELECT * FROM x
            ann: EXPLAIN ANALYZE SELECT * FROM t
            ann: SELECT * FROM few
            ann: INSERT INTO t VALUES (3, 30)
            ann: UPDATE t SET v = 11 WHERE id = 1
            ann: DELETE FROM t WHERE id = 1
            ann: MERGE INTO t KEY (id) VALUES (1, 12)
            ann: TRUNCATE TABLE child
            ann: ALTER TABLE t ADD w INT
            ann: CREATE INDEX ON t (v)
            ann: DROP TABLE child
            ann: DROP VIEW few
            ann: CREATE TABLE mine (id INT)
            ann: CREATE USER eve PASSWORD 'eve' ADMIN
            ann: ALTER USER ann ADMIN TRUE
            ann: ALTER USER bob SET PASSWORD 'x'
            ann: GRANT SELECT ON t TO ann
            ann: DROP ALL OBJECTS
            ann: SET DEFAULT_LOCK_TIMEOUT 5
            ann: SCRIPT
            ann: ANALYZE
            ann: SELECT NEXT VALUE FOR numbers
            ann: SELECT USER_NAME FROM INFORMATION_SCHEMA.USERS
            ann: CREATE TABLE own.notes (id INT PRIMARY KEY); INSERT INTO own.notes VALUES (1)
            ann: CREATE TABLE own.copy AS SELECT * FROM t
            ann: CREATE VIEW own.peek AS SELECT * FROM t
            ann: SELECT * FROM own.peek
            ann: CREATE TABLE own.leak (id INT, v INT DEFAULT (SELECT MAX(v) FROM PUBLIC.t))
            ann: INSERT INTO own.leak (id) VALUES (1)
            ann: SELECT * FROM own.leak
            ann: ALTER TABLE own.notes ADD v INT DEFAULT (SELECT MAX(v) FROM PUBLIC.t)
            ann: SELECT * FROM own.notes
            ann: CREATE TABLE own.probe (t INT REFERENCES PUBLIC.t)
            bob: SELECT * FROM own.notes
            ann: GRANT SELECT ON own.notes TO bob
            bob: SELECT id FROM own.notes
            sa: GRANT SELECT ON few TO ann
            ann: SELECT * FROM few ORDER BY id
            ann: SELECT * FROM t
            sa: GRANT INSERT ON t TO ann
            ann: INSERT INTO t VALUES (3, 30)
            ann: SELECT * FROM FINAL TABLE (INSERT INTO t VALUES (4, 40))
            ann: UPDATE t SET v = 11 WHERE id = 1
            sa: GRANT UPDATE ON t TO ann
            ann: UPDATE t SET v = 11 WHERE id = 1
            sa: GRANT SELECT ON t TO readers; GRANT readers TO staff; GRANT staff TO ann
            ann: SELECT v FROM t WHERE id = 1
            ann: UPDATE t SET v = v + 1 WHERE id = 1
            ann: SELECT v FROM t WHERE id = 1 FOR UPDATE
            ann: DELETE FROM t WHERE id = 2
            sa: GRANT DELETE ON t TO ann
            ann: DELETE FROM t WHERE id = 2
            sa: SELECT COUNT(*) FROM child
            sa: REVOKE readers FROM staff
            ann: SELECT v FROM t WHERE id = 1
            sa: GRANT SELECT ON SCHEMA shop TO bob
            bob: SELECT * FROM shop.items
            bob: INSERT INTO shop.items VALUES (1)
            sa: GRANT SELECT ON t TO PUBLIC
            bob: SELECT * FROM t ORDER BY id
            sa: REVOKE SELECT ON t FROM PUBLIC
            bob: SELECT * FROM t ORDER BY id
            sa: GRANT ALTER ANY SCHEMA TO bob
            bob: CREATE SCHEMA more; CREATE TABLE more.x (id INT)
            """;

    @Test
    void sessionReachesNeitherJavaNorFilesNorTheCluster() throws Exception {
        run("main", "sa", "CREATE USER reader PASSWORD 'reader'");
        for (String sql : List.of(
                "SELECT FILE_READ('" + certificates.resolve("ca.crt") + "')",
                "CREATE ALIAS f FOR 'java.lang.System.getProperty'",
                "EXECUTE IMMEDIATE 'SELECT 1'")) {
            assertEquals("error 42501", run("main;SQL_AT=NODE", "sa", sql), sql);
        }
        assertEquals("error 90096", run("main", "reader", "SELECT * FROM FLOTILLA_REGIONS('SALARIES')"));
        assertEquals("error 90096", run("main", "reader", "SELECT * FROM FLOTILLA.REGIONS"));
        assertEquals("error 90040", run("main", "reader", "SELECT * FROM FLOTILLA_CHECK()"));
        assertEquals("error 90040", run("main", "reader", "CALL FLOTILLA_SET_PLACEMENT('enforce_rights', FALSE)"));
        assertTrue(assertThrows(SQLException.class, () -> run("main;SQL_AT=CLIENT", "reader", "SELECT 1"))
                .getMessage()
                .contains("SQL_AT"));
    }

    @Test
    void statusNamesEachExceptionToTheRule() throws Exception {
        run("main", "sa", "CREATE USER old PASSWORD 'old'");
        String warning = "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'security'";
        for (String setting : List.of("enforce_rights", "allow_java")) {
            boolean isException = setting.equals("allow_java");
            run("main", "sa", "CALL FLOTILLA_SET_PLACEMENT('" + setting + "', " + isException + ")");
            try (Connection inClient = DriverManager.getConnection(url("main;SQL_AT=CLIENT"), "old", "old")) {
                try {
                    assertEquals("[1]", outcome(inClient, "SELECT 1"));
                    assertTrue(run("main", "sa", warning).contains(setting));
                } finally {
                    run("main", "sa", "CALL FLOTILLA_SET_PLACEMENT('" + setting + "', " + !isException + ")");
                }
                assertEquals("error 08003", outcome(inClient, "SELECT * FROM salaries"));
                assertEquals("error 90096", run("main", "old", "SELECT * FROM salaries"));
            }
            assertFalse(run("main", "sa", warning).contains(setting));
        }
    }

    @Test
    void userWithGrantUsesTheCommands(@TempDir Path folder) throws Exception {
        run(
                "main",
                "sa",
                "CREATE TABLE items (id INT PRIMARY KEY, tags INT ARRAY, n INT CHECK (n > 0))",
                "CREATE USER loader PASSWORD 'loader'",
                "CREATE SCHEMA dumped AUTHORIZATION loader",
                "GRANT SELECT, INSERT ON items TO loader");
        String url = "jdbc:flotilla://" + address + "/main;CERTS=" + certificates.resolve("client-loader");
        Path file = Files.writeString(folder.resolve("items.csv"), "id,tags,n\n1,\"[1,2]\",1\n2,,0\n3,,3\n");
        CapturedMain strict = CapturedMain.run("import", url, file.toString());
        assertTrue(strict.code() == 1 && strict.err().contains("line 3"), strict.toString());
        CapturedMain lenient = CapturedMain.run(
                "import",
                url,
                file.toString(),
                "--errors",
                folder.resolve("bad.csv").toString());
        assertTrue(lenient.toString().contains("2 rows"), lenient.toString());
        assertEquals("[1|[1, 2]|1, 3|null|3]", run("main", "loader", "SELECT * FROM items ORDER BY id"));

        Path copy = folder.resolve("copy.csv");
        CapturedMain export = CapturedMain.run("export", url, copy.toString(), "--table", "items");
        assertEquals(0, export.code(), export.toString());
        assertEquals(3, Files.readAllLines(copy).size());

        run("main", "loader", "CREATE TABLE dumped.uploads (content BLOB, size INT AS (OCTET_LENGTH(content)))");
        Path upload =
                Files.writeString(folder.resolve("upload.csv"), "content,size\n" + "0f".repeat(3_000_000) + ",3000000");
        CapturedMain large = CapturedMain.run("import", url, upload.toString(), "--table", "dumped.uploads");
        assertEquals(0, large.code(), large.toString());
        assertEquals("[3000000]", run("main", "loader", "SELECT size FROM OLD TABLE (DELETE FROM dumped.uploads)"));
        run("main", "loader", "DROP TABLE dumped.uploads");

        Path dump = Files.writeString(
                folder.resolve("dump.sql"), "CREATE TABLE dumped.p (id integer);\nINSERT INTO dumped.p VALUES (7);\n");
        CapturedMain load = CapturedMain.run("shell", url, "--dialect", "postgresql", "-f", dump.toString());
        assertEquals("[7]", run("main", "loader", "TABLE dumped.p"), load.toString());

        String own = certificates.resolve("client-loader").toString();
        for (CapturedMain status : List.of(
                CapturedMain.run("status", address, "--certs", own),
                CapturedMain.run("status", address, "--certs", own, "--ready"))) {
            assertEquals(0, status.code(), status.toString());
        }
    }

    // ---- requests
    // ----------------------------------------------------------------------------------------------------

    /** Sends each kind of request, with a key of another table in each field of bytes. Returns the kinds that are not refused. */
    private static Set<String> accepted(ClusterNetwork client) throws Exception {
        ByteString key = keyOfSalaries();
        Set<String> accepted = new TreeSet<>();
        int sent = 0;
        for (FieldDescriptor body : Envelope.getDescriptor().getOneofs().get(0).getFields()) {
            List<FieldDescriptor> commands = body.getMessageType().getRealOneofs().stream()
                    .filter(oneof -> oneof.getName().equals("command"))
                    .flatMap(oneof -> oneof.getFields().stream())
                    .toList();
            if (commands.isEmpty()) {
                Envelope.Builder request = Envelope.newBuilder();
                fill(request, body, key, 0);
                if (!isRefusal(send(client, request.build()))) {
                    accepted.add(body.getName());
                }
            }
            for (FieldDescriptor command : commands) {
                Message.Builder inner = Envelope.newBuilder().newBuilderForField(body);
                fill(inner, command, key, 3);
                if (inner instanceof SessionRequest.Builder ofSession) {
                    ofSession.setSession(sent);
                }
                sent++;
                if (!isRefusal(send(
                        client,
                        Envelope.newBuilder().setField(body, inner.build()).build()))) {
                    accepted.add(body.getName() + "." + command.getName());
                }
            }
        }
        assertTrue(sent > 50, "only " + sent + " kinds of requests were found");
        return accepted;
    }

    private static void fill(Message.Builder message, FieldDescriptor field, ByteString key, int depth) {
        Object value = switch (field.getJavaType()) {
            case BYTE_STRING -> key;
            case MESSAGE -> {
                Message.Builder inner = message.newBuilderForField(field);
                for (FieldDescriptor each : field.getMessageType().getFields()) {
                    if (depth > 0 && !each.isMapField()) {
                        fill(inner, each, key, depth - 1);
                    }
                }
                yield inner.build();
            }
            default -> field.isRepeated() ? null : field.getDefaultValue();
        };
        if (value != null && field.isRepeated()) {
            message.addRepeatedField(field, value);
        } else if (value != null) {
            message.setField(field, value);
        }
    }

    /** An empty envelope stands for a login that has ended. */
    private static boolean isRefusal(Envelope response) {
        return response.equals(Envelope.getDefaultInstance())
                || response.getRegionResponse().getError().hasChangeRefused()
                || response.getPlacementResponse().getError().getRefused()
                || response.getSessionResponse().hasGone();
    }

    private static Envelope send(ClusterNetwork client, Envelope request) throws Exception {
        MessageTransport.Reply reply =
                client.transport().ask(address, request, 60_000).get();
        assertTrue(
                reply.failure() == null || reply.failure().kind() == MessageTransport.Failure.Kind.CLOSED,
                () -> reply.failure() + ": " + request);
        return reply.response();
    }

    private static ClusterNetwork logIn(String database, String user) throws SQLException {
        ClusterNetwork client = ClusterNetwork.open(
                DatabaseAccess.security(url(database) + ";USER=" + user + ";PASSWORD=" + user, null));
        client.checkHosts(List.of(address), 60_000);
        return client;
    }

    private static ByteString keyOfSalaries() throws SQLException {
        run("main", "sa", "CALL FLOTILLA_SPLIT('SALARIES', 1)");
        String key = run("main", "sa", "SELECT MAX(START_KEY) FROM FLOTILLA_REGIONS('SALARIES')");
        return ByteString.copyFrom(HexFormat.of().parseHex(key, 1, key.length() - 1));
    }

    // ---- SQL
    // ---------------------------------------------------------------------------------------------------------

    private static String url(String database) {
        return "jdbc:flotilla://" + address + "/" + database + ";CA=" + certificates.resolve("ca.crt");
    }

    /** Returns the outcome of the last statement. The others must succeed. Each password is the name of its user. */
    private static String run(String database, String user, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url(database), user, user)) {
            String outcome = "";
            for (String sql : statements) {
                assertFalse(outcome.startsWith("error"), outcome + " before " + sql);
                outcome = outcome(connection, sql);
            }
            return outcome;
        }
    }

    private static String outcome(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "count " + statement.getUpdateCount();
            }
            List<List<String>> rows = new ArrayList<>();
            for (ResultSet result = statement.getResultSet(); result.next(); ) {
                List<String> row = new ArrayList<>();
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row);
            }
            return rows.stream().map(row -> String.join("|", row)).collect(Collectors.joining(", ", "[", "]"));
        } catch (SQLException e) {
            return "error " + e.getSQLState();
        }
    }
}
