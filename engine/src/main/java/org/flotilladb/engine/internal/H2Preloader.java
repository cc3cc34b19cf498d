package org.flotilladb.engine.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.h2.jdbc.JdbcConnection;

/**
 * Loads the classes of H2 on another thread, while the caller starts the first key space of the process. This shortens the
 * time to the first answer. Safe for many threads.
 */
final class H2Preloader {
    /** Null before {@link #start}. */
    private static volatile CompletableFuture<Void> loaded;

    private H2Preloader() {}

    /** Only the first call has an effect. */
    static synchronized void start() {
        if (loaded != null || Runtime.getRuntime().availableProcessors() == 1) {
            return;
        }
        loaded = CompletableFuture.runAsync(H2Preloader::runQuery, task -> {
                    Thread thread = new Thread(task, "flotilla-preload");
                    thread.setDaemon(true);
                    thread.start();
                })
                .exceptionally(failure -> null);
    }

    /** Must precede the use of H2. Its classes refer to each other, and two threads that initialize them can deadlock. */
    static void await() {
        CompletableFuture<Void> loading = loaded;
        if (loading != null) {
            loading.join();
        }
    }

    private static void runQuery() {
        try (Connection h2 =
                        new JdbcConnection("jdbc:h2:mem:;DB_CLOSE_ON_EXIT=FALSE", new Properties(), "", "", false);
                Statement statement = h2.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM INFORMATION_SCHEMA.SCHEMATA")) {
            rows.next();
        } catch (SQLException e) {
            // The real database has the same problem, and reports it.
        }
    }
}
