package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.internal.activity.InstanceReport.SessionLine;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.mirror.LockedKeys;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;

/** Adds the table, the key and the other session to the error of a lock timeout, a deadlock or a conflict. Stateless. */
final class ContentionAdvice {
    private ContentionAdvice() {}

    /** Returns an error with the same SQLState and code. */
    static SQLException with(SQLException e, SessionLocal session) {
        try {
            return advised(e, session);
        } catch (DbException closed) {
            return e;
        }
    }

    private static SQLException advised(SQLException e, SessionLocal session) {
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        if (cause == null || (cause.key() == null && cause.otherTs() == 0)) {
            return e;
        }
        FlotillaDatabase database = CatalogMirror.of(session).owner();
        String advice = (cause.key() == null ? "" : place(cause.key(), session))
                + (cause.otherTs() == 0
                        ? ""
                        : database.activity()
                                .owner(cause.otherTs())
                                .map(other -> other(other, session))
                                .orElse(""));
        SQLException advised = e instanceof JdbcException h2
                ? DbException.getJdbcSQLException(
                        h2.getOriginalMessage() + advice, h2.getSQL(), e.getSQLState(), e.getErrorCode(), e, null)
                : new SQLException(e.getMessage() + advice, e.getSQLState(), e.getErrorCode(), e);
        advised.setNextException(e.getNextException());
        return advised;
    }

    private static String place(byte[] key, SessionLocal session) {
        LockedKeys.KeyText text = new LockedKeys(session).describe(List.of(key)).get(0);
        return text.table() == null
                ? " The key is in: " + text.key() + "."
                : " The table is " + text.table() + (text.key() == null ? "." : ", the key is " + text.key() + ".");
    }

    private static String other(SessionLine other, SessionLocal session) {
        boolean isShown =
                session.getUser().isAdmin() || session.getUser().getName().equals(other.user());
        return " The other session is " + other.id()
                + (isShown
                        ? " (" + (other.user().isEmpty() ? "" : "user " + other.user() + ", ") + other.client() + ")."
                        : ".");
    }
}
