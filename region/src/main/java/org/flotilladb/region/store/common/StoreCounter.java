package org.flotilladb.region.store.common;

/** What a Store counts. The events of a Region count at its leader. */
public enum StoreCounter {
    /** Transactions that were committed with one log entry. */
    ONE_PHASE_COMMITS,
    /** Transactions whose primary was committed in a second phase. */
    TWO_PHASE_COMMITS,
    /** Rounds of the loop that wrote data. */
    ROUNDS,
    /** Log entries that commands have proposed. */
    PROPOSALS,
    /** Messages to other Stores. One may contain many Raft messages. */
    MESSAGES_SENT,
    /** Requests received over the network. */
    REQUESTS,
    /** Requests that ended with an unexpected exception. Each is a bug, and is logged. */
    FAILED_REQUESTS,
    /** Batches of Raft messages that were dropped because they named another Store than their connection. */
    MESSAGES_IN_ANOTHER_NAME,
    SNAPSHOTS_INSTALLED,
    /** At present: the most log entries that a replica of an active Region lacks. */
    LAG_ENTRIES,
    /** At present: the transactions that wait for a lock. */
    WAITING,
    LOCK_WAITS,
    DEADLOCKS,
    /** Statements that read the newest versions, by the role of this Store in their first Region. */
    NEWEST_READS_AT_LEADERS,
    NEWEST_READS_AT_REPLICAS,
    NEWEST_READS_OF_SEVERAL_REGIONS,
    /** Statements that allow stale reads. */
    STALE_READS,
    /** Reads of a key or a page at a closed timestamp, by replicas that do not lead. */
    CLOSED_READS,
    /** Reads of a key or a page at a timestamp, by leaders. */
    TIMESTAMP_READS,
    /** How long committed entries have waited for the holders of replica leases. */
    LEASE_HOLDER_WAIT_NS,
    /** How often this Store has suspended the replica leases of another one. */
    LEASE_SUSPENSIONS,
    /** At present: 1 if another Store has suspended the replica leases of this one. */
    LEASES_SUSPENDED,
    /** How often garbage collection has scanned a Region. */
    VERSION_SCANS,
    OLD_VERSIONS_REMOVED,
    DROPPED_RANGES_REMOVED,
    AUTOMATIC_SPLITS,
    MERGES_PREPARED,
    MERGES_ROLLED_BACK,
    MERGES,
    MERGES_REFUSED,
    /** Peers that learned from a snapshot that their Region had been merged. */
    MERGES_PASSED,
    /** How often a Region has removed merged Regions from its record. */
    MERGED_FORGOTTEN,
    /** Consistency checks that found all replicas equal. */
    CHECKS_EQUAL,
    /** Consistency checks in which a replica did not respond, or the Region has changed. */
    CHECKS_UNFINISHED,
    PEERS_HIBERNATED,
    PEERS_WOKEN
}
