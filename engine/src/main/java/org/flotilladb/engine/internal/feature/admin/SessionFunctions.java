package org.flotilladb.engine.internal.feature.admin;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.internal.activity.ActivityQuestion.Topic;
import org.flotilladb.engine.internal.activity.InstanceReport;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.h2.engine.SessionLocal;

/** The SQL functions that end a statement or a session in any instance. Users reach their own sessions, administrators all. */
public final class SessionFunctions {
    private SessionFunctions() {}

    /** {@code CALL FLOTILLA_CANCEL(session)}. Returns whether the session was found. */
    public static boolean cancel(Connection connection, long sessionId) throws SQLException {
        return command(connection, Topic.CANCEL, sessionId);
    }

    /** {@code CALL FLOTILLA_TERMINATE(session)}. Returns whether the session was found. */
    public static boolean terminate(Connection connection, long sessionId) throws SQLException {
        return command(connection, Topic.TERMINATE, sessionId);
    }

    private static boolean command(Connection connection, Topic topic, long sessionId) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        if (sessionId <= 0) {
            return false;
        }
        List<InstanceReport> reports =
                ActivityRows.activity(session).ask(ActivityRows.question(session, topic, sessionId));
        if (reports.stream().anyMatch(report -> !report.sessions().isEmpty())) {
            return true;
        }
        List<String> silent = reports.stream()
                .filter(report -> report.totals() == null)
                .map(InstanceReport::name)
                .toList();
        if (!silent.isEmpty()) {
            throw new SQLException(
                    "The session " + sessionId + " was not found, but there is no answer from "
                            + String.join(" and ", silent)
                            + ": try again. The locks of a process that has stopped expire by themselves.",
                    "55000");
        }
        return false;
    }
}
