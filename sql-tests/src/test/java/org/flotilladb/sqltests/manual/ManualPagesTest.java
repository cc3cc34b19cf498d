package org.flotilladb.sqltests.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.manual.ManualPage.Example;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the pages on backups and operation as their reader does, and causes the mishaps that they repair. */
@Tag("manual")
@Timeout(1800)
class ManualPagesTest {
    private static final String ORDERS =
            "CREATE TABLE orders (id INT PRIMARY KEY, customer INT, channel VARCHAR) AS SELECT X, MOD(X, 100), NULL FROM SYSTEM_RANGE(1, 5000)";
    private static final Example READY = new Example(
            "./flotilla status 127.0.0.1:7411 --ready", List.of("Ready: all Regions have all their replicas."));

    @TempDir
    private Path folder;

    private ReaderTerminal terminal;

    @BeforeEach
    void openTerminal() throws IOException {
        terminal = new ReaderTerminal(folder);
        for (int port : List.of(7411, 7412, 7413, 7414, 8411)) {
            terminal.replace("127.0.0.1:" + port, ReservedPorts.address());
        }
        terminal.replace("/mnt/backups", folder.resolve("backups").toString());
    }

    @AfterEach
    void closeTerminal() {
        terminal.close();
    }

    @Test
    void backupsRepairAWrongStatementAndTheLossOfAllDisks() throws Exception {
        ManualPage page = new ManualPage("backup.md");
        terminal.run(page.next("Backup and restore"));
        JavaProcess server = terminal.startServer(page.next("Backup and restore"));
        terminal.repeatUntilItShows(READY);
        execute(ORDERS);
        noteTimeBeforeTheMistake();
        terminal.repeatUntilItShows(page.next("Check the backups"));
        terminal.repeatUntilItShows(page.next("Check the backups"));

        execute("DELETE FROM orders");
        terminal.run(page.next("Point-in-time recovery"));
        assertEquals(5000, orders());

        execute("DELETE FROM orders WHERE customer = 42");
        run(page, "Get single rows back", 5);
        execute("DROP TABLE old_orders");
        assertEquals(5000, orders());
        terminal.run(page.next("Take a backup"));

        server.terminateAndKeepOutput();
        server.waitFor(120_000);
        run(page, "Run a drill", 2);
        loseDirectory("n1");
        terminal.startServer(page.next("After the loss of all disks"));
        terminal.repeatUntilItShows(page.next("After the loss of all disks"));
        assertEquals(5000, orders());
        assertAllShown(page);
    }

    @Test
    void clusterIsResizedRestartedAndRepaired() throws Exception {
        ManualPage page = new ManualPage("operations.md");
        ManualPage deployment = new ManualPage("deployment.md");
        ManualPage troubleshooting = new ManualPage("troubleshooting.md");
        Example first = page.next("Start a cluster");
        Example second = page.next("Start a cluster");
        JavaProcess one = terminal.startServer(new Example(first.command() + " --http 127.0.0.1:8411", first.output()));
        terminal.repeatUntilItShows(troubleshooting.next("The application does not start"));
        JavaProcess two = terminal.startServer(second);
        JavaProcess three = terminal.startServer(page.next("Start a cluster"));
        terminal.repeatUntilItShows(page.next("Start a cluster"));
        execute(ORDERS);
        try (Connection holder = connect();
                Statement sql = holder.createStatement()) {
            holder.setAutoCommit(false);
            sql.execute("SELECT * FROM orders WHERE id = 7 FOR UPDATE");
            terminal.run(troubleshooting.next("A statement waits for a lock"));
        }
        terminal.run(page.next("Placement settings"));
        terminal.run(page.next("Disk space"));

        JavaProcess four = terminal.startServer(page.next("Add a node"));
        terminal.repeatUntilItShows(page.next("Remove a node"));
        four.kill();

        terminal.run(page.next("Restart and upgrade"));
        two.terminateAndKeepOutput();
        two.waitFor(120_000);
        two = terminal.startServer(second);
        terminal.repeatUntilItShows(page.next("Restart and upgrade"));

        three.kill();
        loseDirectory("n3");
        terminal.repeatUntilItShows(page.next("Replace a lost node"));
        terminal.repeatUntilItShows(deployment.next("Probes"));
        terminal.repeatUntilItShows(deployment.next("Probes"));
        three = terminal.startServer(page.next("Replace a lost node"));
        terminal.repeatUntilItShows(READY);

        two.kill();
        three.kill();
        terminal.repeatUntilItShows(page.next("Recover from the loss of a majority"));
        one.kill();
        run(page, "Recover from the loss of a majority", 2);
        terminal.startServer(new Example(first.command(), List.of()));
        terminal.repeatUntilItShows(page.next("Damaged data"));
        assertEquals(5000, orders());
        assertAllShown(page, deployment, troubleshooting);
    }

    @Test
    void sizesAndLargeChangesLookAsShown() throws Exception {
        ManualPage sizing = new ManualPage("sizing.md");
        ManualPage changes = new ManualPage("large-changes.md");
        terminal.startServer(new Example("./flotilla server --data n1 --listen 127.0.0.1:7411", List.of()));
        terminal.repeatUntilItShows(READY);
        execute(ORDERS);
        execute("CREATE TABLE visits (expires TIMESTAMP) AS VALUES DATE '2020-01-01'");
        terminal.run(sizing.next("Measure your data"));
        terminal.run(sizing.next("Heap"));
        terminal.run(changes.next("Batches"));
        terminal.run(changes.next("Rows that expire"));
        // The shell has exited, and a server runs no scheduled statements.
        try (Connection application = connect()) {
            terminal.repeatUntilItShows(changes.next("Rows that expire"));
        }
        assertAllShown(sizing, changes);
    }

    /** The manual names whole seconds. So the mistake must come after the next full second. */
    private void noteTimeBeforeTheMistake() {
        LocalDateTime time = LocalDateTime.now(ZoneId.systemDefault()).plusSeconds(2);
        terminal.replace("2027-01-31 09:54:30", time.format(DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss")));
        while (LocalDateTime.now(ZoneId.systemDefault()).isBefore(time.plusSeconds(1))) {
            LockSupport.parkNanos(100_000_000);
        }
    }

    private void run(ManualPage page, String heading, int examples) {
        for (int i = 0; i < examples; i++) {
            terminal.run(page.next(heading));
        }
    }

    private void assertAllShown(ManualPage... pages) {
        assertEquals(List.of(), terminal.differences());
        assertEquals(
                List.of(),
                Stream.of(pages).flatMap(page -> page.untested().stream()).toList());
    }

    private void loseDirectory(String name) throws IOException {
        Files.move(folder.resolve(name), folder.resolve(name + ".lost"));
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(terminal.local("jdbc:flotilla://127.0.0.1:7411/main"));
    }

    private void execute(String text) throws SQLException {
        try (Connection connection = connect();
                Statement sql = connection.createStatement()) {
            sql.execute(text);
        }
    }

    private int orders() throws SQLException {
        try (Connection connection = connect();
                Statement sql = connection.createStatement();
                ResultSet count = sql.executeQuery("SELECT COUNT(*) FROM orders")) {
            count.next();
            return count.getInt(1);
        }
    }
}
