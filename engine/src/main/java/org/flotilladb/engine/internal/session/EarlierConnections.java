package org.flotilladb.engine.internal.session;

import java.lang.ref.WeakReference;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The connections of a session to mirrors that it has left. H2 closes a result with its connection, and the application may still read it.
 * Used by the thread of the session.
 */
final class EarlierConnections {
    /** These stay open in any case, for LOBs and for the results of the metadata. */
    private static final int NEWEST = 3;

    /** Each connection keeps a mirror on the heap. */
    private static final int MAX_CONNECTIONS = 16;

    private static final int MAX_RESULTS = 16;

    private record Earlier(Runnable close, List<WeakReference<ResultSet>> results) {}

    /** The oldest first. */
    private final List<Earlier> connections = new ArrayList<>();

    /** The results of the present connection that were open during a later query. The first ones belong to the outer loops. */
    private List<WeakReference<ResultSet>> results = new ArrayList<>();

    /** Most results are closed before the next one, and cost only this field. */
    private ResultSet last;

    /** @param result of the present connection, or null */
    void note(ResultSet result) {
        if (isOpen(last)) {
            results.removeIf(each -> !isOpen(each.get()));
            if (results.size() < MAX_RESULTS) {
                results.add(new WeakReference<>(last));
            }
        }
        last = result;
    }

    /** Called when the session leaves its present connection. */
    void add(Runnable close) {
        note(null);
        connections.add(new Earlier(close, results));
        results = new ArrayList<>();
        for (int i = connections.size() - NEWEST - 1; i >= 0; i--) {
            if (connections.size() > MAX_CONNECTIONS
                    || connections.get(i).results.stream().noneMatch(each -> isOpen(each.get()))) {
                connections.remove(i).close.run();
            }
        }
    }

    private static boolean isOpen(ResultSet result) {
        try {
            return result != null && !result.isClosed();
        } catch (SQLException e) {
            return false;
        }
    }

    void close() {
        connections.forEach(each -> each.close.run());
        connections.clear();
    }
}
