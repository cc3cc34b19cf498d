package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.h2.api.ErrorCode;
import org.h2.command.Parser;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Insert;
import org.h2.command.dml.Update;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.ResultTarget;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.DataChangeDeltaTable.ResultOption;
import org.h2.table.Table;
import org.h2.util.HasSQL;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;

/**
 * Runs the clause ON DUPLICATE KEY UPDATE of one execution of an INSERT. H2 would search the row by the expressions in the statement. These lack
 * defaults, generated columns, conversions and the changes of triggers, so it would update other rows, or none. Here the rejected row
 * itself decides, and H2 then skips it as for INSERT IGNORE. Used by the thread of the session.
 */
public final class DuplicateKeyUpdate implements RunningCommand.Kept {
    /** Each further attempt needs another transaction that inserts the key, and one that deletes it. */
    private static final int MAX_ATTEMPTS = 64;

    private final RunningCommand running;
    private final Insert insert;
    private final Map<?, ?> assignments;
    private final boolean ignored;

    private DuplicateKeyUpdate(RunningCommand running, Insert insert) {
        this.running = running;
        this.insert = insert;
        assignments = (Map<?, ?>) H2Fields.INSERT_UPDATES.get(insert);
        ignored = H2Fields.INSERT_IGNORES.isSet(insert);
        if (assignments != null) {
            // The answer depends on the assignments, and the statement keeps it.
            running.runsCode();
            H2Fields.INSERT_UPDATES.set(insert, null);
        }
    }

    /** Returns null unless the next row of the table comes from an INSERT with this clause. */
    public static DuplicateKeyUpdate of(SessionLocal session, Table table) {
        RunningCommand running = session.getMode().onDuplicateKeyUpdate ? RunningCommand.of(session) : null;
        if (running == null) {
            return null;
        }
        for (DataChangeStatement change : running.changes().reversed()) {
            // H2 gives an INSERT within a query a receiver for its rows while it runs.
            if (change instanceof Insert insert
                    && insert.getTable().equals(table)
                    && (insert.equals(running.statement()) || H2Fields.INSERT_RECEIVER.get(insert) != null)) {
                DuplicateKeyUpdate clause =
                        RunningCommand.once(session, insert, () -> new DuplicateKeyUpdate(running, insert));
                return clause.assignments == null || H2Fields.INSERTS_DIRECTLY.isSet(insert) ? null : clause;
            }
        }
        return null;
    }

    /** Called before H2 completes a new row. A duplicate in the statement of a trigger must fail the INSERT. */
    public static void rowBegins(SessionLocal session, Table table) {
        if (of(session, table) instanceof DuplicateKeyUpdate clause) {
            H2Fields.INSERT_IGNORES.set(clause.insert, false);
        }
    }

    /** Adds a row, or updates the one with its key and throws the error that H2 now ignores. */
    public void addOrUpdate(Row row, Runnable add) {
        // An attempt gives the row a number, and references to its stored LOBs.
        Value[] values = row.getValueList().clone();
        long number = row.getKey();
        for (int attempt = 1; ; attempt++) {
            try {
                add.run();
                return;
            } catch (DbException e) {
                if (e.getErrorCode() != ErrorCode.DUPLICATE_KEY_1
                        || !(e.getSource() instanceof Index index)
                        || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                if (update(index, row.getKey(), values)) {
                    H2Fields.INSERT_IGNORES.set(insert, true);
                    throw e;
                }
            }
            row.setKey(number);
            for (int i = 0; i < values.length; i++) {
                row.setValue(i, values[i]);
            }
        }
    }

    /** Returns false if another transaction has removed the key meanwhile. */
    private boolean update(Index index, long rowNumber, Value[] values) {
        SessionLocal session = insert.getSession();
        ArrayList<Parameter> parameters = new ArrayList<>();
        List<Parameter> given = running.statement().getParameters();
        if (given != null) {
            given.forEach(each -> parameter(parameters, each.getValue(session)));
        }
        StringJoiner set = new StringJoiner(", ", "UPDATE " + sql(insert.getTable()) + " SET ", " WHERE ");
        assignments.forEach((column, value) -> set.add(sql((Column) column) + " = " + sql((Expression) value)));
        StringJoiner key = new StringJoiner(" AND ");
        for (int i = 0; i < index.getUniqueColumnCount(); i++) {
            Column column = index.getColumns()[i];
            Value value = values[column.getColumnId()];
            key.add(sql(column) + (value == ValueNull.INSTANCE ? " IS NULL" : " = " + parameter(parameters, value)));
        }
        if (key.length() == 0) {
            key.add(Column.ROWID + " = " + parameter(parameters, ValueBigint.get(rowNumber)));
        }

        Parser parser = new Parser(session);
        parser.setSuppliedParameters(parameters);
        Update update = (Update) parser.prepare(set.toString() + key);
        PlanCorrections.applyToAll(session, update);
        H2Fields.UPDATE_OF_INSERT.set(update, insert);
        H2Fields.REJECTED_ROW.set(insert, values);
        FoundRows found = new FoundRows();
        // As in MySQL, a changed row counts twice.
        long counted = 2 * update.update(found, ResultOption.OLD);
        H2Fields.INSERTED_ROWS.set(insert, insert.getRowCount() + counted);
        return found.count > 0;
    }

    private static String parameter(List<Parameter> parameters, Value value) {
        Parameter parameter = new Parameter(parameters.size());
        parameter.setValue(value);
        parameters.add(parameter);
        return sql(parameter);
    }

    private static String sql(HasSQL part) {
        return part.getSQL(HasSQL.DEFAULT_SQL_FLAGS);
    }

    @Override
    public void close() {
        H2Fields.INSERT_UPDATES.set(insert, assignments);
        H2Fields.INSERT_IGNORES.set(insert, ignored);
        H2Fields.REJECTED_ROW.set(insert, null);
    }

    /** The count of the UPDATE leaves out a row that keeps its values. */
    private static final class FoundRows implements ResultTarget {
        private long count;

        @Override
        public void addRow(Value... values) {
            count++;
        }

        @Override
        public long getRowCount() {
            return count;
        }

        @Override
        public void limitsWereApplied() {}
    }
}
