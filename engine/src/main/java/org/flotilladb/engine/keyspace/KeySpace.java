package org.flotilladb.engine.keyspace;

import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.TemporarySpace;

/**
 * An ordered, transactional key space that all processes of a cluster share. Keys and values are byte strings; keys are
 * compared as unsigned bytes. Thread-safe, but a {@link KeyTransaction} belongs to one thread at a time. Every method
 * may block and throws {@link KeySpaceException}.
 */
public interface KeySpace extends AutoCloseable {

    /** Starts a transaction. Cheap: the timestamp is requested at the first use. */
    StatementTransaction begin(TransactionMode mode);

    /**
     * A number that grows when the catalog may have changed. It is the newest value that this process knows, and every
     * timestamp request refreshes it. If the value differs from that at which a statement's catalog was loaded, the
     * statement reads the catalog version from the key space before it is planned.
     *
     * @param fresh whether to ask the Placement Driver, unless the statement of this thread has already requested a
     *     timestamp
     */
    long catalogEpoch(boolean fresh);

    /** Whether replicas in this process may serve {@link StatementTransaction#readNewest}. */
    default boolean servesNewest() {
        return false;
    }

    /** Counts a query that reads at a timestamp, in the {@link #status} of the node in this process, if there is one. */
    default void countRemoteQuery(RemoteReadReason reason) {}

    /** Whether all Stores run in this process, and end with the key space. No other process uses them before a database is open. */
    default boolean isOfThisProcess() {
        return false;
    }

    /** Whether this is a {@code file:} database that another process has opened with AUTO_SERVER. */
    default boolean isGuest() {
        return false;
    }

    /** False for a {@code mem:} or {@code file:} database, in whichever process its Stores run. */
    default boolean isCluster() {
        return !isOfThisProcess() && !isGuest();
    }

    /** Whether ALTER TABLE may keep the rows of a table. False in the dry run of a job that copies them. */
    default boolean allowsRowLayouts() {
        return true;
    }

    /** Whether a node may still be of a release without the JSON functions. */
    default boolean isUpgrading() {
        return false;
    }

    /** The absolute path of a {@code file:} database; empty for all others. */
    default String directory() {
        return "";
    }

    /** Null if each process takes the values of sequences in blocks. */
    default SequenceAllocator sequenceAllocator() {
        return null;
    }

    /** Where large transactions keep their rows. */
    default TemporarySpace temporarySpace() {
        return TemporarySpace.unlimited();
    }

    /** Whether its statements only warm up the code of a node, so that no metric or log shows them. */
    default boolean isForWarmUp() {
        return false;
    }

    /** Whether the node of this process is still warming up, and so is not ready. */
    default boolean awaitsWarmUp() {
        return false;
    }

    /** Whether the data are lost when the key space is closed. */
    default boolean isInMemory() {
        return false;
    }

    /**
     * Whether users of other machines can reach the cluster. Its databases then reject SQL that runs Java code or accesses files, unless an
     * administrator of the cluster has allowed it.
     */
    default boolean isProtected() {
        return false;
    }

    /** Whether a node runs SQL on this key space for clients. It is then protected, whatever the administrators allow. */
    default boolean servesSessions() {
        return false;
    }

    /**
     * Reports a DDL statement or a grant to the audit log of the cluster, if it has one. Never throws.
     *
     * @param sqlState of the error; empty if the statement has succeeded
     */
    default void audit(String database, String user, String sql, String sqlState) {}

    /**
     * Raises the catalog epoch for every process. A DDL statement calls this before and after its commit. On return it
     * lasts as long as any process that has the key space open.
     */
    void raiseCatalogEpoch();

    /** Whether {@link #raiseCatalogEpoch} cannot fail, and no process that uses the key space outlives this one. */
    default boolean keepsEpochInMemory() {
        return false;
    }

    /**
     * Rejects writes that were planned with an old schema. After this method has returned, no transaction commits
     * writes to keys with this prefix that were {@link KeyTransaction#plans planned} before the call. Every statement
     * that begins afterwards sees all earlier commits. Fails with LOCK_TIMEOUT if a commit takes longer than {@code
     * waitMs}.
     */
    void raiseFence(byte[] prefix, long waitMs);

    /**
     * Like {@link #raiseFence}, but only if no other transaction holds a lock on a key with the prefix. An
     * implementation may ignore such locks.
     *
     * @return the locked key, or null if the fence was raised
     */
    default byte[] raiseFenceUnlessLocked(byte[] prefix, long waitMs) {
        raiseFence(prefix, waitMs);
        return null;
    }

    /** Like {@link #raiseFenceUnlessLocked}, but only for locks of FOR UPDATE, for which it waits half of {@code waitMs}. */
    default byte[] raiseFenceUnlessGuarded(byte[] prefix, long waitMs) {
        raiseFence(prefix, waitMs);
        return null;
    }

    /**
     * Splits the Region that contains {@code key} so that a new Region begins with {@code key}. Does nothing if one
     * does already.
     */
    void split(byte[] key);

    /** The Regions that overlap {@code [start, end)}, in key order; an empty end means the end of the key space. */
    List<KeyRange> ranges(byte[] start, byte[] end);

    /** The counters and states that all reachable nodes report. */
    List<NodeCounter> status();

    /** A warning for new connections, for example that a Store has stopped; or null. Never blocks. */
    default String warning() {
        return null;
    }

    /** The reason why the key space must be closed and opened again, or null while it is usable. Never blocks. */
    default KeySpaceException failure() {
        return null;
    }

    default InstanceChannel instances() {
        return InstanceChannel.NONE;
    }

    /** Throws REFUSED if the key space keeps no versions. */
    default KeyHistory history() {
        throw new KeySpaceException(FailureKind.REFUSED, "This database has no history.");
    }

    /** Ends the {@linkplain KeyHistory#hold holds} whose keys begin with a prefix. */
    default void releaseHolds(byte[] prefix) {}

    /** The administration of the cluster that stores this key space. */
    ClusterAdmin clusterAdmin();

    @Override
    void close();

    /** One Region as the router knows it; {@code leader} is the address of the Store that leads it, or empty. */
    record KeyRange(long regionId, byte[] start, byte[] end, long leaderStoreId, String leader, String peers) {}

    /** A counter or state of one node; {@code node} is its address. */
    record NodeCounter(String node, String name, String value) {}
}
