package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.StoreSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects writes before a disk is full: the disk of this Store, or the disks of so many other Stores that the Region
 * would lose its quorum. Used by the loop alone.
 */
public final class DiskSpaceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceGuard.class);
    /**
     * The disk needs several times the size of a write: for both logs, for the tables, and again for their compaction.
     */
    private static final int CHECKS_PER_RESERVE = 32;

    /** A compaction writes its new files before it deletes the old ones. So many checks, about 5 s, outlast that. */
    private static final int CHECKS_OF_A_DIP = 10;

    private final StoreSettings settings;
    private final LongFunction<String> addresses;
    private final LongPredicate isUnresponsive;
    /** Other Stores whose free space is below their reserve, by their last message. */
    private final TreeSet<Long> fullStores = new TreeSet<>();

    private String full;
    /** How many of the last checks in a row have found half of the reserve used. */
    private long checksBelowHalf;

    private long writtenSinceCheck;
    private long usableBytes = Long.MAX_VALUE;

    /**
     * @param addresses the address of each Store
     * @param isUnresponsive whether a Store has sent no message recently
     */
    public DiskSpaceGuard(StoreSettings settings, LongFunction<String> addresses, LongPredicate isSilent) {
        this.settings = settings;
        this.addresses = addresses;
        this.isUnresponsive = isSilent;
    }

    /** Measures the free space. */
    public void check() {
        writtenSinceCheck = 0;
        long usable = settings.usableBytes().getAsLong();
        boolean wasShort = isShortOfSpace();
        usableBytes = usable;
        if (isShortOfSpace() && !wasShort) {
            LOG.warn("Giving up the history of all databases: the disk has only {} MB of free space", usable >> 20);
        }
        checksBelowHalf = usable < settings.minUsableBytes() / 2 ? checksBelowHalf + 1 : 0;
        if (usable < settings.minUsableBytes()) {
            if (full == null) {
                LOG.warn("Rejecting writes: the disk has only {} bytes of free space", usable);
            }
            full = "the disk is full: the Store at "
                    + settings.ownAddress() + " has " + (usable >> 20)
                    + " MB of free space and needs "
                    + (settings.minUsableBytes() >> 20)
                    + " MB; free disk space, then writes work again (reads are not affected)";
        } else if (full != null) {
            full = null;
            LOG.info("Accepting writes again: the disk has enough free space");
        }
    }

    /** Between two ticks a fast disk may receive more than the reserve. */
    private void checkAfter(long bytes) {
        writtenSinceCheck += bytes;
        if (writtenSinceCheck > settings.minUsableBytes() / CHECKS_PER_RESERVE) {
            check();
        }
    }

    /** Whether the free space is below the reserve. Other Stores receive this with every message. */
    public boolean isFull() {
        return full != null;
    }

    /** Whether so little space is left above the reserve that the history should be removed. A witness has none. */
    public boolean isShortOfSpace() {
        return usableBytes / 2 < settings.minUsableBytes() && !settings.isWitness();
    }

    /** Whether a rejected deletion should be repeated, because a running compaction may hold the missing space. */
    boolean mayBeDip() {
        return checksBelowHalf <= CHECKS_OF_A_DIP;
    }

    /** Deletions may use half of the reserve. The removal of their rows may then use most of the rest. */
    boolean hasRoomForGarbageCollection() {
        return usableBytes >= settings.minUsableBytes() / 8;
    }

    /** Records whether another Store has less free space than its reserve. */
    public void heard(long storeId, boolean isFull) {
        if (isFull) {
            fullStores.add(storeId);
        } else {
            fullStores.remove(storeId);
        }
    }

    /** Why this Store rejects a write of that size, or null. */
    public String writeRejection(long bytes, boolean bringsRows) {
        checkAfter(bytes);
        return bringsRows || checksBelowHalf > 0 ? full : null;
    }

    /**
     * Why a leader must reject a write of that size, or null: the disk of this Store is full, or those of too many
     * other peers are. This measures the free space again before the disk can be full.
     *
     * @param bringsRows whether the write adds rows. Other writes may use half of the reserve: they release locks that
     *     block readers, or free space
     */
    String writeRejection(Region region, long bytes, boolean bringsRows) {
        String own = writeRejection(bytes, bringsRows);
        return own == null && bringsRows && !fullStores.isEmpty() ? rejectionByMembers(region) : own;
    }

    /** Why a write of rows is rejected: too few peers have space for it. Null if enough have. */
    private String rejectionByMembers(Region region) {
        List<Long> without = new ArrayList<>();
        List<String> fullAddresses = new ArrayList<>();
        for (Peer peer : region.getPeersList()) {
            if (fullStores.contains(peer.getStoreId())) {
                fullAddresses.add(addresses.apply(peer.getStoreId()));
                without.add(peer.getId());
            } else if (isUnresponsive.test(peer.getStoreId())) {
                without.add(peer.getId());
            }
        }
        return fullAddresses.isEmpty() || QuorumCheck.canSpare(region, without)
                ? null
                : "the disks of the Stores at " + String.join(" and ", fullAddresses)
                        + " are full, and Region " + region.getId()
                        + " has no quorum for writes without them; free disk space there, then writes work"
                        + " again (reads are not affected)";
    }
}
