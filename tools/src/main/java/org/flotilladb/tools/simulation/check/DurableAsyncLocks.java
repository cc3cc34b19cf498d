package org.flotilladb.tools.simulation.check;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * Records which disks have synced the locks of async commits. Such a commit is as durable as the weakest of its locks.
 *
 * @param <P> the position of a log entry
 */
final class DurableAsyncLocks<P extends Comparable<P>> {
    private final TreeMap<Long, Locks<P>> byStartTs = new TreeMap<>();

    private static final class Locks<P> {
        /** For each key and entry, one bit for each node. */
        private final TreeMap<ByteString, TreeMap<P, Integer>> nodes =
                new TreeMap<>(ByteString.unsignedLexicographicalComparator());

        private ByteString primary;
        /** Null until a disk has synced the lock of the primary. */
        private List<ByteString> secondaries;

        private int disks(ByteString key) {
            return nodes.getOrDefault(key, new TreeMap<>()).values().stream()
                    .mapToInt(Integer::bitCount)
                    .max()
                    .orElse(0);
        }
    }

    void synced(KeyWrite write, P position, int node) {
        LockRecord lock = LockRecord.decode(write.getValue().toByteArray());
        if (!lock.isAsyncCommit()) {
            return;
        }
        ByteString key = ByteString.copyFrom(MvccKeys.userKey(write.getKey().toByteArray()));
        Locks<P> locks = byStartTs.computeIfAbsent(lock.startTs(), ts -> new Locks<>());
        locks.nodes.computeIfAbsent(key, k -> new TreeMap<>()).merge(position, 1 << node, (a, b) -> a | b);
        if (key.equals(ByteString.copyFrom(lock.primary()))) {
            locks.primary = key;
            locks.secondaries = lock.secondaries();
        }
    }

    /** The lowest number of disks with the lock of a key; 0 if the transaction is no async commit. */
    int disksOfWeakestLock(long startTs) {
        Locks<P> locks = byStartTs.get(startTs);
        if (locks == null || locks.secondaries == null) {
            return 0;
        }
        return locks.secondaries.stream().mapToInt(locks::disks).reduce(locks.disks(locks.primary), Math::min);
    }
}
