package org.flotilladb.junit;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.server.node.testing.DisposableDatabase;
import org.flotilladb.server.node.testing.DisposableDatabase.Template;
import org.jspecify.annotations.Nullable;

/** Makes the copy for the next test while a test runs. Thread-safe. */
final class DatabaseCopies implements AutoCloseable {
    private final Template template;
    private final int nodes;
    private @Nullable CompletableFuture<DisposableDatabase> spare;

    DatabaseCopies(Template template, int nodes) {
        this.template = template;
        this.nodes = nodes;
    }

    TestCluster take() throws SQLException {
        DisposableDatabase ready = takeSpare();
        TestCluster taken = new TestCluster(ready != null ? ready : template.copy(nodes));
        prepareSpare();
        return taken;
    }

    private synchronized void prepareSpare() {
        if (spare == null) {
            spare = CompletableFuture.supplyAsync(this::copy, task -> new Thread(task, "flotilla-test-copy").start());
        }
    }

    private DisposableDatabase copy() {
        try {
            return template.copy(nodes);
        } catch (SQLException e) {
            throw new CompletionException(e);
        }
    }

    private @Nullable DisposableDatabase takeSpare() throws SQLException {
        CompletableFuture<DisposableDatabase> taken;
        synchronized (this) {
            taken = spare;
            spare = null;
        }
        try {
            return taken == null ? null : taken.join();
        } catch (CompletionException e) {
            throw new SQLException("The template cannot be copied: " + e.getMessage(), e.getCause());
        }
    }

    @Override
    public void close() throws SQLException {
        DisposableDatabase unused = takeSpare();
        if (unused != null) {
            unused.close();
        }
    }
}
