package org.flotilladb.engine.internal.h2;

import java.util.function.Function;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.command.dml.Insert;
import org.h2.command.dml.Update;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.result.ResultTarget;
import org.h2.result.Row;
import org.h2.table.DataChangeDeltaTable.ResultOption;
import org.h2.value.Value;

/**
 * Runs a {@link ConflictClause} for the rows of one INSERT. A row is skipped only if a statement has found the row with its key, and
 * otherwise it is added. If another transaction comes in between, the table reports a duplicate and lets the next read see it.
 */
final class ConflictUpdate extends Upsert {
    /** H2 reads only its code. */
    private static final DbException SKIPPED = DbException.get(ErrorCode.DUPLICATE_KEY_1, "");

    private final ConflictClause clause;
    private final SessionLocal session;

    ConflictUpdate(RunningCommand running, ConflictClause clause) {
        super(
                running,
                running.statement() instanceof Insert own
                        ? own
                        : (Insert) running.changes().getFirst());
        this.clause = clause;
        this.session = running.session();
    }

    @Override
    public void addOrUpdate(Row row, Runnable add) {
        boolean mayConflict = clause.arbiter == null || clause.arbiter.needsUniqueCheck(row);
        long given = row.getKey();
        for (int attempt = 1; ; attempt++) {
            row.setKey(given);
            long updated = mayConflict && clause.update != null ? update(row) : -1;
            if (updated >= 0) {
                throw skipped(SKIPPED, updated);
            }
            DbException duplicate = duplicateOf(row, add);
            if (duplicate == null) {
                noteWritten(row.getKey());
                return;
            } else if (!mayConflict
                    || attempt == MAX_ATTEMPTS
                    || !(isArbiter((Index) duplicate.getSource()) || search(row) != null)) {
                throw duplicate;
            } else if (clause.update == null) {
                throw skipped(SKIPPED, 0);
            }
        }
    }

    private boolean isArbiter(Index index) {
        Index arbiter = clause.arbiter;
        return arbiter == null
                || arbiter.equals(index)
                || (index.getIndexType().isScan()
                        && arbiter.getUniqueColumnCount() == 1
                        && arbiter.getColumns()[0].getColumnId()
                                == insert.getTable().getMainIndexColumn());
    }

    /** Returns the number of changed rows, or -1 if no row has the key. */
    private long update(Row proposed) {
        if (clause.isOneRow && !clause.hasCondition) {
            return runUpdate(proposed, null) == 0 ? -1 : 1;
        }
        Long number = search(proposed);
        if (number == null) {
            return -1;
        } else if (!clause.isOneRow && running.upsertedRows().contains(number)) {
            throw DbException.fromUser(
                    "21000", "ON CONFLICT DO UPDATE cannot change a row twice: give each key only one row");
        }
        long count = runUpdate(proposed, number);
        // Without a condition the row had no lock, and may have gone.
        return count == 0 && !clause.hasCondition ? -1 : count;
    }

    private Long search(Row proposed) {
        return run(clause.search, proposed, query -> {
            try (ResultInterface rows = query.query(0)) {
                return rows.next() ? rows.currentRow()[0].getLong() : null;
            }
        });
    }

    private long runUpdate(Row proposed, Long number) {
        ResultTarget receiver = (ResultTarget) H2Fields.INSERT_RECEIVER.get(insert);
        int main = insert.getTable().getMainIndexColumn();
        ResultTarget rows = new ResultTarget() {
            @Override
            public void addRow(Value... values) {
                if (number != null) {
                    noteWritten(main < 0 ? number : values[main].getLong());
                }
                if (receiver != null) {
                    receiver.addRow(values);
                }
            }

            @Override
            public long getRowCount() {
                return 0;
            }

            @Override
            public void limitsWereApplied() {}
        };
        return run(clause.update, proposed, update -> ((Update) update).update(rows, ResultOption.FINAL));
    }

    private void noteWritten(long number) {
        if (!clause.isOneRow && clause.update != null) {
            running.upsertedRows().add(number);
        }
    }

    private <T> T run(Prepared statement, Row proposed, Function<Prepared, T> work) {
        clause.bind(statement, running.parameters(), proposed);
        try {
            Prepared typed = TypedPlans.forValues(session, CommandTree.firstContainer(running.command), statement);
            if (MisreadTexts.hasParameter(session, typed)) {
                throw DbException.convert(MisreadTexts.refusal());
            }
            return RunningCommand.run(session, typed, () -> work.apply(typed));
        } finally {
            // The plan outlives the values, which may be large.
            statement.getParameters().forEach(each -> each.setValue(null));
        }
    }
}
