package org.flotilladb.region.store.txn;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.blocks.RowSnapshot;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;

/**
 * Reads the newest state of a Region for the commands of its leader. It takes versions from the blocks, and knows which
 * keys have locks and how recently transactions were rolled back. So most checks of a commit need no access to the data
 * store.
 *
 * <p>A reader is valid for one term and one range. It ends when an entry changes more than single rows. Used by the loop
 * alone.
 */
public final class CommandReader implements KvReader {
    /**
     * The time between a change of locks and the next scan. An earlier scan would have to skip the deletion markers of
     * the locks.
     */
    private static final long LOCKS_QUIET_NS = 1_000_000_000L;

    /** If the keys exist, the lookup for their run is an additional one. */
    private static final int MIN_RUN_KEYS = 16;

    private final BlockStore data;
    private final Clock clock;
    private final FailPoints failPoints;
    private final KeySpan keys;
    private final byte[] lower;
    private final byte[] upper;
    /** No transaction that started after this timestamp was rolled back before the reader was created. */
    private long rolledBackBefore;
    /** The highest start timestamp of a transaction that was rolled back since. */
    private long rolledBackSince;
    /** Whether the last scan found no lock, and none was applied since. */
    private boolean isUnlocked;
    /** The next scan for locks may start at this time. */
    private long nextLockScanNs;

    private boolean locksApplied;

    /** Null until a lock is applied, and while the Region has too many locks. */
    private LockedKeys lockedKeys;

    /** The loop may list the locks again at this time. */
    private long nextLockListNs;

    /**
     * @param rolledBackUpTo a timestamp allocated after all rows from other Regions were here; {@link Long#MAX_VALUE}
     *     until one is known
     */
    public CommandReader(BlockStore data, Clock clock, FailPoints failPoints, Region region, long rolledBackUpTo) {
        this.data = data;
        this.clock = clock;
        this.failPoints = failPoints;
        this.keys = KeySpan.of(region.getStart().toByteArray(), region.getEnd().toByteArray());
        this.lower = MvccKeys.lowerBound(region.getStart().toByteArray());
        this.upper = MvccKeys.upperBound(region.getEnd().toByteArray());
        this.rolledBackBefore = rolledBackUpTo;
        this.nextLockScanNs = clock.nanoTime();
        this.nextLockListNs = nextLockScanNs;
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /** Records a write or a deletion that is applied, and not visible yet. */
    public void apply(KvStore.Family family, byte[] key, boolean exists) {
        if (family == KvStore.Family.ROLLBACK) {
            rolledBackSince = Math.max(rolledBackSince, MvccKeys.suffixTs(key));
        } else if (family == KvStore.Family.LOCK && !failPoints.hit("known-free-of-locks")) {
            applyLock(key, exists);
        }
    }

    private void applyLock(byte[] key, boolean exists) {
        isUnlocked = false;
        locksApplied = true;
        LockedKeys known = lockedKeys;
        if (known != null && !exists) {
            known.release(key);
        } else if (known != null && !known.add(key)) {
            lockedKeys = null;
        }
    }

    /** Sets a timestamp that was allocated after this reader was created. */
    public void setRolledBackBefore(long timestamp) {
        rolledBackBefore = timestamp;
    }

    /** Must be called when all applied writes are visible. */
    public void visible() {
        if (locksApplied) {
            locksApplied = false;
            locksVisible(clock.nanoTime());
        }
    }

    private void locksVisible(long nowNs) {
        nextLockScanNs = nowNs + LOCKS_QUIET_NS;
        LockedKeys known = lockedKeys;
        if (known != null) {
            known.visible();
        } else if (nowNs - nextLockListNs >= 0) {
            nextLockListNs = nowNs + LOCKS_QUIET_NS;
            lockedKeys = listLocks();
        }
    }

    private LockedKeys listLocks() {
        try {
            return LockedKeys.read(data, lower, upper);
        } catch (StorageException e) {
            // A command that needs the same locks reads them again, and handles the error.
            return null;
        }
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    @Override
    public byte[] get(KvStore.Family family, byte[] key) {
        boolean known = family == KvStore.Family.ROLLBACK
                ? MvccKeys.suffixTs(key) > Math.max(rolledBackBefore, rolledBackSince)
                : family == KvStore.Family.LOCK && hasNoLocks(key, Arrays.copyOf(key, key.length + 1));
        return known ? null : data.get(family, key);
    }

    @Override
    public Pair first(KvStore.Family family, byte[] key, byte[] end) {
        if (family == KvStore.Family.LOCK && hasNoLocks(key, end)) {
            return null;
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

    private static boolean areAdjacent(byte[] one, byte[] other) {
        return one.length == other.length && Arrays.mismatch(one, other) == one.length - 1;
    }

    private boolean isNew(List<LatchedKey> run) {
        byte[] end = MvccKeys.prefixEnd(MvccKeys.prefix(run.get(run.size() - 1).key()));
        return data.first(KvStore.Family.WRITE, MvccKeys.prefix(run.get(0).key()), end) == null;
    }

    @Override
    public KvCursor cursor(KvStore.Family family, byte[] from, byte[] end) {
        return data.cursor(family, from, end);
    }

    /** Whether {@code [from, end)} is known to have no locks. */
    private boolean hasNoLocks(byte[] from, byte[] end) {
        LockedKeys known = lockedKeys;
        return known != null ? !known.anyIn(from, end) : hasNoLocks();
    }

    /** Whether the Region is known to have no locks of any kind. */
    private boolean hasNoLocks() {
        if (!isUnlocked && !locksApplied && clock.nanoTime() - nextLockScanNs >= 0) {
            nextLockScanNs = clock.nanoTime() + LOCKS_QUIET_NS;
            isUnlocked = data.first(KvStore.Family.LOCK, lower, upper) == null;
        }
        return isUnlocked;
    }

    /** Like {@link MvccReader#get}. */
    public Read get(byte[] key, long readTs, long[] bypass) {
        try (RowSnapshot rows = data.rows()) {
            return rows.get(key, keys, readTs, bypass);
        }
    }
}
