package org.flotilladb.engine.internal.session;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.RowLimits;
import org.h2.api.JavaObjectSerializer;
import org.h2.command.Prepared;
import org.h2.command.dml.Insert;
import org.h2.engine.CastDataProvider;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.message.DbException;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.util.TimeZoneProvider;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueLob;
import org.h2.value.ValueNull;
import org.h2.value.ValueTimestampTimeZone;
import org.h2.value.ValueToObjectConverter;
import org.h2.value.ValueVarchar;

/**
 * Makes of the parameters of an INSERT the row that it would store. It takes the steps of H2's {@code Table.convertInsertRow} that need no
 * session, and leaves each row that fails or needs more to the statement. See "Imports" in docs/internals/jobs.md. Immutable.
 */
final class InsertEncoder implements JobInserts.Encoder {
    /** H2 converts these without a session. */
    private static final Set<Class<?>> PLAIN_CLASSES = Set.of(
            Long.class,
            Double.class,
            BigDecimal.class,
            Boolean.class,
            byte[].class,
            LocalDate.class,
            LocalTime.class,
            LocalDateTime.class,
            OffsetDateTime.class);

    /**
     * @param parameter its position in a row, or -1 if the column always gets {@code constant}
     * @param takesNull false if NULL is an error, or stands for the default
     */
    private record Target(TypeInfo type, int parameter, Value constant, boolean takesNull) {}

    /** What the conversions need of a session, which another thread uses meanwhile. */
    private record Settings(Mode getMode, TimeZoneProvider currentTimeZone, boolean zeroBasedEnums)
            implements CastDataProvider {
        @Override
        public ValueTimestampTimeZone currentTimestamp() {
            throw DbException.getUnsupportedException("the time of the statement");
        }

        @Override
        public JavaObjectSerializer getJavaObjectSerializer() {
            throw DbException.getUnsupportedException("Java objects");
        }
    }

    private final KeySpaceTable table;
    private final int mainColumn;

    /** The entries must commit with their rows, and one phase takes only one run. */
    private final boolean hasEntries;

    private final Target[] targets;
    private final Settings settings;

    private InsertEncoder(KeySpaceTable table, Target[] targets, SessionLocal session) {
        this.table = table;
        this.mainColumn = table.rowIndex().mainColumn();
        this.hasEntries = !table.entryIndexes().isEmpty();
        this.targets = targets;
        this.settings = new Settings(session.getMode(), session.currentTimeZone(), session.zeroBasedEnums());
    }

    /** Returns null unless the statement only stores its parameters, as a row with its index entries. */
    static InsertEncoder of(Prepared statement, SessionLocal session) {
        if (!(statement instanceof Insert insert)
                || !(insert.getTable() instanceof KeySpaceTable table)
                || !table.insertsPlainly()
                || H2Statements.valueRows(insert).size() != 1
                || H2Statements.ignoresDuplicates(insert)
                || H2Statements.duplicateKeyUpdates(insert) != null) {
            return null;
        }
        int[] parameters = new int[table.getColumns().length];
        Arrays.fill(parameters, -1);
        for (Map.Entry<Column, Expression> each : H2Statements.assigned(insert).toList()) {
            if (!(each.getValue() instanceof Parameter parameter)
                    || (each.getKey().isIdentity() && !keepsIdentity(insert, each.getKey(), session))) {
                return null;
            }
            parameters[each.getKey().getColumnId()] = parameter.getIndex();
        }
        Target[] targets = new Target[parameters.length];
        Arrays.setAll(targets, i -> target(table.getColumn(i), parameters[i], session));
        return Arrays.asList(targets).contains(null) ? null : new InsertEncoder(table, targets, session);
    }

    private static boolean keepsIdentity(Insert insert, Column column, SessionLocal session) {
        Boolean overridesSystem = H2Statements.overridesSystem(insert);
        return (overridesSystem == null ? !column.isGeneratedAlways() : overridesSystem)
                && !session.getMode().updateSequenceOnManualIdentityInsertion;
    }

    private static Target target(Column column, int parameter, SessionLocal session) {
        if (column.isGenerated()
                || column.getDomain() != null
                || DataType.isLargeObject(column.getType().getValueType())) {
            return null;
        }
        if (parameter >= 0) {
            return new Target(column.getType(), parameter, null, column.isNullable() && !column.isDefaultOnNull());
        }
        Expression fallback = column.getEffectiveDefaultExpression();
        return column.isIdentity() || (fallback != null && !fallback.isConstant())
                ? null
                : new Target(
                        column.getType(),
                        -1,
                        fallback == null ? ValueNull.INSTANCE : fallback.getValue(session),
                        column.isNullable());
    }

    KeySpaceTable table() {
        return table;
    }

    /** Whether the other encoder gives the same rows, although its table may be an object of another mirror. */
    boolean equalsInEffect(InsertEncoder other) {
        return other != null
                && Arrays.equals(targets, other.targets)
                && mainColumn == other.mainColumn
                && hasEntries == other.hasEntries
                && table.layout().parameters(0).equals(other.table.layout().parameters(0))
                && settings.equals(other.settings);
    }

    @Override
    public JobInserts.EncodedRow encode(Object[] row) {
        if (hasEntries) {
            return null;
        }
        Value[] values = new Value[targets.length];
        try {
            for (int i = 0; i < values.length; i++) {
                Target target = targets[i];
                Value value = target.parameter < 0 ? target.constant : valueOf(row[target.parameter]);
                if (value == null || (value == ValueNull.INSTANCE && !target.takesNull)) {
                    return null;
                }
                values[i] = value.convertForAssignTo(target.type, settings, null);
            }
            return new JobInserts.EncodedRow(
                    isNumbered() ? values[mainColumn].getLong() : 0, RowLimits.encode(table, values));
        } catch (DbException e) {
            return null;
        }
    }

    private Value valueOf(Object parameter) {
        return switch (parameter) {
            case null -> ValueNull.INSTANCE;
            case String text -> ValueVarchar.get(text, settings);
            case Value value -> value instanceof ValueLob || value instanceof ValueCollectionBase ? null : value;
            default ->
                PLAIN_CLASSES.contains(parameter.getClass())
                        ? ValueToObjectConverter.objectToValue(null, parameter, Value.UNKNOWN)
                        : null;
        };
    }

    @Override
    public JobInserts.SortKey sortKey() {
        List<EntryIndex> indexes = table.entryIndexes();
        int column = indexes.isEmpty() ? mainColumn : -1;
        if (!isNumbered() && indexes.size() == 1 && isOnOneUuid(indexes.getFirst())) {
            column = indexes.getFirst().getColumns()[0].getColumnId();
        }
        return column < 0 || targets[column].parameter < 0
                ? null
                : new JobInserts.SortKey(targets[column].parameter, !isNumbered());
    }

    private static boolean isOnOneUuid(EntryIndex index) {
        return index.getIndexType().isPrimaryKey()
                && index.getColumns().length == 1
                && index.getColumns()[0].getType().getValueType() == Value.UUID;
    }

    @Override
    public boolean ascend(JobInserts.EncodedRow row, JobInserts.EncodedRow next) {
        return !isNumbered() || row.number() < next.number();
    }

    private boolean isNumbered() {
        return mainColumn != SearchRow.ROWID_INDEX;
    }
}
