package org.flotilladb.engine.memory;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.PlainTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/**
 * Counts the requests that a client would send over the network to a key space with one Region in another process. Used
 * by one session at a time.
 */
public final class CountingKeySpace implements KeySpace {
    private final KeySpace counted;
    private final Map<String, Integer> counts = new TreeMap<>();

    /** Background jobs read on other threads. */
    @SuppressWarnings("ThreadLocalUsage")
    private final ThreadLocal<int[]> keyCounts = ThreadLocal.withInitial(() -> new int[2]);

    public CountingKeySpace(KeySpace counted) {
        this.counted = counted;
    }

    private void count(String what) {
        counts.merge(what, 1, Integer::sum);
    }

    /** The number of requests since the last call, by kind. */
    public Map<String, Integer> take() {
        Map<String, Integer> taken = new TreeMap<>(counts);
        counts.clear();
        return taken;
    }

    /** @param scanned the positions at which cursors have stood, without those that {@link KeyCursor#nextFrom} has skipped */
    public record Keys(int scanned, int fetched) {}

    /** The keys that this thread has read since its last call. */
    public Keys takeKeys() {
        int[] taken = keyCounts.get();
        keyCounts.remove();
        return new Keys(taken[0], taken[1]);
    }

    private KeyCursor counting(KeyCursor keys) {
        return new KeyCursor() {
            private boolean counted(boolean found) {
                keyCounts.get()[0] += found ? 1 : 0;
                return found;
            }

            @Override
            public boolean next() {
                return counted(keys.next());
            }

            @Override
            public boolean nextFrom(byte[] key) {
                return counted(keys.nextFrom(key));
            }

            @Override
            public byte[] key() {
                return keys.key();
            }

            @Override
            public byte[] value() {
                return keys.value();
            }
        };
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        return new Counting(counted.begin(mode), mode.isolation() == TransactionMode.Isolation.READ_COMMITTED);
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        if (fresh) {
            count("timestamp");
        }
        return counted.catalogEpoch(fresh);
    }

    @Override
    public void raiseCatalogEpoch() {
        counted.raiseCatalogEpoch();
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        counted.raiseFence(prefix, waitMs);
    }

    @Override
    public void split(byte[] key) {
        counted.split(key);
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        return counted.ranges(start, end);
    }

    @Override
    public List<NodeCounter> status() {
        return counted.status();
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return counted.clusterAdmin();
    }

    @Override
    public void close() {
        counted.close();
    }

    private final class Counting extends PlainTransaction {
        private final StatementTransaction transaction;
        private final boolean readCommitted;
        private boolean hasTimestamp;

        Counting(StatementTransaction transaction, boolean readCommitted) {
            this.transaction = transaction;
            this.readCommitted = readCommitted;
        }

        private StatementTransaction timed() {
            if (!hasTimestamp) {
                count("timestamp");
                hasTimestamp = true;
            }
            return transaction;
        }

        @Override
        public void beginStatement() {
            hasTimestamp &= !readCommitted;
            transaction.beginStatement();
        }

        @Override
        public byte[] get(byte[] key) {
            if (!transaction.buffers(key)) {
                count("get");
            }
            keyCounts.get()[1] += key[0] == 't' ? 1 : 0;
            return timed().get(key);
        }

        @Override
        public List<byte[]> getAll(List<byte[]> keys, long mark) {
            if (!keys.stream().allMatch(transaction::buffers)) {
                count("batch get");
            }
            keyCounts.get()[1] += keys.size();
            return timed().getAll(keys, mark);
        }

        @Override
        public List<byte[]> getAllCommitted(List<byte[]> keys) {
            if (!keys.isEmpty()) {
                count("batch get");
            }
            return timed().getAllCommitted(keys);
        }

        @Override
        public List<byte[]> peekAll(List<byte[]> keys) {
            if (!keys.stream().allMatch(transaction::buffers)) {
                count("batch get");
            }
            return timed().peekAll(keys);
        }

        @Override
        public boolean buffers(byte[] key) {
            return transaction.buffers(key);
        }

        @Override
        public KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint, long mark) {
            count("scan");
            return counting(timed().scan(start, end, reverse, limitHint, mark));
        }

        @Override
        public void put(byte[] key, byte[] value) {
            timed().put(key, value);
        }

        @Override
        public void insert(byte[] key, byte[] value) {
            timed().insert(key, value);
        }

        @Override
        public void delete(byte[] key) {
            timed().delete(key);
        }

        @Override
        public void dropRange(byte[] start, byte[] end) {
            timed().dropRange(start, end);
        }

        @Override
        public void dependOn(byte[] key) {
            transaction.dependOn(key);
        }

        @Override
        public void lockShared(byte[] key) {
            timed().lockShared(key);
        }

        @Override
        public void plans(byte[] prefix) {
            timed().plans(prefix);
        }

        @Override
        public byte[] lock(byte[] key, long waitMs) {
            count("timestamp");
            count("lock");
            return timed().lock(key, waitMs);
        }

        @Override
        public void lockUnchanged(List<byte[]> keys) {
            count("lock");
            timed().lockUnchanged(keys);
        }

        @Override
        public NewKeys lockNew(List<byte[]> keys, long waitMs) {
            count("lock");
            return timed().lockNew(keys, waitMs);
        }

        @Override
        public void start() {
            timed().start();
        }

        @Override
        public long mark() {
            return transaction.mark();
        }

        @Override
        public void rollbackTo(long mark) {
            transaction.rollbackTo(mark);
        }

        @Override
        public boolean hasWrites() {
            return transaction.hasWrites();
        }

        @Override
        public void commit() {
            if (transaction.hasWrites()) {
                count("prewrite");
            }
            transaction.commit();
        }

        @Override
        public void rollback() {
            transaction.rollback();
        }
    }
}
