package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;

/** Puts the schema of Flotilla's functions on the search path of a session, for one statement. */
public final class FunctionPath implements AutoCloseable {
    private final SessionLocal session;
    private final String[] before;
    private final String[] extended;

    public FunctionPath(SessionLocal session) {
        this.session = session;
        before = session.getSchemaSearchPath();
        extended = before == null ? new String[1] : Arrays.copyOf(before, before.length + 1);
        extended[extended.length - 1] = schemaName(session.getDatabase());
        // H2's setter marks the session as changed, which would end all that the engine knows about its statements.
        H2Fields.SEARCH_PATH.set(session, extended);
    }

    /** Returns the name of the schema, in the case that the database uses for names without quotes. */
    public static String schemaName(Database database) {
        return database.sysIdentifier("FLOTILLA");
    }

    @Override
    public void close() {
        if (session.getSchemaSearchPath() == extended) {
            H2Fields.SEARCH_PATH.set(session, before);
        }
    }
}
