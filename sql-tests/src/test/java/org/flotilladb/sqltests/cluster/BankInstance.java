package org.flotilladb.sqltests.cluster;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.FlotillaDataSource;

/**
 * An application that transfers money until it ends. It prints "committed ID MILLISECONDS", with the time of its slowest write or
 * commit, or "failed CAUSE" for each transfer. Each line of its input is a statement, and it prints "answer VALUE" for it.
 */
final class BankInstance {
    static final int ACCOUNTS = 1000;

    private static final long PAUSE_NS = 100_000_000;
    private static volatile boolean ending;

    private BankInstance() {}

    /** @param args the URL, and the number of the instance */
    public static void main(String[] args) throws Exception {
        FlotillaDataSource source = new FlotillaDataSource(args[0], "SA", "secret");
        Statement statement = source.getConnection().createStatement();
        System.out.println("connected");
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            if (line.equals("work")) {
                Connection connection = source.getConnection();
                Thread work = new Thread(() -> work(connection, Long.parseLong(args[1])));
                work.start();
                Runtime.getRuntime().addShutdownHook(new Thread(() -> finish(work)));
            } else {
                ResultSet rows = statement.execute(line) ? statement.getResultSet() : null;
                System.out.println("answer " + (rows != null && rows.next() ? rows.getString(1) : ""));
            }
        }
    }

    private static void finish(Thread work) {
        ending = true;
        try {
            work.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void work(Connection connection, long instance) {
        Random random = new Random(instance);
        for (long id = instance << 32; !ending; id++) {
            try {
                long longestNs = transfer(
                        connection, id, random.nextInt(ACCOUNTS / 2), ACCOUNTS / 2 + random.nextInt(ACCOUNTS / 2));
                System.out.println("committed " + id + " " + longestNs / 1_000_000);
            } catch (SQLException e) {
                System.out.println(
                        "failed " + e.getSQLState() + " " + e.getMessage().replace('\n', ' '));
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private static long transfer(Connection connection, long id, int from, int to) throws SQLException {
        connection.setAutoCommit(false);
        try (PreparedStatement update =
                        connection.prepareStatement("UPDATE accounts SET balance = balance + ? WHERE id = ?");
                PreparedStatement insert = connection.prepareStatement("INSERT INTO transfers VALUES (?)")) {
            long longestNs = 0;
            for (int account : List.of(from, to)) {
                update.setInt(1, account == from ? -1 : 1);
                update.setInt(2, account);
                longestNs = Math.max(longestNs, durationNs(update::executeUpdate));
            }
            insert.setLong(1, id);
            longestNs = Math.max(longestNs, durationNs(insert::executeUpdate));
            return Math.max(longestNs, durationNs(connection::commit));
        } finally {
            connection.rollback();
        }
    }

    private interface Write {
        void run() throws SQLException;
    }

    private static long durationNs(Write write) throws SQLException {
        long beganNs = System.nanoTime();
        write.run();
        return System.nanoTime() - beganNs;
    }
}
