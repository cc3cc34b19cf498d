package org.flotilladb.sqltests.load;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A process with a constant load on the table of {@link SchemaChangeScenario}. Its clients use disjoint rows, so only a
 * schema change can make a transaction fail. It runs until its standard input ends, and then prints its counters.
 */
public final class AccountLoad {

    static final int CLIENTS = 2;
    static final int PROCESSES = 2;

    private final String url;
    private final int rows;

    /** Each client starts a transaction at this interval. */
    private final long intervalNs;

    private final AtomicLong commits = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();
    private final AtomicLong mostRetries = new AtomicLong();
    private final AtomicLong longestMs = new AtomicLong();
    private volatile boolean stops;

    private AccountLoad(String url, int rows, int perSecond) {
        this.intervalNs = 1_000_000_000L * CLIENTS * PROCESSES / perSecond;
        this.url = url;
        this.rows = rows;
    }

    /** Arguments: the URL, the number of rows, the number of this process from 0, and the transactions a second of all processes. */
    public static void main(String[] args) throws Exception {
        AccountLoad load = new AccountLoad(args[0], Integer.parseInt(args[1]), Integer.parseInt(args[3]));
        List<FutureTask<Void>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            int client = Integer.parseInt(args[2]) * CLIENTS + i;
            FutureTask<Void> task = new FutureTask<>(() -> load.run(client));
            Thread thread = new Thread(task, "client " + client);
            thread.setDaemon(true);
            thread.start();
            clients.add(task);
        }
        System.in.readAllBytes();
        load.stops = true;
        for (FutureTask<Void> client : clients) {
            client.get();
        }
        System.out.println(load.commits + " " + load.retries + " " + load.mostRetries + " " + load.longestMs);
    }

    private Void run(int client) throws SQLException {
        SplittableRandom random = new SplittableRandom(client);
        try (Connection connection = DriverManager.getConnection(url)) {
            connection.setAutoCommit(false);
            for (int number = 0; !stops; number++) {
                long beganNs = System.nanoTime();
                int failures = 0;
                while (!commits(connection, client, number, random)) {
                    failures++;
                }
                long tookNs = System.nanoTime() - beganNs;
                if (commits.incrementAndGet() == 1) {
                    System.out.println("running");
                }
                retries.addAndGet(failures);
                mostRetries.accumulateAndGet(failures, Math::max);
                longestMs.accumulateAndGet(number == 0 ? 0 : tookNs / 1_000_000, Math::max);
                LockSupport.parkNanos(intervalNs - tookNs);
            }
        }
        return null;
    }

    /** Counts the transaction, moves an amount between two accounts, and replaces the client's extra account. */
    private boolean commits(Connection connection, int client, int number, SplittableRandom random)
            throws SQLException {
        int all = CLIENTS * PROCESSES;
        int extra = rows + all * number + client;
        try {
            update(connection, 1, "UPDATE clients SET commits = commits + 1 WHERE id = ?", client);
            for (int amount : new int[] {-7, 7}) {
                update(
                        connection,
                        1,
                        "UPDATE accounts SET balance = balance + ?, writes = writes + 1, code = -code WHERE id = ?",
                        amount,
                        all * random.nextInt(rows / all) + client);
            }
            update(
                    connection,
                    number == 0 ? 0 : 1,
                    "DELETE FROM accounts WHERE id = ? AND client = ?",
                    number == 0 ? -1 : extra - all,
                    client);
            update(
                    connection,
                    1,
                    "INSERT INTO accounts(id, client, code, balance, writes) VALUES (?, ?, ?, 0, 0)",
                    extra,
                    client,
                    rows + 1 + client);
            connection.commit();
            return true;
        } catch (SQLException e) {
            if (!"40001".equals(e.getSQLState())) {
                throw e;
            }
            connection.rollback();
            return false;
        }
    }

    private static void update(Connection connection, int expectedRows, String sql, int... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setInt(i + 1, values[i]);
            }
            int changed = statement.executeUpdate();
            if (changed != expectedRows) {
                throw new IllegalStateException(
                        changed + " rows were changed by " + sql + " with " + Arrays.toString(values));
            }
        }
    }
}
