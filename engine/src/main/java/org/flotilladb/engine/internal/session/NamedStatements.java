package org.flotilladb.engine.internal.session;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * The statements that a session has named with {@code PREPARE name AS ...}. H2 keeps them in its session, so they are
 * prepared again when the session moves to another mirror. Used by the session's thread.
 */
final class NamedStatements {
    private final Map<String, String> texts = new LinkedHashMap<>();

    /** Records a statement that the session has run, if it prepares or deallocates a named statement. */
    void ran(String sql, StatementDescription statement) {
        if (statement.kind() == Kind.PREPARE || statement.kind() == Kind.DEALLOCATE) {
            String name = statement.parts().get(0);
            texts.remove(name);
            if (statement.kind() == Kind.PREPARE) {
                texts.put(name, sql);
            }
        }
    }

    Collection<String> texts() {
        return texts.values();
    }

    /**
     * Prepares the statements in a new session of H2. Statements that do not fit the new catalog are removed, and
     * EXECUTE no longer finds them.
     */
    void prepareAgain(SessionLocal session) {
        texts.values().removeIf(sql -> !prepare(session, sql));
    }

    private static boolean prepare(SessionLocal session, String sql) {
        try {
            session.prepareLocal(sql).executeUpdate(null);
            return true;
        } catch (DbException e) {
            return false;
        }
    }
}
