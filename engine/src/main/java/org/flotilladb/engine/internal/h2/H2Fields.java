package org.flotilladb.engine.internal.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.h2.command.CommandContainer;
import org.h2.engine.SessionLocal;
import org.h2.expression.aggregate.AbstractAggregate;
import org.h2.message.DbException;
import org.h2.value.Value;

/**
 * The private members of H2 that the engine uses, because H2 has no interface for its parsed commands. A constant names a field of the
 * class of the given object, or of a superclass. Safe for many threads.
 */
public enum H2Fields {
    // Sessions and commands.
    SESSION_USER("user"),
    SESSION_OF_THREAD("THREAD_LOCAL_SESSION"),
    CURRENT_SEQUENCE_VALUES("currentValueFor"),
    SAVEPOINTS("savepoints"),
    ENDS_WITH_TRANSACTION("autoCommitAtTransactionEnd"),
    STATEMENT_DATA_ID("statementModificationDataId"),
    SNAPSHOT_DATA_ID("snapshotDataModificationId"),
    LOB_STORAGE("lobStorage"),
    SOURCE_COMPILER("compiler"),
    CATALOG_TABLE("meta"),
    VIEW_COLUMNS("columnTemplates"),
    VIEW_DATA_ID("maxDataModificationId"),
    VIEW_CHECKED_AT("lastModificationCheck"),
    COMMAND("command"),
    LATER_COMMANDS("commands"),
    UNPARSED_REST("remaining"),
    PREPARED("prepared"),
    PLANNED_AT("modificationMetaId"),
    PLANS_ALWAYS("prepareAlways"),
    SCANNED_ROWS("rowScanCount"),
    // Statements.
    EXPLAIN_RUNS("executeCommand"),
    PROCEDURE("procedure"),
    PROCEDURE_NAME("procedureName"),
    COMPUTED_TEXT("statement"),
    SETTING_TYPE("type"),
    INSERT_QUERY("query"),
    INSERT_ROWS("valuesExpressionList"),
    INSERT_IGNORES("ignore"),
    INSERT_UPDATES("duplicateKeyAssignmentMap"),
    WRITE_CONDITION("condition"),
    WRITE_LIMIT("fetchExpr"),
    TOP_FILTERS("topFilters"),
    SORTED_BY_INDEX("indexSortedColumns"),
    SORTED_GROUPS("isGroupSortedQuery"),
    JUMPS("isDistinctQuery"),
    ORDER("sort"),
    QUERY_OFFSET("offsetExpr"),
    QUERY_FETCH("fetchExpr"),
    DISTINCT_ON("distinctExpressions"),
    DISTINCT_COLUMNS("distinctIndexes"),
    RESULT_COLUMNS("resultColumnCount"),
    SCRIPT_CHARSET("charset"),
    SCRIPT_READER("reader"),
    SCRIPT_HAS_QUIRKS("quirksMode"),
    SCRIPT_HAS_VARIABLE_BINARY("variableBinary"),
    // DDL statements.
    IF_EXISTS("ifExists"),
    IF_NOT_EXISTS("ifNotExists"),
    TABLE_DATA("data"),
    GENERATED_RESOLVER("generatedTableFilter"),
    TABLE_QUERY("asQuery"),
    DROPPED_TABLES("tables"),
    SCHEMA("schema"),
    TABLE_NAME("tableName"),
    SEQUENCE_OPTIONS("options"),
    RESTART("restart"),
    SEQUENCE_MARGIN("margin"),
    // Expressions.
    SEQUENCE("sequence"),
    IS_CURRENT_VALUE("current"),
    FUNCTION_ALIAS("functionAlias"),
    GROUP_INDEX("groupIndex"),
    IS_DISTINCT("distinct"),
    COUNT("count"),
    ARITHMETIC_TYPE("opType"),
    COMPARE_TYPE("compareType"),
    AND_OR_TYPE("andOrType"),
    IS_NEGATED("not"),
    BETWEEN_SYMMETRIC("symmetric"),
    TESTED_BOOLEAN("right"),
    LIKE_TYPE("likeType"),
    IGNORES_CASE("ignoreCase"),
    DEFAULT_ESCAPE("defaultEscape"),
    HAS_CONSTANT_PATTERN("isInit"),
    HAS_INVALID_PATTERN("invalidPattern"),
    PATTERN_TEXT("patternString"),
    PATTERN_TYPES("patternTypes"),
    PATTERN_REGEXP("patternRegexp"),
    MATCHES_START("shortcutToStartsWith"),
    MATCHES_END("shortcutToEndsWith"),
    MATCHES_PART("shortcutToContains"),
    COMPARE_MODE("compareMode"),
    CHECKED_EXPRESSION("expr"),
    DEFAULT_EXPRESSION("defaultExpression"),
    ON_UPDATE_EXPRESSION("onUpdateExpression"),
    SUBQUERY("query"),

    // Searches and results.
    EXTERNAL_ROWS("external"),
    ROW_COUNT("rowCount"),
    CURRENT_ROW("currentSearchRow"),
    LAST_RESULT("lastResult"),
    LAST_EXISTS("lastExists"),
    CURSOR("cursor"),
    IS_REVERSE("reverse"),
    IN_COLUMN("inColumn"),
    IN_LIST("inList"),
    IN_RESULT("inResult");

    private static final Method RECOMPILE = method(CommandContainer.class, "recompileIfRequired");

    @SuppressWarnings("ImmutableEnumChecker")
    private final ClassValue<Field> fields;

    H2Fields(String name) {
        fields = new ClassValue<>() {
            @Override
            protected Field computeValue(Class<?> owner) {
                for (Class<?> type = owner; type != null; type = type.getSuperclass()) {
                    for (Field field : type.getDeclaredFields()) {
                        if (field.getName().equals(name) && !isOurs(type)) {
                            field.setAccessible(true);
                            return field;
                        }
                    }
                }
                throw otherVersion(new NoSuchFieldException(owner.getName() + "." + name));
            }
        };
    }

    /** A subclass of Flotilla may have a field of the same name. */
    private static boolean isOurs(Class<?> type) {
        return type.getName().startsWith("org.flotilladb.engine.");
    }

    public Object get(Object owner) {
        return read(fields.get(owner.getClass()), owner);
    }

    /** For a constant on the path of each statement, where reflection would cost a tenth of a read by key. */
    VarHandle handle(Class<?> owner) {
        try {
            return MethodHandles.privateLookupIn(owner, MethodHandles.lookup()).unreflectVarHandle(fields.get(owner));
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    Object getStatic(Class<?> owner) {
        return read(fields.get(owner), null);
    }

    static Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    public void set(Object owner, Object value) {
        write(fields.get(owner.getClass()), owner, value);
    }

    static void write(Field field, Object owner, Object value) {
        try {
            field.set(owner, value);
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    public boolean isSet(Object owner) {
        return (Boolean) get(owner);
    }

    public void increase(Object owner, long amount) {
        set(owner, (Long) get(owner) + amount);
    }

    /** Adds one value to H2's state of an aggregate function. */
    public static void addToAggregate(Object state, SessionLocal session, Value value) {
        call(Aggregates.ADD, state, session, value);
    }

    /** Most processes never need this method. */
    private static final class Aggregates {
        static final Method ADD = method(stateClass(), "add");

        private static Class<?> stateClass() {
            try {
                return Class.forName(AbstractAggregate.class.getPackageName() + ".AggregateData");
            } catch (ClassNotFoundException e) {
                throw otherVersion(e);
            }
        }
    }

    static void recompile(CommandContainer command) {
        call(RECOMPILE, command);
    }

    /** Finds the only method with this name. */
    static Method method(Class<?> owner, String name) {
        Method found = Arrays.stream(owner.getDeclaredMethods())
                .filter(method -> method.getName().equals(name))
                .findAny()
                .orElseThrow(() -> otherVersion(new NoSuchMethodException(owner.getName() + "." + name)));
        found.setAccessible(true);
        return found;
    }

    static Object call(Method method, Object owner, Object... arguments) {
        try {
            return method.invoke(owner, arguments);
        } catch (InvocationTargetException e) {
            throw DbException.convert(e.getCause());
        } catch (IllegalAccessException e) {
            throw otherVersion(e);
        }
    }

    private static IllegalStateException otherVersion(ReflectiveOperationException cause) {
        return new IllegalStateException(
                "This version of H2 lacks a member that Flotilla needs: use the version that Flotilla depends on.",
                cause);
    }
}
