package org.flotilladb.engine.internal.admin;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;

/** The SQL function that cancels a job. Only for administrators. */
public final class JobFunctions {

    private JobFunctions() {}

    /** {@code CALL FLOTILLA_CANCEL_JOB(id)}. The cancellation is not a part of the transaction. */
    public static String cancel(Connection connection, long id) throws SQLException {
        SessionLocal session =
                (SessionLocal) connection.unwrap(JdbcConnection.class).getSession();
        try {
            session.getUser().checkAdmin();
            CatalogMirror.of(session).jobs().cancel(id);
            return "Job " + id + " is cancelled. FLOTILLA.JOBS shows when it has ended.";
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }
}
