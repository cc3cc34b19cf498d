package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures reads by key in an application whose node is not the leader, compared with a {@code file:} database in the
 * same process, and the effect of replica leases on a writer. Three applications embed a node each. The figures are
 * only printed.
 */
@Tag("figures")
class ReplicaReadFigures {
    private static final int ROWS = 20_000;
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 5);
    private static final int READS_OF_A_TRANSACTION = 100;
    private static final long PHASE_MS = 2000;
    private static final long TIMEOUT_MS = 120_000;

    private final List<JavaProcess> instances = new ArrayList<>();
    private int questions;

    @Test
    void measureReplicaReadsAndWritesUnderLeases(@TempDir Path folder) throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        String file = "jdbc:flotilla:file:" + folder.resolve("file") + ";DB_CLOSE_DELAY=-1";
        List<String> urls = addresses.stream()
                .map(address -> "jdbc:flotilla:node:" + folder.resolve(address.substring(10)) + ";LISTEN=" + address
                        + ";PEERS=" + String.join(",", addresses))
                .toList();
        try {
            for (String url : urls) {
                instances.add(JavaProcess.start(folder, Instance.class.getName(), List.of(url)));
            }
            for (JavaProcess instance : instances) {
                instance.awaitOutput("ready"::equals, TIMEOUT_MS);
            }
            ask(0, "sql CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
            assertEquals(String.valueOf(ROWS), ask(0, "load " + urls.get(0)));
            int leader = addresses.indexOf(ask(0, "sql SELECT LEADER FROM FLOTILLA.REGIONS LIMIT 1"));
            int reader = (leader + 1) % 3;
            int other = (leader + 2) % 3;
            ask(reader, "load " + file);
            ask(reader, "reads " + urls.get(reader));
            ask(reader, "reads " + file);
            for (int round = 1; round <= ROUNDS; round++) {
                long before = messages(reader, addresses.get(reader));
                long atNode = Long.parseLong(ask(reader, "reads " + urls.get(reader)));
                long sent = messages(reader, addresses.get(reader)) - before;
                long atFile = Long.parseLong(ask(reader, "reads " + file));
                System.out.printf(
                        "round %d: point reads a second at a node that does not lead %d, on file: %d (%d %%); messages that"
                                + " it sent meanwhile: %d%n",
                        round, atNode, atFile, 100 * atNode / atFile, sent);
            }
            for (int round = 1; round <= ROUNDS; round++) {
                System.out.printf(
                        "round %d: the same reads in transactions of %d under REPEATABLE READ: %s a second%n",
                        round, READS_OF_A_TRANSACTION, ask(reader, "snapshots " + urls.get(reader)));
            }
            for (int round = 1; round <= ROUNDS; round++) {
                // The leases of the previous round have expired.
                Thread.sleep(5000);
                long alone = Long.parseLong(ask(leader, "writes now"));
                String first = begin(reader, "look now");
                String second = begin(other, "look now");
                Thread.sleep(1000);
                long besideLeases = Long.parseLong(ask(leader, "writes now"));
                end(reader, first);
                end(other, second);
                System.out.printf(
                        "round %d: median of writes without lease holders %d us, with two %d us%n",
                        round, alone, besideLeases);
            }
        } finally {
            instances.forEach(JavaProcess::close);
        }
    }

    /**
     * Runs the commands of its input. Each line contains a number, a command and its argument. The response starts with
     * the number.
     */
    static final class Instance {
        private Instance() {}

        public static void main(String[] args) throws Exception {
            try (Connection connection = DriverManager.getConnection(args[0]);
                    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
                System.out.println("ready");
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    String[] words = line.split(" ", 3);
                    Object answer = switch (words[1]) {
                        case "load" -> load(words[2]);
                        case "reads" -> readsPerSecond(words[2], 0);
                        case "snapshots" -> readsPerSecond(words[2], READS_OF_A_TRANSACTION);
                        case "writes" -> medianWriteUs(connection);
                        case "look" -> look(connection);
                        default -> first(connection, words[2]);
                    };
                    System.out.println(words[0] + " " + answer);
                }
            }
        }

        private static String first(Connection connection, String sql) throws SQLException {
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery(sql)) {
                rows.next();
                return rows.getString(1);
            }
        }

        private static int load(String url) throws SQLException {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE r (id INT PRIMARY KEY, n INT, v VARCHAR(100))");
                return statement.executeUpdate(
                        "INSERT INTO r SELECT X, 0, 'a text of about a hundred characters, which is as"
                                + " long as many rows of applications are ' || X FROM SYSTEM_RANGE(1, " + ROWS + ")");
            }
        }

        /**
         * @param perTransaction the number of reads in a transaction under REPEATABLE READ; 0: each statement is a
         *     transaction under READ COMMITTED
         */
        private static long readsPerSecond(String url, int perTransaction) throws SQLException {
            SplittableRandom random = new SplittableRandom(1);
            long reads = 0;
            try (Connection connection = DriverManager.getConnection(url);
                    PreparedStatement statement = connection.prepareStatement("SELECT v FROM r WHERE id = ?")) {
                if (perTransaction > 0) {
                    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
                    connection.setAutoCommit(false);
                }
                long endNs = System.nanoTime() + PHASE_MS * 1_000_000;
                while (System.nanoTime() < endNs) {
                    statement.setInt(1, 1 + random.nextInt(ROWS));
                    try (ResultSet rows = statement.executeQuery()) {
                        rows.next();
                        reads += rows.getString(1).isEmpty() ? 0 : 1;
                    }
                    if (perTransaction > 0 && reads % perTransaction == 0) {
                        connection.commit();
                    }
                }
            }
            return reads * 1000 / PHASE_MS;
        }

        private static long medianWriteUs(Connection connection) throws SQLException {
            List<Long> tookNs = new ArrayList<>();
            try (PreparedStatement statement = connection.prepareStatement("UPDATE r SET n = n + 1 WHERE id = 1")) {
                long endNs = System.nanoTime() + PHASE_MS * 1_000_000;
                while (System.nanoTime() < endNs) {
                    long beganNs = System.nanoTime();
                    statement.executeUpdate();
                    tookNs.add(System.nanoTime() - beganNs);
                }
            }
            Collections.sort(tookNs);
            return tookNs.get(tookNs.size() / 2) / 1000;
        }

        /** Reads from time to time, so that the replica keeps its lease. */
        private static int look(Connection connection) throws SQLException {
            int reads = 0;
            long endNs = System.nanoTime() + (PHASE_MS + 1000) * 1_000_000;
            try (PreparedStatement statement = connection.prepareStatement("SELECT n FROM r WHERE id = 1")) {
                while (System.nanoTime() < endNs) {
                    try (ResultSet rows = statement.executeQuery()) {
                        reads += rows.next() ? 1 : 0;
                    }
                    LockSupport.parkNanos(10_000_000);
                }
            }
            return reads;
        }
    }

    private String begin(int index, String command) throws Exception {
        String number = ++questions + " ";
        instances.get(index).send(number + command + "\n");
        return number;
    }

    private String end(int index, String number) throws Exception {
        return instances
                .get(index)
                .awaitOutput(line -> line.startsWith(number), TIMEOUT_MS)
                .substring(number.length());
    }

    private String ask(int index, String command) throws Exception {
        return end(index, begin(index, command));
    }

    private long messages(int index, String address) throws Exception {
        return Long.parseLong(ask(
                index,
                "sql SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'messages_sent' AND NODE = '" + address
                        + "'"));
    }
}
