package org.flotilladb.engine.internal.table;

import java.util.function.BooleanSupplier;
import org.flotilladb.engine.internal.h2.CopiedDefinitions;
import org.flotilladb.engine.internal.h2.Replacements;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.flotilladb.engine.internal.result.ChangedRows;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.api.Trigger;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.LocalResult;
import org.h2.result.Row;

/**
 * Follows the statements that change one table, through the calls of H2: their beginning, each row, their end. Safe for many threads.
 *
 * <ul>
 * <li>A statement does not read its own writes, but its constraints and triggers do.
 * <li>Of many changed rows H2 keeps only the first ones. The others are in {@link ChangedRows}, and follow each step of H2's list.
 * <li>An error is that of the first wrong row, also if {@link InsertChecks} has postponed its check.
 * </ul>
 */
final class TableChanges {
    private final KeySpaceTable table;
    private final TableWriter writer;
    private final RowLocker rowLocker;
    private final ForeignKeyLocks references;

    /** The modification number of the catalog at which the stored expressions got their {@link Replacements}. */
    private volatile long correctedAt = -1;

    TableChanges(KeySpaceTable table, TableWriter writer, RowLocker rowLocker, ForeignKeyLocks references) {
        this.table = table;
        this.writer = writer;
        this.rowLocker = rowLocker;
        this.references = references;
    }

    /** @param type the bits of {@link Trigger}; a MERGE has one for each of its actions */
    void begins(SessionLocal session, int type, Runnable triggers) {
        RunningCommand running = running(session);
        SessionState state = table.state(session);
        if (state.defersFences()) {
            state.pass().ddl().beforeUnfencedRows();
        }
        if (running != null) {
            // The statement takes its timestamp before its triggers run, and sees what they write.
            table.transaction(session);
        }
        triggers.run();
        if (running != null) {
            ChangedRows changed = type == Trigger.INSERT
                    ? null
                    : new ChangedRows(session, table, table.mirror().keySpace().temporarySpace());
            running.changeBegins(table, table.transaction(session), changed);
        }
        if ((type & Trigger.INSERT) != 0) {
            table.state(session).checks().begins(session, table);
        }
    }

    /** Called before the triggers that follow the statement. */
    void ends(SessionLocal session, int type) {
        if ((type & Trigger.INSERT) != 0) {
            table.state(session).checks().ends(session, table);
        }
        if (type == Trigger.INSERT) {
            CopiedDefinitions.filled(table);
        }
        RunningCommand running = running(session);
        if (running != null) {
            finishChangedRows(session);
            running.changeEnds(table);
            table.state(session).changeEnds(!running.isWithinChange());
        }
    }

    /** Null for the table of the catalog. */
    private RunningCommand running(SessionLocal session) {
        return table.physicalId() == 0 ? null : RunningCommand.of(session);
    }

    void correctStoredExpressions(SessionLocal session) {
        long catalogId = table.getDatabase().getModificationMetaId();
        if (correctedAt != catalogId && table.physicalId() != 0) {
            Replacements.installIn(session, table);
            correctedAt = catalogId;
        }
    }

    /** Runs the triggers and checks that follow the rows in the file, after H2 has run those of its own list. */
    private void finishChangedRows(SessionLocal session) {
        ChangedRows changed = changedRows(session);
        if (changed == null || changed.isEmpty()) {
            return;
        }
        if (StatementEffects.hasTrigger(table, Trigger.UPDATE | Trigger.DELETE)
                || references.any()
                || table.isReferenced()) {
            changed.forEach((oldRow, newRow) -> table.fireAfterRow(session, oldRow, newRow, false));
        }
        changed.close();
    }

    void afterEarlierRows(SessionLocal session, Runnable step) {
        checked(session, () -> {
            step.run();
            return true;
        });
    }

    /**
     * Runs a step for one row. Its constraints see the earlier rows of the statement. If it fails, the postponed checks of these rows run
     * first, because H2 would report the error of the earlier row.
     */
    private boolean checked(SessionLocal session, BooleanSupplier step) {
        try {
            return RunningCommand.seeingAllWrites(session, step);
        } catch (DbException e) {
            // H2 reports each error within a check as an invalid constraint.
            if (e.getSQLException().getCause() instanceof DbException cause
                    && cause.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw cause;
            }
            KeySpaceException below = Causes.find(e, KeySpaceException.class);
            if (below != null && e.getErrorCode() == ErrorCode.CHECK_CONSTRAINT_INVALID) {
                throw SqlErrorConverter.convert(below);
            }
            table.state(session).checks().statementFails(session);
            throw e;
        }
    }

    /** Runs the triggers and constraints of one row. */
    boolean fire(SessionLocal session, BooleanSupplier triggers) {
        return table.state(session).asOneWrite(session, () -> checked(session, triggers));
    }

    /** Returns whether the row is kept here. H2 then counts it but does not collect it, as for an INSTEAD OF trigger. */
    boolean takes(SessionLocal session, Row oldRow, Row newRow) {
        ChangedRows changed = oldRow == null ? null : changedRows(session);
        return changed != null && changed.takes(oldRow, newRow);
    }

    /** Null unless the running statement updates or deletes rows of this table. */
    private ChangedRows changedRows(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        return running == null ? null : (ChangedRows) running.rowsOfChange(table);
    }

    void removeRow(SessionLocal session, Row row) {
        remove(session, row);
        // All rows must be gone before H2 checks the first one: a foreign key may refer to the same table.
        ChangedRows changed = changedRows(session);
        if (changed != null && changed.listedRowRemoved()) {
            changed.forEach((oldRow, none) -> remove(session, oldRow));
        }
    }

    private void remove(SessionLocal session, Row row) {
        Row present = rowLocker.asWritten(session, row);
        if (present != null) {
            writer.remove(session, present);
        }
    }

    void updateRows(SessionLocal session, LocalResult pairs, Runnable checkCanceled) {
        ChangedRows changed = changedRows(session);
        writer.updateAll(
                session,
                use -> {
                    for (pairs.reset(); pairs.next(); ) {
                        checkCanceled.run();
                        Row oldRow = pairs.currentRowForTable();
                        pairs.next();
                        use.accept(oldRow, pairs.currentRowForTable());
                    }
                    if (changed != null) {
                        changed.forEach(use);
                    }
                },
                oldRow -> rowLocker.checkNotWritten(session, oldRow));
        if (changed != null) {
            changed.listWritten();
        }
    }
}
