package org.flotilladb.spring;

import java.sql.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.driver.health.HealthCheck;

/** Checks the database of a DataSource within a second, also while its pool is exhausted or cannot connect. Safe for use by many threads. */
final class DataSourceHealth {
    private static final long TIMEOUT_MS = HealthCheck.TIMEOUT_MS + 100;

    private final DataSource source;

    /** Null until a connection was borrowed. */
    private volatile HealthCheck known;

    /** Guarded by this. */
    private CompletableFuture<ClusterHealth> connecting = CompletableFuture.completedFuture(null);

    DataSourceHealth(DataSource source) {
        this.source = source;
    }

    ClusterHealth check() {
        HealthCheck check = known;
        ClusterHealth health = check == null ? null : check.check();
        if (health != null && !health.nodes().isEmpty()) {
            return health;
        }
        try {
            return connect().get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            return ClusterHealth.without(String.valueOf(e.getCause().getMessage()));
        } catch (TimeoutException e) {
            return ClusterHealth.without(
                    "The DataSource gives no connection: the database is starting, it has no majority, or the pool is exhausted. 'flotilla status' names missing nodes.");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ClusterHealth.without("The check was interrupted.");
        }
    }

    private synchronized CompletableFuture<ClusterHealth> connect() {
        if (connecting.isDone()) {
            connecting = Workers.onOwnThread("flotilla-health", () -> {
                try (Connection connection = source.getConnection()) {
                    known = connection.unwrap(HealthCheck.class);
                    return known.check();
                }
            });
        }
        return connecting;
    }
}
