package org.flotilladb.base;

import java.util.Locale;

/** Why a query reads at a timestamp, which may need messages, instead of the newest versions in its process. */
public enum RemoteReadReason {
    NO_NODE("the client has no node of its own, and one request is not sufficient"),
    NO_REPLICA("this node has no replica of the rows"),
    /** The replica has requested one. */
    NO_LEASE("the replica of this node has no lease yet"),
    /** An entry that may be committed may write the key. */
    NOT_APPLIED("the replica of this node has not applied its log in time"),
    ROW_LOCKED("another transaction is committing a row that the query reads"),
    ROW_CHANGED("rows changed while the query read them"),
    RANGE_CHANGED("a Region is splitting, merging or moving"),
    // The engine finds the following reasons itself.
    ISOLATION("the isolation level is not READ COMMITTED"),
    LOCKING("the query locks or writes rows"),
    FUNCTION("the query calls a function that is not deterministic or has effects"),
    SEQUENCE("the query uses a sequence"),
    CATALOG_CHANGED("the catalog has changed"),
    LAZY_RESULT("the query runs lazily and has many rows"),
    FAILED("the query has failed, and an outdated catalog may be the cause");

    private final String text;

    RemoteReadReason(String text) {
        this.text = text;
    }

    /** The reason for users, as a clause that can follow "because". */
    public String text() {
        return text;
    }

    /** The name of the counter in {@code FLOTILLA_STATUS()}. Nodes exchange these names, so a constant keeps its name. */
    public String counterName() {
        return "remote_queries_" + name().toLowerCase(Locale.ROOT);
    }
}
