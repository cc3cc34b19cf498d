package org.flotilladb.sqltests.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares reads by key through the port of a server with those of a JDBC client with {@code SQL_AT=NODE}, in alternating rounds. */
@Tag("figures")
class PostgresPortFigures {
    private static final int ROWS = 100_000;
    private static final int WARM_ROUNDS = Integer.getInteger("flotilla.rounds", 25);
    private static final int ROUNDS = 5;
    private static final long ROUND_NS = 1_000_000_000;

    @TempDir
    Path folder;

    @Test
    void readsByKeyThroughThePort() throws Exception {
        String node = ReservedPorts.address();
        String url = "jdbc:flotilla://" + node + "/main";
        try (PortProcess server = PortProcess.start(
                        folder, List.of("-Xmx1g"), "server", "--data", "data", "--listen", node, "--postgres");
                Connection admin = DriverManager.getConnection(url, "sa", "secret")) {
            PortProcess.run(
                    admin,
                    PortProcess.CREATE_USER
                            + "; CREATE TABLE accounts (id INT PRIMARY KEY, name VARCHAR, balance BIGINT)");
            PortProcess.run(
                    admin,
                    "INSERT INTO accounts SELECT x - 1, 'customer ' || x, x - 1 FROM SYSTEM_RANGE(1, " + ROWS + ")");
            for (int clients : List.of(8, 1)) {
                double[] direct = new double[WARM_ROUNDS + ROUNDS];
                double[] relayed = new double[direct.length];
                for (int round = 0; round < direct.length; round++) {
                    direct[round] = readsPerSecond(
                            clients, () -> DriverManager.getConnection(url + ";SQL_AT=NODE", "app", "pw"));
                    relayed[round] = readsPerSecond(clients, () -> server.connect("main"));
                }
                System.out.printf(
                        Locale.ROOT,
                        "Reads by key, %d clients: JDBC %.0f/s, port %.0f/s, ratio %.2f%n",
                        clients,
                        median(direct),
                        median(relayed),
                        median(relayed) / median(direct));
            }
        }
    }

    private static double median(double[] rounds) {
        return Arrays.stream(rounds).skip(WARM_ROUNDS).sorted().toArray()[ROUNDS / 2];
    }

    private static double readsPerSecond(int clients, Callable<Connection> connector) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(clients);
        try {
            List<Callable<Double>> readers = new ArrayList<>();
            while (readers.size() < clients) {
                Connection connection = connector.call();
                Random keys = new Random(readers.size());
                readers.add(() -> read(connection, keys));
            }
            double sum = 0;
            for (Future<Double> rate : threads.invokeAll(readers)) {
                sum += rate.get();
            }
            return sum;
        } finally {
            threads.shutdown();
        }
    }

    private static double read(Connection connection, Random keys) throws SQLException {
        try (connection;
                PreparedStatement query =
                        connection.prepareStatement("SELECT name, balance FROM accounts WHERE id = ?")) {
            long count = 0;
            long startNs = System.nanoTime();
            for (; System.nanoTime() - startNs < ROUND_NS; count++) {
                int key = keys.nextInt(ROWS);
                query.setInt(1, key);
                try (ResultSet row = query.executeQuery()) {
                    row.next();
                    assertEquals(key, row.getLong(2));
                }
            }
            return count * 1e9 / (System.nanoTime() - startNs);
        }
    }
}
