package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.sql.Savepoint;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.h2.CreateTableRights;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SessionValues;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.GlobalTemporaryTables;
import org.flotilladb.engine.internal.sequence.SequenceTurns;
import org.flotilladb.engine.internal.session.KnownStatements.Known;
import org.flotilladb.engine.internal.statement.DdlKind;
import org.flotilladb.engine.internal.statement.SequenceRequest;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.internal.statement.StatementText;
import org.flotilladb.engine.internal.table.InsertChecks;
import org.flotilladb.engine.internal.table.KeyLocks;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.Constants;
import org.h2.engine.SessionLocal;

/**
 * Runs one attempt of a statement on H2, and prepares H2 for it as its description requires: sequences, the rights of the user, the schema
 * of Flotilla's functions, and savepoints where H2 would undo too little. Used by the thread of the session.
 */
final class StatementRunner {
    /** Migration tools lock their history table as long as they run, on each machine that starts the application. */
    private static final int TABLE_LOCK_TIMEOUT_MS = 300_000;

    /** Which statements the work of the driver executes. */
    enum Batch {
        NONE,
        /** The items of a batch, which are undone together. */
        IN_TRANSACTION,
        /** The same, and the transaction contains nothing else. */
        AS_TRANSACTION
    }

    private final MirrorConnection connection;
    private final NewestReadExecutor newest;
    private Batch batch = Batch.NONE;
    private int batchItems = 1;
    private boolean isTransactional;
    /** What the session had before the last attempt; null unless a second one could notice the difference. */
    private SessionValues valuesBefore;

    StatementRunner(MirrorConnection connection) {
        this.connection = connection;
        this.newest = new NewestReadExecutor(connection);
    }

    NewestReadExecutor newest() {
        return newest;
    }

    void setBatch(Batch next, int items) {
        batch = next;
        batchItems = items;
    }

    /** Sets whether the next attempt in autocommit mode runs as a transaction, which locks its rows as it reads them. */
    void setTransactional(boolean runsAsTransaction) {
        isTransactional = runsAsTransaction;
    }

    boolean runsBatch() {
        return batch != Batch.NONE;
    }

    int batchItems() {
        return batchItems;
    }

    /** Runs work that lets H2 parse the statement. */
    <T> T prepare(StatementDescription statement, SqlWork<T> work) throws SQLException {
        try (FunctionPath path = functionPath(statement)) {
            return work.run(connection.h2());
        }
    }

    <T> NewestReadExecutor.Outcome<T> runOnNewest(Known query, boolean keepsMirror, SqlWork<T> work)
            throws SQLException {
        if (query.description().has(Trait.EXPLAINS_EXECUTION)) {
            ReadExplanations.begin(null);
        }
        return newest.run(query.description(), query.reads(), query.results(), keepsMirror, work);
    }

    /**
     * @param commits whether the transaction ends with the statement. If the commit then finds an existing key, the statement runs again
     *     with immediate checks, and fails with the correct error
     */
    <T> T run(String sql, Known known, SqlWork<T> work, boolean commits) throws SQLException {
        StatementDescription statement = known.description();
        // In some modes the last identity is that of the last inserted row, whose key may not be checked yet.
        boolean merges = statement.has(Trait.MERGES_PLAINLY) && !statement.runsCode();
        boolean setsIdentity = (merges || statement.has(Trait.ONLY_INSERTS))
                && connection.session().getMode().takeInsertedIdentity;
        boolean usesValues = setsIdentity
                || statement.runsCode()
                || statement.has(Trait.READS_SESSION)
                || statement.kind() == Kind.OTHER;
        valuesBefore = usesValues ? new SessionValues(connection.session()) : null;
        if (batch != Batch.NONE && !BatchExecutor.suits(known)) {
            throw new KeySpaceException(FailureKind.UNCONFIRMED, "the items must run one by one");
        }
        if (batch != Batch.NONE && statement.has(Trait.WRITES_PLAINLY)) {
            connection.state().locks().group(KeyLocks.Grouping.BATCH);
        }
        if (batch != Batch.NONE) {
            connection.state().checks().allow(InsertChecks.Scope.BATCH, batch == Batch.AS_TRANSACTION);
        } else if (statement.has(Trait.ONLY_INSERTS)) {
            connection.state().checks().allow(InsertChecks.Scope.STATEMENT, commits && !statement.runsCode());
        } else if (merges) {
            connection.state().checks().allow(InsertChecks.Scope.STATEMENT, false);
        }
        try {
            return withTemporaries(sql, known, work);
        } catch (SQLException e) {
            if (setsIdentity) {
                valuesBefore.restoreIdentity();
            }
            throw e;
        }
    }

    private <T> T withTemporaries(String sql, Known known, SqlWork<T> work) throws SQLException {
        StatementDescription statement = known.description();
        GlobalTemporaryTables temporaries = connection.mirror().temporaries();
        TransactionModes.beforeStatement(connection.session(), temporaries.mayExist());
        if (!connection.usesTemporaries() && !statement.usesGlobalTemporaries()) {
            return withSequences(sql, known, work);
        }
        // A commit checks the tables itself, and a rollback needs none.
        boolean ends = statement.has(Trait.CONTROLS_TRANSACTION);
        boolean reads = statement.kind() == Kind.QUERY && !statement.has(Trait.WRITES_IN_QUERY);
        connection.setUsesTemporaries(true);
        if (!ends) {
            temporaries.acquire();
        }
        if (reads) {
            // A query loses nothing if the tables move to another mirror while it runs.
            temporaries.release();
        }
        try {
            return withSequences(sql, known, work);
        } finally {
            if (!reads && !ends) {
                temporaries.release();
            }
            connection.setUsesTemporaries(connection.session().hasPendingTransaction());
        }
    }

    /** Called before a statement or the items of a batch run again. They then take the same values, and find the same variables. */
    void takeBack() {
        connection.state().given().takeBack();
        if (valuesBefore != null) {
            valuesBefore.restore();
        }
        forgetValues();
    }

    /** Called before each statement of the driver. */
    void forgetValues() {
        valuesBefore = null;
    }

    private <T> T withSequences(String sql, Known known, SqlWork<T> work) throws SQLException {
        StatementDescription statement = known.description();
        TakenSequenceValues taken = connection.state().given();
        taken.setBatchItems(batchItems);
        if (known.values() != null) {
            known.values().passTo(taken);
        }
        CatalogMirror mirror = connection.mirror();
        if (statement.has(Trait.SHOWS_SEQUENCES)) {
            // The statement has its timestamp already. So the positions are after all values in the rows that it reads.
            mirror.sequences().showPositions(connection.session());
        }
        try (SequenceTurns.Turn turn = turn(statement.sequences());
                CreateTableRights rights = rights(sql, statement);
                FunctionPath path = functionPath(statement)) {
            RunningCommand.setReader(known.results());
            RunningCommand.setConflictClause(
                    known.translation() == null ? null : known.translation().clause());
            return withLocks(statement, work);
        } finally {
            RunningCommand.setReader(null);
            RunningCommand.setConflictClause(null);
            if (known.values() != null && !statement.has(Trait.SHOWS_SEQUENCES)) {
                known.values().learnFrom(taken);
            }
            mirror.sequences().statementEnds(taken);
        }
    }

    /** All items of a batch that runs as one statement take their values in the same turn. */
    private SequenceTurns.Turn turn(SequenceRequest request) {
        if (request == null) {
            return null;
        }
        SequenceRequest.Values values = batch == Batch.NONE ? request.values() : SequenceRequest.Values.MANY;
        return connection.mirror().sequences().turn(connection.session(), request.sequences(), values);
    }

    private CreateTableRights rights(String sql, StatementDescription statement) throws SQLException {
        SessionLocal session = connection.session();
        if (!statement.has(Trait.USES_DEFAULT_ENGINE) || session.getUser().isAdmin()) {
            return null;
        }
        // H2 plans the query of a local table before anything restores the rights.
        String query =
                statement.ddl() == DdlKind.LOCAL ? new StatementText(sql, session.getMode()).queryOfTable() : null;
        if (query != null) {
            connection.h2().prepareStatement(query).close();
        }
        return CreateTableRights.raise(session);
    }

    private FunctionPath functionPath(StatementDescription statement) {
        return statement.has(Trait.CALLS_ADMIN_FUNCTION) ? new FunctionPath(connection.session()) : null;
    }

    private <T> T withLocks(StatementDescription statement, SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        boolean waitsLonger = statement.has(Trait.LOCKS_TABLE)
                && session.getLockTimeout() == Constants.INITIAL_LOCK_TIMEOUT
                && !connection.hasSetting("LOCK_TIMEOUT");
        KeyLocks locks = connection.state().locks();
        locks.waitsForRows(waitsLonger ? TABLE_LOCK_TIMEOUT_MS : session.getLockTimeout());
        locks.statementBegins(
                statement.has(Trait.WRITES_BY_KEY),
                statement.writesOnlyFromItsRows(),
                statement.kind() == Kind.OTHER,
                statement.has(Trait.LOCKS_ROWS));
        boolean writesInQuery = statement.has(Trait.WRITES_IN_QUERY);
        if (!session.getAutoCommit()) {
            T result = writesInQuery ? withSavepoint(work) : work.run(connection.h2());
            if (statement.has(Trait.LOCKS_TABLE)) {
                secureLocks();
            }
            return result;
        }
        // Only a transaction locks the rows of a subquery with FOR UPDATE.
        boolean locksInWrite =
                statement.has(Trait.LOCKS_ROWS) && statement.kind() != Kind.QUERY && statement.kind() != Kind.OTHER;
        if ((writesInQuery || locksInWrite || isTransactional) && statement.ddl() == null) {
            session.setAutoCommit(false);
            return thenCommit(work);
        }
        if (connection.gate() == null || !statement.changesRows()) {
            return work.run(connection.h2());
        }
        return thenCommit(h2 -> {
            RunningCommand.deferCommit(true);
            try {
                return work.run(h2);
            } finally {
                RunningCommand.deferCommit(false);
            }
        });
    }

    /** Other instances wait for the lock of a migration tool, and would have it as soon as its leader fails. */
    private void secureLocks() throws SQLException {
        try {
            connection.state().secureLocks();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /**
     * Ends the transaction of a statement in autocommit mode, for which H2's autocommit is switched off. If a query that changes data
     * fails, H2 would undo nothing, and commit the changes. A gate needs the result before the commit.
     */
    private <T> T thenCommit(SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        boolean committed = false;
        try {
            T result = work.run(connection.h2());
            connection.commitStatement();
            committed = true;
            return result;
        } finally {
            try {
                if (!committed
                        && !session.getAutoCommit()
                        && !connection.mirror().closedByH2()) {
                    connection.h2().rollback();
                }
            } finally {
                session.setAutoCommit(true);
            }
        }
    }

    private <T> T withSavepoint(SqlWork<T> work) throws SQLException {
        Savepoint savepoint = connection.h2().setSavepoint();
        try {
            return work.run(connection.h2());
        } catch (SQLException e) {
            if (!connection.mirror().closedByH2()) {
                connection.h2().rollback(savepoint);
            }
            throw e;
        } finally {
            if (!connection.mirror().closedByH2()) {
                connection.h2().releaseSavepoint(savepoint);
            }
        }
    }
}
