package org.flotilladb.proto;

/**
 * The versions of a cluster. Nodes of different releases run in one cluster while it is upgraded. The Placement Driver raises the
 * version when all Stores know a higher one, and never lowers it. A node may send a message, or write a log entry, that is newer than
 * {@link #OLDEST} only if the version of the cluster permits it. Such a field states its version, see {@code versions.proto}.
 */
public final class ClusterVersion {
    /**
     * The handshake refuses nodes and clients that know less. So no code asks for this version or a lower one, and a cluster that has stored
     * a lower one gets this version when it starts.
     */
    public static final int OLDEST = 10;

    /** All nodes prove the secret of their account on loopback addresses, so they can demand it. */
    public static final int LOOPBACK_LOGIN = 11;

    /** All nodes can load a definition that calls a JSON function of the schema FLOTILLA. */
    public static final int JSON_FUNCTIONS = 11;

    /** All nodes accept a sorted run as one mutation, and ingest its files from the log. */
    public static final int SENT_RUNS = 11;

    /** The highest version that this release knows. */
    public static final int HIGHEST = 11;

    private ClusterVersion() {}
}
