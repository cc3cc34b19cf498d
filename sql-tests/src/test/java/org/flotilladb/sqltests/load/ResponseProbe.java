package org.flotilladb.sqltests.load;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Changes a row over and over, and prints the time of each success in milliseconds since the epoch. The script {@code .ci/network} reads from
 * it how long clients wait after the network has returned. Ends when its standard input ends.
 */
public final class ResponseProbe {
    private static final long PAUSE_MS = 50;

    private ResponseProbe() {}

    /** Argument: the URL. */
    public static void main(String[] args) throws Exception {
        Thread probe = new Thread(() -> run(args[0]), "probe");
        probe.setDaemon(true);
        probe.start();
        while (System.in.read() >= 0) {
            // The input has no meaning.
        }
    }

    private static void run(String url) {
        boolean created = false;
        while (true) {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement()) {
                if (!created) {
                    statement.execute("CREATE TABLE IF NOT EXISTS probe(id INT PRIMARY KEY, n BIGINT)");
                    statement.execute("MERGE INTO probe VALUES(1, 0)");
                    created = true;
                }
                while (true) {
                    statement.execute("UPDATE probe SET n = n + 1 WHERE id = 1");
                    System.out.println(System.currentTimeMillis());
                    Thread.sleep(PAUSE_MS);
                }
            } catch (SQLException e) {
                System.err.println(System.currentTimeMillis() + " " + e.getMessage());
            } catch (InterruptedException e) {
                return;
            }
        }
    }
}
