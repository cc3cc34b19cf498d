package org.flotilladb.engine.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/** The access of one process to a {@link MemoryCluster}. It learns the catalog epoch only together with timestamps. */
public final class MemoryKeySpace implements KeySpace {
    private static final byte[] NOTHING = {};

    final MemoryCluster cluster;
    private final boolean ofThisProcess;
    private final AtomicInteger open = new AtomicInteger();
    private volatile long knownEpoch;
    private volatile boolean closed;
    private volatile String directory = "";
    private volatile boolean isGuest;

    MemoryKeySpace(MemoryCluster cluster) {
        this(cluster, false);
    }

    MemoryKeySpace(MemoryCluster cluster, boolean ofThisProcess) {
        this.cluster = cluster;
        this.ofThisProcess = ofThisProcess;
        this.knownEpoch = cluster.catalogEpoch.get();
    }

    /** A cluster with one process. */
    public static MemoryKeySpace alone() {
        return new MemoryCluster().process();
    }

    /** Makes this the access to a {@code file:} database. A guest uses a directory that another process has opened. */
    public MemoryKeySpace inDirectory(String path, boolean asGuest) {
        directory = path;
        isGuest = asGuest;
        return this;
    }

    public MemoryCluster cluster() {
        return cluster;
    }

    /** The number of open transactions. */
    public int openTransactions() {
        return open.get();
    }

    /** The number of locks held by transactions of all processes. */
    public int locksHeld() {
        return cluster.locks.held();
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        if (closed) {
            throw new KeySpaceException(FailureKind.CLOSED, "the key space is closed");
        }
        open.incrementAndGet();
        return new MemoryTransaction(this, mode);
    }

    void ended() {
        open.decrementAndGet();
    }

    /** Requests a timestamp, which also refreshes the catalog epoch. */
    long timestamp() {
        long time = cluster.now();
        knownEpoch = cluster.catalogEpoch.get();
        return time;
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        if (fresh) {
            knownEpoch = cluster.catalogEpoch.get();
        }
        return knownEpoch;
    }

    @Override
    public boolean isOfThisProcess() {
        return ofThisProcess;
    }

    @Override
    public boolean isGuest() {
        return isGuest;
    }

    @Override
    public String directory() {
        return directory;
    }

    @Override
    public boolean isProtected() {
        return cluster.isProtected;
    }

    @Override
    public void raiseCatalogEpoch() {
        cluster.catalogEpoch.incrementAndGet();
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        cluster.raiseFence(prefix);
    }

    @Override
    public byte[] raiseFenceUnlessLocked(byte[] prefix, long waitMs) {
        return cluster.raiseFenceUnlessLocked(prefix, false);
    }

    @Override
    public byte[] raiseFenceUnlessGuarded(byte[] prefix, long waitMs) {
        return cluster.raiseFenceUnlessLocked(prefix, true);
    }

    @Override
    public void split(byte[] key) {
        cluster.split(key);
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        List<KeyRange> result = new ArrayList<>();
        byte[] from = NOTHING;
        long id = 1;
        List<byte[]> bounds = new ArrayList<>(cluster.splits());
        bounds.add(NOTHING);
        for (byte[] to : bounds) {
            boolean endsBefore = to.length > 0 && Arrays.compareUnsigned(to, start) <= 0;
            boolean beginsBehind = end.length > 0 && Arrays.compareUnsigned(from, end) >= 0;
            if (!endsBefore && !beginsBehind) {
                result.add(new KeyRange(id, from, to, 1, "memory:1", "1"));
            }
            from = to;
            id++;
        }
        return result;
    }

    @Override
    public List<NodeCounter> status() {
        return List.of(new NodeCounter("memory:1", "commits", Long.toString(cluster.commits())));
    }

    @Override
    public KeyHistory history() {
        return cluster.origin == 0 ? KeySpace.super.history() : new MemoryHistory(cluster);
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return new MemoryClusterAdmin(this);
    }

    @Override
    public void close() {
        closed = true;
    }
}
