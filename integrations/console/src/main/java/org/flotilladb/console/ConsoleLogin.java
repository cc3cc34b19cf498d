package org.flotilladb.console;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A user in a database, with one connection for the views and one for the editor of each browser tab. Safe for use by many threads. */
final class ConsoleLogin implements AutoCloseable {
    static final int MAX_EDITORS = 8;
    static final long IDLE_EDITOR_NS = TimeUnit.MINUTES.toNanos(10);
    private static final int MAX_TAB_CHARS = 64;

    final String key = RequestGuard.newSecret();
    final String database;
    final boolean isShared;
    volatile long usedNs = System.nanoTime();

    private final LoginConnector source;
    private final MonitorConnection monitor;
    private final OtherDatabases others;
    private final Map<String, EditorConnection> editors = new ConcurrentHashMap<>();
    private boolean closed;

    /** @param connectors by the name of a database; an empty name means that of the console's URL */
    ConsoleLogin(String database, boolean isShared, Function<String, LoginConnector> connectors) throws SQLException {
        this.database = database;
        this.isShared = isShared;
        this.source = connectors.apply(database);
        this.others = new OtherDatabases(connectors);
        monitor = new MonitorConnection(source);
    }

    Map<String, Object> describe() {
        return Map.of(
                "key",
                key,
                "database",
                monitor.database,
                "user",
                monitor.user,
                "schema",
                monitor.schema,
                "isShared",
                isShared);
    }

    MonitorConnection monitor() {
        return monitor;
    }

    /** @param name empty for the database of this login */
    MonitorConnection monitor(String name) throws SQLException {
        return name.isEmpty() ? monitor : others.monitor(name);
    }

    synchronized EditorConnection editor(String tab) {
        if (closed || tab.length() > MAX_TAB_CHARS) {
            throw new RefusedRequest(401, "The login has ended: log in again.");
        }
        if (editors.size() >= MAX_EDITORS && !editors.containsKey(tab)) {
            throw new RefusedRequest(429, MAX_EDITORS + " tabs already use the editor: close one of them.");
        }
        return editors.computeIfAbsent(tab, each -> new EditorConnection(source));
    }

    boolean hasSession(String tab, String session) {
        EditorConnection editor = editors.get(tab);
        return editor != null && editor.hasSession(session);
    }

    void cancelEditor(String tab) {
        EditorConnection editor = editors.get(tab);
        if (editor != null) {
            editor.cancel();
        }
    }

    void closeEditor(String tab) {
        EditorConnection editor = editors.remove(tab);
        if (editor != null) {
            editor.close();
        }
    }

    /** Returns whether editors remain. */
    boolean closeIdleEditors(long nowNs) {
        editors.forEach((tab, editor) -> {
            if (editor.idleNs(nowNs) > IDLE_EDITOR_NS) {
                closeEditor(tab);
            }
        });
        return !editors.isEmpty();
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        editors.keySet().forEach(this::closeEditor);
        monitor.close();
        others.close();
    }
}
