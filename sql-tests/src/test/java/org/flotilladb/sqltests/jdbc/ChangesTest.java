package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.Changes;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads committed changes in SQL and with listeners. */
@InBothPlaces
@Tag("heavy")
@Timeout(60)
class ChangesTest {
    private final String url;
    private final Changes changes;
    private final Recorder heard = new Recorder();
    private Connection admin;
    private String from;

    ChangesTest(SqlPlace place) {
        url = place.url("changes");
        changes = Changes.of(this::connect).tables("prices").interval(Duration.ofMillis(10));
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url, "sa", "p");
    }

    @BeforeEach
    void open() throws SQLException {
        admin = connect();
        run("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        run("CREATE TABLE prices (id INT PRIMARY KEY, n INT); CREATE TABLE names (name VARCHAR PRIMARY KEY)");
        run("INSERT INTO prices VALUES (1, 10), (2, 20)");
        from = run("CALL FLOTILLA_POSITION()").get(0);
    }

    @AfterEach
    void close() throws SQLException {
        // A subscription would keep the history of the other databases at the node.
        run("SELECT FLOTILLA_UNSUBSCRIBE(SUBSCRIPTION_NAME) FROM FLOTILLA.SUBSCRIPTIONS");
        admin.close();
    }

    @Test
    void transactionsAppearInCommitOrderWithTheirNetEffect() throws SQLException {
        try (Connection slow = connect()) {
            slow.setAutoCommit(false);
            rows(slow, "UPDATE prices SET n = 11 WHERE id = 1; UPDATE prices SET n = 12 WHERE id = 1");
            rows(
                    slow,
                    "INSERT INTO prices VALUES (9, 9); DELETE FROM prices WHERE id = 9; INSERT INTO names VALUES 'a'");
            run("DELETE FROM prices WHERE id = 2");
            assertEquals(List.of("PRICES|DELETE"), read("TABLE_NAME, KIND", ""));
            slow.commit();
            rows(slow, "DELETE FROM prices; ROLLBACK");
        }
        run("UPDATE prices SET n = n; UPDATE names SET name = 'b'");

        assertEquals(
                List.of(
                        "1|DELETE|{\"ID\":2}|{\"ID\":2,\"N\":20}|null",
                        "2|UPDATE|{\"ID\":1}|{\"ID\":1,\"N\":10}|{\"ID\":1,\"N\":12}",
                        "2|INSERT|{\"NAME\":\"a\"}|null|{\"NAME\":\"a\"}",
                        "3|DELETE|{\"NAME\":\"a\"}|{\"NAME\":\"a\"}|null",
                        "3|INSERT|{\"NAME\":\"b\"}|null|{\"NAME\":\"b\"}"),
                read("DENSE_RANK() OVER (ORDER BY POSITION, TRANSACTION_ID), KIND, ROW_KEY, OLD_ROW, NEW_ROW", ""));
    }

    @Test
    void replacedTableHasAResetAndItsCopiedRowsDoNotAppear() throws SQLException {
        run("CREATE INDEX ON prices (n); INSERT INTO prices VALUES (3, 30); ALTER TABLE prices DROP COLUMN n");
        run("ALTER TABLE prices ALTER COLUMN id SET DATA TYPE INT USING id");
        run("INSERT INTO prices VALUES 4; DROP TABLE prices");

        assertEquals(
                List.of("INSERT|{\"ID\":3,\"N\":30}", "RESET|null", "INSERT|{\"ID\":4}", "RESET|null"),
                read("KIND, NEW_ROW", ", 'prices'"));
    }

    @Test
    void changedColumnsCauseNoResetAndEachChangeHasTheColumnsOfItsTime() throws SQLException {
        run("ALTER TABLE prices ADD kind INT DEFAULT 7 FIRST; UPDATE prices SET n = n + 1 WHERE id = 1");
        run("ALTER TABLE prices DROP COLUMN n; ALTER TABLE prices ALTER COLUMN id SET DATA TYPE BIGINT");
        run("UPDATE prices SET kind = kind WHERE id = 1; DELETE FROM prices WHERE id = 2");
        run("ALTER TABLE prices RENAME COLUMN kind TO sort");

        assertEquals(
                List.of(
                        "UPDATE|{\"KIND\":7,\"ID\":1,\"N\":10}|{\"KIND\":7,\"ID\":1,\"N\":11}",
                        "DELETE|{\"KIND\":7,\"ID\":2}|null",
                        "RESET|null|null"),
                read("KIND, OLD_ROW, NEW_ROW", ", 'prices'"));
    }

    @Test
    void listenerGoesOnWithoutAResetAfterANewColumn() throws Exception {
        try (Changes.Registration unused = changes.listen(heard)) {
            run("ALTER TABLE prices ADD kind INT DEFAULT 7; DELETE FROM prices WHERE id = 1");
            assertEquals(7, heard.batches.take().changes().get(0).getLong("kind"));
        }
    }

    @Test
    void listenerFollowsATableWhileItAndOthersAreRedefined() throws Exception {
        try (Changes.Registration unused = changes.listen(heard)) {
            run("DROP TABLE names; DELETE FROM prices WHERE id = 1");
            assertEquals(List.of("DELETE 1"), heard.next());
            run("ALTER TABLE prices DROP COLUMN n; ALTER TABLE prices ALTER COLUMN id SET DATA TYPE INT USING id");
            assertEquals(List.of("RESET PRICES"), heard.next());
            run("INSERT INTO prices VALUES 3");
            assertEquals("{\"ID\":3}", heard.batches.take().changes().get(0).newRow());
        }
        assertEquals(List.of("{\"ID\":1,\"N\":10}", "null", "null"), read("OLD_ROW", ", 'prices'"));
    }

    @Test
    void eachCharacterStaysInNamesAndValues() throws Exception {
        run("CREATE TABLE texts (id INT PRIMARY KEY, \"a\"\"\\\" VARCHAR)");
        run("INSERT INTO texts SELECT x, 'a' || CHAR(x) FROM SYSTEM_RANGE(0, 300)");
        changes.tables("texts").from(from).readUntil("0s", heard);

        List<Changes.Change> rows = heard.batches.take().changes().subList(1, 302);
        rows.forEach(row -> assertEquals("a" + (char) row.getLong("id").intValue(), row.getString("a\"\\")));
    }

    @Test
    void valuesOfAllTypesAreJson() throws Exception {
        run("CREATE TABLE kinds (t VARCHAR, b VARBINARY, d DOUBLE, m NUMERIC(30, 2), j JSON, a INT ARRAY, w TIMESTAMP,"
                + " c CLOB, u UUID, e ENUM('x'), z INT)");
        run(
                "INSERT INTO kinds VALUES (U&'\"\\000a\\+01F600', X'00ff', 'NaN', 1e25, JSON '{\"k\":[1]}', ARRAY[1, NULL],"
                        + " TIMESTAMP '2027-01-31 09:55:00', REPEAT('c', 5000), '00000000-0000-0000-0000-000000000001', 'x', NULL)");
        changes.tables("kinds").from(from).readUntil("0s", heard);

        Changes.Change change = heard.batches.take().changes().get(1);
        assertEquals(
                List.of(
                        "\"\n\uD83D\uDE00",
                        "00ff",
                        "NaN",
                        "10000000000000000000000000.00",
                        "{\"k\":[1]}",
                        "[1,null]",
                        "2027-01-31T09:55:00",
                        "c".repeat(5000),
                        "00000000-0000-0000-0000-000000000001",
                        "x"),
                "tbdmjawcue"
                        .chars()
                        .mapToObj(c -> change.getString(Character.toString(c)))
                        .toList());
        assertNull(change.getLong("z"));
    }

    @Test
    void userSeesOnlyTablesThatItMayReadNow() throws SQLException {
        run("CREATE USER clerk PASSWORD 'p'; GRANT SELECT ON names TO clerk");
        run("DELETE FROM prices; INSERT INTO names VALUES 'a'");
        String all = "SELECT TABLE_NAME, KIND FROM FLOTILLA_CHANGES('" + from + "', FLOTILLA_POSITION()";
        try (Connection clerk = DriverManager.getConnection(url, "clerk", "p")) {
            assertEquals(List.of("NAMES|RESET", "NAMES|INSERT"), rows(clerk, all + ")"));
            assertEquals("90096", stateOf(clerk, all + ", 'prices')"));
            assertEquals("90096", stateOf(clerk, "CALL FLOTILLA_SUBSCRIBE('s', 'prices')"));
            run("REVOKE SELECT ON names FROM clerk");
            assertEquals(List.of(), rows(clerk, all + ")"));
        }
    }

    /** The clerk's own SELECT is the judge of what it may learn of each moment. */
    @Test
    void userGetsExactlyTheChangesOfTheTimesWithItsRight() throws SQLException {
        run("CREATE USER clerk PASSWORD 'p'; CREATE ROLE staff; CREATE ROLE team");
        List<String> rights = List.of(
                "SELECT ON prices %s clerk",
                "SELECT ON prices %s staff",
                "SELECT ON prices %s PUBLIC",
                "SELECT ON SCHEMA PUBLIC %s clerk",
                "staff %s team",
                "team %s clerk",
                "team %s PUBLIC");
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        List<String> readable = new ArrayList<>();
        try (Connection clerk = connectClerk()) {
            for (int step = 100; step < 100 + Integer.getInteger("flotilla.statements", 20); step++) {
                String right = rights.get(random.nextInt(rights.size()));
                boolean grants = random.nextInt(5) < (right.contains("ON") && !right.contains("staff") ? 1 : 4);
                run(
                        random.nextInt(10) == 0
                                ? "ALTER USER clerk ADMIN TRUE"
                                : grants ? "GRANT " + right.formatted("TO") : "REVOKE " + right.formatted("FROM"));
                run("INSERT INTO prices VALUES (" + step + ", 0)");
                try {
                    rows(clerk, "SELECT * FROM prices");
                    readable.add("{\"ID\":" + step + "}");
                } catch (SQLException e) {
                    assertEquals("90096", e.getSQLState());
                }
                run("ALTER USER clerk ADMIN FALSE");
            }
            run("GRANT SELECT ON prices TO clerk");
            assertEquals(readable, rows(clerk, keysSinceStart()));
        }
    }

    private String keysSinceStart() {
        return "SELECT ROW_KEY FROM FLOTILLA_CHANGES('" + from + "', NULL, 'prices') WHERE ROW_KEY IS NOT NULL";
    }

    @Test
    void userGetsNoChangesByTheRightOfAnEarlierUserWithItsName() throws SQLException {
        String create = "CREATE USER clerk PASSWORD 'p'; GRANT SELECT ON prices TO clerk";
        run(create + "; DELETE FROM prices WHERE id = 1; DROP USER clerk; " + create);
        run("DELETE FROM prices");
        try (Connection clerk = connectClerk()) {
            assertEquals(List.of("{\"ID\":2}"), rows(clerk, keysSinceStart()));
        }
    }

    @Test
    void nameInQuotesSelectsExactlyOneTable() throws SQLException {
        run("CREATE TABLE \"prices\" (id INT); CREATE SCHEMA s; CREATE TABLE s.\"a.b,c\" (id INT); DELETE FROM prices");
        assertEquals(List.of("prices", "a.b,c"), read("TABLE_NAME", ", '\"prices\", s.\"a.b,c\"'"));
    }

    @Test
    void droppedTableDoesNotStopTheChangesOfAnother() throws Exception {
        Changes both = changes.tables("prices", "names");
        both.subscription("both").listen(heard).close();
        try (Changes.Registration unused = both.listen(heard)) {
            run("DROP TABLE names");
            assertEquals(List.of("RESET NAMES"), heard.next());
            run("DELETE FROM prices WHERE id = 1");
            assertEquals(List.of("DELETE 1"), heard.next());
        }
        try (Changes.Registration unused = both.subscription("both").listen(heard)) {
            assertEquals(List.of("RESET NAMES", "DELETE 1"), heard.next());
        }
    }

    @Test
    void subscriptionRefusesAListenerOfOtherTables() throws Exception {
        try (Changes.Registration unused = changes.subscription("s").listen(heard)) {
            Changes other = changes.tables("names").subscription("s");
            assertEquals(
                    "55000",
                    assertThrows(SQLException.class, () -> other.listen(heard)).getSQLState());
            changes.tables("PRICES").subscription("s").listen(heard).close();

            // The listener may create its subscription again between the two calls.
            while (!subscriptions("TABLE_NAMES").equals(List.of("names"))) {
                try {
                    run("CALL FLOTILLA_UNSUBSCRIBE('s'); CALL FLOTILLA_SUBSCRIBE('s', 'names')");
                } catch (SQLException e) {
                    assertEquals("55000", e.getSQLState());
                }
            }
            while (!heard.failures.take().getMessage().contains("is for names")) {
                assertEquals(List.of("names"), subscriptions("TABLE_NAMES"));
            }
        }
    }

    @Test
    void mistypedTableIsAnError() {
        for (Changes each : List.of(changes, changes.from(from), changes.subscription("s"))) {
            assertEquals(
                    "42S02",
                    assertThrows(SQLException.class, () -> each.tables("price").listen(heard))
                            .getSQLState());
        }
    }

    @Test
    void transactionIsDividedOnlyIfItExceedsABatch() throws Exception {
        run("CREATE TABLE wide (id INT PRIMARY KEY, text VARCHAR)");
        from = run("CALL FLOTILLA_POSITION()").get(0);
        for (String range : List.of("1, 2", "3, 12")) {
            run("INSERT INTO wide SELECT x, REPEAT('x', 1000000) FROM SYSTEM_RANGE(" + range + ")");
        }
        changes.tables("wide").from(from).readUntil("0s", heard);

        List<Changes.Batch> batches = List.copyOf(heard.batches);
        assertEquals(
                List.of("2 true", "8 false", "2 true"),
                batches.stream()
                        .map(each -> each.changes().size() + " " + each.isComplete())
                        .toList());
        assertEquals(batches.get(0).position(), batches.get(1).position());
    }

    @Test
    void listenerGetsAFailedBatchAgainAndDelaysNoCommit() throws Exception {
        heard.fails.set(true);
        try (Changes.Registration unused = changes.listen(heard)) {
            run("DELETE FROM prices WHERE id = 1");
            assertEquals("on purpose", heard.failures.take().getMessage());
            run("DELETE FROM prices WHERE id = 2");
            heard.fails.set(false);

            assertEquals(List.of("DELETE 1"), heard.next());
            assertEquals(List.of("DELETE 2"), heard.next());
        }
    }

    @Test
    void listenerIsToldOfAGapAndGoesOnAfterAReset() throws Exception {
        Semaphore connections = new Semaphore(1);
        List<Connection> opened = new ArrayList<>();
        Changes.Connector gated = () -> {
            connections.acquireUninterruptibly();
            opened.add(connect());
            return opened.get(opened.size() - 1);
        };
        try (Changes.Registration unused = Changes.of(gated).tables("prices").listen(heard)) {
            opened.get(0).close();
            heard.failures.take();
            run("DELETE FROM prices WHERE id = 1; CALL FLOTILLA_COMPACT()");
            connections.release(Integer.MAX_VALUE - 1);

            assertEquals("55000", ((SQLException) heard.failures.take()).getSQLState());
            assertEquals(List.of("RESET PRICES"), heard.next());
            run("DELETE FROM prices WHERE id = 2");
            assertEquals(List.of("DELETE 2"), heard.next());
        }
    }

    @Test
    void subscriptionHasOneConsumerAndKeepsItsChangesWithoutAny() throws Exception {
        Changes mailer = changes.subscription("mailer");
        Recorder second = new Recorder();
        Changes.Registration first = mailer.listen(heard);
        run("INSERT INTO prices VALUES (3, 30)");
        assertEquals(List.of("INSERT 3"), heard.next());
        try (Changes.Registration standby = mailer.listen(second)) {
            run("INSERT INTO prices VALUES (4, 40)");
            assertEquals(List.of("INSERT 4"), heard.next());
            assertNull(standby.position());
            first.close();
            run("INSERT INTO prices VALUES (5, 50)");
            assertEquals(List.of("INSERT 5"), second.next());
        }
        assertEquals(List.of("mailer|prices|WAITING"), subscriptions("SUBSCRIPTION_NAME, TABLE_NAMES, STATE"));

        run("UPDATE prices SET n = 0 WHERE id = 5; DELETE FROM prices WHERE id = 5; CALL FLOTILLA_COMPACT()");
        try (Changes.Registration unused = mailer.listen(heard)) {
            assertEquals(List.of("UPDATE 5", "DELETE 5"), heard.next());
        }
        assertEquals(List.of("TRUE"), run("CALL FLOTILLA_UNSUBSCRIBE('mailer')"));
    }

    @Test
    void failingSubscriberIsShownAndARemovedSubscriptionBeginsWithAReset() throws Exception {
        heard.fails.set(true);
        try (Changes.Registration unused = changes.subscription("mailer").listen(heard)) {
            run("DELETE FROM prices WHERE id = 1");
            while (!subscriptions("STATE").equals(List.of("FAILING"))) {
                LockSupport.parkNanos(10_000_000);
            }
            assertTrue(subscriptions("LAST_ERROR").get(0).contains("on purpose"));
            heard.fails.set(false);
            assertEquals(List.of("DELETE 1"), heard.next());

            run("CALL FLOTILLA_UNSUBSCRIBE('mailer')");
            assertEquals(List.of("RESET PRICES"), heard.next());
            assertFalse(subscriptions("STATE").isEmpty());
        }
    }

    @Test
    void removedSubscriptionBeginsWithAResetAlsoForAListenerThatNeverKnewIt() throws Exception {
        run("CALL FLOTILLA_SUBSCRIBE('s', 'prices'); DELETE FROM prices WHERE id = 1; CALL FLOTILLA_UNSUBSCRIBE('s')");
        String position = run("CALL FLOTILLA_SUBSCRIBE('s', 'prices')").get(0);
        run("DELETE FROM prices WHERE id = 2");

        assertEquals(
                List.of("RESET", "DELETE"),
                run("SELECT KIND FROM FLOTILLA_CHANGES('" + position + "', '0s', 'prices')"));
        try (Changes.Registration unused = changes.subscription("s").listen(heard)) {
            assertEquals(List.of("RESET PRICES"), heard.next());
            assertEquals(List.of("DELETE 2"), heard.next());
        }
    }

    @Test
    void subscriptionKnowsTheSchemasOfItsTables() throws Exception {
        run("CREATE SCHEMA north; CREATE TABLE north.prices (id INT PRIMARY KEY)");
        Changes north = Changes.of(() -> DriverManager.getConnection(url + ";SCHEMA=north", "sa", "p"))
                .subscription("s");
        north.tables("prices").listen(heard).close();

        assertEquals(List.of("north.prices"), subscriptions("TABLE_NAMES"));
        assertEquals(
                "55000",
                assertThrows(SQLException.class, () -> changes.subscription("s").listen(heard))
                        .getSQLState());
        changes.tables("NORTH.prices").subscription("s").listen(heard).close();
    }

    @Test
    void listenerKeepsTheSchemaOfItsFirstConnection() throws Exception {
        run("CREATE SCHEMA north; CREATE TABLE north.prices (id INT PRIMARY KEY)");
        Connection first = DriverManager.getConnection(url + ";SCHEMA=north", "sa", "p");
        try (Changes.Registration unused = Changes.of(() -> first.isClosed() ? connect() : first)
                .tables("prices")
                .listen(heard)) {
            first.close();
            run("DELETE FROM prices; INSERT INTO north.prices VALUES 7");
            assertEquals(List.of("INSERT 7"), heard.next());
        }
    }

    @Test
    void userSubscribesToItsTablesWithinALimit() throws Exception {
        run(
                "CREATE USER clerk PASSWORD 'p'; GRANT SELECT ON prices TO clerk; CALL FLOTILLA_SUBSCRIBE('other', 'prices')");
        try (Connection clerk = connectClerk();
                Changes.Registration unused = Changes.of(this::connectClerk)
                        .tables("prices")
                        .subscription("own")
                        .listen(heard)) {
            run("DELETE FROM prices WHERE id = 1");
            assertEquals(List.of("DELETE 1"), heard.next());
            assertEquals(
                    List.of("own|CLERK"),
                    rows(clerk, "SELECT SUBSCRIPTION_NAME, USER_NAME FROM FLOTILLA.SUBSCRIPTIONS"));
            for (String call : List.of(
                    "SUBSCRIBE('all')",
                    "SUBSCRIBE('other', 'prices')",
                    "UNSUBSCRIBE('other')",
                    "CLAIM('other', 'me', NULL, NULL)",
                    "RELEASE('other', 'me')")) {
                assertEquals("90040", stateOf(clerk, "CALL FLOTILLA_" + call), call);
            }
            rows(clerk, "SELECT FLOTILLA_SUBSCRIBE('s' || x, 'prices') FROM SYSTEM_RANGE(2, 10)");
            assertEquals("55000", stateOf(clerk, "CALL FLOTILLA_SUBSCRIBE('s11', 'prices')"));
            assertEquals(List.of("TRUE"), rows(clerk, "CALL FLOTILLA_UNSUBSCRIBE('s2')"));
        }
    }

    @Test
    void listenerOfAllTablesGetsAResetWhenARightGoesOrComes() throws Exception {
        run("CREATE USER clerk PASSWORD 'p'; GRANT SELECT ON prices, names TO clerk");
        try (Changes.Registration unused =
                Changes.of(this::connectClerk).interval(Duration.ofMillis(10)).listen(heard)) {
            run("REVOKE SELECT ON prices FROM clerk");
            assertEquals(List.of("RESET PRICES"), heard.next());
            run("GRANT SELECT ON prices TO clerk");
            assertEquals(List.of("RESET PRICES"), heard.next());
            run("ALTER USER clerk ADMIN TRUE");
            List<String> batch = heard.next();
            // A listener that has not yet passed the two earlier statements may repeat their RESETs first.
            while (batch.stream().allMatch("RESET PRICES"::equals)) {
                batch = heard.next();
            }
            assertEquals(List.of("RESET PRICES", "RESET NAMES"), batch);
        }
    }

    private Connection connectClerk() throws SQLException {
        return DriverManager.getConnection(url, "clerk", "p");
    }

    @Test
    void failedChangeIsRepeatedWithoutThoseBeforeItAlsoByTheNextInstance() throws Exception {
        BlockingQueue<Long> calls = new LinkedBlockingQueue<>();
        Changes mailer = changes.subscription("mailer");
        try (Changes.Registration unused = mailer.listenToEach(change -> {
            calls.add(change.getLong("id"));
            assertTrue(change.getLong("id") < 5, "the mail server refuses this address");
        })) {
            run("INSERT INTO prices SELECT x, 0 FROM SYSTEM_RANGE(3, 7)");
            assertEquals(List.of(3L, 4L, 5L, 5L), List.of(calls.take(), calls.take(), calls.take(), calls.take()));
        }
        try (Changes.Registration unused = mailer.batchSize(2).listen(heard)) {
            assertEquals(List.of("INSERT 5", "INSERT 6"), heard.next());
            assertEquals(List.of("INSERT 7"), heard.next());
        }
    }

    @Test
    void subscriptionContinuesItsExistingRowsAsOfItsStartAndThenGetsTheChanges() throws Exception {
        Changes index = changes.subscription("index").withExistingRows();
        try (Changes.Registration unused = index.listenToEach(change -> {
            heard.batches.add(new Changes.Batch(List.of(change), "", false));
            assertEquals(1, change.getLong("id"));
        })) {
            assertEquals(List.of("INSERT 1"), heard.next());
            assertEquals(List.of("INSERT 2"), heard.next());
        }
        heard.batches.clear();
        run("UPDATE prices SET n = 21 WHERE id = 2; CALL FLOTILLA_COMPACT()");
        try (Changes.Registration unused = index.listen(heard)) {
            Changes.Batch rest = heard.batches.take();
            assertEquals(
                    List.of("{\"ID\":2,\"N\":20}"),
                    rest.changes().stream().map(Changes.Change::newRow).toList());
            assertTrue(rest.isComplete());
            Changes.Change update = heard.batches.take().changes().get(0);
            assertEquals(
                    List.of(20, 21),
                    List.of(update.before().get("n", int.class), update.after().get("n", Integer.class)));
        }
    }

    @Test
    void positionOfABatchContinuesTheExistingRows() throws Exception {
        changes.from(from).withExistingRows().batchSize(1).readUntil(from, heard);
        Changes.Batch first = heard.batches.take();
        assertFalse(first.isComplete());
        assertEquals(from, heard.batches.take().position());

        run("DELETE FROM prices WHERE id = 1");
        changes.from(first.position()).readUntil("0s", heard);
        assertEquals(List.of("INSERT 2"), heard.next());
        assertEquals(List.of("DELETE 1"), heard.next());
    }

    @Test
    void listenerThatAsksForAResetHasItWhenListenReturns() throws Exception {
        changes.withReset().listen(heard).close();
        assertEquals(Changes.Kind.RESET, heard.batches.remove().changes().get(0).kind());
    }

    @Test
    void halfOfASurrogatePairIsExactForListenersAndReplacedInSql() throws Exception {
        try (PreparedStatement insert = admin.prepareStatement("INSERT INTO names VALUES ?")) {
            insert.setString(1, "a\uD83D");
            insert.execute();
        }
        changes.tables("names").from(from).readUntil("0s", heard);

        assertEquals("a\uD83D", heard.batches.take().changes().get(0).getString("name"));
        assertEquals(List.of("\"a\uFFFD\""), read("(NEW_ROW).name", ""));
    }

    @Test
    void rowWhoseJsonExceedsAMessageArrivesAndALargeObjectIsOmitted() throws Exception {
        run("CREATE TABLE wide (id INT PRIMARY KEY, text VARCHAR, b BLOB)");
        run("INSERT INTO wide VALUES (1, REPEAT(CHAR(1), 6000000), STRINGTOUTF8(REPEAT('b', 1100000)))");
        changes.tables("wide").from(from).readUntil("0s", heard);

        Changes.Row row = heard.batches.take().changes().get(1).after();
        assertTrue(row.get("text", String.class).equals("\1".repeat(6_000_000)));
        assertEquals(List.of(false, true), List.of(row.isOmitted("text"), row.isOmitted("b")));
        assertTrue(assertThrows(IllegalArgumentException.class, () -> row.get("b", byte[].class))
                .getMessage()
                .contains("isOmitted"));
    }

    @Test
    void tableThatExistedOnlyWithinAnIntervalIsFound() throws Exception {
        run("CREATE TABLE brief (id INT PRIMARY KEY); INSERT INTO brief VALUES 1; DROP TABLE brief");
        changes.tables("brief").from(from).readUntil("0s", heard);

        assertEquals(List.of("RESET BRIEF", "INSERT 1", "RESET BRIEF"), heard.next());
        assertThrows(
                SQLException.class, () -> changes.tables("never").from(from).readUntil("0s", heard));
    }

    private List<String> subscriptions(String columns) throws SQLException {
        return run("SELECT " + columns + " FROM FLOTILLA.SUBSCRIPTIONS");
    }

    private List<String> read(String columns, String tables) throws SQLException {
        return run("SELECT " + columns + " FROM FLOTILLA_CHANGES('" + from + "', FLOTILLA_POSITION()" + tables + ")");
    }

    private static String stateOf(Connection connection, String sql) {
        return assertThrows(SQLException.class, () -> rows(connection, sql)).getSQLState();
    }

    private List<String> run(String sql) throws SQLException {
        return rows(admin, sql);
    }

    private static final class Recorder implements Changes.Listener {
        final BlockingQueue<Changes.Batch> batches = new LinkedBlockingQueue<>();
        final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
        final AtomicBoolean fails = new AtomicBoolean();

        @Override
        public void onChanges(Changes.Batch batch) {
            if (fails.get()) {
                throw new IllegalStateException("on purpose");
            }
            batches.add(batch);
        }

        @Override
        public void onFailure(Throwable failure) {
            failures.add(failure);
        }

        List<String> next() throws InterruptedException {
            return batches.take().changes().stream()
                    .map(each -> each.kind() + " " + (each.key() == null ? each.table() : each.getString("id")))
                    .toList();
        }
    }
}
