package org.flotilladb.postgres;

import static org.flotilladb.postgres.TestPort.assertState;
import static org.flotilladb.postgres.TestPort.rows;
import static org.flotilladb.postgres.TestPort.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.flotilladb.postgres.wire.MessageBody;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Logins, rights and limits. */
@Timeout(120)
class PortGuardsTest {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final Duration SHORT = Duration.ofMillis(100);

    private static String login(TestPort port, String user, String password, String database) throws IOException {
        try (RawClient client = new RawClient(port.port.port())) {
            return client.start(user, database)
                    .send('p', new MessageBody().string(password))
                    .responses();
        }
    }

    @Test
    void loginNeedsAPasswordAndAPlainNameOfADatabase() throws Exception {
        try (TestPort port = new TestPort()) {
            run(port.admin, "CREATE USER open PASSWORD ''");
            assertEquals("R E:28P01 end", login(port, "app", "wrong", "shop"));
            assertEquals("R E:28P01 end", login(port, "open", "", "shop"));
            assertEquals("R E:28P01 end", login(port, "open", " ", "shop"));
            assertEquals("E:28000 end", login(port, " ", "pw", "shop"));
            for (String database : List.of("shop;INIT=DROP ALL OBJECTS", "shop?x=y", "../shop", "a\nb")) {
                assertEquals("E:3D000 end", login(port, "app", "pw", database));
            }
        }
    }

    @Test
    void administratorIsRefusedWhereThePortRunsTheSql() throws Exception {
        try (TestPort port = new TestPort();
                RawClient client = port.raw()) {
            assertEquals("R E:28000 end", login(port, "sa", "secret", "shop"));
            assertTrue(client.query("SELECT FILE_READ('pom.xml')").contains("E:42501"));
            run(port.admin, "ALTER USER app ADMIN TRUE");
            assertEquals("E:28000 end", client.query("SELECT FILE_READ('pom.xml')"));
        }
    }

    @Test
    void userHasOnlyTheRightsOfItsGrants() throws Exception {
        try (TestPort port = new TestPort()) {
            run(port.admin, """
                    CREATE TABLE open (id INT) AS SELECT 1; CREATE TABLE secret (id INT); CREATE TABLE inbox (id INT, note VARCHAR);
                    CREATE USER reports PASSWORD 'pw'; GRANT SELECT ON open TO reports; GRANT INSERT ON inbox TO reports""");
            try (Connection client = port.client("reports", "pw", "")) {
                assertEquals("1", rows(client, "TABLE open"));
                rows(client, "INSERT INTO inbox VALUES (?, LOWER(?))", 1, "A");
                assertState("42501", () -> run(client, "DELETE FROM open"));
                assertState("42501", () -> run(client, "TABLE secret"));
            }
        }
    }

    @Test
    void portForOtherMachinesNeedsACertificate() {
        assertThrows(
                IllegalArgumentException.class,
                () -> new PostgresPort(new InetSocketAddress("0.0.0.0", 0), null, null));
    }

    @Test
    void oversizedMessageIsRefusedAtItsHeader() throws Exception {
        try (TestPort port = new TestPort("", new PostgresPort.Limits(9, LONG, LONG, 1 << 20));
                RawClient early = new RawClient(port.port.port());
                RawClient late = port.raw();
                RawClient greedy = port.raw()) {
            assertEquals(
                    "E:54000 end",
                    early.write(new MessageBody().int32(10_005).toBytes()).responses());
            assertEquals(
                    "E:54000 end",
                    late.write(new MessageBody().int8('Q').int32((16 << 20) + 5).toBytes())
                            .responses());
            assertEquals(
                    "E:53200 end",
                    greedy.write(new MessageBody().int8('Q').int32(1 << 20).toBytes())
                            .responses());
        }
    }

    @Test
    void statementsAndTheirMemoryAreLimited() throws Exception {
        try (TestPort port = new TestPort("", new PostgresPort.Limits(9, LONG, LONG, 1 << 20));
                RawClient client = port.raw()) {
            assertEquals("E:53200 Z:I", client.query("SELECT 1" + ",1".repeat(10_000)));
            assertEquals("E:54001 Z:I", client.query("SELECT " + "(".repeat(501) + "1" + ")".repeat(501)));
            for (int i = 0; i <= 1000; i++) {
                client.parse("s" + i, "BEGIN");
            }
            assertEquals("1 ".repeat(1000) + "E:54000 Z:I", client.sync());
            assertEquals("C Z:I", client.query("DEALLOCATE ALL"));
            assertEquals(
                    "1 Z:I", client.parse("s0", "SELECT 1" + ",1".repeat(1000)).sync());
        }
    }

    @Test
    void connectionsAreLimited() throws Exception {
        try (TestPort port = new TestPort("", new PostgresPort.Limits(2, LONG, LONG, 0));
                RawClient first = port.raw();
                RawClient second = port.raw()) {
            assertEquals("R E:53300 end", login(port, "app", "pw", "shop"));
            assertEquals("T D C Z:I", first.query("SELECT 1"));
        }
    }

    @Test
    void clientThatDoesNotLogInIsClosed() throws Exception {
        try (TestPort port = new TestPort("", new PostgresPort.Limits(9, SHORT, LONG, 0));
                RawClient client = new RawClient(port.port.port())) {
            assertEquals("end", client.responses());
        }
    }

    @Test
    void clientThatDoesNotReadIsClosedAndLosesItsLocks() throws Exception {
        try (TestPort port = new TestPort("", new PostgresPort.Limits(9, LONG, SHORT, 1 << 24));
                RawClient client = port.raw()) {
            run(port.admin, "CREATE TABLE t (id INT PRIMARY KEY); SET LOCK_TIMEOUT 100000");
            client.query("BEGIN; INSERT INTO t VALUES (1)");
            client.send('Q', new MessageBody().string("SELECT REPEAT('x', 100000) FROM SYSTEM_RANGE(1, 500)"));
            run(port.admin, "INSERT INTO t VALUES (1)");
            assertEquals("1", rows(port.admin, "TABLE t"));
        }
    }
}
