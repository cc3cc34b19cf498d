package org.flotilladb.engine.internal.txn;

import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link SessionTransaction} that exists after it has locked the catalog. H2 changes the objects of the mirror before it
 * validates a statement, and cannot undo that. So the mirror is spoiled unless the transaction commits all that H2 has begun.
 */
final class DdlTransaction {
    private final MirrorVersion catalogVersion;
    private final TableNumbers tableNumbers;
    private final SchemaChange change;
    private final DeferredFences deferred;

    /** The tables for which H2 has asked for a fence, with or without success. */
    private final Set<Long> touchedTables = new TreeSet<>();

    /** The position in the write buffer after the first change of the catalog. -1: none. */
    private long firstMark = -1;

    /** The position in the write buffer at the last commit of H2 within the statement. -1: none. */
    private long heldMark = -1;

    /** Whether a statement has failed, or its writes were undone. */
    private boolean isUndone;

    private boolean hasFailedPart;

    /** Whether the change is valid, but the objects do not show it. */
    private boolean outdatesMirror;

    /** Throws if the mirror does not show the version that the transaction has locked. */
    DdlTransaction(MirrorVersion catalogVersion, TableNumbers tableNumbers, long lockedVersion) {
        if (lockedVersion != catalogVersion.number()) {
            catalogVersion.outdate();
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA,
                    "the catalog has version " + lockedVersion + ", but this session uses version "
                            + catalogVersion.number());
        }
        this.catalogVersion = catalogVersion;
        this.tableNumbers = tableNumbers;
        this.change = new SchemaChange(catalogVersion);
        this.deferred = new DeferredFences(catalogVersion.databaseId());
    }

    SchemaChange change() {
        return change;
    }

    DeferredFences deferred() {
        return deferred;
    }

    boolean hasChanges() {
        return firstMark >= 0;
    }

    /** Called before each change of the catalog. */
    void changes(StatementTransaction keys) {
        if (!hasChanges()) {
            firstMark = keys.mark() + 1;
        }
    }

    /** Returns whether no other transaction will have written the table since the statement has read it, if the statement commits. */
    boolean fences(long physicalId) {
        return change.fences(physicalId) || deferred.contains(physicalId);
    }

    void fence(long physicalId, @Nullable DdlStatement statement, int waitMs) {
        touchedTables.add(physicalId);
        if (tableNumbers.made().contains(physicalId)) {
            change.ownsNewTable(physicalId);
        } else if (statement != null && statement.isUnfenced()) {
            deferred.add(physicalId);
        } else if (statement != null && statement.waitsForWriters()) {
            byte[] lockedKey = change.fenceUnlessLocked(Set.of(physicalId), waitMs);
            if (lockedKey != null) {
                throw statement.waitFor(lockedKey);
            }
        } else {
            change.fence(physicalId, waitMs);
        }
    }

    void outdatesMirror() {
        outdatesMirror = true;
    }

    /** Called when H2 commits within the statement. Its savepoints no longer know the writes up to this position. */
    void hold(long mark) {
        heldMark = mark;
    }

    long heldMark() {
        return Math.max(0, heldMark);
    }

    void rolledBackTo(long mark) {
        if (heldMark >= 0 || mark < firstMark) {
            firstMark = mark < firstMark ? -1 : firstMark;
            isUndone = true;
        }
    }

    /**
     * Called when a DDL statement has failed. The transaction may continue.
     *
     * @param isPart whether another DDL statement has caused it. That one still needs its tables, to clean up or to succeed
     */
    void statementFailed(boolean isPart) {
        hasFailedPart |= isPart;
        if (!isPart) {
            isUndone = true;
            spoilMirror();
        }
    }

    private void spoilMirror() {
        catalogVersion.spoil(touchedTables);
        catalogVersion.spoil(tableNumbers.made());
    }

    /** A statement that H2 has committed in part and then undone must leave nothing. */
    boolean mayCommit() {
        return heldMark < 0 || !isUndone;
    }

    /**
     * Called after the commit of changes.
     *
     * @param publishMirror runs if the other sessions of this process can use the mirror
     */
    void committed(@Nullable DdlStatement statement, Runnable publishMirror) {
        catalogVersion.changed(change.fencedTables(), tableNumbers.made());
        if (statement != null && statement.endsWithCommit() && !outdatesMirror && !isUndone && !hasFailedPart) {
            publishMirror.run();
        }
        change.raiseEpoch();
    }

    /** Called last, whatever the outcome. */
    void end(boolean isCommitted) {
        if (!isCommitted || isUndone || hasFailedPart) {
            spoilMirror();
        } else if (outdatesMirror) {
            catalogVersion.retire();
        }
        if (!isCommitted || !hasChanges()) {
            change.withdraw();
        }
    }
}
