package org.flotilladb.engine.internal.feature.admin;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.definition.UnloadedTable;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.session.AdminNames;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpace.KeyRange;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Table;
import org.h2.tools.SimpleResultSet;
import org.h2.util.StringUtils;
import org.h2.value.Value;

/** SQL functions that every database has: splitting tables, and the state of Regions and nodes. */
public final class FlotillaFunctions {
    private static final String COLUMN_LIST_URL = "jdbc:columnlist:connection";

    private FlotillaFunctions() {}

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

    /**
     * {@code CALL FLOTILLA_SPLIT('TABLE', key, ...)}: splits a table before each of these primary keys. A key with
     * several columns is a {@code ROW}. If the primary key is one whole number, the rows are split, otherwise the index
     * of the primary key. Only for administrators. The change is not a part of the transaction.
     */
    public static void split(Connection connection, String tableName, Value... keys) throws SQLException {
        asAdmin(connection, session -> {
            KeySpaceTable table = table(connection, tableName);
            if (keys.length == 0) {
                throw SqlErrorConverter.invalid("FLOTILLA_SPLIT needs at least one primary key after the table name.");
            }
            List<byte[]> splitKeys = new ArrayList<>();
            for (Value key : keys) {
                splitKeys.add(SplitKeys.of(session, table, key));
            }
            splitKeys.forEach(table.mirror().keySpace()::split);
            return null;
        });
    }

    /**
     * {@code SELECT * FROM FLOTILLA_REGIONS('TABLE')}: returns the Regions of a table's rows and indexes, in key order.
     */
    public static ResultSet regions(Connection connection, String tableName) throws SQLException {
        SimpleResultSet result = AdminNames.newResult(connection);
        result.addColumn("REGION_ID", Types.BIGINT, 19, 0);
        result.addColumn("START_KEY", Types.VARCHAR, 1000, 0);
        result.addColumn("END_KEY", Types.VARCHAR, 1000, 0);
        result.addColumn("LEADER_STORE", Types.VARCHAR, 20, 0);
        result.addColumn("LEADER", Types.VARCHAR, 200, 0);
        result.addColumn("PEERS", Types.VARCHAR, 1000, 0);
        if (wantsColumnsOnly(connection)) {
            return result;
        }
        KeySpaceTable table = table(connection, tableName);
        try {
            // The bounds of Regions are values of the table.
            H2Sessions.of(connection).getUser().checkTableRight(table, Right.SELECT);
        } catch (DbException e) {
            throw e.getSQLException();
        }
        byte[] prefix = CatalogKeys.tablePrefix(table.mirror().databaseId(), table.physicalId());
        try {
            for (KeyRange range : table.mirror().keySpace().ranges(prefix, KeyBytes.after(prefix))) {
                result.addRow(
                        range.regionId(),
                        HexFormat.of().formatHex(range.start()),
                        HexFormat.of().formatHex(range.end()),
                        Long.toHexString(range.leaderStoreId()),
                        range.leader(),
                        range.peers());
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
        return result;
    }

    /** {@code SELECT FLOTILLA_READY()}: whether a node may end now. */
    public static boolean ready(Connection connection) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        try {
            return ReadinessCheck.missing(CatalogMirror.of(session).keySpace().clusterAdmin()) == null;
        } catch (KeySpaceException e) {
            return false;
        }
    }

    /** {@code SELECT * FROM FLOTILLA_STATUS()}: returns the counters of all nodes that respond. */
    public static ResultSet status(Connection connection) throws SQLException {
        SimpleResultSet result = AdminNames.newResult(connection);
        result.addColumn("NODE", Types.VARCHAR, 200, 0);
        result.addColumn("NAME", Types.VARCHAR, 100, 0);
        result.addColumn("STATUS_VALUE", Types.VARCHAR, 200, 0);
        if (wantsColumnsOnly(connection)) {
            return result;
        }
        SessionLocal session = H2Sessions.of(connection);
        try {
            for (NodeCounter counter : CatalogMirror.of(session).keySpace().status()) {
                result.addRow(counter.node(), counter.name(), counter.value());
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
        return result;
    }

    /**
     * Finds {@code TABLE} in the schema of the session, or {@code SCHEMA.TABLE}. Also finds names in another case, like
     * names without quotes in SQL.
     */
    public static KeySpaceTable table(Connection connection, String name) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        String given = name == null ? "" : name;
        Table table = find(session, session.getCurrentSchemaName(), given);
        int dot = given.indexOf('.');
        if (table == null && dot > 0) {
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
