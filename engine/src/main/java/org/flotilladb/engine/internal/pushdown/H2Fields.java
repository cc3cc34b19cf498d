package org.flotilladb.engine.internal.pushdown;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.BinaryOperation;
import org.h2.expression.aggregate.AbstractAggregate;
import org.h2.expression.condition.BetweenPredicate;
import org.h2.expression.condition.BooleanTest;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.expression.condition.ConditionAndOrN;
import org.h2.expression.condition.ConditionInList;
import org.h2.expression.condition.SimplePredicate;
import org.h2.index.IndexCursor;
import org.h2.message.DbException;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/** All private members of H2 that the push-down uses. H2 has no interface for conditions or partial aggregates. */
enum H2Fields {
    FILTER_CURSOR(TableFilter.class, "cursor"),
    OPEN_CURSOR(IndexCursor.class, "cursor"),
    GROUP_INDEX(Select.class, "groupIndex"),
    IS_DISTINCT(AbstractAggregate.class, "distinct"),
    COUNT_OF_COUNT(aggregateClass("AggregateDataCount"), "count"),
    COUNT_OF_AVG(aggregateClass("AggregateDataAvg"), "count"),
    ARITHMETIC_TYPE(BinaryOperation.class, "opType"),
    COMPARE_TYPE(Comparison.class, "compareType"),
    AND_OR_TYPE(ConditionAndOr.class, "andOrType"),
    AND_OR_N_TYPE(ConditionAndOrN.class, "andOrType"),
    BETWEEN_NOT(BetweenPredicate.class, "not"),
    BETWEEN_SYMMETRIC(BetweenPredicate.class, "symmetric"),
    IN_NOT(ConditionInList.class.getSuperclass(), "not"),
    PREDICATE_NOT(SimplePredicate.class, "not"),
    TESTED_BOOLEAN(BooleanTest.class, "right");

    private static final Method ADD = addMethod();

    @SuppressWarnings("ImmutableEnumChecker")
    private final Field field;

    H2Fields(Class<?> owner, String name) {
        try {
            field = owner.getDeclaredField(name);
            field.setAccessible(true);
        } catch (NoSuchFieldException e) {
            throw otherVersion(e);
        }
    }

    private static Class<?> aggregateClass(String name) {
        try {
            return Class.forName(AbstractAggregate.class.getPackageName() + "." + name);
        } catch (ClassNotFoundException e) {
            throw otherVersion(e);
        }
    }

    private static Method addMethod() {
        try {
            Method add = aggregateClass("AggregateData").getDeclaredMethod("add", SessionLocal.class, Value.class);
            add.setAccessible(true);
            return add;
        } catch (NoSuchMethodException e) {
            throw otherVersion(e);
        }
    }

    private static IllegalStateException otherVersion(ReflectiveOperationException cause) {
        return new IllegalStateException(
                "This version of H2 lacks a member that Flotilla needs: use the version that Flotilla depends on.",
                cause);
    }

    Object get(Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    void set(Object owner, Object value) {
        try {
            field.set(owner, value);
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    boolean isSet(Object owner) {
        return (Boolean) get(owner);
    }

    void increase(Object owner, long amount) {
        set(owner, (Long) get(owner) + amount);
    }

    /** Adds one value to H2's state of an aggregate function. */
    static void addToAggregate(Object state, SessionLocal session, Value value) {
        try {
            ADD.invoke(state, session, value);
        } catch (InvocationTargetException e) {
            throw DbException.convert(e.getCause());
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }
}
