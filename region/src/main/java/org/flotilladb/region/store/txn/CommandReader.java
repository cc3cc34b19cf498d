package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.blocks.RowSnapshot;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.RecentVersions;

/**
 * Reads the newest state of a Region for the commands of its leader. It takes versions from the blocks and locks from
 * {@link StoredLocks}, and knows how recently transactions were rolled back. So most checks of a commit need no access to the data
 * store.
 *
 * <p>A reader is valid for one term and one range. It ends when an entry changes more than single rows. Used by the loop
 * alone.
 */
public final class CommandReader implements KvReader {
    /** If the keys exist, the lookup for their run is an additional one. */
    private static final int MIN_RUN_KEYS = 16;

    private static final int MIN_LARGE_KEYS = 10_000;
    private static final int STEPS_BEFORE_SEEK = 4;

    private final BlockStore data;
    private final FailPoints failPoints;
    private final KeySpan keys;
    private final StoredLocks locks;
    private final RecentVersions recentVersions;
    /** No transaction that started after this timestamp had a rollback record or a receipt when the reader was created. */
    private long rolledBackBefore;
    /** The highest start timestamp of a transaction that has got one since. */
    private long rolledBackSince;

    /**
     * @param rolledBackUpTo a timestamp allocated after all rows from other Regions were here; {@link Long#MAX_VALUE}
     *     until one is known
     */
    CommandReader(
            BlockStore data,
            StoredLocks locks,
            RecentVersions.Memory memory,
            FailPoints failPoints,
            Region region,
            long rolledBackUpTo) {
        this.recentVersions = new RecentVersions(rolledBackUpTo, memory, failPoints);
        this.data = data;
        this.locks = locks;
        this.failPoints = failPoints;
        this.keys = KeySpan.of(region.getStart().toByteArray(), region.getEnd().toByteArray());
        this.rolledBackBefore = rolledBackUpTo;
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /** Records a write that is applied, and not visible yet. A null value deletes the key. */
    public void apply(KvStore.Family family, byte[] key, byte[] value) {
        if (family == KvStore.Family.ROLLBACK) {
            rolledBackSince = Math.max(rolledBackSince, MvccKeys.suffixTs(key));
        } else if (family == KvStore.Family.LOCK && !failPoints.hit("known-free-of-locks")) {
            locks.apply(key, value);
        } else if (family == KvStore.Family.WRITE && value != null) {
            recentVersions.add(key, value);
        }
    }

    /** Like {@link #apply}, for all records of an ingested run. */
    public void ingested(SortedRun run) {
        if (run.getFiles().hasVersions()) {
            recentVersions.omit(run.getCommitTs());
        }
        if ((run.getFiles().hasLocks() || run.getEndsLocks()) && !failPoints.hit("parts-locks-unknown")) {
            locks.applyUnknown();
        }
    }

    /** Sets a timestamp that was allocated after this reader was created. */
    public void setRolledBackBefore(long timestamp) {
        rolledBackBefore = timestamp;
        recentVersions.setStartTs(timestamp);
    }

    /** Must be called when all applied writes are visible. */
    void visible() {
        locks.visible();
    }

    void freeMemory() {
        locks.drop();
        recentVersions.clear();
    }

    RecentVersions recentVersions() {
        return recentVersions;
    }

    /** See {@link StoredLocks#visit}. */
    void visitLocks(byte[] from, byte[] end, Predicate<Pair> visitor) {
        locks.visit(from, end, visitor);
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    @Override
    public byte[] get(KvStore.Family family, byte[] key) {
        if (family == KvStore.Family.LOCK) {
            return locks.get(key);
        }
        boolean known = family == KvStore.Family.ROLLBACK
                && MvccKeys.suffixTs(key) > Math.max(rolledBackBefore, rolledBackSince);
        return known ? null : data.get(family, key);
    }

    @Override
    public Pair first(KvStore.Family family, byte[] key, byte[] end) {
        if (family == KvStore.Family.LOCK) {
            return locks.first(key, end);
        }
        if (family == KvStore.Family.WRITE && MvccKeys.prefixLength(key) == key.length) {
            return data.isInMemory() ? data.first(family, key, end) : data.newest(MvccKeys.userKey(key, key.length));
        }
        return data.first(family, key, end);
    }

    /**
     * Learns with one lookup that a run of adjacent keys has no versions, as in a bulk insert. The keys of a run differ
     * only in their last byte, so the lookup cannot pass many deletion markers of other keys.
     *
     * @param keys in ascending order
     * @return the positions of the keys that were found to be new
     */
    public BitSet findNewKeys(List<LatchedKey> keys) {
        BitSet areNew = new BitSet(0);
        for (int from = 0, to = 0; from + MIN_RUN_KEYS <= keys.size(); from = to) {
            byte[] first = keys.get(from).key();
            do {
                to++;
            } while (to < keys.size() && areAdjacent(first, keys.get(to).key()));
            if (to - from >= MIN_RUN_KEYS && isNew(keys.subList(from, to))) {
                areNew.set(from, to);
            }
        }
        return areNew;
    }

    /**
     * The {@link MvccCommands#newest} record of each of these ascending keys, read with one cursor. Returns null unless they are a part of a
     * large transaction, for the reason given at {@link #areUnlocked}.
     */
    Pair[] newestOfPart(List<LatchedKey> keys, int transactionKeys) {
        if (keys.size() < MIN_RUN_KEYS || transactionKeys < MIN_LARGE_KEYS) {
            return null;
        }
        Pair[] newest = new Pair[keys.size()];
        byte[] first = MvccKeys.prefix(keys.get(0).key());
        try (KvCursor versions = data.cursor(KvStore.Family.WRITE, first, end(keys))) {
            boolean more = versions.seek(first);
            for (int i = 0; i < newest.length && more; i++) {
                byte[] prefix = MvccKeys.prefix(keys.get(i).key());
                for (int steps = 0; more && Arrays.compareUnsigned(versions.key(), prefix) < 0; steps++) {
                    more = steps < STEPS_BEFORE_SEEK ? versions.next() : versions.seek(prefix);
                }
                if (more && MvccKeys.sameKey(prefix, prefix.length, versions.key())) {
                    newest[i] = new Pair(versions.key(), versions.value());
                }
            }
        }
        return newest;
    }

    /**
     * Whether one lookup shows that none of these ascending keys has a lock. In the data store it skips all deletion markers between them,
     * which pays only for a part of a large transaction: the other parts cover other ranges.
     */
    boolean areUnlocked(List<LatchedKey> keys, int transactionKeys) {
        return keys.size() >= MIN_RUN_KEYS
                && locks.isFree(MvccKeys.prefix(keys.get(0).key()), end(keys), transactionKeys >= MIN_LARGE_KEYS);
    }

    /** Like {@link MvccCommands#ownLock} for each key. */
    List<LockRecord> ownLocks(List<byte[]> userKeys, long startTs) {
        List<byte[]> prefixes = new ArrayList<>(userKeys.size());
        boolean ascend = true;
        for (int i = 0; i < userKeys.size() && ascend; i++) {
            ascend = i == 0 || Arrays.compareUnsigned(userKeys.get(i - 1), userKeys.get(i)) < 0;
            prefixes.add(MvccKeys.prefix(userKeys.get(i)));
        }
        byte[][] found = ascend ? locks.readAdjacent(prefixes) : new byte[userKeys.size()][];
        List<LockRecord> own = new ArrayList<>(found.length);
        for (int i = 0; i < found.length; i++) {
            LockRecord lock = found[i] == null ? null : LockRecord.decode(found[i]);
            own.add(
                    lock != null && lock.startTs() == startTs
                            ? lock
                            : MvccCommands.ownLock(this, userKeys.get(i), startTs));
        }
        return own;
    }

    private static byte[] end(List<LatchedKey> keys) {
        return MvccKeys.prefixEnd(MvccKeys.prefix(keys.get(keys.size() - 1).key()));
    }

    private static boolean areAdjacent(byte[] one, byte[] other) {
        return one.length == other.length && Arrays.mismatch(one, other) == one.length - 1;
    }

    private boolean isNew(List<LatchedKey> run) {
        return data.first(KvStore.Family.WRITE, MvccKeys.prefix(run.get(0).key()), end(run)) == null;
    }

    @Override
    public KvCursor cursor(KvStore.Family family, byte[] from, byte[] end) {
        return data.cursor(family, from, end);
    }

    /** Like {@link MvccReader#get}. */
    public Read get(byte[] key, long readTs, long[] bypass) {
        try (RowSnapshot rows = data.rows()) {
            return rows.get(key, keys, readTs, bypass);
        }
    }
}
