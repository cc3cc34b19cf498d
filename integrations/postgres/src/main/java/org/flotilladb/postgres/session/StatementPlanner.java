package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.catalog.CatalogDatabase;
import org.flotilladb.postgres.catalog.CatalogLimits;
import org.flotilladb.postgres.catalog.CatalogQuery;
import org.flotilladb.postgres.sql.ColumnNames;
import org.flotilladb.postgres.sql.DescribedSql;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.StatementKind;
import org.flotilladb.postgres.sql.TypedSql;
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

    final NameRules rules;
    final PgSettings settings;
    final TransactionBlock transaction;
    final SessionObjects objects;

    private final SessionLogin login;
    private final MemoryAccount memory;
    private final MessageOutput out;
    private final CatalogLimits catalogLimits;
    private final SessionCommands commands;
    private @Nullable CatalogDatabase catalog;
    private volatile @Nullable Statement running;
    private volatile boolean isCancelled;

    StatementPlanner(SessionLogin login, MemoryAccount memory, MessageOutput out, CatalogLimits catalogLimits)
            throws SQLException {
        this.login = login;
        this.memory = memory;
        this.out = out;
        this.catalogLimits = catalogLimits;
        rules = NameRules.of(login.connection());
        settings = new PgSettings(login.connection(), rules, login.database(), login.settings());
        transaction = new TransactionBlock(login.connection(), settings);
        objects = new SessionObjects(memory);
        commands = new SessionCommands(transaction, settings, objects, out);
    }

    StatementPlan plan(TokenList tokens, List<Integer> declaredOids) throws SQLException {
        StatementPlan command = commands.parse(tokens);
        if (command == null || !command.endsFailure()) {
            transaction.checkNotFailed();
        }
        if (command != null) {
            return command;
        }
        CatalogQuery query = StatementKind.of(tokens) == StatementKind.QUERY ? CatalogQuery.of(tokens) : null;
        if (query != null && query.hasNoRows()) {
            return SessionCommands.withoutRows(ColumnNames.of(tokens, rules));
        }
        if (query != null) {
            TokenList rewritten = query.rewritten();
            catalog = catalog != null ? catalog : new CatalogDatabase(memory);
            DescribedSql described =
                    DescribedSql.of(rewritten, declaredOids, catalog.reader(), CatalogDatabase.RULES, memory);
            return new CatalogPlan(catalog, described, query.isConstant());
        }
        login.checkRights();
        try {
            return new DatabasePlan(tokens, DescribedSql.of(tokens, declaredOids, login.connection(), rules, memory));
        } catch (SQLException e) {
            throw ErrorTranslation.withAlternative(e, tokens);
        }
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
        try {
            if (statement != null && isCancelled) {
                statement.cancel();
            }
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
        private final DescribedSql described;
        private final String tag;
        private final boolean hasCount;
        private @Nullable PreparedStatement idle;
        private boolean isReleased;

        JdbcPlan(Connection connection, DescribedSql described, String tag, boolean hasCount) {
            this.connection = connection;
            this.described = described;
            this.tag = tag;
            this.hasCount = hasCount;
        }

        @Override
        public TypedSql sql() {
            return described.sql();
        }

        @Override
        public @Nullable List<ResultColumn> columns() {
            return described.columns();
        }

        /** Returns an estimate for the memory of the result. */
        abstract long execute(PreparedStatement statement) throws SQLException;

        final Outcome runPrepared(List<@Nullable Object> parameters) throws SQLException {
            PreparedStatement statement = idle != null ? idle : connection.prepareStatement(sql().text());
            idle = null;
            try {
                sql().bind(statement, parameters, settings.zone(), commands::setting);
                running = statement;
                checkNotCancelled();
                long sizeBytes = execute(statement);
                List<ResultColumn> columns = columns();
                if (columns != null) {
                    return new JdbcRows(statement, columns, sizeBytes);
                }
                String text = hasCount ? tag + " " + statement.getLargeUpdateCount() : tag;
                giveBack(statement);
                return rows -> text;
            } catch (SQLException | RuntimeException e) {
                discard(statement);
                throw e;
            } finally {
                running = null;
            }
        }

        private void giveBack(PreparedStatement statement) {
            try {
                if (idle == null && !isReleased) {
                    // The account no longer covers the values.
                    statement.clearParameters();
                    idle = statement;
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
            private final PreparedStatement statement;
            private final ResultSet rows;
            private final List<ResultColumn> columns;
            private final long sizeBytes;

            JdbcRows(PreparedStatement statement, List<ResultColumn> columns, long sizeBytes) throws SQLException {
                this.statement = statement;
                this.columns = columns;
                this.sizeBytes = sizeBytes;
                rows = statement.getResultSet();
                ResultSetMetaData shape = rows.getMetaData();
                boolean isSame = shape.getColumnCount() == columns.size();
                for (int i = 0; isSame && i < columns.size(); i++) {
                    isSame = columns.get(i).describes(shape, i + 1);
                }
                if (!isSame) {
                    throw new PgException("0A000", PgException.STALE_PLAN);
                }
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
                giveBack(statement);
            }
        }
    }

    private final class DatabasePlan extends JdbcPlan {
        private final boolean onlyReads;
        private final boolean mayCommit;

        /** An error while its rows are sent must still undo its changes. */
        private final boolean needsTransaction;

        DatabasePlan(TokenList tokens, DescribedSql described) {
            super(
                    login.connection(),
                    described,
                    StatementKind.tag(tokens),
                    StatementKind.of(tokens) == StatementKind.CHANGE);
            boolean isDefinition = StatementKind.of(tokens) == StatementKind.DEFINITION;
            mayCommit = isDefinition && !tokens.is(0, "SET", "@") && !tokens.is(0, "SET", "LOCK_TIMEOUT");
            onlyReads = StatementKind.onlyReads(tokens)
                    || (isDefinition && !mayCommit && !StatementKind.changesRows(tokens));
            needsTransaction = described.columns() != null && StatementKind.changesRows(tokens);
        }

        @Override
        public Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException, IOException {
            if (!onlyReads && transaction.isReadOnly()) {
                throw new PgException(
                        "25006", "the transaction is read-only: run this statement in one that may write");
            }
            login.checkRights();
            if (mayCommit && (transaction.hasBegun() || transaction.status() == 'T')) {
                out.warning("01000", "DDL commits the open transaction, and a rollback undoes neither");
                transaction.definitionRan();
            }
            transaction.beforeStatement(isAlone && !needsTransaction);
            return runPrepared(parameters);
        }

        @Override
        long execute(PreparedStatement statement) throws SQLException {
            statement.execute();
            return RESULT_BYTES;
        }
    }

    private final class CatalogPlan extends JdbcPlan {
        private final CatalogDatabase database;
        private final boolean isConstant;

        CatalogPlan(CatalogDatabase database, DescribedSql described, boolean isConstant) {
            super(database.reader(), described, "SELECT", false);
            this.database = database;
            this.isConstant = isConstant;
        }

        @Override
        public Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException {
            CatalogQuery.checkParameters(parameters);
            if (!isConstant) {
                database.refresh(login.connection(), rules, login.database(), settings.searchPath());
            }
            return runPrepared(parameters);
        }

        @Override
        long execute(PreparedStatement statement) throws SQLException {
            return catalogLimits.execute(statement);
        }
    }
}
