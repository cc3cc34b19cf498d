package org.flotilladb.postgres.session;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;

/** The prepared statements and portals of a connection, by their names. The empty name is replaced silently. Used by one thread. */
final class SessionObjects {
    static final int MAX_OBJECTS = 1000;

    private record Kept<T>(T object, long sizeBytes) {}

    private final MemoryAccount memory;
    private final Map<String, Kept<StatementPlan>> statements = new HashMap<>();
    private final Map<String, Kept<ClientPortal>> portals = new HashMap<>();

    SessionObjects(MemoryAccount memory) {
        this.memory = memory;
    }

    /** @param sizeBytes of its message */
    void addStatement(String name, StatementPlan plan, long sizeBytes) throws PgException {
        if (statements.containsKey(name)) {
            throw new PgException(
                    "42P05", "prepared statement " + PgException.quote(name) + " already exists: close it first");
        }
        statements.put(name, kept(plan, sizeBytes + sizeOf(plan)));
    }

    /** @param sizeBytes of its message and values. It also pays for its plan, which it keeps when the statement is closed */
    void addPortal(String name, ClientPortal portal, long sizeBytes) throws PgException {
        if (portals.containsKey(name)) {
            throw new PgException("42P03", "portal " + PgException.quote(name) + " already exists: close it first");
        }
        portals.put(name, kept(portal, sizeBytes + sizeOf(portal.plan)));
    }

    private static long sizeOf(StatementPlan plan) {
        TypedSql sql = plan.sql();
        List<ResultColumn> columns = plan.columns();
        return (sql == null ? 0 : sql.sizeBytes()) + (columns == null ? 0 : 300L * columns.size());
    }

    private <T> Kept<T> kept(T object, long sizeBytes) throws PgException {
        if (statements.size() + portals.size() >= MAX_OBJECTS) {
            throw new PgException(
                    "54000", "the connection has " + MAX_OBJECTS + " prepared statements and portals: close some");
        }
        memory.keep(sizeBytes);
        return new Kept<>(object, sizeBytes);
    }

    StatementPlan statement(String name) throws PgException {
        Kept<StatementPlan> kept = statements.get(name);
        if (kept == null) {
            throw new PgException("26000", "prepared statement " + PgException.quote(name) + " does not exist");
        }
        return kept.object();
    }

    ClientPortal portal(String name) throws PgException {
        Kept<ClientPortal> kept = portals.get(name);
        if (kept == null) {
            throw new PgException(
                    "34000",
                    "portal " + PgException.quote(name) + " does not exist; a portal ends with its transaction");
        }
        return kept.object();
    }

    /** Unlike {@link #closeStatement}, it fails for an unknown name. */
    void deallocate(String name) throws PgException {
        statement(name);
        closeStatement(name);
    }

    void closeStatement(String name) {
        Kept<StatementPlan> kept = statements.remove(name);
        if (kept != null) {
            memory.release(kept.sizeBytes());
            kept.object().release();
        }
    }

    void closePortal(String name) {
        Kept<ClientPortal> kept = portals.remove(name);
        if (kept != null) {
            memory.release(kept.sizeBytes());
            kept.object().close();
        }
    }

    void closeStatements() {
        List.copyOf(statements.keySet()).forEach(this::closeStatement);
    }

    void closePortals() {
        List.copyOf(portals.keySet()).forEach(this::closePortal);
    }
}
