package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QuantifiedComparison;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.command.Prepared;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.Format;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.expression.function.JsonConstructorFunction;
import org.h2.message.DbException;
import org.h2.result.LocalResult;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/** Keeps the values of a subquery for each combination of the outer values that it names. Used by the thread of the session. */
final class SubqueryResults extends ReplacedExpression {
    private static final int FIRST_KEPT = 32;
    private static final int ENTRY_BYTES = 96;
    /** The other tables of the statement need memory, too. */
    private static final long MAX_BYTES = KeptMemory.MAX_STATEMENT_BYTES / 8;

    /** The state of one statement. The plan does not refer to it, so it ends with that statement. */
    private static final class Results implements RunningCommand.Kept {
        /** A value, or for a plain IN the rows of its query. */
        final Map<List<Value>, Object> values = new HashMap<>();

        final List<Expression> key = new ArrayList<>();

        @Nullable
        PartFacts facts;

        long resultsId;
        long evaluations;
        long sizeBytes;

        @Override
        public void close() {}
    }

    private SubqueryResults(Expression subquery) {
        super(subquery);
    }

    /** Replaces the subqueries of a planned statement. */
    static void install(RunningCommand running, Prepared statement) {
        Map<Expression, Expression> replaced = new IdentityHashMap<>();
        CommandTree.replace(
                statement,
                // JSON_ARRAY takes all rows of a subquery, which it recognizes by its class.
                owner -> !(owner instanceof SubqueryResults
                        || owner instanceof QuantifiedComparison
                        || owner instanceof JsonConstructorFunction
                        || owner instanceof Format),
                part -> H2Expressions.subqueryOf(part) == null
                        ? part
                        : replaced.computeIfAbsent(part, each -> replacement(running, each)));
    }

    private static Expression replacement(RunningCommand running, Expression part) {
        Query query = Objects.requireNonNull(H2Expressions.subqueryOf(part));
        PartFacts facts = new PartFacts(running, query);
        if (facts.isVolatile || !facts.recursions.isEmpty() || part.isWhenConditionOperand()) {
            return part;
        }
        if (QuantifiedComparison.written(part) instanceof ConditionInQuery
                && facts.columns.isEmpty()
                && !facts.readsSession) {
            // H2 keeps such rows itself, but not if the query names the current time, which a statement never sees
            // change.
            H2Queries.keepResult(query);
            return part;
        }
        return new SubqueryResults(part);
    }

    @Override
    public Value getValue(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        if (running == null) {
            return original.getValue(session);
        }
        Results results = RunningCommand.once(session, this, Results::new);
        List<Value> key =
                ++results.evaluations < ShortcutProbe.rows(FIRST_KEPT) ? null : keyOf(session, running, results);
        if (key == null) {
            return original.getValue(session);
        }
        Object result = results.values.get(key);
        if (!Shortcut.KEPT_SUBQUERY.countIf(result != null)) {
            result = compute(session, results, key);
        }
        return result instanceof LocalResult rows ? isIn(session, rows) : (Value) Objects.requireNonNull(result);
    }

    private Object compute(SessionLocal session, Results results, List<Value> key) {
        if (isPlainIn()) {
            Query query = H2Expressions.subqueryOf(original);
            query.setSession(session);
            LocalResult rows = (LocalResult) query.query(0);
            if (!rows.needToClose()) {
                long rowBytes = rows.next() ? ENTRY_BYTES + rows.currentRow()[0].getMemory() : 0;
                keep(session, results, key, rows, rows.getRowCount() * rowBytes);
            }
            return rows;
        }
        Value value = original.getValue(session);
        if (!DataType.isLargeObject(value.getValueType())) {
            keep(session, results, key, value, value.getMemory());
        }
        return value;
    }

    /** Whether it is IN or NOT IN for single values, so that its rows serve any value on the left. */
    private boolean isPlainIn() {
        return original instanceof ConditionInQuery in
                && H2Expressions.testsEquality(in)
                && isExact(H2Expressions.leftOf(in).getType().getValueType())
                && H2Expressions.subqueryOf(in).getColumnCount() == 1
                && H2Expressions.subqueryOf(in)
                                .getExpressions()
                                .get(0)
                                .getType()
                                .getValueType()
                        > Value.NULL;
    }

    private Value isIn(SessionLocal session, LocalResult rows) {
        boolean isNegated = H2Expressions.isNegated(original);
        Value left = H2Expressions.leftOf(original).getValue(session);
        if (rows.getRowCount() == 0) {
            return ValueBoolean.get(isNegated);
        } else if (left != ValueNull.INSTANCE && rows.containsDistinct(new Value[] {left})) {
            return ValueBoolean.get(!isNegated);
        }
        return left == ValueNull.INSTANCE || rows.containsNull() ? ValueNull.INSTANCE : ValueBoolean.get(isNegated);
    }

    private @Nullable List<Value> keyOf(SessionLocal session, RunningCommand running, Results results) {
        if (results.facts == null) {
            results.facts = new PartFacts(running, H2Expressions.subqueryOf(original));
            results.key.addAll(results.facts.columns);
            results.key.addAll(results.facts.parameters);
            if (QuantifiedComparison.written(original) instanceof ConditionInQuery && !isPlainIn()) {
                Expression left = H2Expressions.leftOf(original);
                results.key.add(left);
                results.facts.isVolatile |= new PartFacts(running, left).isVolatile;
            }
        }
        if (results.facts.isVolatile || !results.facts.seesSameRows()) {
            return null;
        }
        if (results.resultsId != running.resultsId()) {
            results.resultsId = running.resultsId();
            clear(session, results);
        }
        Value[] key = new Value[results.key.size()];
        try {
            for (int i = 0; i < key.length; i++) {
                key[i] = results.key.get(i).getValue(session);
                if (!isExact(key[i].getValueType())) {
                    return null;
                }
            }
        } catch (DbException e) {
            // The subquery may not need this value.
            DataErrors.tolerate(e);
            return null;
        }
        return Arrays.asList(key);
    }

    /** Whether no expression can tell two values apart that {@link Value#equals} finds equal. */
    private static boolean isExact(int type) {
        return type == Value.NULL
                || type == Value.CHAR
                || type == Value.VARCHAR
                || type == Value.VARBINARY
                || type == Value.BINARY
                || type == Value.UUID
                || (type >= Value.BOOLEAN && type <= Value.TIMESTAMP_TZ);
    }

    private static void keep(SessionLocal session, Results results, List<Value> key, Object value, long valueBytes) {
        long bytes = ENTRY_BYTES + valueBytes;
        for (Value each : key) {
            bytes += each.getMemory();
        }
        if (results.sizeBytes + bytes <= MAX_BYTES && KeptMemory.of(session).take(bytes)) {
            results.sizeBytes += bytes;
            results.values.put(key, value);
        } else {
            // Equal outer values often follow one another, so the newest ones are worth more than the first.
            clear(session, results);
        }
    }

    private static void clear(SessionLocal session, Results results) {
        KeptMemory.of(session).giveBack(results.sizeBytes);
        results.sizeBytes = 0;
        results.values.clear();
    }
}
