package org.flotilladb.driver.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import org.flotilladb.engine.factory.IndexInfo;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.result.ResultInterface;
import org.h2.result.SimpleResult;

/**
 * Leaves the tables of the schema FLOTILLA out of the metadata, unless a call names that schema. A tool that asks for the columns of JOBS in
 * any schema would mix them with those of the application's table. The hidden columns of indexes are left out, too. Stateless.
 */
final class SystemTableFilter {
    private static final String SCHEMA = "FLOTILLA";

    /** Their second argument, and the second column of their result, is the schema. */
    private static final Set<String> METHODS =
            Set.of("getTables", "getColumns", "getPseudoColumns", "getTablePrivileges", "getColumnPrivileges");

    private SystemTableFilter() {}

    static Object call(Connection h2, Method method, Object[] arguments) throws SQLException {
        Object answer = ReflectiveProxy.invoke(h2.getMetaData(), method, arguments);
        if (!METHODS.contains(method.getName()) || SCHEMA.equalsIgnoreCase((String) arguments[1])) {
            return answer;
        }
        try (JdbcResultSet all = (JdbcResultSet) answer) {
            ResultInterface rows = all.getResult();
            SimpleResult kept = new SimpleResult();
            for (int i = 0; i < rows.getVisibleColumnCount(); i++) {
                kept.addColumn(rows.getAlias(i), rows.getColumnName(i), rows.getColumnType(i));
            }
            while (rows.next()) {
                if (!SCHEMA.equalsIgnoreCase(rows.currentRow()[1].getString())
                        && !(method.getName().contains("Column")
                                && IndexInfo.isHiddenColumn(rows.currentRow()[3].getString()))) {
                    kept.addRow(rows.currentRow());
                }
            }
            return new JdbcResultSet(h2.unwrap(JdbcConnection.class), null, null, kept, 0, true, false, false);
        }
    }
}
