package org.flotilladb.region.store.txn;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.LockCopy;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.txn.MemoryLocks.LockHolder;
import org.flotilladb.region.store.txn.MemoryLocks.RowLock;

/**
 * Writes copies of row locks to the log, so that the next leader of their keys has them. A copy is a row of the family LOCK
 * that no read or prewrite heeds: it counts only after a leader has loaded it into its memory. Used by the loop alone.
 */
public final class LockCopies {
    private static final int MAX_ENTRY_BYTES = 512 << 10;
    private static final int COPY_OVERHEAD_BYTES = 100;

    /** What one call of {@link #copyFrom} proposes at most. A follower must have it before a transfer times out. */
    private static final int MAX_STEP_ENTRIES = 8;

    /** The copies lie among the locks of large commits. A leader that passed a million of these at once would lose its next election. */
    private static final int MAX_LOAD_STEPS = 20_000;

    private static final byte[] NO_KEY = {};

    private final RegionTransactions txn;
    private final CommandLog log;
    private final StoreResources store;

    public LockCopies(RegionTransactions txn, CommandLog log, StoreResources store) {
        this.txn = txn;
        this.log = log;
        this.store = store;
    }

    /** Like {@link #copyFrom}, for the whole Region. */
    public boolean copyAll() {
        return copyFrom(NO_KEY);
    }

    /**
     * Copies the locks of the keys that are about to get another leader. The caller proposes that change in the same step.
     *
     * @return false if some still lack their copy, so that the change must be tried again later
     */
    public boolean copyFrom(byte[] start) {
        if (store.failPoints().hit("locks-not-handed-over")) {
            return true;
        }
        List<byte[]> keys = new ArrayList<>();
        for (LockHolder holder : txn.memoryLocks.transactions()) {
            for (byte[] key : holder.lacksCopies() ? holder.keys.tailSet(start) : List.<byte[]>of()) {
                // The entry that has latched a key for its holder ends the lock, and would leave the copy behind.
                boolean isEnding = log.isRangeSettled() && txn.latches.isHeldBy(key, holder.startTs);
                if (!txn.memoryLocks.get(key).hasCopy() && !isEnding) {
                    keys.add(key);
                }
            }
        }
        if (keys.isEmpty() || !log.isRangeSettled()) {
            return keys.isEmpty();
        }
        List<List<byte[]>> parts = parts(keys);
        for (List<byte[]> part : parts.subList(0, Math.min(parts.size(), MAX_STEP_ENTRIES))) {
            RegionResponse refusal = copyPart(part, response -> {});
            if (refusal != null) {
                // A leader whose disk is full must be able to leave.
                return refusal.getError().hasDiskFull();
            }
        }
        return parts.size() <= MAX_STEP_ENTRIES;
    }

    /** Copies locks whose keys are not latched, and responds when the copies are committed. */
    void copy(List<byte[]> keys, Consumer<RegionResponse> answer) {
        inParts(keys, this::copyPart, answer);
    }

    private RegionResponse copyPart(List<byte[]> keys, Consumer<RegionResponse> answer) {
        MvccCommands.Writes writes = new MvccCommands.Writes();
        for (byte[] key : keys) {
            RowLock lock = txn.memoryLocks.get(key);
            LockHolder holder = lock.holder;
            byte[] value = LockCopy.newBuilder()
                    .setGrant(lock.grant)
                    .setGuards(holder.guards)
                    .setForUpdate(holder.mayGuard)
                    .build()
                    .toByteArray();
            LockRecord copy = new LockRecord(
                    MutationKind.LOCK, NO_KEY, holder.startTs, holder.ttlMs, 0, 0, value, null, holder.process);
            writes.put(Family.FAMILY_LOCK, MvccKeys.lockCopy(key), copy.encode());
        }
        RegionResponse refusal = log.tryPropose(writes, answer);
        if (refusal == null) {
            keys.forEach(key -> txn.memoryLocks.get(key).noteCopy());
        }
        return refusal;
    }

    /** Releases locks that have copies, and responds when these are deleted. A lock stays if the log refuses that. */
    void release(List<byte[]> keys, long startTs, Consumer<RegionResponse> answer) {
        inParts(
                keys,
                (part, done) -> {
                    MvccCommands.Writes writes = new MvccCommands.Writes();
                    part.forEach(key -> writes.delete(Family.FAMILY_LOCK, MvccKeys.lockCopy(key)));
                    RegionResponse refusal = log.tryPropose(writes, done);
                    if (refusal == null) {
                        part.forEach(key -> txn.memoryLocks.release(key, startTs));
                    }
                    return refusal;
                },
                answer);
    }

    /** The last entry answers for all, because the range does not change between them. */
    private static void inParts(
            List<byte[]> keys,
            BiFunction<List<byte[]>, Consumer<RegionResponse>, RegionResponse> propose,
            Consumer<RegionResponse> answer) {
        List<List<byte[]>> parts = parts(keys);
        for (int i = 0; i < parts.size(); i++) {
            RegionResponse refusal = propose.apply(parts.get(i), i == parts.size() - 1 ? answer : response -> {});
            if (refusal != null) {
                answer.accept(refusal);
                return;
            }
        }
    }

    private static List<List<byte[]>> parts(List<byte[]> keys) {
        List<List<byte[]>> parts = new ArrayList<>();
        long sizeBytes = 0;
        for (int from = 0, to = 1; to <= keys.size(); to++) {
            sizeBytes += keys.get(to - 1).length + COPY_OVERHEAD_BYTES;
            if (sizeBytes >= MAX_ENTRY_BYTES || to == keys.size()) {
                parts.add(keys.subList(from, to));
                from = to;
                sizeBytes = 0;
            }
        }
        return parts;
    }

    /** Lets an entry that ends the locks of these keys delete their copies. */
    static void deleteWith(MvccCommands.Writes writes, MemoryLocks locks, List<LatchedKey> keys, long startTs) {
        for (LatchedKey key : locks.hasCopies(startTs) ? keys : List.<LatchedKey>of()) {
            RowLock lock = locks.own(key.key(), startTs);
            if (lock != null && lock.hasCopy()) {
                writes.delete(Family.FAMILY_LOCK, MvccKeys.lockCopy(key.key()));
            }
        }
    }

    /**
     * Loads some copies, and returns the stored key at which to continue, or null at the end of the Region.
     *
     * @param sinceNs since when the holders have been able to renew their locks at this leader
     */
    static byte[] load(KvReader data, Region region, byte[] from, MemoryLocks locks, KeyLatches latches, long sinceNs) {
        byte[] lower = RegionData.lower(region);
        int steps = 0;
        try (KvCursor stored = data.cursor(KvStore.Family.LOCK, lower, RegionData.upper(region))) {
            for (boolean more = stored.seek(Arrays.compareUnsigned(from, lower) > 0 ? from : lower);
                    more;
                    more = stored.next()) {
                if (steps++ == MAX_LOAD_STEPS) {
                    return stored.key();
                }
                byte[] key = MvccKeys.isLockCopy(stored.key()) ? MvccKeys.userKey(stored.key()) : null;
                if (key != null && locks.get(key) == null) {
                    if (latches.blocks(key, false)) {
                        // The entry of a reader would end the lock, and leave its copy behind.
                        return stored.key();
                    }
                    LockRecord record = LockRecord.decode(stored.value());
                    LockCopy copy = LockCopy.parseFrom(record.value());
                    RowLock lock = locks.acquire(key, NO_KEY, record.startTs(), record.owner(), copy.getGrant());
                    lock.noteCopy();
                    lock.holder.guards |= copy.getGuards();
                    lock.holder.mayGuard |= copy.getForUpdate();
                    lock.holder.extend(sinceNs, record.ttlMs());
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(StorageException.Kind.DAMAGED_ROWS, "the copy of a row lock is damaged", e);
        }
        return null;
    }
}
