package org.flotilladb.engine.internal.h2;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import org.flotilladb.engine.ShortcutProbe;
import org.h2.engine.SessionLocal;
import org.h2.mvstore.tx.Transaction;
import org.h2.mvstore.tx.TransactionMap;
import org.h2.mvstore.type.LongDataType;

/**
 * Maps H2's savepoints to positions in the write buffer of a session's transaction. After a write, a serial number is
 * stored in H2's undo log. When H2 rolls back to a savepoint, it restores the older serial number, whose buffer
 * position is stored here. Writes between which no savepoint can be set share a serial number, so that a large
 * statement does not fill H2's undo log. Used by the session's thread.
 */
public final class SavepointPositions {
    private static final String MAP = "flotilla.marks";
    /**
     * The lower bits of a serial number count the writes of a transaction, the upper bits the transactions. The latter
     * wrap around after 2^33 transactions.
     */
    private static final int SERIAL_SHIFT = 31;

    private static final int FIRST_ENDS = 8;

    private static final int MANY_NUMBERS = 256;

    /** What H2's undo log and this object need for each serial number. */
    private static final int NUMBER_BYTES = 250;

    /** The state before the triggers of a row. */
    public record Checkpoint(long logPosition, int count, Object sharedBy) {}

    private final long sessionId;
    /** The map in H2's present transaction; null until it is needed. */
    private TransactionMap<Long, Long> map;
    /** The map in an earlier transaction, which saves the search by its name. An instance serves one H2 database. */
    private TransactionMap<Long, Long> lastMap;
    /** The number of the transaction. Numbers that H2 has kept from earlier transactions are ignored. */
    private long serial;
    /** For each serial number, the buffer position after its last write. */
    private long[] ends = new long[FIRST_ENDS];

    private int count;
    /** The object whose writes share the last serial number; null when it is not shared. */
    private Object sharedBy;

    public SavepointPositions(long sessionId) {
        this(sessionId, 0);
    }

    /** @param transactions the number of earlier transactions of the session */
    public SavepointPositions(long sessionId, long transactions) {
        this.sessionId = sessionId;
        serial = transactions;
    }

    /** Starts a transaction. */
    public void begin() {
        map = null;
        serial++;
        count = 0;
        sharedBy = null;
        ends = ends.length > FIRST_ENDS ? new long[FIRST_ENDS] : ends;
    }

    /** H2 has ended its transaction. */
    public void leaveH2Transaction() {
        map = null;
        sharedBy = null;
    }

    /**
     * Records a write.
     *
     * @param end the buffer position after it
     * @param step between two writes with the same object no savepoint can be set to which H2 rolls back alone; null:
     *     unknown
     */
    public void wrote(SessionLocal session, long end, Object step) {
        if (step != null && step == sharedBy) {
            ends[count - 1] = end;
            return;
        }
        if (map == null) {
            map = lastMap != null
                    ? lastMap.getInstance(session.getTransaction())
                    : session.getTransaction().openMap(MAP, LongDataType.INSTANCE, LongDataType.INSTANCE);
            lastMap = map;
        }
        if (count == ends.length) {
            ends = Arrays.copyOf(ends, count * 2);
        }
        ends[count] = end;
        map.put(sessionId, serial << SERIAL_SHIFT | count);
        count++;
        sharedBy = step;
    }

    /**
     * Gives a new transaction of H2 the savepoints of another one, which must not be used afterwards.
     *
     * @param end the present buffer position
     */
    public void takeSavepoints(SavepointPositions former, SessionLocal from, SessionLocal to, long end) {
        boolean hasWritten = from.hasPendingTransaction();
        // H2 tells the position of a savepoint only after a rollback to it.
        Deque<Map.Entry<String, Long>> positions = new ArrayDeque<>();
        for (String name : H2Sessions.savepointsFromLast(from)) {
            from.rollbackToSavepoint(name);
            positions.addFirst(Map.entry(name, former.end(0)));
        }
        for (Map.Entry<String, Long> savepoint : positions) {
            if (savepoint.getValue() > 0) {
                wrote(to, savepoint.getValue(), null);
            }
            to.addSavepoint(savepoint.getKey());
            // H2 keeps the position of a savepoint until the end of its statement.
            to.endStatement();
        }
        if (hasWritten) {
            wrote(to, end, null);
        }
    }

    /** Whether the numbers are worth saving. Until then, a function can roll back to a savepoint that it has set for an earlier row. */
    public boolean areMany() {
        return count >= ShortcutProbe.rows(MANY_NUMBERS);
    }

    public long sizeBytes() {
        return (long) count * NUMBER_BYTES;
    }

    public Checkpoint checkpoint(SessionLocal session) {
        return new Checkpoint(session.getTransaction().setSavepoint(), count, sharedBy);
    }

    /**
     * Removes the numbers of the statements that have run and ended since a checkpoint, unless H2 has logged other changes among them.
     *
     * @return whether it has; the caller must then record their writes as its own
     */
    public boolean removeSince(SessionLocal session, Checkpoint before) {
        Transaction h2 = session.getTransaction();
        if (count <= before.count || h2.setSavepoint() - before.logPosition != count - before.count) {
            return false;
        }
        h2.rollbackToSavepoint(before.logPosition);
        count = before.count;
        sharedBy = before.sharedBy;
        return true;
    }

    /**
     * The buffer position after all writes that H2 has not rolled back; {@code otherwise} when H2's present transaction
     * contains no writes.
     */
    public long end(long otherwise) {
        Long stored = map == null ? null : map.get(sessionId);
        if (stored == null || (stored ^ serial << SERIAL_SHIFT) >>> SERIAL_SHIFT != 0) {
            sharedBy = null;
            return otherwise;
        }
        int number = (int) (stored & (1L << SERIAL_SHIFT) - 1);
        if (number + 1 < count) {
            count = number + 1;
            sharedBy = null;
        }
        return ends[number];
    }
}
