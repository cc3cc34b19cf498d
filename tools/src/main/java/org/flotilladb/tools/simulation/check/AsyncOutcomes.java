package org.flotilladb.tools.simulation.check;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.jspecify.annotations.Nullable;

/**
 * Follows the async commits in the committed entries of all Regions. Each question for the outcome of one, at any time, must get the
 * same answer. Few runs have a recovery at the moment at which it would go wrong, so this class checks what it could find.
 */
final class AsyncOutcomes {
    private final TreeMap<Long, Commit> byStartTs = new TreeMap<>();

    /** The start timestamps of the versions that alone show an outcome, by their stored keys. */
    private final TreeMap<ByteString, Long> onlyRecords = new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    private final FaultCounts counts;

    private static final class Commit {
        private final TreeMap<ByteString, LockRecord> locks =
                new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        private boolean isCommitted;
        private boolean isRolledBack;
    }

    AsyncOutcomes(FaultCounts counts) {
        this.counts = counts;
    }

    /** Receives the writes of one entry. */
    void applied(List<KeyWrite> writes) {
        TreeSet<ByteString> receipts = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        for (KeyWrite write : writes) {
            if (write.getFamily() == Family.FAMILY_ROLLBACK && !write.getValue().isEmpty()) {
                receipts.add(write.getKey());
            }
        }
        for (KeyWrite write : writes) {
            if (write.getDelete()) {
                continue;
            }
            byte[] stored = write.getKey().toByteArray();
            byte[] value = write.getValue().toByteArray();
            if (write.getFamily() == Family.FAMILY_LOCK) {
                locked(ByteString.copyFrom(MvccKeys.userKey(stored)), LockRecord.decode(value));
            } else if (write.getFamily() == Family.FAMILY_WRITE) {
                wroteVersion(stored, WriteRecord.startTs(value), receipts);
            } else if (write.getFamily() == Family.FAMILY_ROLLBACK && value.length == 0) {
                rolledBack(ByteString.copyFrom(MvccKeys.userKey(stored)), MvccKeys.suffixTs(stored));
            }
        }
    }

    private void locked(ByteString key, LockRecord lock) {
        if (!lock.isAsyncCommit()) {
            return;
        }
        Commit commit = byStartTs.computeIfAbsent(lock.startTs(), start -> new Commit());
        LockRecord before = commit.locks.put(key, lock);
        if (before == null && commit.isCommitted) {
            throw failure(lock.startTs(), "is committed before it locks", key);
        }
        // Only a heartbeat may write a lock again. A second prewrite would have whatever max_ts it happens to find.
        if (before != null && (before.minCommitTs() != lock.minCommitTs() || before.ttlMs() >= lock.ttlMs())) {
            throw failure(lock.startTs(), "has replaced its lock on", key);
        }
    }

    private void wroteVersion(byte[] stored, long startTs, TreeSet<ByteString> receipts) {
        byte[] key = MvccKeys.userKey(stored);
        ByteString userKey = ByteString.copyFrom(key);
        Long replaced = onlyRecords.get(ByteString.copyFrom(stored));
        if (replaced != null && replaced != startTs) {
            throw failure(replaced, "has lost its only record on", userKey);
        }
        Commit commit = lockedBy(startTs, userKey);
        if (commit == null) {
            return;
        }
        commit.isCommitted = true;
        long highestTs = commit.locks.values().stream()
                .mapToLong(LockRecord::minCommitTs)
                .max()
                .orElseThrow();
        if (commit.isRolledBack || MvccKeys.commitTs(stored) != highestTs) {
            throw failure(startTs, "has a version that its locks do not allow on", userKey);
        }
        if (!receipts.contains(ByteString.copyFrom(MvccKeys.rollback(key, startTs)))) {
            onlyRecords.put(ByteString.copyFrom(stored), startTs);
        }
        LockRecord lock = commit.locks.get(userKey);
        if (lock != null && !lock.changesValue()) {
            counts.add(
                    lock.kind() == MutationKind.LOCK ? "async commit of a row lock" : "async commit of a shared lock");
        }
    }

    private void rolledBack(ByteString key, long startTs) {
        Commit commit = lockedBy(startTs, key);
        if (commit != null) {
            commit.isRolledBack = true;
            if (commit.isCommitted) {
                throw failure(startTs, "is committed, and rolled back on", key);
            }
        }
    }

    private @Nullable Commit lockedBy(long startTs, ByteString key) {
        Commit commit = byStartTs.get(startTs);
        return commit != null && commit.locks.containsKey(key) ? commit : null;
    }

    private static SimulationFailure failure(long startTs, String what, ByteString key) {
        return new SimulationFailure("the async commit with start " + startTs + " " + what + " " + key.toStringUtf8());
    }
}
