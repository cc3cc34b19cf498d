package org.flotilladb.engine.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.feature.admin.AdminFunctions;
import org.flotilladb.engine.internal.feature.admin.ClusterTables;
import org.flotilladb.engine.internal.feature.admin.FlotillaFunctions;
import org.flotilladb.engine.internal.feature.admin.JobFunctions;
import org.flotilladb.engine.internal.feature.admin.SessionFunctions;
import org.flotilladb.engine.internal.feature.backup.ScheduleFunctions;
import org.flotilladb.engine.internal.feature.backup.SessionBackups;
import org.flotilladb.engine.internal.feature.batch.BatchCheckpoint;
import org.flotilladb.engine.internal.feature.batch.BatchFunctions;
import org.flotilladb.engine.internal.feature.check.CheckFunctions;
import org.flotilladb.engine.internal.feature.check.RebuildFunction;
import org.flotilladb.engine.internal.feature.history.ChangeQuery;
import org.flotilladb.engine.internal.feature.history.ListenerPage;
import org.flotilladb.engine.internal.feature.history.PastFunctions;
import org.flotilladb.engine.internal.feature.history.SubscriptionFunctions;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.json.JsonFunctions;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.session.AdvisoryLocks;
import org.flotilladb.engine.internal.session.StalenessFunction;
import org.flotilladb.engine.postgres.PgFunctions;
import org.h2.api.ErrorCode;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.schema.FunctionAlias;
import org.h2.schema.Schema;
import org.h2.schema.SchemaObject;
import org.h2.schema.UserDefinedFunction;
import org.h2.table.Table;
import org.h2.util.StringUtils;

/**
 * The schema FLOTILLA, with the functions that every database has and the tables that show the cluster. Each mirror
 * creates it in memory, and the catalog does not contain it. It is on the search path of statements that call such a
 * function, so they need no schema name. SCRIPT writes neither the functions nor the tables. Users cannot create
 * objects in this schema.
 */
final class AdminSchema extends Schema {
    /** Negative, because H2 allocates the other ids to the objects of the catalog. */
    private static final int SCHEMA_ID = -2;

    private static final int OBJECT_ID = -3;

    /** A public static method that SQL can call. */
    record Function(String name, Class<?> owner, String method) {}

    static final List<Function> FUNCTIONS = List.of(
            new Function("FLOTILLA_SPLIT", FlotillaFunctions.class, "split"),
            new Function("FLOTILLA_REGIONS", FlotillaFunctions.class, "regions"),
            new Function("FLOTILLA_STATUS", FlotillaFunctions.class, "status"),
            new Function("FLOTILLA_READY", FlotillaFunctions.class, "ready"),
            new Function("FLOTILLA_SET_STALENESS", StalenessFunction.class, "set"),
            new Function("FLOTILLA_CHECK", CheckFunctions.class, "check"),
            new Function("FLOTILLA_REBUILD_INDEXES", RebuildFunction.class, "rebuild"),
            new Function("FLOTILLA_CANCEL", SessionFunctions.class, "cancel"),
            new Function("FLOTILLA_TERMINATE", SessionFunctions.class, "terminate"),
            new Function("FLOTILLA_CANCEL_JOB", JobFunctions.class, "cancel"),
            new Function("FLOTILLA_IN_BATCHES", BatchFunctions.class, "inBatches"),
            new Function("FLOTILLA_SCHEDULE", BatchFunctions.class, "schedule"),
            new Function("FLOTILLA_RESUME_SCHEDULES", BatchFunctions.class, "resume"),
            new Function("FLOTILLA_UNSCHEDULE", BatchFunctions.class, "unschedule"),
            new Function("FLOTILLA_POSITION", PastFunctions.class, "position"),
            new Function("FLOTILLA_AS_OF", PastFunctions.class, "asOf"),
            new Function("FLOTILLA_CHANGES", ChangeQuery.class, "changes"),
            new Function("FLOTILLA_CHANGE_PAGE", ListenerPage.class, "read"),
            new Function("FLOTILLA_LISTEN", SubscriptionFunctions.class, "listen"),
            new Function("FLOTILLA_SUBSCRIBE", SubscriptionFunctions.class, "subscribe"),
            new Function("FLOTILLA_UNSUBSCRIBE", SubscriptionFunctions.class, "unsubscribe"),
            new Function("FLOTILLA_CLAIM", SubscriptionFunctions.class, "claim"),
            new Function("FLOTILLA_RELEASE", SubscriptionFunctions.class, "release"),
            new Function("FLOTILLA_BACKUP", SessionBackups.class, "backup"),
            new Function("FLOTILLA_SCHEDULE_BACKUP", ScheduleFunctions.class, "schedule"),
            new Function("FLOTILLA_UNSCHEDULE_BACKUP", ScheduleFunctions.class, "unschedule"),
            new Function("FLOTILLA_TAKE_OVER_BACKUPS", ScheduleFunctions.class, "takeOver"),
            new Function("FLOTILLA_BACKUP_STATUS", ScheduleFunctions.class, "status"),
            new Function("FLOTILLA_DROP_DATABASE", AdminFunctions.class, "dropDatabase"),
            new Function("FLOTILLA_SPLIT_REGION", AdminFunctions.class, "splitRegion"),
            new Function("FLOTILLA_TRANSFER_LEADER", AdminFunctions.class, "transferLeader"),
            new Function("FLOTILLA_MOVE_PEER", AdminFunctions.class, "movePeer"),
            new Function("FLOTILLA_MERGE", AdminFunctions.class, "merge"),
            new Function("FLOTILLA_CHECK_REGION", AdminFunctions.class, "checkRegion"),
            new Function("FLOTILLA_CANCEL_OPERATOR", AdminFunctions.class, "cancelOperator"),
            new Function("FLOTILLA_COMPACT", AdminFunctions.class, "compact"),
            new Function("FLOTILLA_DRAIN", AdminFunctions.class, "drain"),
            new Function("FLOTILLA_UNDRAIN", AdminFunctions.class, "undrain"),
            new Function("FLOTILLA_PREPARE_RESTART", AdminFunctions.class, "prepareRestart"),
            new Function("FLOTILLA_STORE_GONE", AdminFunctions.class, "storeGone"),
            new Function("FLOTILLA_SET_PLACEMENT", AdminFunctions.class, "setPlacement"));

    private static final Function SESSION_ZONE = new Function("PG_ZONE", PgFunctions.class, "zone");

    private static final Map<String, Function> BY_NAME = Stream.of(
                    FUNCTIONS.stream(),
                    functions(JsonFunctions.class, JsonFunctions.METHODS),
                    functions(PgFunctions.class, PgFunctions.METHODS),
                    Stream.of(SESSION_ZONE),
                    functions(AdvisoryLocks.class, AdvisoryLocks.METHODS))
            .flatMap(each -> each)
            .collect(Collectors.toUnmodifiableMap(Function::name, each -> each));

    private final Map<String, Table> tables;
    /** Each function is created at its first use: all of them would take longer than the rest of a new mirror. */
    private final Map<String, FunctionAlias> functions = new ConcurrentHashMap<>();

    private AdminSchema(Database database) {
        super(
                database,
                SCHEMA_ID,
                FunctionPath.schemaName(database),
                database.getMainSchema().getOwner(),
                true);
        setTemporary(true);
        tables = new ClusterTables(this, OBJECT_ID, BatchCheckpoint::nameOf).tables();
    }

    /** The translation of PostgreSQL's syntax calls these. */
    private static Stream<Function> functions(Class<?> owner, Map<String, String> methods) {
        return methods.entrySet().stream().map(each -> new Function(each.getKey(), owner, each.getValue()));
    }

    /** Adds the schema before H2 loads the catalog, whose objects may refer to it. */
    static void addTo(Database database) {
        database.addDatabaseObject(database.getSystemSession(), new AdminSchema(database));
    }

    private FunctionAlias create(Function function) {
        FunctionAlias alias = FunctionAlias.newInstance(
                this,
                OBJECT_ID,
                database.sysIdentifier(function.name),
                function.owner.getName() + "." + function.method,
                true);
        // H2 keeps temporary objects out of the constraints of ordinary tables.
        alias.setTemporary(function.owner != JsonFunctions.class && function.owner != PgFunctions.class);
        alias.setDeterministic(function.owner == JsonFunctions.class || PgFunctions.METHODS.containsKey(function.name));
        H2Expressions.acceptResults(alias);
        return alias;
    }

    @Override
    public void add(SchemaObject object) {
        throw notForUsers();
    }

    @Override
    public Table createTable(CreateTableData data) {
        throw notForUsers();
    }

    private DbException notForUsers() {
        return DbException.getUnsupportedException(
                "user objects in the schema " + getName() + ", which is reserved; choose another schema");
    }

    @Override
    public Table findTableOrView(SessionLocal session, String name) {
        return tables.get(name);
    }

    @Override
    public Table getTableOrViewByName(SessionLocal session, String name) {
        return tables.get(name);
    }

    @Override
    public Table getTableOrView(SessionLocal session, String name) {
        Table table = tables.get(name);
        if (table == null) {
            throw DbException.get(ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1, name);
        }
        return table;
    }

    @Override
    public UserDefinedFunction findFunctionOrAggregate(String name) {
        // The functions of H2 ignore the case too, also with DATABASE_TO_UPPER=FALSE.
        Function function = BY_NAME.get(StringUtils.toUpperEnglish(name));
        return function == null ? null : functions.computeIfAbsent(function.name, absent -> create(function));
    }

    @Override
    public Collection<Table> getAllTablesAndViews(SessionLocal session) {
        return tables.values();
    }

    /** Called by DROP ALL OBJECTS, which must not drop this schema. */
    @Override
    public void getAll(int type, ArrayList<SchemaObject> addTo) {}

    @Override
    public Collection<UserDefinedFunction> getAllFunctionsAndAggregates() {
        return List.of();
    }

    /** Called by SCRIPT. It has no other place for a warning, which then also reaches the reader of its file. */
    @Override
    public String getCreateSQL() {
        String warnings = CatalogMirror.of(database.getSystemSession()).catalog().missingClasses().stream()
                .map(missing -> "-- Warning: " + missing.message().replaceAll("\\R", " "))
                .collect(Collectors.joining("\n"));
        return warnings.isEmpty() ? null : warnings;
    }
}
