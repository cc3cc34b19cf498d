package org.flotilladb.engine.internal.h2;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.h2.engine.SessionLocal;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** The variables of a session and its last values of sequences, which a rollback does not restore. Used by the thread of the session. */
public final class SessionValues {
    private final SessionLocal session;
    private final Map<String, Value> variables = new HashMap<>();
    private final Map<?, ?> ofSequences;
    private final Value lastIdentity;

    public SessionValues(SessionLocal session) {
        this.session = session;
        for (String name : session.getVariableNames()) {
            variables.put(name, session.getVariable(name));
        }
        Map<?, ?> current = (Map<?, ?>) H2Fields.CURRENT_SEQUENCE_VALUES.get(session);
        this.ofSequences = current == null ? null : new WeakHashMap<>(current);
        this.lastIdentity = session.getLastIdentity();
    }

    /** Can be called once. */
    public void restore() {
        Set<String> names = new HashSet<>(List.of(session.getVariableNames()));
        names.addAll(variables.keySet());
        for (String name : names) {
            Value before = variables.getOrDefault(name, ValueNull.INSTANCE);
            if (session.getVariable(name) != before) {
                session.setVariable(name, before);
            }
        }
        H2Fields.CURRENT_SEQUENCE_VALUES.set(session, ofSequences);
        restoreIdentity();
    }

    public void restoreIdentity() {
        session.setLastIdentity(lastIdentity);
    }
}
