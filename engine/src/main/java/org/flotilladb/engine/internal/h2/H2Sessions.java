package org.flotilladb.engine.internal.h2;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.WeakHashMap;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.schema.Sequence;
import org.h2.store.LobStorageInterface;
import org.h2.table.Table;
import org.h2.value.Value;

/** The private state of H2's sessions, databases and sequences. Stateless. */
public final class H2Sessions {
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
