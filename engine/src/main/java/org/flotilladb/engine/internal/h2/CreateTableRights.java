package org.flotilladb.engine.internal.h2;

import org.h2.engine.SessionLocal;
import org.h2.engine.User;

/**
 * Lets users create and alter tables in schemas that they own. H2 requires an administrator for every table with a
 * table engine, because a table engine can run any code. All tables of Flotilla have one. A session therefore has
 * administrator rights from the beginning of CREATE TABLE until H2 has made this check. {@code FlotillaTableEngine}
 * then checks the owner of the schema, as H2 does for its own tables.
 *
 * <p>H2 first parses the statement, and the query of a temporary table, with the user's own rights. Expressions that H2
 * evaluates early, such as FILE_READ, are rejected there.
 */
public final class CreateTableRights implements AutoCloseable {
    private static final ThreadLocal<CreateTableRights> RAISED = new ThreadLocal<>();

    private final SessionLocal session;
    private final User user;

    private CreateTableRights(SessionLocal session) {
        this.session = session;
        this.user = session.getUser();
    }

    /** Raises the rights for the copy that ALTER TABLE creates next, with a separate statement. */
    public static void raiseForCopy(SessionLocal session) {
        if (!session.getUser().isAdmin()) {
            raise(session);
        }
    }

    /** Raises the rights for a CREATE TABLE that was parsed with those of the user, and names no table engine. */
    public static CreateTableRights raise(SessionLocal session) {
        CreateTableRights raised = new CreateTableRights(session);
        RAISED.set(raised);
        H2Fields.SESSION_USER.set(
                session, session.getDatabase().getSystemSession().getUser());
        return raised;
    }

    /** Restores the user's rights, after H2 has made its check or the statement has ended. */
    public static void restore() {
        CreateTableRights raised = RAISED.get();
        if (raised != null) {
            raised.close();
        }
    }

    @Override
    public void close() {
        if (RAISED.get() != null) {
            RAISED.remove();
            H2Fields.SESSION_USER.set(session, user);
        }
    }
}
