package org.flotilladb.engine.internal.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.List;
import org.h2.Driver;

/**
 * The private members of H2 that the engine uses, because H2 has no interface for its parsed commands. A constant names a field, and
 * the classes below {@code org.h2} that declare it. Other packages use {@link H2Sessions}, {@link H2Statements}, {@link H2Queries} and
 * {@link H2Expressions}. Safe for many threads.
 */
enum H2Fields {
    // Sessions and commands.
    SESSION_USER("user", "engine.SessionLocal"),
    SESSION_OF_THREAD("THREAD_LOCAL_SESSION", "engine.SessionLocal"),
    CURRENT_SEQUENCE_VALUES("currentValueFor", "engine.SessionLocal"),
    SAVEPOINTS("savepoints", "engine.SessionLocal"),
    SAVEPOINT_POSITION("transactionSavepoint", "engine.SessionLocal$Savepoint"),
    SAVEPOINT_CONNECTION("conn", "jdbc.JdbcSavepoint"),
    NEXT_SAVEPOINT("savepointId", "jdbc.JdbcConnection"),
    LOCKED_TABLES("locks", "engine.SessionLocal"),
    RANDOM("random", "engine.SessionLocal"),
    RESULT_CONNECTION("conn", "jdbc.JdbcResultSet"),
    TRANSACTION_TIME("currentTimestamp", "engine.SessionLocal"),
    ENDS_WITH_TRANSACTION("autoCommitAtTransactionEnd", "engine.SessionLocal"),
    TRANSACTION_ISOLATION("isolationLevel", "mvstore.tx.Transaction"),
    SEARCH_PATH("schemaSearchPath", "engine.SessionLocal"),
    STATEMENT_DATA_ID("statementModificationDataId", "engine.SessionLocal"),
    SNAPSHOT_DATA_ID("snapshotDataModificationId", "engine.SessionLocal"),
    CANCEL_AT("cancelAtNs", "engine.SessionLocal"),
    QUERY_CACHE("queryCache", "engine.SessionLocal"),
    LOB_STORAGE("lobStorage", "engine.Database"),
    SOURCE_COMPILER("compiler", "engine.Database"),
    STORED_TABLES("tableMap", "mvstore.db.Store"),
    CATALOG_TABLE("meta", "engine.Database"),
    IS_STARTING("starting", "engine.Database"),
    USED_IDS("objectIds", "engine.Database"),
    FREED_IDS("idsToRelease", "engine.SessionLocal"),
    GRANTED_RIGHTS("grantedRights", "engine.RightOwner"),
    GRANTED_ROLES("grantedRoles", "engine.RightOwner"),
    RESERVED_NAMES("temporaryUniqueNames", "schema.Schema"),
    SCHEMAS("schemas", "engine.Database"),
    SCHEMA_FUNCTIONS("functionsAndAggregates", "schema.Schema"),
    VIEW_COLUMNS("columnTemplates", "table.TableView"),
    VIEW_ERROR("createException", "table.TableView"),
    VIEW_DATA_ID("maxDataModificationId", "table.QueryExpressionTable"),
    VIEW_CHECKED_AT("lastModificationCheck", "table.QueryExpressionTable"),
    COMMAND("command", "command.CommandList", "jdbc.JdbcPreparedStatement"),
    LATER_COMMANDS("commands", "command.CommandList"),
    UNPARSED_REST("remaining", "command.CommandList"),
    PREPARED("prepared", "command.CommandContainer"),
    PLANNED_AT("modificationMetaId", "command.Prepared"),
    PLANS_ALWAYS("prepareAlways", "command.Prepared"),
    SCANNED_ROWS("rowScanCount", "command.Prepared"),
    // Statements.
    PARAMETER_COLUMN("column", "expression.Parameter"),
    TIME_FIELD("field", "expression.function.DateTimeFunction"),
    EXPLAIN_RUNS("executeCommand", "command.dml.Explain"),
    PROCEDURE("procedure", "command.dml.ExecuteProcedure"),
    PROCEDURE_NAME("procedureName", "command.ddl.DeallocateProcedure", "command.ddl.PrepareProcedure"),
    COMPUTED_TEXT("statement", "command.dml.ExecuteImmediate"),
    SETTING_TYPE("type", "command.dml.Set"),
    SETTING_TEXT("stringValue", "command.dml.Set"),
    SETTING_VALUE("expression", "command.dml.Set"),
    INSERT_QUERY("query", "command.dml.Insert", "command.dml.Merge"),
    INSERT_ROWS("valuesExpressionList", "command.dml.CommandWithValues"),
    INSERT_IGNORES("ignore", "command.dml.Insert"),
    INSERT_OVERRIDES("overridingSystem", "command.dml.Insert"),
    INSERT_UPDATES("duplicateKeyAssignmentMap", "command.dml.Insert"),
    INSERT_RECEIVER("deltaChangeCollector", "command.dml.Insert"),
    INSERTS_DIRECTLY("insertFromSelect", "command.dml.Insert"),
    INSERTED_ROWS("rowNumber", "command.dml.Insert"),
    REJECTED_ROW("onDuplicateKeyRow", "command.dml.Insert"),
    UPDATE_OF_INSERT("onDuplicateKeyInsert", "command.dml.Update"),
    MERGE_COLUMNS("columns", "command.dml.Merge"),
    INSERT_COLUMNS("columns", "command.dml.Insert"),
    ASSIGNED_VALUE("expression", "command.dml.SetClauseList$SetSimple"),
    MERGED_ROWS("targetRowidsRemembered", "command.dml.MergeUsing"),
    ROWS_BEFORE_MERGE("affectedTargetRowsBefore", "command.dml.MergeUsing"),
    SET_CLAUSES("setClauseList", "command.dml.Update"),
    ASSIGNMENTS("actions", "command.dml.SetClauseList"),
    WRITE_CONDITION("condition", "command.dml.FilteredDataChangeStatement"),
    WRITE_LIMIT("fetchExpr", "command.dml.FilteredDataChangeStatement"),
    QUALIFY_COLUMN("qualifyIndex", "command.query.Select"),
    TOP_FILTERS("topFilters", "command.query.Select"),
    SORTED_BY_INDEX("indexSortedColumns", "command.query.Select"),
    READS_NO_ROWS("isQuickAggregateQuery", "command.query.Select"),
    SORTED_GROUPS("isGroupSortedQuery", "command.query.Select"),
    JUMPS("isDistinctQuery", "command.query.Select"),
    ORDER("sort", "command.query.Query"),
    QUERY_OFFSET("offsetExpr", "command.query.Query"),
    QUERY_FETCH("fetchExpr", "command.query.Query"),
    DISTINCT_ON("distinctExpressions", "command.query.Select"),
    DISTINCT_COLUMNS("distinctIndexes", "command.query.Select"),
    RESULT_COLUMNS("resultColumnCount", "command.query.Query"),
    SCRIPT_CHARSET("charset", "command.dml.RunScriptCommand"),
    SCRIPT_FILE_NAME("fileName", "command.dml.ScriptBase"),
    SCRIPT_READER("reader", "command.dml.ScriptBase"),
    SCRIPT_HAS_QUIRKS("quirksMode", "command.dml.RunScriptCommand"),
    SCRIPT_HAS_VARIABLE_BINARY("variableBinary", "command.dml.RunScriptCommand"),
    // DDL statements.
    IF_EXISTS(
            "ifExists",
            "command.ddl.DropTable",
            "command.ddl.DropSchema",
            "command.ddl.DropSequence",
            "command.ddl.DropUser",
            "command.ddl.DropRole",
            "command.ddl.DropIndex",
            "command.ddl.DropView",
            "command.ddl.DropTrigger",
            "command.ddl.AlterTableDropConstraint"),
    IF_NOT_EXISTS(
            "ifNotExists",
            "command.ddl.CreateTable",
            "command.ddl.CreateSchema",
            "command.ddl.CreateSequence",
            "command.ddl.CreateUser",
            "command.ddl.CreateRole",
            "command.ddl.CreateIndex",
            "command.ddl.AlterTableAlterColumn"),
    TABLE_DATA("data", "command.ddl.CreateTable"),
    GENERATED_RESOLVER("generatedTableFilter", "table.Column"),
    TABLE_QUERY("asQuery", "command.ddl.CreateTable"),
    DROPPED_TABLES("tables", "command.ddl.DropTable"),
    SCHEMA("schema", "command.ddl.SchemaCommand", "command.ddl.DropTable$SchemaAndTable"),
    TABLE_NAME("tableName", "command.ddl.DropTable$SchemaAndTable", "command.ddl.AlterTableAlterColumn"),
    INDEX_NAME("indexName", "command.ddl.CreateIndex"),
    SEQUENCE_NAME("sequenceName", "command.ddl.CreateSequence"),
    CHANGED_COLUMN("newColumn", "command.ddl.AlterTableAlterColumn"),
    ADDED_COLUMNS("columnsToAdd", "command.ddl.AlterTableAlterColumn"),
    IDENTITY_OPTIONS("identityOptions", "table.Column"),
    FORMER_SEQUENCE("oldSequence", "command.ddl.SequenceOptions"),
    ADDED_CONSTRAINTS("constraintCommands", "command.ddl.CommandWithColumns"),
    CHECKS_ROWS("checkExisting", "command.ddl.AlterTableAddConstraint"),
    COLUMN_USING("usingExpression", "command.ddl.AlterTableAlterColumn"),
    DROPPED_INDEX("indexName", "command.ddl.DropIndex"),
    RENAMED_INDEX("oldIndexName", "command.ddl.AlterIndexRename"),
    RENAMED_INDEX_SCHEMA("oldSchema", "command.ddl.AlterIndexRename"),
    COMMENTED_TYPE("objectType", "command.ddl.SetComment"),
    COMMENTED_SCHEMA("schemaName", "command.ddl.SetComment"),
    COMMENTED_NAME("objectName", "command.ddl.SetComment"),
    OBJECT_ID("id", "engine.DbObject"),
    SEQUENCE_OPTIONS("options", "command.ddl.AlterSequence", "command.ddl.CreateSequence"),
    RESTART("restart", "command.ddl.SequenceOptions", "command.ddl.TruncateTable"),
    SEQUENCE_MARGIN("margin", "schema.Sequence"),
    // Expressions.
    SEQUENCE("sequence", "expression.SequenceValue"),
    IS_CURRENT_VALUE("current", "expression.SequenceValue", "expression.function.CompatibilitySequenceValueFunction"),
    FUNCTION_ALIAS("functionAlias", "expression.function.JavaFunction", "expression.function.table.JavaTableFunction"),
    JAVA_METHOD("method", "schema.FunctionAlias$JavaMethod"),
    RETURNED_TYPE("dataType", "schema.FunctionAlias$JavaMethod"),
    TABLE_ARGUMENTS("args", "expression.function.table.TableFunction"),
    TABLE_FUNCTION("function", "table.FunctionTable"),
    GROUP_INDEX("groupIndex", "command.query.Select"),
    IS_DISTINCT("distinct", "command.query.Query", "expression.aggregate.AbstractAggregate"),
    COUNT("count", "expression.aggregate.AggregateDataCount", "expression.aggregate.AggregateDataAvg"),
    ARITHMETIC_TYPE("opType", "expression.BinaryOperation"),
    COMPARE_TYPE(
            "compareType",
            "expression.condition.Comparison",
            "expression.condition.ConditionInArray",
            "expression.condition.ConditionInQuery"),
    IN_LEFT(
            "left",
            "expression.condition.ConditionIn",
            "expression.condition.ConditionInArray",
            "expression.condition.ConditionInQuery"),
    IN_ARRAY("right", "expression.condition.ConditionInArray"),
    CAST_DOMAIN("domain", "expression.function.CastSpecification"),
    IN_COMPARES_ALL("all", "expression.condition.ConditionInArray", "expression.condition.ConditionInQuery"),
    AND_OR_TYPE("andOrType", "expression.condition.ConditionAndOr", "expression.condition.ConditionAndOrN"),
    IS_NEGATED(
            "not",
            "expression.condition.BetweenPredicate",
            "expression.condition.CompareLike",
            "expression.condition.ConditionIn",
            "expression.condition.ConditionInQuery",
            "expression.condition.SimplePredicate"),
    BETWEEN_SYMMETRIC("symmetric", "expression.condition.BetweenPredicate"),
    TESTED_BOOLEAN("right", "expression.condition.BooleanTest"),
    LIKE_TYPE("likeType", "expression.condition.CompareLike"),
    IGNORES_CASE("ignoreCase", "expression.condition.CompareLike"),
    DEFAULT_ESCAPE("defaultEscape", "expression.condition.CompareLike"),
    HAS_CONSTANT_PATTERN("isInit", "expression.condition.CompareLike"),
    HAS_INVALID_PATTERN("invalidPattern", "expression.condition.CompareLike"),
    PATTERN_TEXT("patternString", "expression.condition.CompareLike"),
    PATTERN_TYPES("patternTypes", "expression.condition.CompareLike"),
    PATTERN_REGEXP("patternRegexp", "expression.condition.CompareLike"),
    MATCHES_START("shortcutToStartsWith", "expression.condition.CompareLike"),
    MATCHES_END("shortcutToEndsWith", "expression.condition.CompareLike"),
    MATCHES_PART("shortcutToContains", "expression.condition.CompareLike"),
    COMPARE_MODE("compareMode", "expression.condition.CompareLike"),
    CHECKED_EXPRESSION("expr", "constraint.ConstraintCheck", "constraint.ConstraintDomain"),
    DEFAULT_EXPRESSION("defaultExpression", "table.Column", "schema.Domain"),
    ON_UPDATE_EXPRESSION("onUpdateExpression", "table.Column", "schema.Domain"),
    SUBQUERY("query", "expression.condition.PredicateWithSubquery"),
    QUERY_OF_AGGREGATE("select", "expression.analysis.DataAnalysisOperation"),
    AGGREGATE_ORDER("orderByList", "expression.aggregate.Aggregate"),
    COLLECTED_VALUES("values", "expression.aggregate.AggregateDataCollecting"),
    COLLECTED_ARGUMENT("shared", "expression.aggregate.AggregateDataCollecting"),
    SET_VALUES("valueSet", "expression.condition.ConditionInConstantSet"),

    // Plans.
    FIRST_TABLE("topTableFilter", "command.query.Select"),
    QUERY_CONDITION("condition", "command.query.Select"),
    HAVING_POSITION("havingIndex", "command.query.Select"),
    NEXT_TABLE("join", "table.TableFilter"),
    FILTER_CONDITION("filterCondition", "table.TableFilter"),
    JOIN_CONDITION("joinCondition", "table.TableFilter"),
    IS_OUTER("joinOuter", "table.TableFilter"),
    IS_WITHIN_OUTER("joinOuterIndirect", "table.TableFilter"),
    HAS_CHECKED_REUSE("cacheableChecked", "command.query.Query"),
    RANGE_MIN("min", "table.RangeTable"),
    RANGE_MAX("max", "table.RangeTable"),
    RANGE_STEP("step", "table.RangeTable"),
    GROUPS("groupByData", "command.query.SelectGroups$Grouped"),
    COLUMN_COUNT("visibleColumnCount", "command.query.Query"),
    PARTITION("partitionBy", "expression.analysis.Window"),
    VIEW_SQL("querySQL", "index.QueryExpressionIndex"),
    VIEW_MASKS("indexMasks", "index.RegularQueryExpressionIndex"),
    VIEW_PARAMETERS("originalParameters", "index.QueryExpressionIndex"),
    PLANS_OF_VIEWS("viewIndexCache", "engine.SessionLocal"),
    PLANS_OF_DERIVED_TABLES("derivedTableIndexCache", "engine.SessionLocal"),

    // Searches and results.
    EXTERNAL_ROWS("external", "result.LocalResult"),
    ROW_COUNT("rowCount", "result.LocalResult"),
    SEARCHED_TABLE("table", "table.TableFilter"),
    CURRENT_ROW("currentSearchRow", "table.TableFilter"),
    LAST_RESULT("lastResult", "command.query.Query"),
    LAST_EXISTS("lastExists", "command.query.Query"),
    INDEX_CONDITIONS("indexConditions", "table.TableFilter"),
    CURSOR("cursor", "table.TableFilter", "index.IndexCursor"),
    SEARCH_RESULT("cursor", "index.IndexCursor"),
    IN_COLUMN("inColumn", "index.IndexCursor"),
    IN_LIST("inList", "index.IndexCursor"),
    IN_POSITION("inListIndex", "index.IndexCursor"),
    SEARCH_START("start", "index.IndexCursor"),
    SEARCH_END("end", "index.IndexCursor"),
    IN_RESULT("inResult", "index.IndexCursor");

    @SuppressWarnings("ImmutableEnumChecker")
    private final ClassValue<Field> fields;

    private final String name;

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> owners;

    H2Fields(String name, String... owners) {
        this.name = name;
        this.owners = List.of(owners);
        fields = new ClassValue<>() {
            @Override
            protected Field computeValue(Class<?> actual) {
                return fieldOf(actual);
            }
        };
    }

    private Field fieldOf(Class<?> actual) {
        try {
            for (Class<?> type = actual; type != null; type = type.getSuperclass()) {
                if (owners.stream().map(H2Fields::className).anyMatch(type.getName()::equals)) {
                    Field field = type.getDeclaredField(name);
                    field.setAccessible(true);
                    return field;
                }
            }
            throw new NoSuchFieldException(actual.getName() + "." + name);
        } catch (NoSuchFieldException e) {
            throw otherVersion(e);
        }
    }

    /** Throws unless each owner has the field. */
    void resolve() {
        owners.forEach(owner -> fields.get(load(owner)));
    }

    /** The one jar has H2 in another package. */
    private static String className(String belowH2) {
        return Driver.class.getPackageName() + "." + belowH2;
    }

    static Class<?> load(String belowH2) {
        try {
            return Class.forName(className(belowH2), false, Driver.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw otherVersion(e);
        }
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

    void set(Object owner, Object value) {
        write(fields.get(owner.getClass()), owner, value);
    }

    static void write(Field field, Object owner, Object value) {
        try {
            field.set(owner, value);
        } catch (IllegalAccessException e) {
            // The field is accessible, so it is final. H2 has no other way to give a table our cursor, or a database
            // our LOBs.
            throw new IllegalStateException(
                    "Java does not let Flotilla set H2's final field " + field.getName()
                            + ": start Java with --enable-final-field-mutation=ALL-UNNAMED, or on the module path with"
                            + " --enable-final-field-mutation=org.flotilladb.",
                    e);
        }
    }

    boolean isSet(Object owner) {
        return (Boolean) get(owner);
    }

    static IllegalStateException otherVersion(ReflectiveOperationException cause) {
        return new IllegalStateException(
                "This version of H2 lacks a member that Flotilla needs: use the version that Flotilla depends on.",
                cause);
    }
}
