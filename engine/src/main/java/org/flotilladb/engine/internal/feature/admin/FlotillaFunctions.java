package org.flotilladb.engine.internal.feature.admin;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpace.KeyRange;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.tools.SimpleResultSet;
import org.h2.value.Value;

/** SQL functions that every database has: splitting tables, and the state of Regions and nodes. */
public final class FlotillaFunctions {
    private FlotillaFunctions() {}

    /**
     * {@code CALL FLOTILLA_SPLIT('TABLE', key, ...)}: splits a table before each of these primary keys. A key with
     * several columns is a {@code ROW}. If the primary key is one whole number, the rows are split, otherwise the index
     * of the primary key. Only for administrators. The change is not a part of the transaction.
     */
    public static void split(Connection connection, String tableName, Value... keys) throws SQLException {
        SqlFunctions.asAdmin(connection, session -> {
            KeySpaceTable table = SqlFunctions.table(connection, tableName);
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
        SimpleResultSet result = SqlFunctions.newResult(connection);
        result.addColumn("REGION_ID", Types.BIGINT, 19, 0);
        result.addColumn("START_KEY", Types.VARCHAR, 1000, 0);
        result.addColumn("END_KEY", Types.VARCHAR, 1000, 0);
        result.addColumn("LEADER_STORE", Types.VARCHAR, 20, 0);
        result.addColumn("LEADER", Types.VARCHAR, 200, 0);
        result.addColumn("PEERS", Types.VARCHAR, 1000, 0);
        if (SqlFunctions.wantsColumnsOnly(connection)) {
            return result;
        }
        KeySpaceTable table = SqlFunctions.table(connection, tableName);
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
            KeySpace keySpace = CatalogMirror.of(session).keySpace();
            return !keySpace.awaitsWarmUp() && ReadinessCheck.missing(keySpace.clusterAdmin()) == null;
        } catch (KeySpaceException e) {
            return false;
        }
    }

    /** {@code SELECT * FROM FLOTILLA_STATUS()}: returns the counters of all nodes that respond. */
    public static ResultSet status(Connection connection) throws SQLException {
        SimpleResultSet result = SqlFunctions.newResult(connection);
        result.addColumn("NODE", Types.VARCHAR, 200, 0);
        result.addColumn("NAME", Types.VARCHAR, 100, 0);
        result.addColumn("STATUS_VALUE", Types.VARCHAR, 200, 0);
        if (SqlFunctions.wantsColumnsOnly(connection)) {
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
}
