package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;

/**
 * Locks that mean what the application wants, and end with their transaction. Each is the lock of FOR UPDATE on a key that never has a
 * value, so it has the same waits, deadlocks and protection after a failure. Stateless.
 */
public final class AdvisoryLocks {
    /** The names in the schema FLOTILLA, with their methods. */
    public static final Map<String, String> METHODS =
            Map.of("PG_ADVISORY_XACT_LOCK", "lock", "PG_TRY_ADVISORY_XACT_LOCK", "tryLock", "ADVISORY_KEY", "key");

    private AdvisoryLocks() {}

    /** Returns what PostgreSQL shows for no value. */
    public static String lock(Connection connection, Long key) throws SQLException {
        return key != null && acquire(connection, false, key, true) ? "" : null;
    }

    public static String lock(Connection connection, Integer first, Integer second) throws SQLException {
        return first != null && second != null && acquire(connection, true, joined(first, second), true) ? "" : null;
    }

    public static Boolean tryLock(Connection connection, Long key) throws SQLException {
        return key == null ? null : acquire(connection, false, key, false);
    }

    public static Boolean tryLock(Connection connection, Integer first, Integer second) throws SQLException {
        return first == null || second == null ? null : acquire(connection, true, joined(first, second), false);
    }

    public static Integer key(String text) {
        return text == null ? null : text.hashCode();
    }

    private static long joined(int first, int second) {
        return ((long) first << Integer.SIZE) | Integer.toUnsignedLong(second);
    }

    private static boolean acquire(Connection connection, boolean isPair, long key, boolean waits) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        CatalogMirror mirror = CatalogMirror.of(session);
        SessionState state = mirror.state(session);
        try {
            state.transaction(session)
                    .lockForUpdate(
                            CatalogKeys.advisoryLock(mirror.databaseId(), isPair, key),
                            waits ? session.getLockTimeout() : 0);
            state.wrote(session);
            return true;
        } catch (KeySpaceException e) {
            if (!waits && e.kind() == FailureKind.LOCK_TIMEOUT) {
                return false;
            }
            throw SqlErrorConverter.convert(e);
        }
    }
}
