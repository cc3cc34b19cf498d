package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.statistics.TableSample;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.table.Column;
import org.h2.table.RangeTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/** Estimates the rows of one table that meet a condition, from a sample that it reads when it first needs it. For one planning. */
final class TableEstimates {
    /** The shares of rows for conditions that no sample can show. */
    static final double UNKNOWN_SHARE = 0.3;

    /** Low enough for a search to win against a scan, whose loss has no bound if the range turns out to be tiny. */
    private static final double UNKNOWN_END_SHARE = 0.1;

    private static final double UNKNOWN_RANGE_SHARE = 0.05;
    private static final int UNKNOWN_ROWS = 100;
    private static final int UNKNOWN_LIST_VALUES = 10;
    private static final int ROWS_FOR_EACH_UNKNOWN_VALUE = 10;
    private static final int MAX_COUNTED_VALUES = 16;
    /** Fewer hits in a sample are chance. */
    private static final int MIN_HITS = 3;

    private static final int ENOUGH_HITS = 64;

    /** @param searches more than one for a list */
    record IndexUse(double searches, double rows) {}

    private final Planner planner;
    private final SessionLocal session;
    private final TableFilter filter;
    /** False if the estimates are upper bounds, which need no sample. */
    private final boolean samples;

    private boolean hasAsked;
    private @Nullable TableSample sample;

    TableEstimates(Planner planner, TableFilter filter, boolean samples) {
        this.planner = planner;
        this.session = planner.session;
        this.filter = filter;
        this.samples = samples;
    }

    static double rows(SessionLocal session, Table table) {
        if (table instanceof RangeTable range && H2Queries.hasConstantBounds(range) && range.getStep(session) != 0) {
            return Math.max(1, ((double) range.getMax(session) - range.getMin(session)) / range.getStep(session) + 1);
        }
        long rows = table.getRowCountApproximation(session);
        return rows == Long.MAX_VALUE ? UNKNOWN_ROWS : Math.max(1, rows);
    }

    /** False if a search reads the rows themselves. */
    static boolean hasEntries(Index index) {
        return index.getTable() instanceof SampledTable table && table.hasEntries(index);
    }

    double rows() {
        TableSample known = sample();
        double counted = rows(session, filter.getTable());
        return known == null ? counted : Math.max(1, counted + known.uncountedRows());
    }

    private @Nullable TableSample sample() {
        if (!hasAsked && samples && filter.getTable() instanceof SampledTable table) {
            hasAsked = true;
            TableSample read = table.sample(session);
            sample = read == null || read.size() == 0 ? null : read;
        }
        return sample;
    }

    double rowBytes() {
        TableSample known = sample();
        return known == null ? 64.0 * filter.getColumns().length : known.rowBytes(session);
    }

    /** Whether the columns include those of a unique index. */
    boolean isUnique(List<Column> columns) {
        return filter.getTable().getIndexes().stream()
                .anyMatch(each -> each.getUniqueColumnCount() > 0
                        && columns.containsAll(
                                Arrays.asList(each.getColumns()).subList(0, each.getUniqueColumnCount())));
    }

    /** The number of combinations of values. */
    double distinct(List<Column> columns) {
        if (isUnique(columns)) {
            return rows();
        }
        if (filter.getTable() instanceof RangeTable || columns.stream().anyMatch(each -> each.getColumnId() < 0)) {
            return columns.isEmpty() ? 1 : rows();
        }
        if (columns.isEmpty() || !samples) {
            return 1;
        }
        TableSample known = sample();
        return known != null && columns.stream().allMatch(TableSample::has)
                ? known.distinct(session, columns, rows())
                : Math.max(1, rows() / ROWS_FOR_EACH_UNKNOWN_VALUE);
    }

    /** Returns what one search of an index reads, or null if the conditions do not narrow it. */
    @Nullable
    IndexUse use(Index index, List<IndexCondition> conditions) {
        Column[] columns = index.getColumns();
        int unique = index.getUniqueColumnCount();
        List<Column> equal = new ArrayList<>();
        double searches = 1;
        boolean hasList = false;
        Column ranged = null;
        for (int i = 0; i < (unique > 0 ? unique : columns.length) && ranged == null; i++) {
            IndexCondition one = find(conditions, columns[i], KeyLookups::isEquality);
            IndexCondition list = one != null || hasList ? null : find(conditions, columns[i], SearchValues::isList);
            if (one == null && list == null) {
                ranged = columns[i];
            } else {
                equal.add(columns[i]);
                searches = list == null ? searches : listLength(list, columns[i]);
                hasList |= list != null;
            }
        }
        if (unique > 0 && equal.size() == unique) {
            return new IndexUse(searches, searches);
        }
        boolean hasRange = ranged != null && find(conditions, ranged, each -> each.isStart() || each.isEnd()) != null;
        if (equal.isEmpty() && !hasRange) {
            return null;
        }
        double share =
                equalShare(equal, conditions) * (hasRange ? rangeShare(Objects.requireNonNull(ranged), conditions) : 1);
        return new IndexUse(searches, rows() * share);
    }

    private static @Nullable IndexCondition find(
            List<IndexCondition> conditions, Column column, Predicate<IndexCondition> kind) {
        for (IndexCondition each : conditions) {
            if (!each.isAlwaysFalse() && kind.test(each) && names(each, column)) {
                return each;
            }
        }
        return null;
    }

    private static boolean names(IndexCondition condition, Column column) {
        return condition.isCompoundColumns() ? condition.getColumns()[0] == column : condition.getColumn() == column;
    }

    /** The share of the rows that meet all these conditions. */
    double share(List<IndexCondition> conditions) {
        List<Column> equal = new ArrayList<>();
        double share = 1;
        for (Column column : filter.getColumns()) {
            if (find(conditions, column, each -> KeyLookups.isEquality(each) || SearchValues.isList(each)) != null) {
                equal.add(column);
            } else if (find(conditions, column, each -> each.isStart() || each.isEnd()) != null) {
                share *= rangeShare(column, conditions);
            }
        }
        return share * equalShare(equal, conditions);
    }

    private double equalShare(List<Column> columns, List<IndexCondition> conditions) {
        List<Column> unknown = new ArrayList<>();
        double share = 1;
        for (Column column : columns) {
            IndexCondition one = find(conditions, column, KeyLookups::isEquality);
            Value value = one == null ? null : planner.values.valueOf(one.getExpression());
            if (one == null) {
                share *= listShare(Objects.requireNonNull(find(conditions, column, SearchValues::isList)), column);
            } else if (value != null) {
                share *= valueShare(column, value);
            } else {
                unknown.add(column);
            }
        }
        return share / distinct(unknown);
    }

    private double valueShare(Column column, @Nullable Value value) {
        double average = 1 / distinct(List.of(column));
        TableSample known = sample();
        if (known == null || value == null || !isCountable(column, value)) {
            return average;
        }
        int hits = known.below(session, column, value, true) - known.below(session, column, value, false);
        return hits >= MIN_HITS ? (double) hits / known.size() : Math.min(average, (hits + 1.0) / known.size());
    }

    private static boolean isCountable(Column column, Value value) {
        int own = column.getType().getValueType();
        int type = value.getValueType();
        boolean isOfColumn = type == own
                || type == Value.NULL
                || (DataType.isNumericType(type) && DataType.isNumericType(own))
                || (DataType.isDateTimeType(type) && DataType.isDateTimeType(own))
                || (type == Value.VARCHAR && own != Value.JSON && !DataType.isBinaryStringType(own));
        return TableSample.has(column) && isOfColumn;
    }

    private double listLength(IndexCondition list, Column column) {
        if (list.getExpressionList() != null) {
            return list.getExpressionList().size();
        } else if (list.getExpressionQuery() != null) {
            return Math.min(
                    planner.estimate(list.getExpressionQuery(), false).rows(),
                    samples ? distinct(List.of(column)) : rows());
        }
        return planner.values.valueOf(list.getExpression()) instanceof ValueArray array
                ? array.getList().length
                : UNKNOWN_LIST_VALUES;
    }

    private double listShare(IndexCondition list, Column column) {
        List<Expression> values = list.isCompoundColumns() ? null : list.getExpressionList();
        double each = values == null
                ? valueShare(column, null)
                : values.stream()
                        .limit(MAX_COUNTED_VALUES)
                        .mapToDouble(value -> valueShare(column, planner.values.valueOf(value)))
                        .average()
                        .orElse(0);
        return Math.min(1, each * listLength(list, column));
    }

    private double rangeShare(Column column, List<IndexCondition> conditions) {
        TableSample known = sample();
        int from = 0;
        int to = known == null ? 0 : known.size();
        int unknownEnds = 0;
        for (IndexCondition each : conditions) {
            if (each.isAlwaysFalse() || SearchValues.isList(each) || each.getColumn() != column) {
                continue;
            }
            Value value = planner.values.valueOf(each.getExpression());
            if (value != null && SearchValues.isAbsent(session, each)) {
                continue;
            } else if (known == null || value == null || !isCountable(column, value)) {
                unknownEnds++;
                continue;
            }
            from = Math.max(from, known.below(session, column, ValueNull.INSTANCE, true));
            if (each.isStart()) {
                from = Math.max(from, known.below(session, column, value, each.getCompareType() == Comparison.BIGGER));
            }
            if (each.isEnd()) {
                to = Math.min(to, known.below(session, column, value, each.getCompareType() != Comparison.SMALLER));
            }
        }
        double share = known == null ? 1 : Math.max(to - from, 0.25) / known.size();
        return !samples || unknownEnds == 0
                ? share
                : share * (unknownEnds == 1 ? UNKNOWN_END_SHARE : UNKNOWN_RANGE_SHARE);
    }

    /** Whether {@link #sampledShare} may evaluate a condition on this table alone. */
    boolean canEvaluate(Conjunct condition) {
        PartFacts facts = condition.facts();
        return sample() != null
                && condition.isAbout(filter)
                && planner.values.canEvaluate(facts)
                && facts.columns.stream().allMatch(each -> TableSample.has(each.getColumn()));
    }

    /**
     * Returns the share of the rows that meet all conditions.
     *
     * @param rareShare another estimate, for conditions that hardly any row of the sample meets
     */
    double sampledShare(List<Expression> conditions, double rareShare) {
        TableSample known = sample();
        if (known == null || conditions.isEmpty()) {
            return 1;
        }
        EarlyCondition all = new EarlyCondition(conditions);
        TableSample.SampledRow rows = known.cursor(session, filter.getColumns().length);
        int hits = 0;
        int tried = 0;
        try {
            filter.set(rows);
            for (; hits < ENOUGH_HITS && rows.next(); tried++) {
                hits += all.getBooleanValue(session) ? 1 : 0;
            }
        } finally {
            filter.set(null);
        }
        return hits >= MIN_HITS ? (double) hits / tried : Math.min(rareShare, (hits + 0.5) / tried);
    }
}
