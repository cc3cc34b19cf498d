package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowLayout.Origin;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.h2.CopiedDefinitions;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.H2Statements.ColumnChange;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.SessionLocal;
import org.h2.expression.BinaryOperation;
import org.h2.expression.ConcatenationOperation;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionVisitor;
import org.h2.expression.IntervalOperation;
import org.h2.expression.TimeZoneOperation;
import org.h2.expression.function.CastSpecification;
import org.h2.expression.function.CurrentDateTimeValueFunction;
import org.h2.expression.function.CurrentGeneralValueSpecification;
import org.h2.expression.function.DateTimeFormatFunction;
import org.h2.expression.function.DateTimeFunction;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.Table;
import org.h2.value.ExtTypeInfoEnum;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Lets ALTER TABLE keep the rows and index entries of its table. H2 changes columns by a copy: it creates a second table, fills it, creates
 * its indexes, and drops the original. If a new {@link RowLayout} can express the change, the copy gets the number of the original, and
 * so its keys. The two objects are then <i>twins</i>:
 *
 * <ul>
 * <li>{@link CopiedDefinitions} skips the INSERT that would fill the copy.
 * <li>An index of the copy takes the entries of an equal index of the original. Other indexes are built and dropped as usual.
 * <li>A twin that is dropped leaves the keys to the other one.
 * </ul>
 *
 * The decision depends only on definitions, so the dry run of a job makes the same one. Stateless.
 */
public final class KeptRows {
    /** The default becomes a part of the definition, and of each program for the Stores. */
    private static final int MAX_DEFAULT_BYTES = 4096;

    /** Their results depend only on their operands and the session. */
    private static final Set<Class<?>> PURE_OPERATIONS = Set.of(
            CurrentDateTimeValueFunction.class,
            CurrentGeneralValueSpecification.class,
            BinaryOperation.class,
            IntervalOperation.class,
            ConcatenationOperation.class,
            TimeZoneOperation.class,
            CastSpecification.class,
            DateTimeFunction.class,
            DateTimeFormatFunction.class);

    private KeptRows() {}

    /** Returns the parameters that make a new table a twin. Null unless it is the copy of an ALTER TABLE that can keep the rows. */
    public static List<String> parameters(CreateTableData copy, MirrorContext mirror) {
        SessionLocal session = copy.session;
        if (!H2CallContext.copiesTable() || !mirror.keySpace().allowsRowLayouts()) {
            return null;
        }
        ColumnChange change =
                H2Statements.columnChange(RunningCommand.of(session).statement());
        if (change.hasUsing()
                || !(change.table() instanceof KeySpaceTable original)
                || !mirror.state(session).fences(original)
                || (change.changed() != null && !keepsValues(session, original, change.changed()))) {
            return null;
        }
        if (original.rowIndex().hasJustLostMainColumn(session)) {
            // The row numbers are the values of the dropped column, which only a copy leaves behind.
            return null;
        }
        List<Origin> origins = new ArrayList<>();
        boolean widens = false;
        for (Column column : copy.columns) {
            Column former = original.findColumn(column.getName());
            Origin origin = former == null ? ofNew(session, column) : new Origin(former.getColumnId(), null);
            if (origin == null) {
                return null;
            }
            origins.add(origin);
            widens |= former != null
                    && former.getType().getValueType() != column.getType().getValueType();
        }
        RowLayout layout = original.layout().changed(original.types(), origins, widens);
        return Shortcut.KEPT_ROWS.countIf(layout != null) ? layout.parameters(original.physicalId()) : null;
    }

    /** Whether a copy would have the same values and the same keys for a column with a new definition. */
    static boolean keepsValues(SessionLocal session, KeySpaceTable original, Column next) {
        Column former = original.findColumn(next.getName());
        return former != null
                && isWidening(former.getType(), next.getType())
                && (next.getDomain() == null || next.getDomain().equals(former.getDomain()))
                // The copy would compute generated values again, replace NULL, or move a sequence past the rows.
                && !next.isGenerated()
                && (former.getType().getValueType() == next.getType().getValueType()
                        || Stream.of(original.getColumns()).noneMatch(each -> isGeneratedFrom(each, former)))
                && !(next.isDefaultOnNull() && former.isNullable())
                && !(next.isIdentity() && session.getMode().updateSequenceOnManualIdentityInsertion);
    }

    private static boolean isGeneratedFrom(Column column, Column source) {
        HashSet<Column> used = new HashSet<>();
        if (column.isGenerated()) {
            column.getDefaultExpression().isEverything(ExpressionVisitor.getColumnsVisitor(used, source.getTable()));
        }
        return used.contains(source);
    }

    private static boolean isWidening(TypeInfo from, TypeInfo to) {
        if (from.getValueType() != to.getValueType()) {
            return RowLayout.isNarrower(from.getValueType(), to.getValueType());
        }
        boolean isLonger = from.getPrecision() <= to.getPrecision();
        return switch (from.getValueType()) {
            case Value.VARCHAR,
                    Value.VARCHAR_IGNORECASE,
                    Value.VARBINARY,
                    Value.CLOB,
                    Value.BLOB,
                    Value.JSON,
                    Value.DECFLOAT -> isLonger;
            case Value.NUMERIC -> isLonger && from.getScale() == to.getScale();
            case Value.TIME, Value.TIME_TZ, Value.TIMESTAMP, Value.TIMESTAMP_TZ -> from.getScale() <= to.getScale();
            // The keys of an index have the numbers of the values.
            case Value.ENUM -> Collections.indexOfSubList(labels(to), labels(from)) == 0;
            default -> from.equals(to);
        };
    }

    private static List<String> labels(TypeInfo type) {
        ExtTypeInfoEnum values = (ExtTypeInfoEnum) type.getExtTypeInfo();
        return IntStream.range(0, values.getCount())
                .mapToObj(values::getEnumerator)
                .toList();
    }

    /** Returns null unless a new column has one valid value for all rows. The copy reports an invalid one, if there is a row. */
    private static Origin ofNew(SessionLocal session, Column column) {
        Expression expression = column.getEffectiveDefaultExpression();
        if (column.isIdentity()
                || column.isGenerated()
                || (expression != null && !isSameForAllRows(expression))
                // In a dry run all tables are empty.
                || StatementEffects.runsCode(column)) {
            return null;
        }
        try {
            Value given = expression == null ? ValueNull.INSTANCE : expression.getValue(session);
            Value value = given.convertForAssignTo(column.getType(), session, column);
            if (column.getDomain() != null) {
                column.getDomain().checkConstraints(session, value);
            }
            if (value == ValueNull.INSTANCE) {
                return column.isNullable() ? new Origin(-1, null) : null;
            }
            RowWriter out = new RowWriter();
            RowCodec.write(out, value);
            return out.size() <= MAX_DEFAULT_BYTES ? new Origin(-1, out.toBytes()) : null;
        } catch (DbException e) {
            return null;
        }
    }

    private static boolean isSameForAllRows(Expression expression) {
        return expression.isEverything(ExpressionVisitor.DETERMINISTIC_VISITOR)
                || (PURE_OPERATIONS.contains(expression.getClass())
                        && IntStream.range(0, expression.getSubexpressionCount())
                                .allMatch(i -> isSameForAllRows(expression.getSubexpression(i))));
    }

    // ---- twins
    // --------------------------------------------------------------------------------------------------------

    /** Returns the other table with the same keys, or null. */
    static KeySpaceTable twinOf(KeySpaceTable table) {
        if (H2CallContext.altersColumns()) {
            for (Table each : table.getSchema().getAllTablesAndViews(null)) {
                if (each instanceof KeySpaceTable other
                        && !other.equals(table)
                        && other.physicalId() == table.physicalId()) {
                    return other;
                }
            }
        }
        return null;
    }

    /** Returns an index of the original whose entries suit a new index of the copy, and no other one has taken; or null. */
    static EntryIndex sameIndex(
            KeySpaceTable original, KeySpaceTable copy, IndexColumn[] columns, int uniqueColumnCount, IndexType type) {
        return original.entryIndexes().stream()
                .filter(index -> describe(index.getIndexColumns()).equals(describe(columns))
                        && index.getUniqueColumnCount() == uniqueColumnCount
                        && index.getIndexType().getEffectiveNullsDistinct() == type.getEffectiveNullsDistinct()
                        && withKeyId(copy, index.keyId()) == null)
                .findFirst()
                .orElse(null);
    }

    private static List<Map.Entry<String, Integer>> describe(IndexColumn[] columns) {
        return Stream.of(columns)
                .map(each -> Map.entry(each.column.getName(), each.sortType))
                .toList();
    }

    static EntryIndex withKeyId(KeySpaceTable table, int keyId) {
        return table.entryIndexes().stream()
                .filter(index -> index.keyId() == keyId)
                .findFirst()
                .orElse(null);
    }

    /**
     * Called before a twin is dropped. The next mirror finds the entries of an index by the id of its object, so the indexes that remain
     * take the ids in their keys. Until now H2 could still have dropped the copy in place of the original.
     */
    static void handOverIndexIds(SessionLocal session, KeySpaceTable dropped, KeySpaceTable twin) {
        for (EntryIndex index : dropped.entryIndexes()) {
            EntryIndex heir = withKeyId(twin, index.keyId());
            if (heir != null && heir.getId() != heir.keyId()) {
                H2Statements.exchangeIds(index, heir);
                session.getDatabase().updateMeta(session, heir);
            }
        }
    }
}
