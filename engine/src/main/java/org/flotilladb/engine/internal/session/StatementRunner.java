package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.sql.Savepoint;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.admin.AdminNames;
import org.flotilladb.engine.internal.h2.CreateTableRights;
import org.flotilladb.engine.internal.h2.StatementTraits;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.GlobalTemporaryTables;
import org.flotilladb.engine.internal.sequence.SequenceRequest;
import org.flotilladb.engine.internal.sequence.SequenceTurns;
import org.flotilladb.engine.internal.table.InsertChecks;
import org.flotilladb.engine.internal.table.SessionState;
import org.h2.engine.Constants;
import org.h2.engine.SessionLocal;

/**
 * Runs one statement of a session on H2, and prepares H2 for it as the text of the statement requires: sequences, the
 * rights of the user, the schema of Flotilla's functions, and savepoints where H2 would undo too little. {@link
 * FlotillaSession} calls it for each attempt. Used by the thread of the session.
 */
final class StatementRunner {
    /** Migration tools lock their history table as long as they run, on each machine that starts the application. */
    private static final int TABLE_LOCK_TIMEOUT_MS = 300_000;

    private final MirrorConnection connection;
    private final RecentStatements<StatementTraits> recent = new RecentStatements<>(StatementTraits::of);

    private String lastSequencesSql;
    /** The sequences that the last statement names, for one mirror at one version. */
    private SequenceRequest lastSequences;

    private CatalogMirror lastSequencesOf;
    private long lastSequencesAt;
    /** Whether the current transaction has used a global temporary table. */
    private boolean usesTemporaries;
    /** How long the checks of inserted rows can be postponed. Null: as the text of the statement allows. */
    private InsertChecks.Scope checksScope;

    StatementRunner(MirrorConnection connection) {
        this.connection = connection;
    }

    StatementTraits traits(String sql) {
        return recent.get(sql);
    }

    /** Sets how long the checks of the next statements can be postponed. Null: as their text allows. */
    void setChecksScope(InsertChecks.Scope scope) {
        checksScope = scope;
    }

    /**
     * Lets a statement postpone the checks of its rows.
     *
     * @param commits whether the transaction ends with the statement. If the commit then finds an existing key, the
     *     statement runs again with immediate checks, and fails with the correct error
     * @param ownsTransaction the same for a batch
     */
    void allowPostponedChecks(SessionState state, String sql, boolean commits, boolean ownsTransaction) {
        if (checksScope != null) {
            state.checks().allow(checksScope, ownsTransaction);
        } else if (traits(sql).onlyInserts()) {
            state.checks().allow(InsertChecks.Scope.STATEMENT, commits);
        }
    }

    boolean usesTemporaries() {
        return usesTemporaries;
    }

    void transactionEnded() {
        usesTemporaries = false;
    }

    <T> T run(String sql, SqlWork<T> work) throws SQLException {
        StatementTraits traits = traits(sql);
        GlobalTemporaryTables temporaries = connection.mirror().temporaries();
        usesTemporaries |= temporaries.mayName(sql);
        if (!usesTemporaries) {
            return withSequences(sql, traits, work);
        }
        boolean reads = StatementTraits.isQuery(sql) && !traits.changesDataInQuery();
        temporaries.acquire();
        if (reads) {
            // A query loses nothing if the tables move to another mirror while it runs.
            temporaries.release();
        }
        try {
            return withSequences(sql, traits, work);
        } finally {
            if (!reads) {
                temporaries.release();
            }
            usesTemporaries = connection.session().hasPendingTransaction();
        }
    }

    private <T> T withSequences(String sql, StatementTraits traits, SqlWork<T> work) throws SQLException {
        CatalogMirror mirror = connection.mirror();
        if (traits.showsSequences()) {
            // The statement has its timestamp already. So the positions are after all values in the rows that it reads.
            mirror.sequences().showPositions(connection.session());
        }
        traits.begin();
        try (SequenceTurns.Turn turn = traits.asksSequences() ? turn(sequences(sql)) : null;
                CreateTableRights rights =
                        traits.defines() ? CreateTableRights.raise(connection.h2(), connection.session(), sql) : null) {
            return onFunctionPath(traits, work);
        } finally {
            traits.end();
        }
    }

    /** Returns the sequences from which the statement may take values. */
    private SequenceRequest sequences(String sql) {
        CatalogMirror mirror = connection.mirror();
        if (!sql.equals(lastSequencesSql) || lastSequencesOf != mirror || lastSequencesAt != mirror.version()) {
            lastSequences = SequenceRequest.of(sql, mirror.sequences().records().named(sql));
            lastSequencesSql = sql;
            lastSequencesOf = mirror;
            lastSequencesAt = mirror.version();
        }
        return lastSequences;
    }

    /** All items of a batch that runs as one statement take their values in the same turn. */
    private SequenceTurns.Turn turn(SequenceRequest request) {
        SequenceRequest.Values values = checksScope == null ? request.values() : SequenceRequest.Values.MANY;
        return connection.mirror().sequences().turn(connection.session(), request.sequences(), values);
    }

    private <T> T onFunctionPath(StatementTraits traits, SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        if (!traits.callsFunctions() || session.getSchemaSearchPath() != null) {
            return withLockTimeout(traits, work);
        }
        String[] path = {AdminNames.schema(session.getDatabase())};
        session.setSchemaSearchPath(path);
        try {
            return withLockTimeout(traits, work);
        } finally {
            if (session.getSchemaSearchPath() == path) {
                session.setSchemaSearchPath(null);
            }
        }
    }

    private <T> T withLockTimeout(StatementTraits traits, SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        boolean waitsLonger = traits.locksTable()
                && session.getLockTimeout() == Constants.INITIAL_LOCK_TIMEOUT
                && !connection.hasSetting("LOCK_TIMEOUT");
        connection.state().locks().waitsForRows(waitsLonger ? TABLE_LOCK_TIMEOUT_MS : session.getLockTimeout());
        connection
                .state()
                .locks()
                .statementBegins(
                        traits.writesByKey(),
                        traits.writesPlainly() && !connection.mirror().hasUserCode());
        if (traits.onlyInserts() && !session.isLazyQueryExecution()) {
            return insertLazily(work);
        }
        if (!traits.changesDataInQuery() || (session.getAutoCommit() && traits.defines())) {
            return work.run(connection.h2());
        }
        return session.getAutoCommit() ? asTransaction(work) : withSavepoint(work);
    }

    /** Inserts the rows of an INSERT's query while the query runs. H2 would first collect all of them on the heap. */
    private <T> T insertLazily(SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        session.setLazyQueryExecution(true);
        try {
            return work.run(connection.h2());
        } finally {
            session.setLazyQueryExecution(false);
        }
    }

    /** Runs a query that changes data. If it fails, H2 undoes nothing, and commits the changes under autocommit. */
    private <T> T asTransaction(SqlWork<T> work) throws SQLException {
        SessionLocal session = connection.session();
        session.setAutoCommit(false);
        boolean committed = false;
        try {
            T result = work.run(connection.h2());
            connection.commit();
            committed = true;
            return result;
        } finally {
            try {
                if (!committed && !connection.mirror().closedByH2()) {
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
