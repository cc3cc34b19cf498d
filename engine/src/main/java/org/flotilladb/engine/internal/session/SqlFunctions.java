package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.engine.internal.definition.UnloadedTable;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Table;
import org.h2.tools.SimpleResultSet;
import org.h2.util.StringUtils;

/** What the SQL functions of the schema FLOTILLA share: rights, arguments and results. Stateless. */
public final class SqlFunctions {
    private static final String COLUMN_LIST_URL = "jdbc:columnlist:connection";

    private SqlFunctions() {}

    /** The work of a function that is only for administrators. */
    public interface AdminWork<T> {
        T run(SessionLocal session) throws SQLException;
    }

    /** Checks that the user is an administrator, runs the work, and converts its errors. */
    public static <T> T asAdmin(Connection connection, AdminWork<T> work) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        try {
            BatchThread.checkAdmin(session);
            return work.run(session);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** Returns whether H2 calls a function only to find out its columns. */
    public static boolean wantsColumnsOnly(Connection connection) throws SQLException {
        return COLUMN_LIST_URL.equals(connection.getMetaData().getURL());
    }

    /** Returns an empty result for a function. Its columns are added with names in upper case. */
    public static SimpleResultSet newResult(Connection connection) throws SQLException {
        Database database = H2Sessions.of(connection).getDatabase();
        return new SimpleResultSet() {
            @Override
            public void addColumn(String name, int sqlType, int precision, int scale) {
                super.addColumn(database.sysIdentifier(name), sqlType, precision, scale);
            }
        };
    }

    /**
     * Finds {@code TABLE} in the schema of the session, or {@code SCHEMA.TABLE}. Also finds names in another case, like
     * names without quotes in SQL.
     */
    public static KeySpaceTable table(Connection connection, String name) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        String given = name == null ? "" : name;
        Table table = find(session, session.getCurrentSchemaName(), given);
        // The name of a schema may have dots, too.
        for (int dot = given.indexOf('.', 1); table == null && dot > 0; dot = given.indexOf('.', dot + 1)) {
            table = find(session, given.substring(0, dot), given.substring(dot + 1));
        }
        if (table instanceof KeySpaceTable found) {
            return found;
        }
        if (table instanceof UnloadedTable standIn) {
            throw standIn.unloaded().error().getSQLException();
        }
        throw DbException.get(ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1, given).getSQLException();
    }

    private static Table find(SessionLocal session, String schemaName, String name) {
        Database database = session.getDatabase();
        Schema schema = database.findSchema(schemaName);
        schema = schema != null ? schema : database.findSchema(unquoted(database, schemaName));
        if (schema == null) {
            return null;
        }
        Table table = schema.findTableOrView(session, name);
        return table != null ? table : schema.findTableOrView(session, unquoted(database, name));
    }

    /** Converts a name as H2 does for a name without quotes. */
    private static String unquoted(Database database, String name) {
        if (database.getSettings().databaseToUpper) {
            return StringUtils.toUpperEnglish(name);
        }
        return database.getSettings().databaseToLower ? StringUtils.toLowerEnglish(name) : name;
    }
}
