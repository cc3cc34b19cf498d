package org.flotilladb.engine.internal.txn;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link SessionTransaction} that exists after it has locked the catalog. H2 changes the objects of the mirror before the
 * commit, and cannot undo that. So the mirror outlives the transaction only if it shows what the key space then has.
 */
final class DdlTransaction {
    /** How the objects of the mirror fit the catalog after a commit. */
    private enum MirrorFit {
        FITS,
        /** The change is valid, but the objects do not show it. */
        OUTDATED,
        /** A change of the catalog was undone, and the objects may still contain it. */
        UNDONE
    }

    private final MirrorVersion catalogVersion;
    private final TableNumbers tableNumbers;
    private final SchemaChange change;

    /** The position in the write buffer after the first change of the catalog. -1: none. */
    private long firstMark = -1;
    /** The position in the write buffer at the last commit of H2 within the statement. -1: none. */
    private long heldMark = -1;

    private MirrorFit fit = MirrorFit.FITS;

    /** Throws if the mirror does not show the version that the transaction has locked. */
    DdlTransaction(MirrorVersion catalogVersion, TableNumbers tableNumbers, long lockedVersion) {
        if (lockedVersion != catalogVersion.number()) {
            catalogVersion.retire();
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA,
                    "the catalog has version " + lockedVersion + ", but this session uses version "
                            + catalogVersion.number());
        }
        this.catalogVersion = catalogVersion;
        this.tableNumbers = tableNumbers;
        this.change = new SchemaChange(catalogVersion);
    }

    SchemaChange change() {
        return change;
    }

    boolean hasChanges() {
        return firstMark >= 0;
    }

    /** Called before each change of the catalog. */
    void changes(StatementTransaction keys) {
        if (!hasChanges()) {
            // H2 has changed its objects already, so the mirror must not be kept if the announcement fails.
            MirrorFit before = fit;
            fit = MirrorFit.UNDONE;
            change.announceCommit();
            fit = before;
            firstMark = keys.mark() + 1;
        }
    }

    void fence(long physicalId, @Nullable DdlStatement statement, int waitMs) {
        if (tableNumbers.made().contains(physicalId)) {
            change.ownsNewTable(physicalId);
        } else if (statement != null && statement.waitsForWriters()) {
            byte[] lockedKey = change.fenceUnlessLocked(physicalId, waitMs);
            if (lockedKey != null) {
                throw statement.waitFor(lockedKey);
            }
        } else {
            change.fence(physicalId, waitMs);
        }
    }

    void outdatesMirror() {
        if (fit == MirrorFit.FITS) {
            fit = MirrorFit.OUTDATED;
        }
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
            fit = MirrorFit.UNDONE;
            firstMark = mark < firstMark ? -1 : firstMark;
        }
    }

    /** A statement that H2 has committed in part and then undone must leave nothing. */
    boolean mayCommit() {
        return heldMark < 0 || fit != MirrorFit.UNDONE;
    }

    /**
     * Called after the commit of changes.
     *
     * @param publishMirror runs if the other sessions of this process can use the mirror
     */
    void committed(@Nullable DdlStatement statement, Runnable publishMirror) {
        catalogVersion.changed(change.fencedTables(), tableNumbers.made());
        if (statement != null && statement.endsWithCommit() && fit == MirrorFit.FITS) {
            publishMirror.run();
        }
        change.raiseEpoch();
    }

    /** Called last, whatever the outcome. */
    void end(boolean isCommitted) {
        boolean hasChanged = isCommitted && hasChanges();
        boolean keepsMirror = hasChanged ? fit == MirrorFit.FITS : !hasChanges() && fit != MirrorFit.UNDONE;
        if (!hasChanged) {
            if (!keepsMirror) {
                // Transactions that are open on this mirror cannot leave it.
                catalogVersion.spoil(change.fencedTables());
                catalogVersion.spoil(tableNumbers.made());
            }
            change.withdraw();
        }
        if (!keepsMirror) {
            catalogVersion.retire();
        }
    }
}
