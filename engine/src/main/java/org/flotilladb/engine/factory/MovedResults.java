package org.flotilladb.engine.factory;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;

/** Keeps results updatable when their session has left its mirror only because a DDL statement has failed there. Stateless. */
public final class MovedResults {
    private MovedResults() {}

    /** Lets a result write through the present connection of its session. Returns false unless that has the same catalog. */
    public static boolean follow(ResultSet result, Connection madeOn, Connection present) throws SQLException {
        boolean follows = madeOn instanceof JdbcConnection former
                && !former.isClosed()
                && former.getSession() instanceof SessionLocal session
                && version(session) == version(H2Sessions.of(present));
        if (follows && !result.isClosed()) {
            H2Sessions.moveResult((JdbcResultSet) result, (JdbcConnection) present);
        }
        return follows;
    }

    private static long version(SessionLocal session) {
        return CatalogMirror.of(session).state(session).catalogVersion().number();
    }
}
