package org.flotilladb.engine.factory;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import org.flotilladb.engine.internal.h2.ConstraintIndexes;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.index.Index;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.result.ResultInterface;
import org.h2.result.SimpleResult;
import org.h2.table.Column;
import org.h2.util.HasSQL;
import org.h2.value.Value;
import org.h2.value.ValueVarchar;

/** Lists indexes in {@code getIndexInfo} under the names of their {@linkplain ConstraintIndexes unique constraints}, and with the expressions and conditions of their {@linkplain HiddenColumn hidden columns}. Stateless. */
public final class IndexInfo {
    private static final int SCHEMA = 1;
    private static final int TABLE = 2;
    private static final int NON_UNIQUE = 3;
    private static final int NAME = 5;
    private static final int TYPE = 6;
    private static final int POSITION = 7;
    private static final int COLUMN = 8;
    private static final int CONDITION = 12;

    /** The order that JDBC prescribes. */
    private static final Comparator<Value[]> ORDER = Comparator.<Value[], Boolean>comparing(
                    row -> row[NON_UNIQUE].getBoolean())
            .thenComparingInt(row -> row[TYPE].getInt())
            .thenComparing(row -> row[NAME].getString())
            .thenComparingInt(row -> row[POSITION].getInt());

    private IndexInfo() {}

    /**
     * Whether this thread's call of a method of the metadata gets these names. Liquibase keeps H2's: its change sets for H2 take a
     * constraint for no index, and one with the precondition indexExists would fail to drop it. Its arguments equal those of Hibernate,
     * so only the call stack tells them apart.
     */
    public static boolean namesConstraints(String method) {
        return method.equals("getIndexInfo")
                && StackWalker.getInstance()
                        .walk(frames ->
                                frames.noneMatch(frame -> frame.getClassName().startsWith("liquibase.snapshot.")));
    }

    public static boolean isHiddenColumn(String name) {
        return HiddenColumn.isName(name);
    }

    /** Takes H2's answer, and closes it. The answer of a session at a node is returned as it is, because the node has done this. */
    public static ResultSet asWritten(Connection h2, ResultSet answer, boolean namesConstraints) throws SQLException {
        JdbcConnection connection = h2.unwrap(JdbcConnection.class);
        if (!(connection.getSession() instanceof SessionLocal session)) {
            return answer;
        }
        try (answer) {
            ResultInterface rows = ((JdbcResultSet) answer).getResult();
            SimpleResult named = new SimpleResult();
            for (int i = 0; i < rows.getVisibleColumnCount(); i++) {
                named.addColumn(rows.getAlias(i), rows.getColumnName(i), rows.getColumnType(i));
            }
            while (rows.next()) {
                Value[] row = rows.currentRow();
                Index index = session.getDatabase()
                        .getSchema(row[SCHEMA].getString())
                        .findTableOrView(session, row[TABLE].getString())
                        .getIndex(row[NAME].getString());
                if (namesConstraints && HiddenColumn.conditionOf(index) instanceof Expression condition) {
                    row[CONDITION] = ValueVarchar.get(HiddenColumn.shown(condition));
                }
                if (index.getTable().findColumn(row[COLUMN].getString()) instanceof Column column
                        && HiddenColumn.of(column) instanceof HiddenColumn hidden) {
                    if (hidden.value() == null) {
                        continue;
                    }
                    row[COLUMN] = ValueVarchar.get(HiddenColumn.shown(hidden.value()));
                    // Liquibase takes this column for the expression of a key.
                    row[CONDITION] = namesConstraints
                            ? row[CONDITION]
                            : ValueVarchar.get(hidden.value().getSQL(HasSQL.DEFAULT_SQL_FLAGS));
                }
                for (String name : namesConstraints ? ConstraintIndexes.names(index) : List.of(index.getName())) {
                    Value[] copy = row.clone();
                    copy[NAME] = ValueVarchar.get(name);
                    named.addRow(copy);
                }
            }
            named.sortRows(ORDER);
            return new JdbcResultSet(connection, null, null, named, 0, true, false, false);
        }
    }
}
