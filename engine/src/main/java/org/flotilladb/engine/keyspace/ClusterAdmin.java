package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.SortedMap;

/**
 * The administration of the cluster that stores a key space: its state, and admin commands. When a command returns, it
 * is durable or in progress, but not necessarily complete; {@link #operators} shows the progress. Every command may be
 * repeated. Thread-safe. Every method may block and throws {@link KeySpaceException}, with the kind {@code REFUSED} for
 * a command that is not possible in the present state.
 */
public interface ClusterAdmin {
    /** All Stores, including removed ones, ordered by their ids. */
    List<StoreLine> stores();

    /** The address of the Store in this process; empty if there is none. */
    default String localAddress() {
        return "";
    }

    /**
     * The Regions in key order, as last reported by their leaders.
     *
     * @param from the first page begins with the Region that contains this key
     */
    RegionPage regions(byte[] from);

    /** The range of a Region, or null if there is no Region with this id. */
    RegionRange region(long regionId);

    /** The running operators, followed by the last completed ones, the newest first. */
    List<OperatorLine> operators();

    /** All settings by their names. */
    SortedMap<String, String> settings();

    /** Changes one setting. */
    void set(String name, String value);

    /** The settings of the Placement Driver that were given a value. None of them grants a right. */
    SortedMap<String, String> chosenPlacement();

    /** Like {@link #set}, but refuses all settings that are not those of the Placement Driver. */
    void setPlacement(String name, String value);

    /** Makes the peer on that Store the leader. Returns the id of the operator, or 0 if the peer already leads. */
    long transferLeader(long regionId, long toStoreId);

    /** Moves a peer to another Store. Returns the id of the operator, or 0 if the peer is already there. */
    long movePeer(long regionId, long fromStoreId, long toStoreId);

    /** Merges a Region into an adjacent one. Returns the id of the operator, or 0 if they are already merged. */
    long merge(long regionId, long targetRegionId);

    /** Compares the replicas of a Region. Returns when the check is complete. */
    RegionCheck check(long regionId);

    /**
     * Orphaned locks in {@code [start, end)}, in key order. Their transactions began at least {@code minAgeMs} ago.
     * Read-only.
     */
    LockPage leftLocks(byte[] start, byte[] end, long minAgeMs);

    /** Cancels an operator. Returns false if it is not running. */
    boolean cancelOperator(long operatorId);

    /** Returns the disk space of deleted rows now, and waits for that. The result tells the administrator what was done. */
    String compact();

    /** Sets the desired state of a Store. */
    void setStoreState(long storeId, WantedState state);

    /** The states that an administrator can request for a Store. */
    enum WantedState {
        /** The Store receives peers and leaders. Ends a drain. */
        UP,
        /** The Store leads no Regions until its next start. */
        WITHOUT_LEADERS,
        /** The Store transfers its leaders, then its peers. */
        DRAINING,
        /** The Store is permanently lost. Its peers are replaced immediately. */
        GONE
    }

    /** The result of comparing a Region's replicas. */
    enum Verdict {
        /** All replicas are equal. */
        EQUAL,
        /** The Region has only one replica, and it is readable. */
        SINGLE,
        /** Not all replicas have responded. Those that have are equal. */
        INCOMPLETE,
        /** Some replicas differ from the majority. They are quarantined and replaced. */
        CORRUPT,
        /** The replicas differ, and no majority of them is equal. */
        UNDECIDED,
        /** The Region has changed during the check. */
        CHANGED
    }

    /**
     * The outcome of a consistency check.
     *
     * @param replicas the number of replicas that were read completely
     * @param corruptStores the Stores whose replicas differ from the majority
     * @param silentStores the Stores whose replicas did not respond
     * @param message the outcome as a sentence
     */
    record RegionCheck(
            Verdict verdict, int replicas, List<Long> corruptStores, List<Long> silentStores, String message) {}

    /**
     * One Store.
     *
     * @param alive whether the Store has sent a heartbeat recently
     * @param silentMs time since its last heartbeat
     * @param labels as {@code key=value,key=value}
     * @param capacityBytes 0 if unknown
     * @param placement whether the Store has a PD member
     */
    record StoreLine(
            long id,
            String address,
            String state,
            boolean alive,
            long silentMs,
            String labels,
            int regions,
            int leaders,
            long sizeBytes,
            long capacityBytes,
            long availableBytes,
            long writesPerSecond,
            long readsPerSecond,
            boolean placement) {}

    /**
     * One peer of a Region.
     *
     * @param role empty for a voter
     */
    record PeerPlace(long peerId, long storeId, String role) {}

    /** The keys of a Region, {@code [start, end)}; an empty end is the end of the key space. */
    record RegionRange(long id, byte[] start, byte[] end) {}

    /**
     * One Region.
     *
     * @param leaderStoreId 0 if unknown
     * @param pendingPeers the ids of the peers that have not caught up with the leader
     * @param downPeers the ids of the peers that do not respond
     */
    record RegionLine(
            RegionRange range,
            long confVersion,
            long rangeVersion,
            List<PeerPlace> peers,
            long leaderStoreId,
            long sizeBytes,
            long keys,
            long writesPerSecond,
            long readsPerSecond,
            List<Long> pendingPeers,
            List<Long> downPeers) {}

    /**
     * A page of Regions.
     *
     * @param next the start of the next page, or null after the last one
     */
    record RegionPage(List<RegionLine> regions, byte[] next) {}

    /** The outcome of the transaction of an orphaned lock. */
    enum LockOwner {
        COMMITTED,
        ROLLED_BACK,
        /** The outcome is undecided: the transaction's client has not renewed the lock in time. */
        SILENT
    }

    /**
     * An orphaned lock.
     *
     * @param primary the key whose lock decides the outcome of the transaction
     * @param startTs the start timestamp, which identifies the transaction
     * @param ageMs time since the transaction began
     */
    record LeftLock(byte[] key, byte[] primary, long startTs, long ageMs, LockOwner owner) {}

    /**
     * A page of orphaned locks.
     *
     * @param next the start of the next page, or null after the last one
     */
    record LockPage(List<LeftLock> locks, byte[] next) {}

    /**
     * One operator of the Placement Driver.
     *
     * @param step the running step, from 0; the number of steps when all are complete
     */
    record OperatorLine(
            long id,
            long regionId,
            String kind,
            String reason,
            String state,
            int step,
            List<String> steps,
            boolean running,
            long ageMs) {}
}
