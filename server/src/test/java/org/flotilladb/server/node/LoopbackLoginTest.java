package org.flotilladb.server.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;
import java.io.DataInputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Forward;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.ListStoresRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The invariant of docs/internals/loopback.md. The nodes have a secret of their own, so a URL without it is that of another account. */
@Tag("heavy")
@Timeout(300)
class LoopbackLoginTest {
    private static final String CARD = "card-4111-1111";
    private static final String SA = ";USER=SA;PASSWORD=first";
    private static final String READER = ";USER=reader;PASSWORD=reading";
    private static final CompletableFuture<String> FATAL = new CompletableFuture<>();

    @TempDir
    private static Path folder;

    private static String address;
    private static String secret;
    private static ServerNode node;

    @BeforeAll
    static void startNode() throws SQLException {
        address = ReservedPorts.address();
        secret = ";SECRET_FILE=" + folder.resolve("secret");
        node = start("node", address, "first", FATAL::complete);
        // The very first client finds the initial password in force.
        assertEquals("28000", refusal(url("main") + secret, "SELECT 1").getSQLState());
        value(
                url("main") + secret + SA,
                "CREATE TABLE cards AS SELECT '" + CARD + "' number; CREATE TABLE news AS SELECT 'calm' sea;"
                        + " CREATE USER reader PASSWORD 'reading'; GRANT SELECT ON news TO reader; CREATE USER idle PASSWORD ''");
    }

    @AfterAll
    static void stopNode() {
        node.close();
        assertNull(FATAL.getNow(null));
    }

    @Test
    void otherAccountNeedsPasswordThatIsNotEmpty() {
        for (String login : List.of("", ";USER=SA", ";USER=idle", ";USER=idle;PASSWORD=x", ";USER=SA;PASSWORD=wrong")) {
            assertEquals("28000", refusal(url("main") + login, "SELECT 1").getSQLState(), login);
        }
        assertContains("FLOTILLA_SECRET_FILE", refusal(url("main"), "SELECT 1").getMessage());
        assertEquals(
                "28000",
                refusal(url("mine") + ";USER=me;PASSWORD=mine", "SELECT 1").getSQLState());
    }

    @Test
    void otherAccountGetsSessionsWithTheRightsOfEachUser() throws SQLException {
        try (Connection administrator = DriverManager.getConnection(url("main") + SA)) {
            assertEquals("calm", value(url("main") + READER, "SELECT * FROM news"));
            assertContains(
                    "rights",
                    refusal(url("main") + READER, "SELECT * FROM cards").getMessage());
            assertEquals(CARD, value(administrator, "SELECT * FROM cards"));
        }
    }

    @Test
    void administratorOfOtherAccountRunsNoCodeAsTheNode() {
        for (String sql : List.of(
                "CREATE ALIAS pause FOR 'java.lang.Thread.yield'",
                "SELECT FILE_READ('" + folder.resolve("secret") + "')",
                "CALL FLOTILLA_SCHEDULE('s', '1h', 'UPDATE news SET sea = FILE_READ(''missing'', NULL)')")) {
            assertEquals("42501", refusal(url("main") + SA, sql).getSQLState(), sql);
        }
    }

    @Test
    void passwordGivesNeitherKeysNorMembership() throws SQLException {
        ClientSecurity administrator = DatabaseAccess.security(url("main") + SA, null);
        Envelope.Builder scan = Envelope.newBuilder()
                .setRegionRequest(RegionRequest.newBuilder().setScan(ScanRequest.getDefaultInstance()));
        for (Envelope.Builder request : List.of(
                scan,
                scan.clone().setForward(Forward.newBuilder().setAddress(address)),
                placement(PlacementRequest.newBuilder().setJoin(JoinRequest.getDefaultInstance())),
                placement(PlacementRequest.newBuilder().setListStores(ListStoresRequest.getDefaultInstance())))) {
            Reply reply = ask(address, HandshakePolicy.CLIENT, administrator, request.build());
            assertContains("Only the account of the node", reply.response().toString());
        }
        assertContains("a user cannot log in as a node", statusFailure(address, twinOfNode(), administrator));
    }

    @Test
    void nodeOfOtherAccountCanNeitherJoinNorStopThisOne() {
        NodeOptions joining = NodeOptions.of(folder.resolve("joining"), ReservedPorts.address())
                .withJoin(List.of(address))
                .withJoinTimeoutMs(1500);
        String message = assertThrows(NodeStartException.class, () -> ServerNode.start(joining, any -> {}, any -> {}))
                .getMessage();
        assertContains("a node needs the secret", message);

        assertContains(
                "a node needs the secret",
                statusFailure(address, twinOfNode(), joining.security().client()));
        assertNull(FATAL.getNow(null));
    }

    @Test
    void clientLogsInAgainAfterItsPasswordHasChanged() throws SQLException {
        value(url("main") + secret + SA, "CREATE USER app PASSWORD 'old'");
        ClientSecurity process = DatabaseAccess.security(url("main") + ";USER=app;PASSWORD=old", null);
        assertNull(statusFailure(address, HandshakePolicy.CLIENT, process));
        value(url("main") + secret + SA, "ALTER USER app SET PASSWORD 'new'");
        assertNull(statusFailure(address, HandshakePolicy.CLIENT, process));
        value(url("main") + secret + SA, "DROP USER app");
        assertNotNull(statusFailure(address, HandshakePolicy.CLIENT, process));
    }

    @Test
    void relayLearnsNeitherKeysNorRows() throws Exception {
        try (RecordingRelay relay = new RecordingRelay(address)) {
            String relayed = url("main") + ";ADDRESS_MAP=" + address + "=" + relay.address();
            assertEquals(CARD, value(relayed + secret + SA, "SELECT * FROM cards"));
            assertEquals(CARD, value(relayed + SA, "SELECT * FROM cards"));
            assertEquals("x".repeat(300_000), value(relayed + SA, "SELECT REPEAT('x', 300000)"));

            assertTrue(relay.seen().length() > 300_000);
            for (String hidden : List.of(
                    CARD,
                    Files.readString(folder.resolve("secret")).strip(),
                    new String(DatabaseUsers.passwordHash("SA", "first"), ISO_8859_1))) {
                assertFalse(relay.seen().contains(hidden));
            }
        }
    }

    @Test
    void relayCannotPassForDirectConnection() throws Exception {
        ClientSecurity owner = DatabaseAccess.security(url("main") + secret, null);
        try (RecordingRelay relay = new RecordingRelay(address)) {
            relay.change = frame -> {
                Envelope.Builder step = parse(frame).toBuilder();
                if (!step.getHandshake().getLogin().getEndpoints().isEmpty()) {
                    step.getHandshakeBuilder().getLoginBuilder().setEndpoints("the same");
                }
                return frame(step.build());
            };
            assertContains("lacks the secret", statusFailure(relay.address(), HandshakePolicy.CLIENT, owner));
        }
    }

    /** Whatever bit a relay changes, the client gets the status of the real node or none, and the relay does not read it. */
    @Test
    void changedFramesNeverReachTheClient() throws Exception {
        for (long seed = 0; seed < 24; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int[] framesLeft = {(int) (seed % 8)};
            try (RecordingRelay relay = new RecordingRelay(address)) {
                relay.change = frame -> {
                    if (framesLeft[0]-- == 0) {
                        frame[random.nextInt(Long.BYTES, frame.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
                    }
                    return frame;
                };
                ClientSecurity owner = DatabaseAccess.security(url("main") + secret, null);
                Reply reply = ask(relay.address(), HandshakePolicy.CLIENT, owner, MessageTransport.STATUS_REQUEST);
                assertTrue(seed % 8 < 4 || reply.failure() != null, "a sealed frame was changed, seed " + seed);
                assertTrue(
                        reply.failure() != null
                                || reply.response().getStatusResponse().getStoreId()
                                        == node.policy.own().getStoreId(),
                        "seed " + seed);
            }
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void clientWithoutLoginIsAcceptedFromTheSameAccount() {
        assertNull(statusFailure(address, HandshakePolicy.CLIENT, ClientSecurity.NONE));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EnabledIfSystemProperty(
            named = "user.name",
            matches = "root",
            disabledReason = "it starts a process as another user")
    void clientWithoutLoginIsRefusedFromAnotherAccount() throws Exception {
        String pipe = "exec 3<>/dev/tcp/" + address.replace(':', '/') + "; cat >&3; cat <&3";
        Process client = new ProcessBuilder(
                        "setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "bash", "-c", pipe)
                .start();
        try (DataInputStream in = new DataInputStream(client.getInputStream())) {
            byte[] frame = frame(Envelope.newBuilder()
                    .setHandshake(HandshakePolicy.CLIENT.own())
                    .build());
            try (var out = client.getOutputStream()) {
                out.write(ByteBuffer.allocate(Integer.BYTES + frame.length)
                        .putInt(frame.length)
                        .put(frame)
                        .array());
            }
            Handshake answer = parse(in.readNBytes(in.readInt())).getHandshake();
            assertContains("too old for the login", answer.getRefused());
            assertEquals(0, answer.getClusterId());
        } finally {
            client.destroy();
        }
    }

    @Test
    void applicationServesSessionsToOtherAccounts() throws SQLException {
        String own = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder.resolve("application") + ";LISTEN=" + own + secret;
        try (FlotillaDataSource application = new FlotillaDataSource(url, "SA", "first");
                Connection connection = application.getConnection()) {
            value(connection, "CREATE TABLE t AS SELECT 7 id");
            assertEquals("7", value("jdbc:flotilla://" + own + "/main" + SA, "SELECT * FROM t"));
        }
    }

    @Test
    void initialPasswordThatWouldProtectNothingIsRefused() throws Exception {
        assertThrows(NodeStartException.class, () -> NodeSecurity.of(null, true, "first"));

        String own = ReservedPorts.address();
        try (ServerNode open = start("open", own, null, FATAL::complete)) {
            value("jdbc:flotilla://" + own + "/main" + secret, "SELECT 1");
        }
        CompletableFuture<String> stop = new CompletableFuture<>();
        try (ServerNode again = start("open", own, "first", stop::complete)) {
            assertContains("has an administrator without a password", stop.get());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void nodeDoesNotStartWithSecretThatOthersCanRead() throws Exception {
        Path file = Files.writeString(folder.resolve("public"), "x".repeat(40));
        LocalFiles.setMode(file, "rw-r--r--");
        NodeOptions options = NodeOptions.of(folder.resolve("careless"), ReservedPorts.address())
                .withSecurity(NodeSecurity.of(null, false, null).withSecretFile(file.toString()));
        assertContains(
                "is open to other accounts",
                assertThrows(NodeStartException.class, () -> ServerNode.start(options, any -> {}, any -> {}))
                        .getMessage());
    }

    private static ServerNode start(String directory, String listen, String password, Consumer<String> fatal) {
        return ServerNode.start(
                NodeOptions.of(folder.resolve(directory), listen)
                        .withTiming(NodeTiming.FAST)
                        .withSecurity(NodeSecurity.of(null, false, password)
                                .withSecretFile(folder.resolve("secret").toString())),
                fatal,
                notice -> {});
    }

    /** A node stops if it believes that an earlier process has its Store. */
    private static HandshakePolicy twinOfNode() {
        return new HandshakePolicy() {
            @Override
            public Handshake own() {
                return node.policy.own().toBuilder()
                        .setStartId(2)
                        .setStartedMs(1)
                        .build();
            }
        };
    }

    private static Envelope.Builder placement(PlacementRequest.Builder request) {
        return Envelope.newBuilder().setPlacementRequest(request);
    }

    private static Reply ask(String at, HandshakePolicy policy, ClientSecurity security, Envelope request) {
        NettyThreads threads = new NettyThreads("client", 1);
        try (NettyTransport transport = new NettyTransport(threads, policy, security, threads::close)) {
            return transport.ask(at, request, 60_000).join();
        }
    }

    /** Null if the node answers. */
    private static String statusFailure(String at, HandshakePolicy policy, ClientSecurity security) {
        Reply reply = ask(at, policy, security, MessageTransport.STATUS_REQUEST);
        return reply.failure() == null ? null : reply.failure().message();
    }

    private static Envelope parse(byte[] frame) {
        try {
            return Envelope.parser().parseFrom(frame, Long.BYTES, frame.length - Long.BYTES);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] frame(Envelope message) {
        return ByteBuffer.allocate(Long.BYTES + message.getSerializedSize())
                .putLong(0)
                .put(message.toByteArray())
                .array();
    }

    private static String url(String database) {
        return "jdbc:flotilla://" + address + "/" + database;
    }

    private static SQLException refusal(String url, String sql) {
        return assertThrows(SQLException.class, () -> value(url, sql));
    }

    private static String value(String url, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            return value(connection, sql);
        }
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getString(1) : null;
        }
    }

    private static void assertContains(String part, String text) {
        assertTrue(text != null && text.contains(part), text);
    }
}
