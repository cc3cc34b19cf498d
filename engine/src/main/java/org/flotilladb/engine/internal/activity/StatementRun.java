package org.flotilladb.engine.internal.activity;

import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.keyspace.StatementWaits;
import org.flotilladb.engine.keyspace.StatementWaits.RequestKind;
import org.jspecify.annotations.Nullable;

/**
 * One execution that is reported by itself. Valid until the next statement of its session begins.
 *
 * @param whyRemote null unless a query has needed a timestamp
 * @param sqlState empty after a success
 */
record StatementRun(
        long session,
        StatementUsage usage,
        long durationNs,
        long rows,
        StatementWaits waits,
        int retries,
        @Nullable RemoteReadReason whyRemote,
        String sqlState) {

    long waitedMs(RequestKind kind) {
        return waits.waitedNs(kind) / 1_000_000;
    }
}
