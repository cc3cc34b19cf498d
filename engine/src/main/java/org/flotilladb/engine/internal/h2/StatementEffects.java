package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.h2.api.Trigger;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Delete;
import org.h2.command.dml.Insert;
import org.h2.command.dml.Update;
import org.h2.command.query.Query;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintActionType;
import org.h2.constraint.ConstraintReferential;
import org.h2.expression.Expression;
import org.h2.expression.SequenceValue;
import org.h2.expression.Variable;
import org.h2.expression.aggregate.JavaAggregate;
import org.h2.expression.function.CSVWriteFunction;
import org.h2.expression.function.CompatibilitySequenceValueFunction;
import org.h2.expression.function.FileFunction;
import org.h2.expression.function.JavaFunction;
import org.h2.expression.function.SessionControlFunction;
import org.h2.expression.function.SetFunction;
import org.h2.expression.function.table.JavaTableFunction;
import org.h2.expression.function.table.LinkSchemaFunction;
import org.h2.mode.ModeFunction;
import org.h2.schema.Domain;
import org.h2.schema.FunctionAlias;
import org.h2.schema.TriggerObject;
import org.h2.table.Column;
import org.h2.table.Table;

/**
 * Finds the parts of a statement that would notice if it ran twice, or in another order. A part is what {@link CommandTree} visits.
 * Stateless.
 */
public final class StatementEffects {
    private static final Set<Class<?>> WITH_EFFECTS = Set.of(
            JavaAggregate.class,
            SetFunction.class,
            SessionControlFunction.class,
            CSVWriteFunction.class,
            FileFunction.class,
            LinkSchemaFunction.class);
    private static final Set<String> LAST_VALUES =
            Set.of("LASTVAL", "LAST_INSERT_ID", "SCOPE_IDENTITY", "IDENTITY", "IDENTITY_VAL_LOCAL");

    private static final Set<String> HISTORY_FUNCTIONS =
            Set.of("FLOTILLA_AS_OF", "FLOTILLA_CHANGES", "FLOTILLA_CHANGE_PAGE", "FLOTILLA_POSITION");

    private StatementEffects() {}

    /** Returns whether the part assigns a variable, or runs code that may have an effect. */
    public static boolean hasEffects(Object part) {
        if (part instanceof Table table) {
            return hasTrigger(table, Trigger.SELECT);
        }
        return isJava(part)
                ? !alias(part).isDeterministic() && !readsHistoryRows(part)
                : WITH_EFFECTS.contains(part.getClass());
    }

    /** Returns whether the part is one of Flotilla's functions for the past. They only read, in transactions of their own. */
    public static boolean readsHistory(Object part) {
        return isJava(part)
                && alias(part)
                        .getSchema()
                        .getName()
                        .equals(FunctionPath.schemaName(alias(part).getDatabase()))
                && HISTORY_FUNCTIONS.contains(alias(part).getName().toUpperCase(Locale.ROOT));
    }

    /** Returns whether the part is FLOTILLA_AS_OF or FLOTILLA_CHANGES. Their rows do not depend on what the statement does. */
    public static boolean readsHistoryRows(Object part) {
        return part instanceof JavaTableFunction && readsHistory(part);
    }

    /** Returns whether the part is a function that may run statements. */
    public static boolean passesConnection(Object part) {
        return isJava(part)
                && !readsHistoryRows(part)
                && Arrays.stream(alias(part).getJavaMethods()).anyMatch(FunctionAlias.JavaMethod::hasConnectionParam);
    }

    /** Returns whether the part reads a variable or an earlier value of a sequence, which only this session has. */
    public static boolean readsSession(Object part) {
        return part instanceof Variable
                || (part instanceof ModeFunction function && LAST_VALUES.contains(function.getName()))
                || (isSequence(part) && H2Fields.IS_CURRENT_VALUE.isSet(part));
    }

    public static boolean isSequence(Object part) {
        return part instanceof SequenceValue || part instanceof CompatibilitySequenceValueFunction;
    }

    private static boolean isJava(Object part) {
        return part instanceof JavaFunction || part instanceof JavaTableFunction;
    }

    private static FunctionAlias alias(Object function) {
        return (FunctionAlias) H2Fields.FUNCTION_ALIAS.get(function);
    }

    /** @param events the constants of {@link Trigger} */
    public static boolean hasTrigger(Table table, int events) {
        List<TriggerObject> triggers = table.getTriggers();
        return triggers != null && triggers.stream().anyMatch(trigger -> (trigger.getTypeMask() & events) != 0);
    }

    /**
     * Returns whether the tables that a statement writes, also by cascades, run code for it: a trigger, or a default, generated column or
     * constraint with an effect or a query.
     */
    public static boolean tablesRunCode(DataChangeStatement change) {
        int events = Trigger.INSERT | Trigger.UPDATE | Trigger.DELETE;
        if (change instanceof Insert && H2Fields.INSERT_UPDATES.get(change) == null) {
            events = Trigger.INSERT;
        } else if (change instanceof Update || change instanceof Delete) {
            events = change instanceof Update ? Trigger.UPDATE : Trigger.DELETE;
        }
        return runsCode(change.getTable(), events, new HashSet<>());
    }

    private static boolean runsCode(Table table, int events, Set<Constraint> followed) {
        if (hasTrigger(table, events)
                || (events != Trigger.DELETE && expressions(table).stream().anyMatch(StatementEffects::runsCode))) {
            return true;
        }
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential key
                    && key.getRefTable() == table
                    && (((events & Trigger.UPDATE) != 0 && changesChildren(key.getUpdateAction()))
                            || ((events & Trigger.DELETE) != 0 && changesChildren(key.getDeleteAction())))
                    && followed.add(key)
                    && runsCode(key.getTable(), Trigger.UPDATE | Trigger.DELETE, followed)) {
                return true;
            }
        }
        return false;
    }

    private static boolean changesChildren(ConstraintActionType action) {
        return action != ConstraintActionType.RESTRICT && action != ConstraintActionType.NO_ACTION;
    }

    private static List<Expression> expressions(Table table) {
        List<Expression> all = new ArrayList<>();
        table.getConstraints().forEach(constraint -> all.add(constraint.getExpression()));
        for (Column column : table.getColumns()) {
            all.addAll(expressionsOfInsert(column));
            all.add(column.getEffectiveOnUpdateExpression());
        }
        return all;
    }

    /** The expression of a generated column is its default. */
    private static List<Expression> expressionsOfInsert(Column column) {
        return expressionsOf(column, true);
    }

    /** Returns the constraints of the domains of a column, and perhaps its default, which may be null. */
    static List<Expression> expressionsOf(Column column, boolean withDefault) {
        List<Expression> all = new ArrayList<>();
        all.add(withDefault ? column.getEffectiveDefaultExpression() : null);
        for (Domain domain = column.getDomain(); domain != null; domain = domain.getDomain()) {
            if (domain.getConstraints() != null) {
                domain.getConstraints().forEach(constraint -> all.add(constraint.getExpression()));
            }
        }
        return all;
    }

    /** Returns whether the default of a column or a constraint of its domain has an effect, or can read a table. */
    public static boolean runsCode(Column column) {
        return expressionsOfInsert(column).stream().anyMatch(StatementEffects::runsCode);
    }

    private static boolean runsCode(Expression stored) {
        return stored != null
                && !stored.isConstant()
                && CommandTree.any(stored, part -> part instanceof Query || hasEffects(part) || passesConnection(part));
    }
}
