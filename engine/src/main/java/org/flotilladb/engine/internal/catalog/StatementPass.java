package org.flotilladb.engine.internal.catalog;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;

/** How the current statement of a session has passed the gate of its mirror. Used by the thread of the session. */
public final class StatementPass {
    private final MirrorVersion catalogVersion;
    /** Null between statements. */
    private DdlGate.Pass pass;

    private DdlStatement ddl;
    /** The version of the catalog when the statement passed the gate. */
    private long passedAtVersion;

    public StatementPass(MirrorVersion catalogVersion) {
        this.catalogVersion = catalogVersion;
    }

    /**
     * Called when a statement has passed the gate, and with null when it has ended.
     *
     * @param statement null if the text of the statement shows no DDL
     */
    public void passes(DdlGate.Pass next, DdlStatement statement) {
        pass = next;
        ddl = statement;
        passedAtVersion = catalogVersion.number();
    }

    public DdlGate.Pass ofGate() {
        return pass;
    }

    /** Returns the current DDL statement, or null if the text of the statement shows none. */
    public DdlStatement ddl() {
        return ddl;
    }

    /** Returns whether the current statement changes the catalog, and no other statement runs. */
    public boolean runsExclusively() {
        return pass != null && pass.defines();
    }

    /**
     * Called before the current statement changes the catalog. Waits until no other statement runs. Throws if another
     * session has changed the catalog meanwhile.
     */
    public void defines(SessionLocal session) {
        if (pass == null || pass.defines()) {
            return;
        }
        boolean wasSpoiled = catalogVersion.isSpoiled();
        pass.becomeDefinition(session.getLockTimeout());
        if (catalogVersion.number() != passedAtVersion || catalogVersion.isSpoiled() != wasSpoiled) {
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA,
                    "another session of this process has changed the catalog since this statement began");
        }
    }
}
