package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import org.slf4j.LoggerFactory;

/** Uses the console in Chromium. */
@Tag("console")
@Timeout(600)
class ConsolePageTest {
    private static final String TABLES = """
            CREATE TABLE accounts (id INT PRIMARY KEY, owner VARCHAR(40), balance INT);
            INSERT INTO accounts SELECT X, 'Owner ' || X, 100 FROM SYSTEM_RANGE(1, 1000);
            CREATE TABLE "<script>" ("<img src=x>" VARCHAR(80) PRIMARY KEY, n BIGINT);
            INSERT INTO "<script>" VALUES ('<script>alert(1)</script>', 9007199254740993), ('=1+"1"', -5)""";

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private ConsoleBrowser browser;

    @TempDir
    Path folder;

    @BeforeEach
    void startBrowser() {
        browser = keep(new ConsoleBrowser(folder));
    }

    @AfterEach
    void stop() throws Exception {
        try {
            if (browser != null) {
                browser.assertNoErrors();
            }
        } finally {
            threads.shutdown();
            while (!opened.isEmpty()) {
                opened.remove(opened.size() - 1).close();
            }
        }
    }

    private <T extends AutoCloseable> T keep(T part) {
        opened.add(part);
        return part;
    }

    private ConsoleServer openConsole(String url) throws Exception {
        InetSocketAddress free = new InetSocketAddress("127.0.0.1", 0);
        ConsoleServer server =
                keep(new ConsoleServer(free, (database, login) -> DriverManager.getConnection(url, login)));
        browser.open(server.address());
        return server;
    }

    private static long count(Connection connection, String table) throws SQLException {
        ResultSet rows = connection.createStatement().executeQuery("SELECT COUNT(*) FROM " + table);
        rows.next();
        return rows.getLong(1);
    }

    private void logIn(String user, String password) {
        browser.await("//input[@name = 'user']").sendKeys(user, Keys.TAB, password, Keys.ENTER);
    }

    private static void split(Connection connection, int regions) throws SQLException {
        String keys = IntStream.range(1, regions)
                .mapToObj(i -> ", " + i * (1000 / regions))
                .collect(Collectors.joining());
        connection.createStatement().execute("CALL FLOTILLA_SPLIT('ACCOUNTS'" + keys + ")");
    }

    private String save(String label, String name) throws Exception {
        try (WatchService changes = folder.getFileSystem().newWatchService()) {
            folder.register(changes, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
            browser.click(label);
            while (folder.resolve(name).toFile().length() == 0) {
                var key = changes.take();
                key.pollEvents();
                key.reset();
            }
        }
        return Files.readString(folder.resolve(name));
    }

    @Test
    void editorCompletesRunsCancelsAndSaves() throws Exception {
        String url = "jdbc:flotilla:mem:shop";
        keep(DriverManager.getConnection(url)).createStatement().execute(TABLES);
        openConsole(url);
        browser.awaitText("All is well: the node answers");
        browser.picture("one-node");

        browser.click("SQL");
        browser.await("//summary[. = '<script>']").click();
        browser.click("Query this table");
        browser.click("Run");
        browser.awaitText("<script>alert(1)</script>");
        browser.picture("script-table");
        assertEquals(
                "\"<img src=x>\",\"N\"\r\n\"<script>alert(1)</script>\",9007199254740993\r\n\"'=1+\"\"1\"\"\",-5\r\n",
                save("Save CSV", "result.csv"));
        assertTrue(save("Save JSON", "result.json").contains("\"N\": 9007199254740993}"));
        Files.delete(folder.resolve("result.json"));
        browser.run("SELECT ARRAY['a, b'] a, ARRAY['a', 'b'] a, 3 a_2");
        browser.awaitText("A_2");
        assertTrue(
                save("Save JSON", "result.json").contains("{\"A\": [\"a, b\"], \"A_3\": [\"a\", \"b\"], \"A_2\": 3}"));

        browser.run("SELECT X AS id, 'Row ' || X AS label, X / 8.0 AS eighth FROM SYSTEM_RANGE(1, 1000000)");
        browser.awaitText("The first 1,000 rows");
        browser.picture("million-rows");

        browser.run("");
        browser.type("SELECT * FROM acc");
        browser.await("//li[. = 'ACCOUNTS']");
        browser.type(Keys.TAB, " WHERE bal");
        browser.await("//li[. = 'BALANCE']");
        browser.type(Keys.TAB, " < 0");
        browser.click("Run");
        browser.await("//div[@class = 'history']//code[. = 'SELECT * FROM ACCOUNTS WHERE BALANCE < 0']");

        browser.run("SELECT SUM(a.X * b.X) FROM SYSTEM_RANGE(1, 1000000) a, SYSTEM_RANGE(1, 1000000) b");
        browser.click("Sessions");
        browser.await("//tr[contains(., 'SUM(') and contains(., 'running')]");
        browser.click("SQL");
        browser.click("Cancel");
        browser.awaitText("57014");

        browser.run("BEGIN; DELETE FROM accounts");
        browser.awaitText("1,000 rows changed");
        browser.click("Roll back");
        browser.await("//div[@class = 'toolbar' and button = 'Run' and not(contains(., 'Open transaction'))]");

        browser.run("CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1h', 2)");
        browser.click("Jobs");
        browser.await("//td[contains(., ' ago')]");
        browser.awaitText("the last ");
        browser.picture("jobs");
        Files.move(folder.resolve("backups"), folder.resolve("away"));
        browser.await("//td[. = 'everything']");
        browser.click("Overview");
        browser.awaitText("A total loss would cost everything.");
        browser.picture("lost-backups");
    }

    @Test
    void editorRunsOnlyInTheStateThatItShows() throws Exception {
        String url = "jdbc:flotilla:mem:states";
        Connection owner = keep(DriverManager.getConnection(url));
        owner.createStatement()
                .execute("CREATE TABLE t1 AS SELECT 1 n; CREATE SCHEMA test; CREATE TABLE test.t1 AS VALUES 1, 2");
        ConsoleLogins logins = openConsole(url).logins();
        long twelveMinutesNs = TimeUnit.MINUTES.toNanos(12);
        browser.click("SQL");
        browser.awaitText("Schema PUBLIC");
        browser.run("SET SCHEMA test");
        browser.awaitText("Schema TEST");
        logins.closeIdle(System.nanoTime() + twelveMinutesNs);
        browser.run("DELETE FROM t1");
        browser.awaitText("2 rows changed");

        browser.reload();
        assertEquals("DELETE FROM t1", browser.text());
        browser.awaitText("Schema TEST");
        browser.click("Run");
        browser.awaitText("0 rows changed");
        assertEquals(1, count(owner, "public.t1"));

        browser.run("BEGIN; INSERT INTO t1 VALUES 3");
        browser.awaitText("Open transaction");
        browser.picture("transaction");
        logins.closeIdle(System.nanoTime() + twelveMinutesNs);
        browser.awaitText("Transaction rolled back");
        browser.run("INSERT INTO t1 VALUES 4");
        browser.awaitText("Nothing has run");
        browser.picture("rolled-back");
        assertEquals(0, count(owner, "test.t1"));

        browser.write("ALTER USER sa SET PASSWORD 'secret'");
        browser.reload();
        assertEquals("", browser.text());
    }

    @Test
    void doubleClickRunsOnceAndNamesAreQuoted() throws Exception {
        String url = "jdbc:flotilla:mem:clicks";
        Connection owner = keep(DriverManager.getConnection(url));
        owner.createStatement().execute("CREATE TABLE \"USER\" (\"VALUE\" VARCHAR)");
        openConsole(url);
        browser.click("SQL");
        browser.write("INSERT INTO \"USER\" VALUES 'Ann'");
        browser.doubleClick("Run", "1 row changed");
        browser.await("//summary[. = 'USER']").click();
        browser.click("Query this table");
        browser.await("//button[. = 'Run' and not(@disabled)]").click();
        browser.await("//td[. = 'Ann']");
        assertEquals(1, count(owner, "\"USER\""));

        browser.write("");
        browser.await("//details[@open]/button[starts-with(., 'VALUE')]").click();
        assertEquals("\"VALUE\"", browser.text());
        browser.run("UPDATE \"USER\" SET \"VALUE\" = 'Bob' WHERE FALSE");
        browser.awaitText("0 rows changed");
    }

    @Test
    void statementsSortByEachTimeAndShowTheirWholePlan() throws Exception {
        String url = "jdbc:flotilla:mem:plans";
        Connection owner = keep(DriverManager.getConnection(url));
        owner.createStatement().execute(TABLES);
        String columns = IntStream.range(0, 500)
                .mapToObj(i -> "a.balance AS column_" + i)
                .collect(Collectors.joining(", "));
        owner.createStatement().execute("SELECT " + columns + " FROM accounts a WHERE a.owner = 'Ann'");
        // It has the most time in all, and the least in each call.
        for (int id = 0; id < 5000; id++) {
            owner.createStatement().execute("SELECT owner FROM accounts WHERE id = " + id);
        }
        openConsole(url);
        browser.click("Statements");
        for (String title : List.of("Mean", "Longest")) {
            browser.await("//th/button[. = '" + title + "']").click();
            browser.awaitText("Statements by " + title.toLowerCase(Locale.ROOT));
            List<?> shares = (List<?>) browser.script(
                    "return [...document.querySelectorAll(`td[data-title=${arguments[0]}] .meter i`)].map(bar => parseInt(bar.style.width))",
                    title);
            List<Long> shown = shares.stream().map(Long.class::cast).toList();
            assertEquals(100, shown.getFirst());
            assertEquals(shown.stream().sorted().toList().reversed(), shown);
        }
        browser.picture("statements-sorted");
        browser.await("//button[contains(., 'column_1,')]").click();
        browser.await(
                "//pre[@class = 'plan' and contains(., 'COLUMN_499') and contains(., 'tableScan') and contains(., 'OWNER = ?')]");
        browser.picture("long-plan");
    }

    @Test
    void buttonCancelsAJob() throws Exception {
        String url = "jdbc:flotilla:mem:jobs";
        Connection owner = keep(DriverManager.getConnection(url));
        openConsole(url);
        Future<Boolean> endless = threads.submit(() -> owner.createStatement()
                .execute(
                        "CREATE TABLE copied AS SELECT X FROM SYSTEM_RANGE(1, 1e12) WHERE X < 20000 OR MOD(X, 2) = 2"));
        browser.click("Jobs");
        browser.await("//tr[contains(., 'COPIED') or contains(., 'copied')]//button[. = 'Cancel']")
                .click();
        browser.click("Cancel job");
        Throwable failure = assertThrows(ExecutionException.class, endless::get).getCause();
        assertEquals("57014", ((SQLException) failure).getSQLState());
        browser.awaitText("cancelled");
    }

    @Test
    void userWithoutAdminLogsInAndIsToldWhatIsHidden() throws Exception {
        String url = "jdbc:flotilla:mem:rights;DATABASE_TO_LOWER=TRUE";
        keep(DriverManager.getConnection(url, "ann", "secret"))
                .createStatement()
                .execute("CREATE USER bob PASSWORD 'plain'");
        openConsole(url);
        browser.await("//form");
        browser.picture("login");
        logIn("bob", "plain");
        browser.awaitText("Only administrators see disks");
        browser.click("Regions");
        browser.awaitText("Only administrators may see this");
        browser.click("Log out");
        logIn("ann", "wrong");
        browser.await("//p[@class = 'error']");
    }

    @Test
    void overviewNamesIdleLockHoldersOfEachDatabase() throws Exception {
        String address = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + address;
        List<Connection> holders = new ArrayList<>();
        for (String database : List.of("main", "shop")) {
            holders.add(keep(keep(new FlotillaDataSource(url + ";DATABASE=" + database, "", ""))
                    .getConnection()));
        }
        keep(keep(new FlotillaDataSource(url + ";DATABASE=vault", "ann", "secret"))
                .getConnection());
        browser.open(keep(new ConsoleServer(
                        new InetSocketAddress("127.0.0.1", 0),
                        (database, login) ->
                                DriverManager.getConnection("jdbc:flotilla://" + address + "/" + database, login)))
                .address());
        browser.awaitText("3 databases · vault is not checked");
        browser.picture("databases");

        for (Connection holder : holders) {
            holder.createStatement().execute("CREATE TABLE t (id INT PRIMARY KEY); BEGIN; INSERT INTO t VALUES 1");
        }
        browser.await("//h1[starts-with(., 'Session') and contains(., 'holds locks and runs no statement')]");
        browser.awaitText("Database shop: Session");
        browser.picture("idle-holders");
    }

    @Test
    void mapFollowsSplitsInto500Regions() throws Exception {
        String url = "jdbc:flotilla:mem:map;NODES=3";
        Connection connection = keep(DriverManager.getConnection(url));
        connection.createStatement().execute(TABLES);
        openConsole(url);
        browser.click("Regions");
        browser.await("//section[h2/text() = 'PUBLIC.<script>']//button");
        split(connection, 500);
        browser.await("(//section[h2/text() = 'PUBLIC.ACCOUNTS']//button)[500]");
        browser.await("(//section[h2/text() = 'PUBLIC.ACCOUNTS']//button)[2]").click();
        browser.awaitText("PUBLIC.ACCOUNTS row 2 .. row 4");
        browser.picture("500-regions");
    }

    @Test
    void thirdInstanceEndsTheHolderOfALockAndReportsLostNodes() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        ((Logger) LoggerFactory.getLogger("org.flotilladb.server.node.ApplicationNode")).addAppender(log);
        List<String> peers = ReservedPorts.addresses(3);
        List<FlotillaDataSource> nodes = new ArrayList<>();
        List<Future<Connection>> connections = new ArrayList<>();
        for (String peer : peers) {
            FlotillaDataSource node = keep(new FlotillaDataSource());
            node.setUrl("jdbc:flotilla:node:" + folder.resolve("node" + nodes.size()) + ";LOCK_TIMEOUT=600000;LISTEN="
                    + peer + ";PEERS=" + String.join(",", peers));
            if (nodes.size() == 2) {
                node.setHttp(ReservedPorts.address());
                node.setConsole(true);
            }
            nodes.add(node);
            connections.add(threads.submit(() -> node.getConnection()));
        }
        Connection holder = keep(connections.get(0).get());
        Connection waiter = keep(connections.get(1).get());
        keep(connections.get(2).get());
        holder.createStatement().execute(TABLES);
        // A new leader does not know a lock until the next heartbeat of its holder, and would let the waiter pass.
        holder.createStatement().execute("CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        split(holder, 10);
        browser.open(log.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.startsWith("Console: "))
                .findFirst()
                .orElseThrow()
                .substring("Console: ".length()));
        lookAtLoad(waiter);

        holder.setAutoCommit(false);
        holder.createStatement().execute("UPDATE accounts SET owner = 'Ann' WHERE id = 7");
        Future<Integer> update = threads.submit(
                () -> waiter.createStatement().executeUpdate("UPDATE accounts SET balance = 0 WHERE id = 7"));
        browser.click("Overview");
        browser.awaitText("1 session waits for a lock");
        browser.click("Open sessions");
        String blocker = "//tr[contains(., 'blocks 1 session') and contains(., '" + peers.get(0) + "')]";
        browser.await(blocker);
        browser.picture("lock-wait");
        browser.await(blocker + "//button[. = 'End']").click();
        browser.click("End session");
        assertEquals(1, update.get());
        assertThrows(SQLException.class, holder::commit);
        browser.awaitText("No row is locked.");

        browser.click("Overview");
        holder.close();
        nodes.get(0).close();
        browser.awaitText("The node " + peers.get(0) + " does not answer, but the database still serves.");
        browser.picture("one-down");
        waiter.close();
        nodes.get(1).close();
        browser.awaitText("The database serves no statements.");
        browser.picture("two-down");
    }

    private void lookAtLoad(Connection connection) throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        Future<?> load = threads.submit(() -> {
            for (int i = 0; !done.get(); i++) {
                connection
                        .createStatement()
                        .execute("UPDATE accounts SET balance = balance + 1 WHERE id = " + i % 1000);
                connection.createStatement().execute("SELECT balance FROM accounts WHERE id = " + i % 1000);
            }
            return null;
        });
        try {
            browser.awaitText("All is well: all 3 nodes answer");
            browser.awaitText("statements/s");
            browser.click("Regions");
            browser.await("(//section[h2/text() = 'PUBLIC.ACCOUNTS']//button)[10]")
                    .click();
            browser.picture("regions");
            browser.click("Statements");
            browser.await("//button[contains(., 'SELECT balance')]").click();
            browser.await("//pre[contains(., 'PUBLIC.ACCOUNTS')]");
            browser.picture("statements");
            browser.click("Close");
            browser.click("Overview");
            browser.awaitText("All is well");
            browser.picture("three-nodes");
        } finally {
            done.set(true);
            load.get();
        }
    }
}
