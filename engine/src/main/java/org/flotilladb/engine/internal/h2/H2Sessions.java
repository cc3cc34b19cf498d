package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.jdbc.JdbcSavepoint;
import org.h2.mvstore.db.MVTable;
import org.h2.schema.Sequence;
import org.h2.store.LobStorageInterface;
import org.h2.table.Table;
import org.h2.util.DateTimeUtils;
import org.h2.value.Value;

/** The private state of H2's sessions, databases and sequences. Stateless. */
public final class H2Sessions {
    private static final VarHandle LOCKED_TABLES = H2Fields.LOCKED_TABLES.handle(SessionLocal.class);

    private H2Sessions() {}

    /** The session of a connection of H2, such as the one that a SQL function receives. */
    public static SessionLocal of(Connection h2) throws SQLException {
        return (SessionLocal) h2.unwrap(JdbcConnection.class).getSession();
    }

    /** May be null. */
    @SuppressWarnings("unchecked")
    public static Map<Sequence, Value> currentSequenceValues(SessionLocal session) {
        return (Map<Sequence, Value>) H2Fields.CURRENT_SEQUENCE_VALUES.get(session);
    }

    public static void setCurrentSequenceValues(SessionLocal session, WeakHashMap<Sequence, Value> value) {
        H2Fields.CURRENT_SEQUENCE_VALUES.set(session, value);
    }

    /** Whether BEGIN has switched autocommit off until the end of the transaction. */
    public static boolean endsWithTransaction(SessionLocal session) {
        return H2Fields.ENDS_WITH_TRANSACTION.isSet(session);
    }

    public static void setEndsWithTransaction(SessionLocal session, boolean value) {
        H2Fields.ENDS_WITH_TRANSACTION.set(session, value);
    }

    /** Whether the open transaction has changed or locked a temporary table, whose rows only this database of H2 has. */
    public static boolean hasWrittenTemporaryTable(SessionLocal session) {
        for (Object table : (List<?>) LOCKED_TABLES.get(session)) {
            if (table instanceof MVTable) {
                return true;
            }
        }
        return false;
    }

    /** The names of the savepoints, from the last to the first. */
    static List<String> savepointsFromLast(SessionLocal session) {
        Map<?, ?> savepoints = (Map<?, ?>) H2Fields.SAVEPOINTS.get(session);
        return savepoints == null
                ? List.of()
                : savepoints.keySet().stream()
                        .map(String.class::cast)
                        .sorted(Comparator.comparingLong(
                                name -> -(Long) H2Fields.SAVEPOINT_POSITION.get(savepoints.get(name))))
                        .toList();
    }

    /** Lets a connection that continues a transaction keep its CURRENT_TIMESTAMP, and give new savepoints other numbers. */
    public static void continueTransaction(JdbcConnection from, JdbcConnection to) {
        H2Fields.TRANSACTION_TIME.set(to.getSession(), H2Fields.TRANSACTION_TIME.get(from.getSession()));
        H2Fields.NEXT_SAVEPOINT.set(to, H2Fields.NEXT_SAVEPOINT.get(from));
    }

    /** Sets CURRENT_TIMESTAMP until the end of the next command or transaction. */
    public static void setTime(SessionLocal session, Instant time) {
        H2Fields.TRANSACTION_TIME.set(session, DateTimeUtils.currentTimestamp(session.currentTimeZone(), time));
    }

    /** Lets RAND() continue the numbers of its seed. */
    public static void shareRandom(SessionLocal from, SessionLocal to) {
        H2Fields.RANDOM.set(to, H2Fields.RANDOM.get(from));
    }

    /** Lets an updatable result write its rows through another connection. */
    public static void moveResult(JdbcResultSet result, JdbcConnection connection) {
        H2Fields.RESULT_CONNECTION.set(result, connection);
    }

    /** A savepoint of JDBC runs on the connection that has set it, whose transaction may have moved to another one. */
    public static void rollback(JdbcConnection connection, Savepoint savepoint) throws SQLException {
        if (savepoint instanceof JdbcSavepoint && H2Fields.SAVEPOINT_CONNECTION.get(savepoint) != null) {
            H2Fields.SAVEPOINT_CONNECTION.set(savepoint, connection);
        }
        connection.rollback(savepoint);
    }

    /** H2 finds a table there to run its triggers and free its LOBs after a rollback. */
    @SuppressWarnings("unchecked")
    public static void addToStore(MVTable table) {
        ((Map<String, MVTable>) H2Fields.STORED_TABLES.get(table.getDatabase().getStore()))
                .put(table.getMapName(), table);
    }

    public static Table catalogTable(Database database) {
        return (Table) H2Fields.CATALOG_TABLE.get(database);
    }

    public static void setLobStorage(Database database, LobStorageInterface value) {
        H2Fields.LOB_STORAGE.set(database, value);
    }

    /** Sets the value at which H2 reserves the next block. */
    public static void setMargin(Sequence sequence, long value) {
        H2Fields.SEQUENCE_MARGIN.set(sequence, value);
    }
}
