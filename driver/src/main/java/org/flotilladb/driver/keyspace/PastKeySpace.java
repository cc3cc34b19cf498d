package org.flotilladb.driver.keyspace;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/** The keys of one past timestamp, in the cluster of the present. Safe for use by many threads. */
final class PastKeySpace implements KeySpace {
    private final RegionKeySpace present;
    private final KeyScope readOnly;
    private final long timestamp;
    private final Runnable onClose;
    private final UnaryOperator<KeySpaceException> errors;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** @param errors replaces the errors of reads */
    PastKeySpace(
            RegionKeySpace present,
            KeyScope readOnly,
            long timestamp,
            Runnable onClose,
            UnaryOperator<KeySpaceException> errors) {
        this.present = present;
        this.readOnly = readOnly;
        this.timestamp = timestamp;
        this.onClose = onClose;
        this.errors = errors;
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        RegionKeyTransaction reader =
                new RegionKeyTransaction(present.client().readAt(timestamp), mode, readOnly, null);
        reader.replaceErrors(errors);
        return reader;
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        return 1;
    }

    @Override
    public void raiseCatalogEpoch() {
        throw KeyScope.pastIsReadOnly();
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        throw KeyScope.pastIsReadOnly();
    }

    @Override
    public void split(byte[] key) {
        throw KeyScope.pastIsReadOnly();
    }

    @Override
    public boolean isInMemory() {
        return present.isInMemory();
    }

    @Override
    public boolean isProtected() {
        return present.isProtected();
    }

    @Override
    public boolean servesSessions() {
        return present.servesSessions();
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        return present.ranges(start, end);
    }

    @Override
    public List<NodeCounter> status() {
        return present.status();
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return present.clusterAdmin();
    }

    @Override
    public KeyHistory history() {
        return present.history();
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            onClose.run();
        }
    }
}
