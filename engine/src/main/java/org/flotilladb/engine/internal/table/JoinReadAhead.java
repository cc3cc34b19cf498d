package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.value.Value;

/**
 * Reads the rows that a join looks up in batches. For each row of the outer table, H2 asks for one row of the inner
 * table and passes only its number. So this class compares the number with the columns of the rows at which the open
 * cursors stand. If one column contains the number twice in succession, it is the join column, and the rows that belong
 * to the next rows of its cursor are read with one request. A wrong guess costs a request, but never changes a result.
 *
 * <p>Belongs to one statement of a session. Used by the thread of the session.
 */
final class JoinReadAhead {
    private static final int MAX_CURSORS = 8;
    /** How many of the first cursors are kept when others are opened. These are the outer ones. */
    private static final int KEPT_CURSORS = 4;

    private static final int FIRST_BATCH = 16;
    private static final int MAX_BATCH = 512;
    private static final int MAX_ROWS = 4096;
    private static final long MAX_BYTES = 4 << 20;
    /** After so many numbers that no cursor contains, the look-ups do not belong to a join. */
    private static final int MAX_MISSES = 4;

    /** A cursor that may be the outer side of a join. */
    interface OuterRows {
        Index index();

        /** The row at which the cursor stands, or null. */
        Row row();

        /** Up to so many rows that the cursor will return next. */
        List<Row> ahead(int count);
    }

    private record JoinColumn(Index index, int column) {}

    private final List<OuterRows> cursors = new ArrayList<>();
    private final boolean enabled;
    private final InsertChecks checks;
    private int opened;
    private final Map<Index, Lookups> lookups = new IdentityHashMap<>();

    /** @param enabled false if the rows are in this process, where a look-up needs no request */
    JoinReadAhead(boolean enabled, InsertChecks checks) {
        this.checks = checks;
        this.enabled = enabled;
    }

    /** Called when a statement begins or ends. */
    void clear() {
        if (opened > 0) {
            cursors.clear();
            lookups.clear();
            opened = 0;
        }
    }

    void opened(OuterRows cursor) {
        if (!enabled) {
            return;
        }
        if (cursors.size() < MAX_CURSORS) {
            cursors.add(cursor);
        } else {
            cursors.set(KEPT_CURSORS + opened % (MAX_CURSORS - KEPT_CURSORS), cursor);
        }
        opened++;
    }

    /** The value of a row, or null if the row does not exist. */
    byte[] get(SessionLocal session, TableRows table, Index index, KeyTransaction transaction, long number) {
        byte[] key = table.rowKey(number);
        // Under SERIALIZABLE, rows that the join does not use would cause conflicts.
        if (opened > 0
                && !transaction.buffers(key)
                && TransactionModes.isolation(session) != TransactionMode.Isolation.SERIALIZABLE) {
            Lookups known = lookups.computeIfAbsent(index, i -> new Lookups(session, table, index));
            if (known.read(transaction, number)) {
                return known.values.get(number);
            }
        }
        return checks.get(transaction, key);
    }

    /** The look-ups in one table. Their rows are the outer rows of the next table in the join. */
    private final class Lookups implements OuterRows {
        private final SessionLocal session;
        private final TableRows table;
        private final Index index;
        /** The columns that contained the last number; null before the first one. */
        private Set<JoinColumn> candidates;

        private int misses;
        /** Committed rows. Writes of the transaction do not change them. */
        private final Map<Long, byte[]> values = new HashMap<>();

        private long bytes;

        private int batchSize = FIRST_BATCH;
        private OuterRows outer;
        private int outerColumn;
        private Long current;

        Lookups(SessionLocal session, TableRows table, Index index) {
            this.session = session;
            this.table = table;
            this.index = index;
        }

        /** Whether {@link #values} contains the row, or contains null because the row does not exist. */
        boolean read(KeyTransaction transaction, long number) {
            if (misses >= MAX_MISSES) {
                return false;
            }
            current = number;
            return values.containsKey(number) || (findsJoin(number) && readBatch(transaction, number));
        }

        /** Whether the rows of a cursor come from these look-ups. Then it is no outer side of them. */
        private boolean feeds(OuterRows cursor) {
            return cursor == this || (cursor instanceof Lookups inner && feeds(inner.outer));
        }

        private boolean findsJoin(long number) {
            Set<JoinColumn> matches = new LinkedHashSet<>();
            OuterRows found = null;
            int foundColumn = 0;
            for (OuterRows cursor : cursors) {
                Row row = feeds(cursor) ? null : cursor.row();
                for (int i = 0; row != null && i < row.getColumnCount(); i++) {
                    JoinColumn column = new JoinColumn(cursor.index(), i);
                    if ((candidates == null || candidates.contains(column)) && isNumber(row.getValue(i), number)) {
                        if (found == null) {
                            found = cursor;
                            foundColumn = i;
                        }
                        matches.add(column);
                    }
                }
            }
            boolean confirmed = candidates != null && found != null;
            misses = found == null ? misses + 1 : 0;
            candidates = found == null ? null : matches;
            if (confirmed) {
                if (outer == null) {
                    opened(this);
                }
                outer = found;
                outerColumn = foundColumn;
            }
            return confirmed;
        }

        private static boolean isNumber(Value value, long number) {
            return value != null && KeyCodec.isWhole(value.getValueType()) && value.getLong() == number;
        }

        private boolean readBatch(KeyTransaction transaction, long number) {
            if (values.size() >= MAX_ROWS || bytes >= MAX_BYTES) {
                values.clear();
                bytes = 0;
            }
            Set<Long> numbers = new LinkedHashSet<>();
            numbers.add(number);
            for (Row row : outer.ahead(batchSize)) {
                Value value = row.getValue(outerColumn);
                if (KeyCodec.isWhole(value.getValueType()) && !values.containsKey(value.getLong())) {
                    numbers.add(value.getLong());
                }
                if (numbers.size() > batchSize) {
                    break;
                }
            }

            List<byte[]> keys = numbers.stream().map(table::rowKey).toList();
            List<byte[]> found = transaction.getAllCommitted(keys);
            int i = 0;
            for (Long each : numbers) {
                byte[] value = found.get(i++);
                values.put(each, value);
                bytes += value == null ? 0 : value.length;
            }
            long fitting = MAX_BYTES * values.size() / Math.max(1, bytes);
            batchSize = (int) Math.min(Math.min(MAX_BATCH, batchSize * 4L + 1), fitting);
            return true;
        }

        @Override
        public Index index() {
            return index;
        }

        @Override
        public Row row() {
            return current == null ? null : decode(current);
        }

        private Row decode(long number) {
            byte[] value = values.get(number);
            return value == null ? null : table.decode(session, number, value);
        }

        @Override
        public List<Row> ahead(int count) {
            List<Row> rows = new ArrayList<>();
            for (Row row : outer.ahead(count)) {
                Value value = row.getValue(outerColumn);
                Row joined = KeyCodec.isWhole(value.getValueType()) ? decode(value.getLong()) : null;
                if (joined != null) {
                    rows.add(joined);
                }
            }
            return rows;
        }
    }
}
