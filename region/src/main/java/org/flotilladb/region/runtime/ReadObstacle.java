package org.flotilladb.region.runtime;

/** Why a read of the newest versions is not served. */
public enum ReadObstacle {
    /** The client has no node of its own, and one request to another node is not sufficient. */
    NO_NODE,
    /** The node has no readable replica of the key. */
    NO_REPLICA,
    /** The replica has neither the lease of a leader nor a replica lease. It has requested one. */
    NO_LEASE,
    /** The replica has not applied an entry that may be committed and may write the key. */
    NOT_APPLIED,
    /** The key has the lock of a transaction that may be committed. */
    ROW_LOCKED,
    /** The statement cannot continue at its moment, and its earlier reads have other results now. */
    ROW_CHANGED,
    /** The replica serves no reads, because its Region is splitting, merging or leaving the node. */
    RANGE_CHANGED
}
