package org.flotilladb.engine.internal.sequence;

import java.util.Map;
import java.util.WeakHashMap;
import org.flotilladb.engine.internal.h2.H2Fields;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;
import org.h2.value.Value;

/**
 * Copies the values of CURRVAL to another mirror. H2 stores them by its sequence objects, of which each mirror has its
 * own, and has no method to set them. So this class writes a private field of H2. A test detects if the field changes.
 * Stateless.
 */
public final class CurrentValues {

    private CurrentValues() {}

    /**
     * Called when a session moves to another mirror.
     *
     * @param sequences those of the new mirror
     */
    @SuppressWarnings("unchecked")
    public static void copy(SessionLocal from, SessionLocal to, SequenceBlocks sequences) {
        Map<Sequence, Value> old = (Map<Sequence, Value>) H2Fields.CURRENT_SEQUENCE_VALUES.get(from);
        if (old == null || old.isEmpty()) {
            return;
        }
        WeakHashMap<Sequence, Value> copied = new WeakHashMap<>();
        old.forEach((sequence, value) -> {
            Sequence same = sequences.byId(sequence.getId());
            if (same != null && same.getName().equals(sequence.getName())) {
                copied.put(same, value);
            }
        });
        H2Fields.CURRENT_SEQUENCE_VALUES.set(to, copied);
    }
}
