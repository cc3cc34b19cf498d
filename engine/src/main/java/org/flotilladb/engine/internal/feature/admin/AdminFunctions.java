package org.flotilladb.engine.internal.feature.admin;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Arrays;
import java.util.HexFormat;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionCheck;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionRange;
import org.flotilladb.engine.keyspace.ClusterAdmin.WantedState;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.tools.SimpleResultSet;

/**
 * SQL functions for administrators of the cluster. They are not a part of the transaction. Functions that start an
 * operator return its number, which {@code FLOTILLA.OPERATORS} shows, or null if nothing has to be done. A Store is
 * identified by its {@code STORE_ID} or {@code ADDRESS} in {@code FLOTILLA.STORES}.
 */
public final class AdminFunctions {
    private static final HexFormat HEX = HexFormat.of();

    private AdminFunctions() {}

    /** The task of one function that needs only the cluster. */
    private interface ClusterCommand<T> {
        T run(ClusterAdmin cluster) throws SQLException;
    }

    private static <T> T onCluster(Connection connection, ClusterCommand<T> command) throws SQLException {
        return SqlFunctions.asAdmin(
                connection,
                session -> command.run(CatalogMirror.of(session).keySpace().clusterAdmin()));
    }

    private static Long operator(long id) {
        return id == 0 ? null : id;
    }

    /** {@code CALL FLOTILLA_DROP_DATABASE(name)}: drops a database with all its data and users. */
    public static void dropDatabase(Connection connection, String name) throws SQLException {
        SqlFunctions.asAdmin(connection, session -> {
            KeySpace keySpace = CatalogMirror.of(session).keySpace();
            String own = CatalogMirror.of(session).owner().name();
            if (DatabaseDirectory.MAIN.equals(name)) {
                throw SqlErrorConverter.invalid("The database main cannot be dropped, because its users administer the"
                        + " cluster: run DROP ALL OBJECTS there.");
            }
            if (!own.equals(DatabaseDirectory.MAIN) && !own.equals(name)) {
                throw SqlErrorConverter.invalid("A connection to the database " + own
                        + " cannot drop another one: connect to the database main.");
            }
            if (name == null || !new DatabaseDirectory(keySpace).drop(name)) {
                throw SqlErrorConverter.invalid("There is no database " + name + ": FLOTILLA.DATABASES lists them.");
            }
            return null;
        });
    }

    /**
     * {@code CALL FLOTILLA_SPLIT_REGION(region, key)}: splits a Region before a key, which is given in hexadecimal
     * digits.
     */
    public static void splitRegion(Connection connection, long regionId, String hexKey) throws SQLException {
        SqlFunctions.asAdmin(connection, session -> {
            KeySpace keySpace = CatalogMirror.of(session).keySpace();
            byte[] key = key(hexKey);
            RegionRange region = keySpace.clusterAdmin().region(regionId);
            if (region == null) {
                throw SqlErrorConverter.invalid(
                        "There is no Region " + regionId + ": name one by its REGION_ID in FLOTILLA.REGIONS.");
            }
            boolean inside = Arrays.compareUnsigned(region.start(), key) < 0
                    && (region.end().length == 0 || Arrays.compareUnsigned(key, region.end()) < 0);
            if (!inside) {
                throw SqlErrorConverter.invalid("The key " + HEX.formatHex(key) + " is not inside Region " + regionId
                        + ", which has the keys above '" + HEX.formatHex(region.start()) + "'"
                        + (region.end().length == 0 ? "" : " and below '" + HEX.formatHex(region.end()) + "'")
                        + ": find the Region of the key in FLOTILLA.REGIONS.");
            }
            keySpace.split(key);
            return null;
        });
    }

    private static byte[] key(String hex) throws SQLException {
        try {
            byte[] key = HEX.parseHex(hex == null ? "" : hex.strip());
            if (key.length > 0) {
                return key;
            }
        } catch (IllegalArgumentException e) {
            // The error follows.
        }
        throw SqlErrorConverter.invalid(
                "'" + hex + "' is not a valid key: use hexadecimal digits, like START_KEY in FLOTILLA.REGIONS.");
    }

    /** {@code CALL FLOTILLA_TRANSFER_LEADER(region, store)}: makes the peer on this Store the leader of the Region. */
    public static Long transferLeader(Connection connection, long regionId, String store) throws SQLException {
        return onCluster(
                connection, cluster -> operator(cluster.transferLeader(regionId, StoreNames.find(cluster, store))));
    }

    /**
     * {@code CALL FLOTILLA_MOVE_PEER(region, from, to)}: replaces the peer of a Region on one Store by a peer on
     * another.
     */
    public static Long movePeer(Connection connection, long regionId, String from, String to) throws SQLException {
        return onCluster(
                connection,
                cluster -> operator(
                        cluster.movePeer(regionId, StoreNames.find(cluster, from), StoreNames.find(cluster, to))));
    }

    /** {@code CALL FLOTILLA_MERGE(region, target)}: merges a Region into an adjacent one. */
    public static Long merge(Connection connection, long regionId, long targetRegionId) throws SQLException {
        return onCluster(connection, cluster -> operator(cluster.merge(regionId, targetRegionId)));
    }

    /**
     * {@code CALL FLOTILLA_CHECK_REGION(region)}: returns one row that shows whether the replicas of the Region are
     * equal.
     */
    public static ResultSet checkRegion(Connection connection, long regionId) throws SQLException {
        SimpleResultSet result = SqlFunctions.newResult(connection);
        result.addColumn("REGION_ID", Types.BIGINT, 19, 0);
        result.addColumn("VERDICT", Types.VARCHAR, 20, 0);
        result.addColumn("REPLICAS", Types.INTEGER, 10, 0);
        result.addColumn("CORRUPT_STORES", Types.VARCHAR, 1000, 0);
        result.addColumn("SILENT_STORES", Types.VARCHAR, 1000, 0);
        result.addColumn("MESSAGE", Types.VARCHAR, 10_000, 0);
        if (!SqlFunctions.wantsColumnsOnly(connection)) {
            RegionCheck check = onCluster(connection, cluster -> cluster.check(regionId));
            result.addRow(
                    regionId,
                    check.verdict().name(),
                    check.replicas(),
                    StoreNames.list(check.corruptStores()),
                    StoreNames.list(check.silentStores()),
                    check.message());
        }
        return result;
    }

    /**
     * {@code CALL FLOTILLA_CANCEL_OPERATOR(operator)}: cancels an operator. Its completed steps remain. Returns false
     * if it does not run.
     */
    public static boolean cancelOperator(Connection connection, long operatorId) throws SQLException {
        return onCluster(connection, cluster -> cluster.cancelOperator(operatorId));
    }

    /** {@code CALL FLOTILLA_COMPACT()}: returns the disk space of deleted rows without waiting for the retention time. */
    public static String compact(Connection connection) throws SQLException {
        return SqlFunctions.asAdmin(connection, session -> {
            CatalogMirror.of(session).owner().past().closeIdle();
            return CatalogMirror.of(session).keySpace().clusterAdmin().compact();
        });
    }

    /**
     * {@code CALL FLOTILLA_DRAIN(store)}: moves all leaders and peers to other Stores, so that this one can be stopped
     * permanently.
     */
    public static String drain(Connection connection, String store) throws SQLException {
        return state(connection, store, WantedState.DRAINING);
    }

    /** {@code CALL FLOTILLA_UNDRAIN(store)}: lets the Store receive peers and leaders again. */
    public static String undrain(Connection connection, String store) throws SQLException {
        return state(connection, store, WantedState.UP);
    }

    /** {@code CALL FLOTILLA_PREPARE_RESTART(store)}: moves all leaders to other Stores until this one has restarted. */
    public static String prepareRestart(Connection connection, String store) throws SQLException {
        return state(connection, store, WantedState.WITHOUT_LEADERS);
    }

    /**
     * {@code CALL FLOTILLA_STORE_GONE(store)}: declares the Store permanently lost, so that its peers are replaced
     * immediately.
     */
    public static String storeGone(Connection connection, String store) throws SQLException {
        return state(connection, store, WantedState.GONE);
    }

    /** @return the number of the Store */
    private static String state(Connection connection, String store, WantedState wanted) throws SQLException {
        return onCluster(connection, cluster -> {
            long id = StoreNames.find(cluster, store);
            cluster.setStoreState(id, wanted);
            return StoreNames.text(id);
        });
    }

    /** {@code CALL FLOTILLA_SET_PLACEMENT(name, value)}: changes a setting that {@code FLOTILLA.PLACEMENT} shows. */
    public static void setPlacement(Connection connection, String name, String value) throws SQLException {
        onCluster(connection, cluster -> {
            cluster.set(name == null ? "" : name, value == null ? "" : value);
            return null;
        });
    }
}
