package org.flotilladb.engine.internal.sequence;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.codec.TypedValues;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Copies the values of CURRVAL to another mirror or process. H2 stores them by its sequence objects, of which each mirror has its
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
    public static void copy(SessionLocal from, SessionLocal to, SequenceBlocks sequences) {
        Map<Sequence, Value> old = H2Sessions.currentSequenceValues(from);
        if (old == null || old.isEmpty()) {
            return;
        }
        WeakHashMap<Sequence, Value> copied = new WeakHashMap<>();
        old.forEach((sequence, value) -> {
            Sequence same = sequence.isValid() ? sameIn(to.getDatabase(), sequence, sequences) : null;
            if (same != null && same.getName().equals(sequence.getName())) {
                copied.put(same, value);
            }
        });
        H2Sessions.setCurrentSequenceValues(to, copied);
    }

    /** A session may have used thousands. The search by id passes all of them, and is needed only after the schema was renamed. */
    private static Sequence sameIn(Database database, Sequence former, SequenceBlocks sequences) {
        return database.findSchema(former.getSchema().getName()) instanceof Schema schema
                        && schema.findSequence(former.getName()) instanceof Sequence named
                        && named.getId() == former.getId()
                ? named
                : sequences.byId(former.getId());
    }

    public static void write(SessionLocal from, RowWriter out) {
        Map<Sequence, Value> known = H2Sessions.currentSequenceValues(from);
        Map<Sequence, Value> values = known == null ? new HashMap<>() : new HashMap<>(known);
        values.keySet().removeIf(sequence -> !sequence.isValid());
        TypedValues.write(out, from.getLastIdentity(), null);
        out.number(values.size());
        values.forEach((sequence, value) -> {
            out.number(sequence.getId());
            out.text(sequence.getName());
            TypedValues.write(out, value, null);
        });
    }

    /** The session keeps its values of other sequences. */
    public static void read(RowReader in, SessionLocal to, SequenceBlocks sequences) {
        Value identity = TypedValues.read(in, to, null);
        to.setLastIdentity(identity == ValueNull.INSTANCE ? to.getLastIdentity() : identity);
        WeakHashMap<Sequence, Value> values =
                new WeakHashMap<>(Objects.requireNonNullElse(H2Sessions.currentSequenceValues(to), Map.of()));
        for (int left = in.count(); left > 0; left--) {
            Sequence same = sequences.byId((int) in.number());
            String name = in.text();
            Value value = TypedValues.read(in, to, null);
            if (same != null && same.getName().equals(name)) {
                values.put(same, value);
            }
        }
        H2Sessions.setCurrentSequenceValues(to, values);
    }
}
