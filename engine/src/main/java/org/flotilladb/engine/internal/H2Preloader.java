package org.flotilladb.engine.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.threads.Workers;
import org.h2.jdbc.JdbcConnection;

/**
 * Loads the classes of H2 on another thread, while the caller starts the first key space of the process. This shortens the
 * time to the first answer. Safe for many threads.
 */
final class H2Preloader {
    /** Null before {@link #start}. */
    private static volatile CompletableFuture<Boolean> loaded;

    private H2Preloader() {}

    /** Only the first call has an effect. */
    static synchronized void start() {
        if (loaded != null || Runtime.getRuntime().availableProcessors() == 1) {
            return;
        }
        loaded = Workers.onOwnThread("flotilla-preload", H2Preloader::runQuery).exceptionally(failure -> null);
    }

    /** Must precede the use of H2. Its classes refer to each other, and two threads that initialize them can deadlock. */
    static void await() {
        CompletableFuture<Boolean> loading = loaded;
        if (loading != null) {
            loading.join();
        }
    }

    /** The real database has the same problem if this fails, and reports it. */
    private static boolean runQuery() throws SQLException {
        try (Connection h2 =
                        new JdbcConnection("jdbc:h2:mem:;DB_CLOSE_ON_EXIT=FALSE", new Properties(), "", "", false);
                Statement statement = h2.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM INFORMATION_SCHEMA.SCHEMATA")) {
            return rows.next();
        }
    }
}
