package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.index.IndexCondition;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * The searches for the inner rows of a join or a subquery, which H2 makes one at a time. Over the network, this class reads the rows for
 * the next outer rows together. It keeps the rows under their keys as long as H2 could keep the result of a subquery, so a key that H2 never
 * asks for changes no result. Used by the thread of the session.
 */
final class JoinLookups {
    private static final int FIRST_BATCH = 16;
    private static final int MAX_BATCH = 512;
    private static final long MAX_BATCH_BYTES = 2 << 20;
    private static final long MAX_BYTES = 6 << 20;
    private static final int KEY_BYTES = 128;

    private final TableFilter filter;
    private final PushdownIndex index;
    /** The values of the first columns of the index. */
    private final Expression[] key;

    private final TableFilter outer;

    /** The statement to which the following fields belong, or null. */
    private RunningCommand statement;

    private Map<Object, Matches> known;
    private long sizeBytes;
    /** 0 if each key has its own search. */
    private int batchSize;

    private JoinLookups(TableFilter filter, PushdownIndex index, Expression[] key, TableFilter outer) {
        this.filter = filter;
        this.index = index;
        this.key = key;
        this.outer = outer;
    }

    /** Returns null unless the conditions compare the first columns of the index with values, among them a column of an outer table. */
    static JoinLookups of(TableFilter filter, PushdownIndex index, List<IndexCondition> conditions) {
        Expression[] key = new Expression[conditions.size()];
        TableFilter outer = null;
        for (IndexCondition condition : conditions) {
            int position = condition.getCompareType() == Comparison.EQUAL
                    ? filter.getIndex().getColumnIndex(condition.getColumn())
                    : -1;
            if (position < 0 || position >= key.length || key[position] != null) {
                return null;
            }
            Expression value = condition.getExpression();
            if (value instanceof ExpressionColumn column
                    && column.getTableFilter() != null
                    && canReadAhead(column.getTableFilter(), filter, index)) {
                outer = column.getTableFilter();
            } else if (!value.isConstant() && !(value instanceof Parameter) && !(value instanceof ExpressionColumn)) {
                return null;
            }
            key[position] = value;
        }
        // In this process, a second search for many rows costs little more than keeping them.
        boolean isUnique = key.length == filter.getIndex().getUniqueColumnCount();
        return outer == null || (index.isLocal() && !isUnique) ? null : new JoinLookups(filter, index, key, outer);
    }

    private static boolean canReadAhead(TableFilter outer, TableFilter inner, PushdownIndex index) {
        boolean isRemoteMerge = inner.getSelect() == null && !index.isLocal();
        return H2Queries.cursor(outer) instanceof PushdownCursor || (isRemoteMerge && SourceRows.suits(outer));
    }

    private List<Row> outerAhead(int count) {
        return H2Queries.cursor(outer) instanceof PushdownCursor cursor
                ? cursor.ahead(count)
                : SourceRows.ahead(outer, count);
    }

    /** Under SERIALIZABLE, rows that the query does not use would cause conflicts. */
    static boolean readsAhead(SessionLocal session, PushdownIndex index) {
        return !index.isLocal() && TransactionModes.isolation(session) != TransactionMode.Isolation.SERIALIZABLE;
    }

    /** Whether each value of the type has a key, and {@link Value#equals} implies the same key. */
    static boolean isKeyType(int type) {
        return (type != Value.NULL && ProgramValues.isComparable(type))
                || type == Value.CHAR
                || type == Value.VARBINARY
                || type == Value.BINARY;
    }

    /** Batches grow until they have many rows, or their rows need much memory. */
    static int nextBatchSize(int batchSize, List<Matches> batch) {
        long rowCount = 1;
        for (Matches matches : batch) {
            rowCount += matches.rows().size();
        }
        long keyCount = Math.max(1, batch.size());
        long fitting = Math.min(
                MAX_BATCH_BYTES * keyCount / (sizeBytes(batch) + 1),
                PushdownIndex.MAX_BATCH_ROWS * keyCount / rowCount);
        return (int) Math.max(1, Math.min(Math.min(ShortcutProbe.rows(MAX_BATCH), batchSize * 4L), fitting));
    }

    private static long sizeBytes(List<Matches> batch) {
        long bytes = 0;
        for (Matches matches : batch) {
            bytes += KEY_BYTES;
            for (Row row : matches.rows()) {
                bytes += row.getMemory();
            }
        }
        return bytes;
    }

    /** Returns the rows for the current outer row, or null if the caller must search. */
    Matches find(SessionLocal session, SearchPlan plan, int usedBefore) {
        RunningCommand running = RunningCommand.of(session);
        if (running == null || !running.hasRead() || !running.mayReuseRows(filter.getTable())) {
            return null;
        }
        if (running != statement) {
            begin(running);
        }
        Value[] values = batchSize == 0 ? null : values(session, null);
        if (values == null) {
            return null;
        }
        Matches matches = known.get(identity(values));
        return matches != null ? matches : read(session, values, plan.next(session, false, usedBefore));
    }

    private void begin(RunningCommand running) {
        statement = running;
        known = new HashMap<>();
        sizeBytes = 0;
        batchSize = ShortcutProbe.rows(FIRST_BATCH);
        running.alsoOnEnd(() -> {
            statement = null;
            known = null;
        });
    }

    /**
     * Returns null if a value needs the rules of an ordinary search.
     *
     * @param outerRow null for the current one
     */
    private Value[] values(SessionLocal session, Row outerRow) {
        Column[] columns = filter.getIndex().getColumns();
        Value[] values = new Value[key.length];
        for (int i = 0; i < values.length; i++) {
            values[i] =
                    outerRow != null && key[i] instanceof ExpressionColumn column && column.getTableFilter() == outer
                            ? outerRow.getValue(column.getColumn().getColumnId())
                            : key[i].getValue(session);
            int type = values[i].getValueType();
            int wanted = columns[i].getType().getValueType();
            boolean fits = KeyCodec.isWhole(wanted) ? KeyCodec.isWhole(type) : type == wanted && isKeyType(type);
            if (!fits && values[i] != ValueNull.INSTANCE) {
                return null;
            }
        }
        return values;
    }

    private static Object identity(Value[] values) {
        return values.length == 1 ? values[0] : Arrays.asList(values);
    }

    private static boolean hasNull(Value[] values) {
        return Arrays.asList(values).contains(ValueNull.INSTANCE);
    }

    private Matches read(SessionLocal session, Value[] values, Search search) {
        if (hasNull(values)) {
            return Matches.NONE;
        }
        if (sizeBytes > MAX_BYTES) {
            known.clear();
            sizeBytes = 0;
        }
        List<Value[]> keys = readsAhead(session, index) ? withLaterKeys(session, values) : List.<Value[]>of(values);
        if (keys.size() == 1 && !index.isLocal() && index.layout() != null) {
            // An ordinary search receives the rows with their entries.
            return null;
        }
        List<Matches> batch = index.findAll(session, keys, search);
        if (batch == null) {
            batchSize = 0;
            return null;
        }
        Shortcut.JOIN_LOOKUPS.count();
        for (int i = 0; i < batch.size(); i++) {
            known.put(identity(keys.get(i)), batch.get(i));
        }
        sizeBytes += sizeBytes(batch);
        batchSize = nextBatchSize(batchSize, batch);
        return batch.get(0);
    }

    private List<Value[]> withLaterKeys(SessionLocal session, Value[] first) {
        Map<Object, Value[]> keys = new LinkedHashMap<>();
        keys.put(identity(first), first);
        for (Row row : outerAhead(batchSize)) {
            Value[] values = keys.size() > batchSize ? null : values(session, row);
            if (values != null && !hasNull(values) && !known.containsKey(identity(values))) {
                keys.putIfAbsent(identity(values), values);
            }
        }
        return new ArrayList<>(keys.values());
    }

    /** Adds the known rows for the next outer rows. They are the outer rows of the next table in the join. */
    void addAhead(SessionLocal session, List<Row> rows, int count) {
        for (Row row : known == null ? List.<Row>of() : outerAhead(count)) {
            Value[] values = rows.size() < count ? values(session, row) : null;
            if (values != null) {
                rows.addAll(known.getOrDefault(identity(values), Matches.NONE).rows());
            }
        }
    }
}
