package org.flotilladb.engine.internal.h2;

import org.h2.api.ErrorCode;
import org.h2.command.dml.Insert;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Table;
import org.h2.value.Value;

/**
 * One execution of an INSERT that may update the row with its key instead. The complete new row decides, with its defaults, generated
 * columns, conversions and the changes of triggers. H2 then skips it as for INSERT IGNORE. Used by the thread of the session.
 */
public abstract sealed class Upsert implements RunningCommand.Kept permits DuplicateKeyUpdate, ConflictUpdate {
    /** Each further attempt needs another transaction that inserts the key, and one that deletes it. */
    static final int MAX_ATTEMPTS = 64;

    final RunningCommand running;
    final Insert insert;
    private final boolean ignored;

    Upsert(RunningCommand running, Insert insert) {
        this.running = running;
        this.insert = insert;
        this.ignored = H2Fields.INSERT_IGNORES.isSet(insert);
    }

    /** Returns null unless the next row of the table comes from such an INSERT. */
    public static Upsert of(SessionLocal session, Table table) {
        RunningCommand running = RunningCommand.of(session);
        ConflictClause clause = running == null ? null : running.conflictClause();
        if (clause != null) {
            return RunningCommand.once(session, clause, () -> new ConflictUpdate(running, clause));
        }
        return running != null && session.getMode().onDuplicateKeyUpdate ? DuplicateKeyUpdate.of(running, table) : null;
    }

    /** Called before H2 completes a new row. A duplicate in the statement of a trigger must fail the INSERT. */
    public static void rowBegins(SessionLocal session, Table table) {
        if (of(session, table) instanceof Upsert upsert) {
            H2Fields.INSERT_IGNORES.set(upsert.insert, false);
        }
    }

    /** Adds a row, or updates the one with its key and throws an error that H2 now ignores. */
    public abstract void addOrUpdate(Row row, Runnable add);

    /** Returns null if it has succeeded, and otherwise gives the row its former values. */
    static DbException duplicateOf(Row row, Runnable add) {
        // An attempt gives the row references to its stored LOBs.
        Value[] values = row.getValueList().clone();

        try {
            add.run();
            return null;
        } catch (DbException e) {
            if (e.getErrorCode() != ErrorCode.DUPLICATE_KEY_1 || !(e.getSource() instanceof Index)) {
                throw e;
            }

            for (int i = 0; i < values.length; i++) {
                row.setValue(i, values[i]);
            }
            return e;
        }
    }

    /** Returns the error, which makes H2 go on with the next row. */
    final DbException skipped(DbException duplicate, long counted) {
        H2Fields.INSERTED_ROWS.set(insert, insert.getRowCount() + counted);
        H2Fields.INSERT_IGNORES.set(insert, true);
        return duplicate;
    }

    @Override
    public void close() {
        H2Fields.INSERT_IGNORES.set(insert, ignored);
    }
}
