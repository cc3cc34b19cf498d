package org.flotilladb.engine.internal.session;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** What a session knows about the texts of its last statements. Used by the thread of the session. */
final class RecentStatements<T> {
    private static final int MAX_TEXTS = 256;
    /** Longer texts have literals and are rarely repeated. */
    private static final int MAX_CHARS = 8192;

    private final Function<String, T> analyze;
    private final Map<String, T> recent = new LinkedHashMap<>(16, 0.75f, true);
    private String lastSql;
    private T last;

    RecentStatements(Function<String, T> analyze) {
        this.analyze = analyze;
    }

    /** Compares by identity first: prepared statements pass the same object each time. */
    @SuppressWarnings("StringEquality")
    T get(String sql) {
        if (sql != lastSql || last == null) {
            last = sql != null && sql.length() > MAX_CHARS ? analyze.apply(sql) : recent.computeIfAbsent(sql, analyze);
            lastSql = sql;
            if (recent.size() > MAX_TEXTS) {
                recent.remove(recent.keySet().iterator().next());
            }
        }
        return last;
    }
}
