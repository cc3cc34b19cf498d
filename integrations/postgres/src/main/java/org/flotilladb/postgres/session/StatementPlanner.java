package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.CatalogVersions;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.catalog.CatalogDatabase;
import org.flotilladb.postgres.catalog.CatalogLimits;
import org.flotilladb.postgres.catalog.CatalogQuery;
import org.flotilladb.postgres.sql.ClientText;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.StatementKind;
import org.flotilladb.postgres.sql.Surroundings;
import org.flotilladb.postgres.sql.TableShapes;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.value.BinaryFormat;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides where a statement runs: in the port, in its catalog or in the database. Only the methods that cancel are for other threads. */
final class StatementPlanner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StatementPlanner.class);

    /** A guess for the rows that the driver keeps on the heap. It has the others in a file. */
    private static final long RESULT_BYTES = 1 << 20;

    private static final long REPEAT_CANCEL_NS = 50_000_000;
    private static final int MAX_RUNS = 10;

    final NameRules rules;
    final PgSettings settings;
    final TransactionBlock transaction;
    final SessionObjects objects;

    private final SessionLogin login;
    private final MemoryAccount memory;
    private final MessageOutput out;
    private final CatalogLimits catalogLimits;
    private final SessionCommands commands;
    private final TableShapes tables;
    private final CatalogVersions versions;
    private boolean hasCheckedPath;

    /** The DDL statements of this session. Those of its temporary tables do not raise the version of the catalog. */
    private long definitions;

    private long versionOfTables;

    private @Nullable CatalogDatabase catalog;
    private volatile @Nullable Statement running;
    private volatile boolean isCancelled;

    StatementPlanner(SessionLogin login, MemoryAccount memory, MessageOutput out, CatalogLimits catalogLimits)
            throws SQLException {
        this.login = login;
        this.memory = memory;
        this.out = out;
        this.catalogLimits = catalogLimits;
        versions = login.connection().unwrap(CatalogVersions.class);
        rules = NameRules.of(login.connection());
        tables = new TableShapes(login.connection(), rules);
        settings = new PgSettings(login.connection(), rules, tables, login.database(), login.settings());
        transaction = new TransactionBlock(login.connection(), settings);
        objects = new SessionObjects(memory);
        commands = new SessionCommands(transaction, settings, objects, out, tables);
    }

    StatementPlan plan(TokenList tokens, List<Integer> declaredOids) throws SQLException {
        StatementPlan command = commands.parse(tokens);
        if (command == null || !command.endsFailure()) {
            transaction.checkNotFailed();
        }
        if (command != null) {
            return command;
        }
        CatalogQuery query = CatalogQuery.of(tokens);
        if (query != null) {
            TokenList rewritten = query.rewritten();
            catalog = catalog != null ? catalog : new CatalogDatabase(memory);
            try {
                return new CatalogPlan(catalog, query, rewritten, declaredOids);
            } catch (SQLException e) {
                throw CatalogQuery.explained(e);
            }
        }
        login.checkRights();
        return new DatabasePlan(tokens, declaredOids);
    }

    /** Called whenever the client waits. It may then learn of a change to the catalog. */
    void forgetCatalog() {
        tables.forget();
        hasCheckedPath = false;
    }

    /** Differs whenever the last statement has seen other definitions. */
    private long version() {
        return versions.catalogVersion() + definitions;
    }

    private Surroundings surroundings(TableShapes shapes, ZoneId zoneOfLiterals) throws SQLException {
        if (versionOfTables != version()) {
            forgetCatalog();
            versionOfTables = version();
        }
        if (!hasCheckedPath) {
            settings.findNewSchemas();
            hasCheckedPath = true;
        }
        return new Surroundings(
                shapes,
                settings.zone(),
                zoneOfLiterals,
                commands::setting,
                memory,
                shapes == tables ? Set.of() : CatalogDatabase.FUNCTIONS);
    }

    /** A request to cancel applies only to the message that is being handled. */
    void forgetCancellation() {
        isCancelled = false;
    }

    void cancel() {
        isCancelled = true;
        repeatCancellation();
    }

    void repeatCancellation() {
        Statement statement = running;
        if (statement != null && isCancelled) {
            cancel(statement);
        }
    }

    private static void cancel(Statement statement) {
        try {
            statement.cancel();
        } catch (SQLException e) {
            LOG.debug("Not cancelling a statement: it has ended", e);
        }
    }

    void checkNotCancelled() throws PgException {
        if (isCancelled) {
            throw new PgException("57014", "canceling statement due to user request");
        }
    }

    @Override
    public void close() throws SQLException {
        objects.closePortals();
        objects.closeStatements();
        if (catalog != null) {
            catalog.close();
        }
    }

    private static void discard(@Nullable AutoCloseable resource) {
        try {
            if (resource != null) {
                resource.close();
            }
        } catch (Exception e) {
            LOG.debug("Cannot close a statement or result: the connection is lost", e);
        }
    }

    /** A statement that runs over JDBC. Each open result has a prepared statement of its own, because another run would close it. */
    private abstract class JdbcPlan implements StatementPlan {
        private final Connection connection;
        private final TableShapes shapes;
        private final String written;
        private final ZoneId zoneOfLiterals = settings.zone();
        private final String tag;
        private final boolean hasCount;
        private TypedSql sql;
        private List<String> path;

        /** No later than the definitions with which {@link #sql} was last found right. */
        private long checkedVersion = version();

        private boolean hasRun;
        private @Nullable PreparedStatement idle;
        private boolean isReleased;

        JdbcPlan(Connection connection, TableShapes shapes, TokenList tokens, List<Integer> declaredOids)
                throws SQLException {
            this.connection = connection;
            this.shapes = shapes;
            written = tokens.text();
            tag = StatementKind.tag(tokens);
            hasCount = StatementKind.of(tokens) == StatementKind.CHANGE;
            sql = TypedSql.of(tokens, declaredOids, surroundings(shapes, zoneOfLiterals));
            path = settings.storedPath();
        }

        @Override
        public TypedSql sql() {
            return sql;
        }

        @Override
        public @Nullable List<ResultColumn> columns() {
            return sql.columns();
        }

        /**
         * As in PostgreSQL, a prepared statement follows DDL and the settings, as long as its result keeps its form. Returns whether it was stale.
         */
        private boolean translateAgainIfStale(boolean checksTables) throws SQLException {
            Surroundings now = surroundings(shapes, zoneOfLiterals);
            long version = version();
            if (path.equals(settings.storedPath())
                    && sql.fitsSettings(now)
                    && (!checksTables || sql.fitsTables(shapes))) {
                checkedVersion = checksTables ? version : checkedVersion;
                return false;
            }
            TypedSql fresh = TypedSql.of(
                    ClientText.split(written, shapes == tables ? rules : CatalogDatabase.RULES, memory)
                            .getFirst(),
                    sql.parameterOids(),
                    now);
            if (!fresh.replaces(sql)) {
                throw new PgException("0A000", PgException.STALE_PLAN);
            }
            sql = fresh;
            checkedVersion = version;
            path = settings.storedPath();
            discard(idle);
            idle = null;
            return true;
        }

        /** H2's own timeout would not end the wait for a lock. */
        private Workers.@Nullable Task startTimeout(Statement statement) {
            int timeoutMs = settings.statementTimeoutMs();
            return timeoutMs == 0
                    ? null
                    : catalogLimits.timers.repeat(TimeUnit.MILLISECONDS.toNanos(timeoutMs), () -> {
                        if (Objects.equals(running, statement)) {
                            StatementPlanner.cancel(statement);
                        }
                        return REPEAT_CANCEL_NS;
                    });
        }

        /** Returns an estimate for the memory of the result. */
        abstract long execute(Statement statement) throws SQLException;

        /**
         * To look at the tables costs a request. A query spares it: if it has run on other definitions, its result is dropped unless they fit.
         *
         * @param onlyReads whether it may run twice
         */
        final Outcome runPrepared(List<@Nullable Object> parameters, boolean onlyReads) throws SQLException {
            boolean checksAfterwards = onlyReads && !sql.hasOwnCalls() && versions.catalogVersion() > 0;
            translateAgainIfStale(!checksAfterwards);
            for (int run = 0; run < MAX_RUNS; run++) {
                Outcome outcome;
                try {
                    outcome = runOnce(parameters);
                } catch (SQLException e) {
                    if (checksAfterwards && !SqlSession.endsTransaction(e) && wasStale()) {
                        continue;
                    }
                    throw e;
                }
                boolean isRight = false;
                try {
                    isRight = !checksAfterwards || !wasStale();
                } finally {
                    if (!isRight) {
                        outcome.close();
                    }
                }
                if (isRight) {
                    return outcome;
                }
            }
            throw new PgException("40001", "DDL keeps changing the tables of the query: run it again");
        }

        private boolean wasStale() throws SQLException {
            return checkedVersion != version() && translateAgainIfStale(true);
        }

        private Outcome runOnce(List<@Nullable Object> parameters) throws SQLException {
            // Preparing costs a request too, and most texts without parameters run once.
            boolean isPlain = !hasRun && parameters.isEmpty() && shapes == tables;
            Statement statement = idle != null
                    ? idle
                    : isPlain ? connection.createStatement() : connection.prepareStatement(sql.text());
            idle = null;
            hasRun = true;
            Workers.Task timeout = startTimeout(statement);
            try {
                if (statement instanceof PreparedStatement prepared) {
                    sql.bind(prepared, parameters);
                }
                running = statement;
                checkNotCancelled();
                long sizeBytes = execute(statement);
                List<ResultColumn> columns = columns();
                if (columns != null) {
                    return new JdbcRows(statement, columns, sizeBytes);
                }
                String text = hasCount ? tag + " " + statement.getLargeUpdateCount() : tag;
                giveBack(statement, sql);
                return rows -> text;
            } catch (SQLException | RuntimeException e) {
                discard(statement);
                throw e;
            } finally {
                running = null;
                if (timeout != null) {
                    timeout.cancel();
                }
            }
        }

        private void giveBack(Statement statement, TypedSql translation) {
            try {
                if (idle == null
                        && !isReleased
                        && translation.equals(sql)
                        && statement instanceof PreparedStatement prepared) {
                    // The account no longer covers the values.
                    prepared.clearParameters();
                    idle = prepared;
                    return;
                }
            } catch (SQLException e) {
                LOG.debug("Not reusing a statement: the connection is lost", e);
            }
            discard(statement);
        }

        @Override
        public void release() {
            isReleased = true;
            discard(idle);
            idle = null;
        }

        private final class JdbcRows implements Outcome {
            private final Statement statement;
            private final ResultSet rows;
            private final TypedSql prepared = sql;
            private final List<ResultColumn> columns;
            private final long sizeBytes;

            JdbcRows(Statement statement, List<ResultColumn> columns, long sizeBytes) throws SQLException {
                this.statement = statement;
                this.columns = columns;
                this.sizeBytes = sizeBytes;
                rows = statement.getResultSet();
            }

            @Override
            public Object @Nullable [] nextRow() throws SQLException {
                if (!rows.next()) {
                    return null;
                }
                Object[] values = new Object[columns.size()];
                for (int i = 0; i < values.length; i++) {
                    values[i] = columns.get(i).read(rows, i + 1, memory);
                }
                return values;
            }

            @Override
            public String tag(long sentRows) {
                return (hasCount ? tag : "SELECT") + " " + sentRows;
            }

            @Override
            public long sizeBytes() {
                return sizeBytes;
            }

            @Override
            public void close() {
                discard(rows);
                giveBack(statement, prepared);
            }
        }
    }

    private final class DatabasePlan extends JdbcPlan {
        private final boolean onlyReads;
        private final boolean mayCommit;
        private final boolean truncates;
        private final @Nullable TokenList countOfNewRows;

        /** An error while its rows are sent must still undo its changes. */
        private final boolean needsTransaction;

        DatabasePlan(TokenList tokens, List<Integer> declaredOids) throws SQLException {
            super(login.connection(), tables, tokens, declaredOids);
            truncates = tokens.is(0, "TRUNCATE");
            countOfNewRows = StatementKind.countOfNewRows(tokens);
            boolean isDefinition = StatementKind.of(tokens) == StatementKind.DEFINITION;
            mayCommit = isDefinition && !tokens.is(0, "SET", "@");
            onlyReads = StatementKind.onlyReads(tokens)
                    || (isDefinition && !mayCommit && !StatementKind.changesRows(tokens));
            needsTransaction = columns() != null && StatementKind.changesRows(tokens);
        }

        @Override
        public Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException, IOException {
            if (!onlyReads && transaction.isReadOnly()) {
                throw new PgException(
                        "25006", "the transaction is read-only: run this statement in one that may write");
            }
            login.checkRights();
            if (truncates && (transaction.status() == 'T' || !isAlone)) {
                throw PgException.unsupported(
                        "TRUNCATE in a transaction", "send it alone, or use DELETE, which a rollback undoes");
            } else if (mayCommit && (transaction.hasBegun() || transaction.status() == 'T')) {
                transaction.beforeDefinition();
                out.warning("01000", "DDL commits at once, and a rollback does not undo it");
            }
            transaction.beforeStatement(isAlone && !needsTransaction);
            if (!mayCommit) {
                if (!onlyReads) {
                    transaction.beforeWrite();
                }
                return runPrepared(parameters, onlyReads && columns() != null);
            }
            Outcome outcome = runPrepared(parameters, false);
            transaction.definitionRan();
            definitions++;
            if (countOfNewRows == null) {
                return outcome;
            }
            Outcome count = new DatabasePlan(countOfNewRows, List.of()).run(List.of(), isAlone);
            try {
                String tag = "SELECT " + Objects.requireNonNull(count.nextRow())[0];
                return rows -> tag;
            } finally {
                count.close();
            }
        }

        @Override
        long execute(Statement statement) throws SQLException {
            if (statement instanceof PreparedStatement prepared) {
                prepared.execute();
            } else {
                statement.execute(sql().text());
            }
            return RESULT_BYTES;
        }
    }

    private final class CatalogPlan extends JdbcPlan {
        private final CatalogDatabase database;
        private final boolean isConstant;
        private final boolean takesOids;

        CatalogPlan(CatalogDatabase database, CatalogQuery query, TokenList rewritten, List<Integer> declaredOids)
                throws SQLException {
            super(database.reader(), database.tables(), rewritten, declaredOids);
            this.database = database;
            isConstant = query.isConstant();
            takesOids = query.takesOids();
            CatalogQuery.checkTranslation(sql().text());
        }

        /** asyncpg would ask the catalog about an array of integers, and so never finish asking. */
        @Override
        public List<Integer> parameterOids() {
            return takesOids ? List.of(BinaryFormat.OID_ARRAY) : super.parameterOids();
        }

        @Override
        public Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException {
            CatalogQuery.checkParameters(parameters);
            if (!isConstant) {
                database.refresh(login.connection(), rules, login.database(), settings.searchPath());
            }
            try {
                return runPrepared(parameters, false);
            } catch (SQLException e) {
                throw CatalogQuery.explained(e);
            }
        }

        @Override
        long execute(Statement statement) throws SQLException {
            return database.execute((PreparedStatement) statement, catalogLimits);
        }
    }
}
