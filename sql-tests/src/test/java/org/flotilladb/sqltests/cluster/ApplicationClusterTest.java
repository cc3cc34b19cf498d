package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three application processes with {@code node:} URLs are one cluster. */
class ApplicationClusterTest {
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    private Path folder;

    private final List<JavaProcess> instances = new ArrayList<>();
    private List<String> addresses;
    private int questions;

    @BeforeEach
    void startAllAtTheSameTime() throws Exception {
        addresses = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            instances.add(start(i));
        }
        for (int i = 0; i < 3; i++) {
            awaitReady(i);
        }
        assertEquals("0", ask(0, "CREATE TABLE t (id INT PRIMARY KEY, n INT)"));
        assertEquals("4", ask(0, "INSERT INTO t VALUES (0, 0), (1, 0), (2, 0), (10, 42)"));
    }

    @AfterEach
    void kill() {
        instances.forEach(JavaProcess::close);
    }

    @Test
    @Tag("process")
    void instancesReadNewestValuesAfterLeaderRestartAndKill() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertEquals("1", ask(i, "UPDATE t SET n = " + i + " WHERE id = 10"));
            assertEquals("" + i, ask((i + 1) % 3, "SELECT n FROM t WHERE id = 10"));
            assertEquals("" + i, ask((i + 2) % 3, "SELECT n FROM t WHERE id = 10"));
        }
        for (int i = 0; i < 3; i++) {
            ask(i, "load " + i);
        }
        restartUnderLoad(leader());

        int killed = leader();
        instances.get(killed).kill();
        int other = (killed + 1) % 3;
        assertEquals("1", ask(other, "UPDATE t SET n = 99 WHERE id = 10"));
        instances.set(killed, start(killed));
        awaitReady(killed);
        assertEquals("99", ask(killed, "SELECT n FROM t WHERE id = 10"));
    }

    @Test
    @Tag("slow")
    void rollingRestartFailsNoStatementOfOtherInstances() throws Exception {
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 3; i++) {
                for (int j = 0; j < 3; j++) {
                    if (round + i == 0 || j == (i + 2) % 3) {
                        ask(j, "load " + j);
                    }
                }
                restartUnderLoad(i);
            }
        }
    }

    @Test
    @Tag("slow")
    void contendedUpsertsCountEachIncrementOnceThroughAKill() throws Exception {
        ask(
                0,
                "CREATE TABLE hits (id bigserial PRIMARY KEY, k BIGINT UNIQUE, n INT); CREATE TABLE done (id VARCHAR PRIMARY KEY)");
        for (int i = 0; i < 3; i++) {
            ask(i, "upserts " + i);
        }
        for (int i = 0; i < 10; i++) {
            othersContinue(-1);
        }
        int killed = leader();
        instances.get(killed).kill();
        for (int i = 0; i < 10; i++) {
            othersContinue(killed);
        }
        List<String> acknowledged = instances.stream()
                .flatMap(each -> each.output().stream())
                .filter(line -> line.startsWith("done "))
                .map(line -> "'" + line.substring("done ".length()) + "'")
                .toList();
        int other = (killed + 1) % 3;
        assertEquals(
                "" + acknowledged.size(),
                ask(other, "SELECT COUNT(*) FROM done WHERE id IN (" + String.join(",", acknowledged) + ")"));
        assertEquals("TRUE", ask(other, "SELECT SUM(n) = (SELECT COUNT(*) FROM done) AND MAX(n) > 1 FROM hits"));
        assertEquals(List.of(), failures(killed));
    }

    @Test
    @Tag("process")
    void serversOnTheDirectoriesOfStoppedInstancesRepairAMigration() throws Exception {
        String url = "jdbc:flotilla://" + String.join(",", addresses) + "/main";
        Path script = Files.createDirectory(folder.resolve("scripts")).resolve("V2__two.sql");
        Flyway flyway = Flyway.configure()
                .dataSource(url, "", "")
                .baselineOnMigrate(true)
                .locations("filesystem:" + script.getParent())
                .load();
        Files.writeString(script, "CREATE TABLE a (id INT); CREATE TABLE b (id wrong);");
        assertThrows(FlywayException.class, flyway::migrate);
        kill();
        for (int i = 0; i < 3; i++) {
            instances.set(
                    i,
                    JavaProcess.start(
                            folder,
                            Main.class.getName(),
                            List.of(
                                    "server",
                                    "--data",
                                    folder.resolve("data" + i).toString(),
                                    "--listen",
                                    addresses.get(i))));
        }
        try (Connection connection = DriverManager.getConnection(url + ";OPERATION_TIMEOUT_MS=" + TIMEOUT_MS);
                Statement statement = connection.createStatement()) {
            statement.execute("DROP TABLE a; DELETE FROM \"flyway_schema_history\" WHERE NOT \"success\"");
        }
        kill();
        for (int i = 0; i < 3; i++) {
            instances.set(i, start(i));
        }
        awaitReady(0);
        Files.writeString(script, "CREATE TABLE a (id INT); CREATE TABLE b (id INT);");
        assertEquals(1, flyway.migrate().migrationsExecuted);
    }

    /**
     * An application that continuously updates its own row. Each line of its input contains a number and a statement.
     * It prints the number and the first value of the result.
     */
    static final class Instance {
        private static final AtomicLong UPDATES = new AtomicLong();

        private Instance() {}

        public static void main(String[] args) throws Exception {
            FlotillaDataSource source = new FlotillaDataSource(args[0], "", "");
            try (Connection connection = source.getConnection();
                    Statement statement = connection.createStatement();
                    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
                System.out.println("ready");
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    int space = line.indexOf(' ');
                    System.out.println(
                            line.substring(0, space + 1) + answer(source, statement, line.substring(space + 1)));
                }
            }
        }

        private static String answer(FlotillaDataSource source, Statement statement, String line) throws SQLException {
            if (line.startsWith("load ") || line.startsWith("upserts ")) {
                String id = line.substring(line.indexOf(' ') + 1);
                Thread load = new Thread(line.startsWith("load ") ? () -> load(source, id) : () -> upsert(source, id));
                load.setDaemon(true);
                load.start();
                return "begins";
            }
            if (line.equals("updates")) {
                return Long.toString(UPDATES.get());
            }
            if (!statement.execute(line)) {
                return Integer.toString(statement.getUpdateCount());
            }
            try (ResultSet rows = statement.getResultSet()) {
                rows.next();
                return rows.getString(1);
            }
        }

        /** All instances take their key from the clock, so they often insert the same one. */
        private static void upsert(FlotillaDataSource source, String id) {
            for (long number = 0; ; number++) {
                try (Connection connection = source.getConnection();
                        Statement statement = connection.createStatement()) {
                    connection.setAutoCommit(false);
                    statement.execute("INSERT INTO hits (k, n) VALUES (" + System.currentTimeMillis() / 50
                            + ", 1) ON CONFLICT (k) DO UPDATE SET n = hits.n + 1");
                    statement.execute("INSERT INTO done VALUES ('" + id + "-" + number + "')");
                    connection.commit();
                    System.out.println("done " + id + "-" + number);
                    UPDATES.incrementAndGet();
                } catch (SQLException e) {
                    // The kill may end a transaction, or hide its outcome.
                    if (!e.getSQLState().matches("(40|08|HYT).*")) {
                        System.out.println("failed: " + e.getSQLState() + " " + e.getMessage());
                    }
                }
            }
        }

        private static void load(FlotillaDataSource source, String id) {
            try (Connection connection = source.getConnection();
                    Statement statement = connection.createStatement()) {
                while (true) {
                    statement.execute("UPDATE t SET n = n + 1 WHERE id = " + id);
                    UPDATES.incrementAndGet();
                }
            } catch (SQLException e) {
                System.out.println("failed: " + e.getSQLState() + " " + e.getMessage());
            }
        }
    }

    private JavaProcess start(int index) throws IOException {
        String url = "jdbc:flotilla:node:" + folder.resolve("data" + index) + ";LISTEN=" + addresses.get(index)
                + ";PEERS=" + String.join(",", addresses) + ";START_TIMEOUT_MS=" + TIMEOUT_MS;
        return JavaProcess.start(folder, Instance.class.getName(), List.of(url));
    }

    private void awaitReady(int index) throws Exception {
        instances.get(index).awaitOutput("ready"::equals, TIMEOUT_MS);
    }

    private String ask(int index, String statement) throws Exception {
        String number = ++questions + " ";
        instances.get(index).send(number + statement + "\n");
        return instances
                .get(index)
                .awaitOutput(line -> line.startsWith(number), TIMEOUT_MS)
                .substring(number.length());
    }

    /** Waits until every other instance has updated its row several times. */
    private void othersContinue(int except) throws Exception {
        for (int i = 0; i < 3; i++) {
            long before = i == except ? 0 : Long.parseLong(ask(i, "updates"));
            while (i != except && Long.parseLong(ask(i, "updates")) < before + 10) {
                assertTrue(instances.get(i).isAlive() && failures(i).isEmpty(), () -> logs());
            }
        }
    }

    private List<String> failures(int index) {
        return instances.get(index).output().stream()
                .filter(line -> line.startsWith("failed"))
                .toList();
    }

    private String logs() {
        return instances.stream().map(JavaProcess::toString).collect(Collectors.joining("\n"));
    }

    private void restartUnderLoad(int index) throws Exception {
        instances.get(index).terminate();
        instances.get(index).waitFor(TIMEOUT_MS);
        othersContinue(index);
        instances.set(index, start(index));
        awaitReady(index);
        othersContinue(index);
    }

    private int leader() throws Exception {
        return addresses.indexOf(ask(0, "SELECT LEADER FROM FLOTILLA.REGIONS LIMIT 1"));
    }
}
