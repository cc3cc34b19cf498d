package org.flotilladb.engine.internal.feature.admin;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.session.SqlFunctions;

/** The SQL function that cancels a job. Only for administrators. */
public final class JobFunctions {

    private JobFunctions() {}

    /** {@code CALL FLOTILLA_CANCEL_JOB(id)}. The cancellation is not a part of the transaction. */
    public static String cancel(Connection connection, long id) throws SQLException {
        return SqlFunctions.asAdmin(connection, session -> {
            CatalogMirror.of(session).jobs().cancel(id);
            return "Job " + id + " is cancelled. FLOTILLA.JOBS shows when it has ended.";
        });
    }
}
