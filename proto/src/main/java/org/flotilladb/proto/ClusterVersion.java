package org.flotilladb.proto;

/**
 * The versions of a cluster. Nodes of different releases run in one cluster while it is upgraded. The Placement Driver raises the
 * version when all Stores know a higher one, and never lowers it. A node may send a message, or write a log entry, that older releases
 * do not know only if the version of the cluster permits it: {@code clusterVersion() >= ClusterVersion.NEWEST_READS}.
 * Each field states its version in its definition, see {@code versions.proto}.
 */
public final class ClusterVersion {
    /** The messages and log entries of the releases that know no versions (commit 21339fb). */
    public static final int INITIAL = 0;

    /** Reads of the newest versions, without a timestamp: get, batch get and scan. */
    public static final int NEWEST_READS = 1;

    /** Reads from replicas that do not lead their Region. */
    public static final int REPLICA_READS = 1;

    /** Lock requests that replace a read. */
    public static final int LOCKING_READS = 1;

    /** Stores without rows. An older Placement Driver would count them as copies. */
    public static final int WITNESSES = 1;

    /** Scans whose filters, projections and aggregates the Store evaluates, and index scans that return rows. */
    public static final int STORE_EVALUATION = 2;

    /** Commits over several Regions that are decided by their prewrites. An older release would roll their locks back. */
    public static final int ASYNC_COMMIT = 2;

    /** Heartbeats that announce the end of a Store. */
    public static final int HAND_OVER = 3;

    /** Clusters whose founders have found each other by discovery. */
    public static final int DISCOVERY = 3;

    /** Requests for a safe point and for the compaction of a Store. */
    public static final int COMPACTION = 3;

    /** Requests for the values of sequences. */
    public static final int ORDERED_SEQUENCES = 3;

    /** Programs with LIKE or an order, and programs for index entries. */
    public static final int INDEX_PROGRAMS = 4;

    /** Requests for the keys of all Regions that a Store leads, and newest index entries with their rows. */
    public static final int READS_BY_STORE = 4;

    /** Heartbeats that say where writes come from, and how busy the processors of a node are. */
    public static final int WRITE_SOURCES = 5;

    /** Requests for which the leader takes the timestamp of their statement. */
    public static final int LATE_TIMESTAMPS = 5;

    /** Requests for smaller chunks of a Raft snapshot. */
    public static final int SNAPSHOT_CHUNK_SIZES = 5;

    /** Requests for the sessions of other processes, and for the lock waits of a Store. */
    public static final int INQUIRIES = 6;

    /** Leases of processes, copies of row locks in the log, and commits that name their guards. */
    public static final int LASTING_LOCKS = 7;

    /** Ranges of a SERIALIZABLE transaction that were read after its start. */
    public static final int LATER_SNAPSHOTS = 7;

    /** Requests between nodes about the place of backups, and about the last backup. */
    public static final int NODE_BACKUPS = 7;

    /** Heartbeats that say whether a Store has started recently. */
    public static final int WARM_UP = 7;

    /** Requests for changes, and holds of the safe point. */
    public static final int HISTORY = 7;

    /** Async commits with keys that are only locked, and with one request for all Regions of a Store. */
    public static final int ASYNC_LOCKS = 8;

    /** Scans whose rows arrive in one array. */
    public static final int PACKED_ROWS = 8;

    /** Sizes of Regions that the Placement Driver chooses, and merges of Regions with learners. */
    public static final int REGION_SIZES = 8;

    /** Tables whose columns were changed without a copy, and programs for their rows. */
    public static final int ROW_LAYOUTS = 8;

    /** Log entries with sorted runs. */
    public static final int SORTED_RUNS = 8;

    /** Runs in the places of backups, and the settings that go there. */
    public static final int BACKUP_RUNS = 8;

    /** Timestamps that keep a constant distance from the wall clock. */
    public static final int CLOCK_OFFSET = 8;

    /** Raft terms that rise by a random step. An older release rejects a term that is far ahead of its own. */
    public static final int RANDOM_TERMS = 9;

    /** Requests of a node with a permanent directory that has the last commits stored before it stops. */
    public static final int ORDERLY_STOP = 9;

    /** Lock requests that pass the locked rows. */
    public static final int CLAIMS = 10;
    /** Transactions that commit with a later start than that of their row locks. */
    public static final int RENEWED_STARTS = 10;
    /** Reads for which the leader takes the timestamp. */
    public static final int LATE_READS = 10;
    /** The highest version that this release knows. */
    public static final int HIGHEST = 10;

    private ClusterVersion() {}
}
