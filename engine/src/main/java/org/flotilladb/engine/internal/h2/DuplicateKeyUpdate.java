package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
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
 * Runs the clause ON DUPLICATE KEY UPDATE. H2 would search the row by the expressions in the statement, and so update other rows, or none.
 */
final class DuplicateKeyUpdate extends Upsert {
    private final Map<?, ?> assignments;

    private DuplicateKeyUpdate(RunningCommand running, Insert insert) {
        super(running, insert);
        assignments = (Map<?, ?>) H2Fields.INSERT_UPDATES.get(insert);
        if (assignments != null) {
            // The answer depends on the assignments, and the statement keeps it.
            running.runsCode();
            H2Fields.INSERT_UPDATES.set(insert, null);
        }
    }

    /** Returns null unless the next row of the table comes from an INSERT with this clause. */
    static DuplicateKeyUpdate of(RunningCommand running, Table table) {
        for (DataChangeStatement change : running.changes().reversed()) {
            // H2 gives an INSERT within a query a receiver for its rows while it runs.
            if (change instanceof Insert insert
                    && insert.getTable().equals(table)
                    && (insert.equals(running.statement()) || H2Fields.INSERT_RECEIVER.get(insert) != null)) {
                DuplicateKeyUpdate clause =
                        RunningCommand.once(running.session(), insert, () -> new DuplicateKeyUpdate(running, insert));
                return clause.assignments == null || H2Fields.INSERTS_DIRECTLY.isSet(insert) ? null : clause;
            }
        }
        return null;
    }

    @Override
    public void addOrUpdate(Row row, Runnable add) {
        long number = row.getKey();
        for (int attempt = 1; duplicateOf(row, add) instanceof DbException duplicate; attempt++) {
            if (attempt == MAX_ATTEMPTS) {
                throw duplicate;
            } else if (update((Index) duplicate.getSource(), row.getKey(), row.getValueList())) {
                throw skipped(duplicate, 0);
            }
            row.setKey(number);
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
        super.close();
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
