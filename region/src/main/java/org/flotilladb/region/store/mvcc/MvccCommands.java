package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.ResolveLockRequest;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.proto.WriteConflict;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StoreInvariants;

/**
 * The commands of transactions. A leader evaluates each command against its newest state, which gives a response and
 * the writes to propose. The methods change nothing.
 *
 * <p>The caller must hold the latches of the keys from before the evaluation until the writes are applied.
 *
 * <p>The protocol is Percolator (Peng and Dabek, "Large-scale incremental processing using distributed transactions and
 * notifications", 2010), with one-phase commit, async commit, shared locks, and rollback records and receipts in a
 * separate family.
 */
public final class MvccCommands {
    private MvccCommands() {}

    /** The outcome of one transaction on a key. */
    public record Outcome(boolean committed, long commitTs, boolean rolledBack) {
        static final Outcome NONE = new Outcome(false, 0, false);
    }

    /** The writes of a transaction to a Region, which are proposed in one log entry. Not thread-safe. */
    public static final class Writes {
        private final List<KeyWrite> list = new ArrayList<>();
        private final BitSet firstVersions = new BitSet();
        private final List<SortedRun> runs = new ArrayList<>(0);

        /** Notes that the writes from a position on are the first version of a key. */
        public void markFirstVersion(int from) {
            firstVersions.set(from, list.size());
        }

        /** The positions of the writes that are known to hide no older version. */
        public BitSet firstVersions() {
            return firstVersions;
        }

        public void put(Family family, byte[] key, byte[] value) {
            list.add(KeyWrite.newBuilder()
                    .setFamily(family)
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setValue(UnsafeByteOperations.unsafeWrap(value))
                    .build());
        }

        public void delete(Family family, byte[] key) {
            list.add(KeyWrite.newBuilder()
                    .setFamily(family)
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setDelete(true)
                    .build());
        }

        /** The caller may add to them. */
        public List<SortedRun> runs() {
            return runs;
        }

        public List<KeyWrite> list() {
            return list;
        }

        public boolean isEmpty() {
            return list.isEmpty();
        }
    }

    /** The outcome of the transaction with this start timestamp on the key, also if the key has newer versions. */
    public static Outcome outcome(KvReader reader, byte[] key, long startTs) {
        return outcome(reader, key, startTs, newest(reader, key));
    }

    /** The newest record of a key in the family WRITE, or null. */
    public static Pair newest(KvReader reader, byte[] key) {
        byte[] prefix = MvccKeys.prefix(key);
        return reader.first(KvStore.Family.WRITE, prefix, MvccKeys.prefixEnd(prefix));
    }

    /**
     * The time of the last change of the key's value: the commit timestamp of the newest PUT or DELETE, or 0 if there
     * is none.
     */
    public static long changedTs(KvReader reader, byte[] key, Pair newest) {
        byte[] end = MvccKeys.prefixEnd(MvccKeys.prefix(key));
        Pair version = newest;
        while (version != null && WriteRecord.isLock(version.value())) {
            long changedTs = WriteRecord.changedTs(version.value(), MvccKeys.commitTs(version.key()));
            if (WriteRecord.hasChangedTs(version.value())) {
                return changedTs;
            }
            version = reader.first(KvStore.Family.WRITE, MvccKeys.write(key, changedTs), end);
        }
        return version == null ? 0 : MvccKeys.commitTs(version.key());
    }

    /**
     * The version of a key that was only locked. No other transaction could change the key during the lock, so the
     * newest version is also the one before the lock.
     */
    private static byte[] lockVersion(KvReader reader, byte[] key, long startTs) {
        return WriteRecord.lock(startTs, changedTs(reader, key, newest(reader, key)));
    }

    /** Like {@link #outcome}, for callers that already have the {@link #newest} record. */
    public static Outcome outcome(KvReader reader, byte[] key, long startTs, Pair newest) {
        byte[] ended = reader.get(KvStore.Family.ROLLBACK, MvccKeys.rollback(key, startTs));
        if (ended != null) {
            return ended.length == 0
                    ? new Outcome(false, 0, true)
                    : new Outcome(true, MvccKeys.getLong(ended, 0), false);
        }
        if (newest == null || MvccKeys.commitTs(newest.key()) <= startTs) {
            return Outcome.NONE;
        }
        byte[] prefix = MvccKeys.prefix(key);
        try (KvCursor cursor = reader.cursor(KvStore.Family.WRITE, prefix, MvccKeys.prefixEnd(prefix))) {
            for (boolean more = cursor.seek(prefix); more; more = cursor.next()) {
                long commitTs = MvccKeys.commitTs(cursor.key());
                if (commitTs <= startTs) {
                    break;
                }
                if (WriteRecord.startTs(cursor.value()) == startTs) {
                    return new Outcome(true, commitTs, false);
                }
            }
        }
        return Outcome.NONE;
    }

    /**
     * Checks one mutation of a prewrite. The caller detects repeated requests by {@link #outcome} and {@link #ownLock}.
     *
     * @param newestRecord the result of {@link #newest}
     * @param locked false if the caller knows that the key has no lock
     * @return null if the mutation may be written
     */
    public static KeyError check(
            KvReader reader, Mutation mutation, byte[] key, long startTs, Pair newestRecord, boolean locked) {
        KeyError foreign = locked ? foreignLock(reader, mutation, key, startTs) : null;
        return foreign != null ? foreign : conflict(reader, mutation, key, startTs, newestRecord);
    }

    /** Whether the key has any lock. */
    public static boolean anyLock(KvReader reader, byte[] key) {
        byte[] prefix = MvccKeys.prefix(key);
        return reader.first(KvStore.Family.LOCK, prefix, MvccKeys.prefixEnd(prefix)) != null;
    }

    private static KeyError foreignLock(KvReader reader, Mutation mutation, byte[] key, long startTs) {
        boolean shared = LockRecord.isShared(mutation.getKind());
        byte[] prefix = MvccKeys.prefix(key);
        byte[] locked = reader.get(KvStore.Family.LOCK, prefix);
        if (locked != null) {
            LockRecord lock = LockRecord.decode(locked);
            if (lock.startTs() != startTs) {
                return KeyError.newBuilder().setLocked(lock.info(key)).build();
            }
        }
        byte[] end = MvccKeys.prefixEnd(prefix);
        if (!shared) {
            byte[] from = Arrays.copyOf(prefix, prefix.length + 1);
            Pair foreign = reader.first(KvStore.Family.LOCK, from, end);
            while (foreign != null
                    && (MvccKeys.suffixTs(foreign.key()) == startTs || MvccKeys.isLockCopy(foreign.key()))) {
                foreign =
                        reader.first(KvStore.Family.LOCK, Arrays.copyOf(foreign.key(), foreign.key().length + 1), end);
            }
            if (foreign != null) {
                return KeyError.newBuilder()
                        .setLocked(LockRecord.decode(foreign.value()).info(key))
                        .build();
            }
        }
        return null;
    }

    private static KeyError conflict(KvReader reader, Mutation mutation, byte[] key, long startTs, Pair newestRecord) {
        boolean shared = LockRecord.isShared(mutation.getKind());
        byte[] prefix = MvccKeys.prefix(key);
        byte[] end = MvccKeys.prefixEnd(prefix);
        long seenTs = Math.max(startTs, mutation.getForUpdateTs());
        Pair newest = newestRecord;
        while (newest != null && WriteRecord.isLock(newest.value())) {
            long commitTs = MvccKeys.commitTs(newest.key());
            if (commitTs <= seenTs) {
                break;
            }
            if (!shared) {
                return conflict(mutation, startTs, commitTs, "locked by a transaction that committed later");
            }
            newest = older(reader, key, newest, end);
        }
        if (newest != null && !WriteRecord.isLock(newest.value()) && MvccKeys.commitTs(newest.key()) > seenTs) {
            return conflict(
                    mutation,
                    startTs,
                    MvccKeys.commitTs(newest.key()),
                    "written by a transaction that committed later");
        }
        if (mutation.getKind() == MutationKind.INSERT) {
            while (newest != null && WriteRecord.isLock(newest.value())) {
                newest = older(reader, key, newest, end);
            }
            if (newest != null && !WriteRecord.isDelete(newest.value())) {
                return KeyError.newBuilder().setAlreadyExists(mutation.getKey()).build();
            }
        }
        return null;
    }

    /** The record before a version that only locked the key, or null. */
    private static Pair older(KvReader reader, byte[] key, Pair lock, byte[] end) {
        long changedTs = WriteRecord.changedTs(lock.value(), MvccKeys.commitTs(lock.key()));
        return changedTs == 0 ? null : reader.first(KvStore.Family.WRITE, MvccKeys.write(key, changedTs), end);
    }

    private static KeyError conflict(Mutation mutation, long startTs, long commitTs, String reason) {
        return KeyError.newBuilder()
                .setConflict(WriteConflict.newBuilder()
                        .setKey(mutation.getKey())
                        .setStartTs(startTs)
                        .setConflictCommitTs(commitTs)
                        .setReason(reason))
                .build();
    }

    /** The transaction's own exclusive or shared lock on the key, or null. */
    public static LockRecord ownLock(KvReader reader, byte[] key, long startTs) {
        byte[] locked = reader.get(KvStore.Family.LOCK, MvccKeys.prefix(key));
        if (locked != null) {
            LockRecord lock = LockRecord.decode(locked);
            if (lock.startTs() == startTs) {
                return lock;
            }
        }
        byte[] shared = reader.get(KvStore.Family.LOCK, MvccKeys.sharedLock(key, startTs));
        return shared == null ? null : LockRecord.decode(shared);
    }

    /** Like {@link #ownLock}, for callers that know the kind of the lock. */
    public static LockRecord ownLock(KvReader reader, byte[] key, long startTs, boolean shared) {
        byte[] locked =
                reader.get(KvStore.Family.LOCK, shared ? MvccKeys.sharedLock(key, startTs) : MvccKeys.prefix(key));
        if (locked == null) {
            return null;
        }
        LockRecord lock = LockRecord.decode(locked);
        return lock.startTs() == startTs ? lock : null;
    }

    /**
     * Writes the lock of a prewrite.
     *
     * @param secondaries see {@link LockRecord}
     * @param owner the same
     */
    public static void prewrite(
            Mutation mutation,
            byte[] primary,
            long startTs,
            long ttlMs,
            long minCommitTs,
            List<ByteString> secondaries,
            LockOwner owner,
            Writes writes) {
        byte[] key = mutation.getKey().toByteArray();
        byte[] value = null;
        if (mutation.getKind() == MutationKind.PUT || mutation.getKind() == MutationKind.INSERT) {
            value = mutation.getValue().toByteArray();
            if (value.length > WriteRecord.MAX_INLINE_BYTES) {
                writes.put(Family.FAMILY_DEFAULT, MvccKeys.large(key, startTs), value);
                value = null;
            }
        } else if (mutation.getKind() == MutationKind.DROP_RANGE) {
            value = mutation.getValue().toByteArray();
        }
        LockRecord lock = new LockRecord(
                mutation.getKind(),
                primary,
                startTs,
                ttlMs,
                mutation.getForUpdateTs(),
                minCommitTs,
                value,
                secondaries,
                owner);
        byte[] at = LockRecord.isShared(mutation.getKind()) ? MvccKeys.sharedLock(key, startTs) : MvccKeys.prefix(key);
        writes.put(Family.FAMILY_LOCK, at, lock.encode());
    }

    /** Writes the committed version directly, for a one-phase commit. */
    public static void onePhase(KvReader reader, Mutation mutation, long startTs, long commitTs, Writes writes) {
        byte[] key = mutation.getKey().toByteArray();
        StoreInvariants.check(commitTs > startTs, "a transaction commits before its start");
        byte[] record = switch (mutation.getKind()) {
            case PUT, INSERT -> {
                byte[] value = mutation.getValue().toByteArray();
                if (value.length > WriteRecord.MAX_INLINE_BYTES) {
                    writes.put(Family.FAMILY_DEFAULT, MvccKeys.large(key, startTs), value);
                    yield WriteRecord.largePut(startTs);
                }
                yield WriteRecord.put(startTs, value);
            }
            case DELETE -> WriteRecord.delete(startTs);
            case DROP_RANGE -> WriteRecord.drop(startTs, mutation.getValue().toByteArray());
            default -> lockVersion(reader, key, startTs);
        };
        writes.put(Family.FAMILY_WRITE, MvccKeys.write(key, commitTs), record);
    }

    /**
     * Commits one key.
     *
     * @return the error, or null if the key is committed
     */
    public static KeyError commit(KvReader reader, byte[] key, long startTs, long commitTs, Writes writes) {
        return commit(reader, key, ownLock(reader, key, startTs), startTs, commitTs, writes);
    }

    /** Like {@link #commit}, for callers that already have {@link #ownLock}. */
    public static KeyError commit(
            KvReader reader, byte[] key, LockRecord lock, long startTs, long commitTs, Writes writes) {
        if (lock == null) {
            Outcome outcome = outcome(reader, key, startTs);
            if (outcome.committed()) {
                return null;
            }
            return KeyError.newBuilder()
                    .setAborted(
                            outcome.rolledBack()
                                    ? "the transaction was rolled back by another one that was blocked by its locks"
                                    : "the transaction has no lock on this key")
                    .build();
        }
        StoreInvariants.check(lock.startTs() == startTs, "the lock belongs to another transaction");
        if (commitTs < lock.minCommitTs()) {
            return KeyError.newBuilder()
                    .setCommitTsTooLowMin(lock.minCommitTs())
                    .build();
        }
        writes.delete(Family.FAMILY_LOCK, lockKey(lock, key));
        byte[] record = switch (lock.kind()) {
            case PUT, INSERT -> lock.putVersion();
            case DELETE -> WriteRecord.delete(startTs);
            case DROP_RANGE -> WriteRecord.drop(startTs, lock.value());
            default -> lockVersion(reader, key, startTs);
        };
        writes.put(Family.FAMILY_WRITE, MvccKeys.write(key, commitTs), record);
        if (lock.isAsyncCommit() && !lock.changesValue()) {
            // Recovery needs the outcome on each key, and a shared lock that commits at the same timestamp replaces the
            // version.
            byte[] receipt = new byte[Long.BYTES];
            MvccKeys.putLong(receipt, 0, commitTs);
            writes.put(Family.FAMILY_ROLLBACK, MvccKeys.rollback(key, startTs), receipt);
        }
        return null;
    }

    private static byte[] lockKey(LockRecord lock, byte[] key) {
        return LockRecord.isShared(lock.kind()) ? MvccKeys.sharedLock(key, lock.startTs()) : MvccKeys.prefix(key);
    }

    /** The error for a rollback of this lock by a sender that does not know async commit; null if it is safe. */
    public static KeyError protectAsyncCommit(LockRecord lock) {
        return lock == null || !lock.isAsyncCommit()
                ? null
                : KeyError.newBuilder()
                        .setRefused("the lock belongs to an async commit, which may be committed: check all its keys")
                        .build();
    }

    /**
     * Whether a request may not resolve this lock. A sender that does not know async commit rolls back only after the
     * primary has reported a rollback, so the primary cannot have a lock then.
     */
    public static boolean staysLocked(LockRecord lock, byte[] key, ResolveLockRequest request) {
        return lock.isAsyncCommit()
                && request.getCommitTs() == 0
                && !request.getAsyncCommit()
                && Arrays.equals(key, lock.primary());
    }

    /**
     * Rolls back one key, and writes a record that prevents a later commit of this transaction.
     *
     * @return the commit timestamp if the transaction has already committed, otherwise 0
     */
    public static long rollback(KvReader reader, byte[] key, long startTs, Writes writes) {
        LockRecord lock = ownLock(reader, key, startTs);
        if (lock == null) {
            Outcome outcome = outcome(reader, key, startTs);
            if (outcome.committed()) {
                return outcome.commitTs();
            }
            if (!outcome.rolledBack()) {
                writes.put(Family.FAMILY_ROLLBACK, MvccKeys.rollback(key, startTs), new byte[0]);
            }
            return 0;
        }
        writes.delete(Family.FAMILY_LOCK, lockKey(lock, key));
        if (lock.value() == null && (lock.kind() == MutationKind.PUT || lock.kind() == MutationKind.INSERT)) {
            writes.delete(Family.FAMILY_DEFAULT, MvccKeys.large(key, startTs));
        }
        writes.put(Family.FAMILY_ROLLBACK, MvccKeys.rollback(key, startTs), new byte[0]);
        return 0;
    }

    /**
     * The state of a transaction according to its primary key, see {@code CheckStatusRequest}. The writes (a rollback
     * record or a higher minimum commit timestamp) must be committed before the response is sent. If the response is
     * that a missing primary was pushed, the caller must first raise {@code max_ts} to the reader's timestamp.
     *
     * @param currentTs the current time, which is compared with the lock's time to live
     */
    public static CheckStatusResponse checkStatus(
            KvReader reader,
            byte[] primary,
            long startTs,
            long callerTs,
            long currentTs,
            boolean rollbackIfMissing,
            Writes writes) {
        CheckStatusResponse.Builder answer = CheckStatusResponse.newBuilder();
        LockRecord lock = ownLock(reader, primary, startTs);
        if (lock == null) {
            Outcome outcome = outcome(reader, primary, startTs);
            if (outcome.committed()) {
                return answer.setState(CheckStatusResponse.State.COMMITTED)
                        .setCommitTs(outcome.commitTs())
                        .build();
            }
            if (outcome.rolledBack()) {
                return answer.setState(CheckStatusResponse.State.ROLLED_BACK).build();
            }
            if (!rollbackIfMissing) {
                return answer.setState(CheckStatusResponse.State.NOT_FOUND)
                        .setPushed(callerTs > 0)
                        .build();
            }
            writes.put(Family.FAMILY_ROLLBACK, MvccKeys.rollback(primary, startTs), new byte[0]);
            return answer.setState(CheckStatusResponse.State.ROLLED_BACK).build();
        }
        if (lock.isAsyncCommit()) {
            // The transaction may be committed at this min_commit_ts, also if the lock has expired.
            return answer.setState(CheckStatusResponse.State.ALIVE)
                    .setTtlMs(lock.ttlMs())
                    .setMinCommitTs(lock.minCommitTs())
                    .setAsyncCommit(true)
                    .addAllSecondaries(lock.secondaries())
                    .build();
        }
        if (TimestampFormat.physicalMs(startTs) + lock.ttlMs() < TimestampFormat.physicalMs(currentTs)) {
            rollback(reader, primary, startTs, writes);
            return answer.setState(CheckStatusResponse.State.ROLLED_BACK).build();
        }
        long minCommitTs = lock.minCommitTs();
        boolean pushed = callerTs > 0;
        if (callerTs >= minCommitTs && pushed) {
            minCommitTs = callerTs + 1;
            writes.put(
                    Family.FAMILY_LOCK,
                    lockKey(lock, primary),
                    lock.withMinCommitTs(minCommitTs).encode());
        }
        return answer.setState(CheckStatusResponse.State.ALIVE)
                .setTtlMs(lock.ttlMs())
                .setMinCommitTs(minCommitTs)
                .setPushed(pushed)
                .build();
    }

    /** Extends the time to live of a primary lock. Returns the new value, or -1 if there is no lock. */
    public static long heartbeat(KvReader reader, byte[] primary, long startTs, long ttlMs, Writes writes) {
        LockRecord lock = ownLock(reader, primary, startTs);
        if (lock == null) {
            return -1;
        }
        if (ttlMs > lock.ttlMs()) {
            writes.put(
                    Family.FAMILY_LOCK,
                    lockKey(lock, primary),
                    lock.withTtlMs(ttlMs).encode());
        }
        return Math.max(ttlMs, lock.ttlMs());
    }

    /** Up to {@code limit} user keys in a range that the transaction has locked. */
    public static List<byte[]> lockedKeys(KvReader reader, byte[] start, byte[] end, long startTs, int limit) {
        List<byte[]> keys = new ArrayList<>();
        byte[] lower = MvccKeys.lowerBound(start);
        try (KvCursor cursor = reader.cursor(KvStore.Family.LOCK, lower, MvccKeys.upperBound(end))) {
            for (boolean more = cursor.seek(lower); more && keys.size() < limit; more = cursor.next()) {
                if (LockRecord.decode(cursor.value()).startTs() == startTs && !MvccKeys.isLockCopy(cursor.key())) {
                    keys.add(MvccKeys.userKey(cursor.key()));
                }
            }
        }
        return keys;
    }

    /** The family of the store for a family in the log. */
    public static KvStore.Family family(Family family) {
        return switch (family) {
            case FAMILY_LOCK -> KvStore.Family.LOCK;
            case FAMILY_WRITE -> KvStore.Family.WRITE;
            case FAMILY_ROLLBACK -> KvStore.Family.ROLLBACK;
            case FAMILY_DEFAULT -> KvStore.Family.DEFAULT;
            case FAMILY_META, UNRECOGNIZED ->
                throw new IllegalArgumentException("a log entry writes to family " + family);
        };
    }
}
