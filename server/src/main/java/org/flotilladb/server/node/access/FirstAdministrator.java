package org.flotilladb.server.node.access;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.engine.factory.InitialAdministrator;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.common.WriteGate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the initial password at a server without certificates. Its clients may have the keys without a login, so the server creates the
 * database main before one of them can. Runs on one thread.
 */
public final class FirstAdministrator {
    private static final Logger LOG = LoggerFactory.getLogger(FirstAdministrator.class);
    private static final long PAUSE_NS = 200_000_000L;

    private final Supplier<KeySpace> cluster;
    private final WriteGate gate;
    private final String password;
    private final Consumer<String> fatal;
    private final CompletableFuture<Void> created = new CompletableFuture<>();

    public FirstAdministrator(Supplier<KeySpace> cluster, WriteGate gate, String password, Consumer<String> fatal) {
        this.cluster = cluster;
        this.gate = gate;
        // As the driver does with the password of a connection.
        this.password = password.trim();
        this.fatal = fatal;
    }

    /** Tries until the cluster serves, or the thread is closed. The result completes when main has administrators with passwords. */
    public CompletableFuture<?> createOn(Scheduler thread) {
        thread.schedule(PAUSE_NS, () -> {
            // A restore brings its own administrators.
            if (gate.forbiddenInsert().isPresent() || !tryToCreate()) {
                var unused = createOn(thread);
            }
        });
        return created;
    }

    private boolean tryToCreate() {
        try {
            if (InitialAdministrator.create(cluster.get(), password).hasAdministratorWithoutPassword()) {
                fatal.accept(InitialAdministrator.WITHOUT_EFFECT);
            } else {
                created.complete(null);
            }
            return true;
        } catch (SQLException | KeySpaceException e) {
            LOG.debug("The first administrator is not created yet: {}", e.getMessage());
            return false;
        }
    }
}
