package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.flotilladb.base.Optimization;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flotilladb.tools.bench.RegionLeaders;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures each {@link Optimization} with one session, in short rounds with and without it. All nodes are in this process, so that a
 * switch reaches them. The first node leads, and the third belongs to an application. {@code flotilla.optimization} selects some, with commas between them.
 */
@Tag("figures")
class OptimizationFigures {
    private static final int SECONDS = Integer.getInteger("flotilla.seconds", 12);
    private static final int PAIRS = 41;
    private static final int ROWS = 20_000;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final List<String> addresses = new ArrayList<>();
    private Connection application;
    private Connection client;
    private long lastId;

    @TempDir
    private Path folder;

    @AfterEach
    void close() throws Exception {
        Arrays.stream(Optimization.values()).forEach(each -> each.setOff(false));
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void measureInCluster(boolean isDistant) throws Exception {
        System.out.println(isDistant ? "1 ms for a round trip" : "loopback");
        startCluster(isDistant, isDistant, isDistant);
        String update = "UPDATE t SET n = n + 1 WHERE id = ?";
        compare(Optimization.LATE_TIMESTAMPS, application, update, 1, this::anyId);
        // A single insert has a late timestamp, and so no wait in which it could request its values.
        compare(Optimization.EARLY_VALUES, application, "INSERT INTO ordered (n) VALUES (?)", 10, this::anyId);
        application.setAutoCommit(false);
        compare(Optimization.LATER_LOCKS, application, "INSERT INTO ordered (n) VALUES (?)", 1, this::anyId);
        String take = "SELECT id FROM t WHERE id >= ? ORDER BY id LIMIT 10 FOR UPDATE SKIP LOCKED";
        compare(Optimization.CLAIMS, application, take, 1, this::anyId);
        compare(Optimization.CLAIMED_RANGES, application, take, 1, this::anyId);
        compare(
                Optimization.SELECTED_ROWS,
                application,
                "SELECT n FROM t WHERE id = ? FOR UPDATE;" + update,
                1,
                this::anyId);
        application.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        compare(Optimization.LATE_READS, application, "SELECT n FROM t WHERE id = ?", 1, this::anyId);
        compare(Optimization.SORTED_RUNS, client, "INSERT INTO appended VALUES (?)", 4000, () -> ++lastId);
        compare(Optimization.BULK_COMMIT, client, "INSERT INTO loaded VALUES (?1, MOD(?1, 100))", 1000, () -> ++lastId);
        // Five rows, each in a Region of its own.
        compare(
                Optimization.SPANNING_REQUESTS,
                client,
                "UPDATE parted SET n = n + 1 WHERE id = ?",
                5,
                () -> ++lastId % 5 * 1000 + random.nextInt(1000));
        compare(Optimization.REMOTE_NEWEST_READS, client, "SELECT n FROM t WHERE id = ?", 1, this::anyId);
        compare(Optimization.CALLER_RUNS_LOOP, client, "SELECT n FROM t WHERE id = ?", 1, this::anyId);
        compare(Optimization.ROWS_WITH_ENTRIES, client, "SELECT n FROM t WHERE code = ?", 1, this::anyId);
        compare(Optimization.BATCH_READS, client, update, 20, this::anyId);
    }

    @Test
    void measureWithDistantLeaderAndNearFollower() throws Exception {
        startCluster(true, false, true);
        compare(Optimization.NEAREST_REPLICA, client, "SELECT n FROM t WHERE id = ?", 1, this::anyId);
    }

    /** The filters are inside of a Store, so no distance matters. They serve only a table that exceeds the memory for blocks. */
    @Test
    void measureMissingKeysInDirectory() throws Exception {
        Connection file = open("jdbc:flotilla:file:" + folder.resolve("file"));
        execute(file, "CREATE TABLE scattered (id BIGINT PRIMARY KEY)");
        try (PreparedStatement insert = file.prepareStatement("INSERT INTO scattered VALUES (?)")) {
            for (int i = 0; i < 80 * SECONDS; i++) {
                run(List.of(insert), 1000, random::nextLong);
            }
        }
        compare(Optimization.KEY_FILTERS, file, "SELECT COUNT(*) FROM scattered WHERE id = ?", 1, random::nextLong);
        compare(Optimization.KEY_FILTERS, file, "INSERT INTO scattered VALUES (?)", 1000, random::nextLong);
    }

    private void startCluster(boolean... isDistant) throws Exception {
        List<String> listens = ReservedPorts.addresses(3);
        List<String> links = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            addresses.add(isDistant[i] ? ReservedPorts.address() : listens.get(i));
            if (isDistant[i]) {
                links.add((addresses.get(i) + ":" + listens.get(i)).replace("127.0.0.1:", ""));
            }
        }
        if (!links.isEmpty()) {
            String program = Path.of(System.getProperty("flotilla.root"), ".ci/DelayedLinks.java")
                    .toString();
            opened.push(JavaProcess.start(folder, program, links));
        }
        // The first node founds the cluster alone, so that it also leads the Placement Driver.
        NodeOptions founder =
                NodeOptions.of(folder.resolve("n0"), listens.get(0)).withAdvertise(addresses.get(0));
        opened.push(ServerNode.start(founder, failure -> {}, notice -> {}));
        Connection admin = open("jdbc:flotilla://" + addresses.get(0) + "/main");
        execute(admin, "CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        NodeOptions follower = NodeOptions.of(folder.resolve("n1"), listens.get(1))
                .withAdvertise(addresses.get(1))
                .withJoin(List.of(addresses.get(0)));
        opened.push(ServerNode.start(follower, failure -> {}, notice -> {}));
        application = open("jdbc:flotilla:node:" + folder.resolve("n2") + ";LISTEN=" + listens.get(2) + ";ADVERTISE="
                + addresses.get(2) + ";JOIN=" + addresses.get(0));
        awaitThreeVoters(admin);
        client = open("jdbc:flotilla://" + String.join(",", addresses) + "/main");
        execute(client, """
                CREATE TABLE t (id INT PRIMARY KEY, code INT UNIQUE, n INT) AS SELECT x, x, 0 FROM SYSTEM_RANGE(1, %d);
                CREATE TABLE ordered (id BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, n INT);
                CREATE TABLE appended (id BIGINT PRIMARY KEY); CREATE TABLE loaded (id BIGINT PRIMARY KEY, kind INT);
                CREATE INDEX ON loaded (kind);
                CREATE TABLE parted (id INT PRIMARY KEY, n INT) AS SELECT x, 0 FROM SYSTEM_RANGE(0, 4999);
                CALL FLOTILLA_SPLIT('PARTED', 1000, 2000, 3000, 4000);
                CALL FLOTILLA_SPLIT('LOADED', 0); CALL FLOTILLA_SPLIT('LOADED', 1000000000)
                """.formatted(ROWS));
        RegionLeaders.move(client, addresses.get(0));
    }

    private static void awaitThreeVoters(Connection admin) throws Exception {
        String incomplete = "SELECT 1 FROM FLOTILLA.REGIONS WHERE PENDING_PEERS <> '' OR PEERS LIKE '%learner%'"
                + " OR PEERS NOT LIKE '%,%,%'"
                + " UNION SELECT 1 FROM FLOTILLA.STORES WHERE NOT PLACEMENT";
        for (int attempt = 0; attempt < 600; attempt++) {
            try (Statement statement = admin.createStatement()) {
                if (!statement.executeQuery(incomplete).next()) {
                    return;
                }
            }
            Thread.sleep(100);
        }
        throw new AssertionError("the nodes have not all become voters");
    }

    private Connection open(String url) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        opened.push(connection);
        return connection;
    }

    private long anyId() {
        return random.nextInt(1, ROWS + 1);
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** @param sql one statement, or those of a transaction with semicolons between them. They get the same parameter */
    private void compare(
            Optimization optimization, Connection connection, String sql, int batch, LongSupplier parameters)
            throws SQLException {
        String selected = System.getProperty("flotilla.optimization", optimization.name());
        if (!List.of(selected.split(",", -1)).contains(optimization.name())) {
            return;
        }
        List<PreparedStatement> statements = new ArrayList<>();
        for (String each : sql.split(";", -1)) {
            statements.add(connection.prepareStatement(each));
        }
        statements.forEach(opened::push);
        double[] ratios = new double[PAIRS];
        double with = 0;
        for (int i = 0; i < PAIRS; i++) {
            optimization.setOff(true);
            double without = rowsPerSecond(statements, batch, parameters);
            optimization.setOff(false);
            with = rowsPerSecond(statements, batch, parameters);
            ratios[i] = with / without;
        }
        // The first half warms the code up.
        double[] warm = Arrays.stream(ratios, PAIRS / 2, PAIRS).sorted().toArray();
        System.out.printf(
                "%-20s %.2f times the speed without it (median; quartiles %.2f, %.2f), %.0f rows a second%n",
                optimization, warm[warm.length / 2], warm[warm.length / 4], warm[3 * warm.length / 4], with);
    }

    private static double rowsPerSecond(List<PreparedStatement> statements, int batch, LongSupplier parameters)
            throws SQLException {
        long beganNs = System.nanoTime();
        long rows = 0;
        do {
            run(statements, batch, parameters);
            rows += batch;
        } while (System.nanoTime() - beganNs < SECONDS * 1_000_000_000L / (2 * PAIRS));
        return rows * 1e9 / (System.nanoTime() - beganNs);
    }

    private static void run(List<PreparedStatement> statements, int batch, LongSupplier parameters)
            throws SQLException {
        PreparedStatement first = statements.get(0);
        if (batch > 1) {
            for (int i = 0; i < batch; i++) {
                first.setLong(1, parameters.getAsLong());
                first.addBatch();
            }
            assertEquals(batch, Arrays.stream(first.executeBatch()).sum());
            return;
        }
        long parameter = parameters.getAsLong();
        for (PreparedStatement statement : statements) {
            statement.setLong(1, parameter);
            if (statement.execute()) {
                try (ResultSet result = statement.getResultSet()) {
                    assertTrue(result.next());
                }
            }
        }
        if (!first.getConnection().getAutoCommit()) {
            first.getConnection().commit();
        }
    }
}
