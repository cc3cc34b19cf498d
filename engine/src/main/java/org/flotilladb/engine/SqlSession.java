package org.flotilladb.engine;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Optional;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.h2.api.ErrorCode;

/**
 * One user's session. The driver's connection holds exactly one. Not thread-safe, except {@link #cancel()} and {@link
 * #close()}. When another process has changed the catalog, the session may replace its H2 connection between two
 * transactions. Statements belong to the connection on which they were prepared, and must be prepared again when {@link
 * #execute} passes another connection.
 */
public interface SqlSession extends AutoCloseable, CatalogVersions {

    /** Whether an error of this session may have ended the transaction or the connection. Other errors undo one statement. */
    static boolean endsTransaction(SQLException e) {
        String state = String.valueOf(e.getSQLState());
        return state.startsWith("40")
                || state.startsWith("08")
                || state.equals("57014")
                || e.getErrorCode() == ErrorCode.OUT_OF_MEMORY;
    }

    /**
     * Runs one statement. The method updates the catalog, decides where a DDL statement runs, and converts errors of
     * the key space into {@link SQLException}s with the correct SQLState. It runs a single optimistic statement again
     * after a conflict.
     *
     * @param sql the text of the statement, which determines how it is run and appears in messages
     * @param work the work on H2's connection; may be called more than once
     */
    <T> T execute(String sql, SqlWork<T> work) throws SQLException;

    /** Like {@link #execute}, for work that only prepares the statement on the newest catalog. */
    <T> T prepare(String sql, SqlWork<T> work) throws SQLException;

    /** Like {@link #prepare}, but a text that the session knows may stay on an outdated catalog. Its execution moves to the newest one. */
    default <T> T prepareKnown(String sql, SqlWork<T> work) throws SQLException {
        return prepare(sql, work);
    }

    /** Called within the work. Returns null if H2 runs the text as it is, and throws if it has a form that is refused. */
    default TranslatedText translation(String sql) throws SQLException {
        return null;
    }

    /** Called within the work, before each execution of a prepared statement of H2. Keeps the types of its result when plans change. */
    void refreshPlan(Statement h2) throws SQLException;

    /**
     * Runs many executions of one statement together, with few requests. They read at the same timestamp and, outside a
     * transaction, are committed together. If any of them fails, none has an effect, and the caller runs them one by
     * one to find the error. The method throws if that would be pointless: the transaction or the connection has ended,
     * the statement was cancelled, or the outcome of its commit is unknown.
     *
     * @param sql the text of the statement
     * @param items runs all executions; may be called more than once
     * @return empty if the caller must run the executions one by one
     */
    <T> Optional<T> executeTogether(String sql, int count, SqlWork<T> items) throws SQLException;

    /** H2's present connection, for calls that run no statement (metadata, warnings, creation of LOBs). */
    Connection connection() throws SQLException;

    /** Throws if the database or the user of this session was dropped before the last timestamp of this process. */
    void checkLogin() throws SQLException;

    void setAutoCommit(boolean autoCommit) throws SQLException;

    boolean getAutoCommit();

    /** Sets an isolation level of {@link Connection}, which applies from the next transaction. */
    void setTransactionIsolation(int level) throws SQLException;

    int getTransactionIsolation();

    void commit() throws SQLException;

    void rollback() throws SQLException;

    /**
     * Creates a savepoint in the present transaction. Begins a transaction if there is none.
     *
     * @param name null for an unnamed savepoint
     */
    Savepoint setSavepoint(String name) throws SQLException;

    /** Rolls the present transaction back to the savepoint. */
    void rollback(Savepoint savepoint) throws SQLException;

    /** Starts jobs in the name of the user. Any thread. */
    DatabaseJobs jobs();

    /** Takes backups in the name of the user. */
    DatabaseBackups backups();

    /** Inserts the rows of jobs through this session. */
    JobInserts jobInserts();

    /** Called within the work, after a statement of H2 has run. Its rows count in the statistics. */
    default void noteResult(Statement h2) throws SQLException {}

    /** Lets {@code FLOTILLA_CANCEL} and {@code FLOTILLA_TERMINATE} reach this session. */
    default void supervise(SessionControl control) {}

    /** Cancels the running statement. Any thread. */
    void cancel();

    /** Rolls back the open transaction and ends the session. Idempotent. Any thread. */
    @Override
    void close();

    /** Work on H2's connection. */
    @FunctionalInterface
    interface SqlWork<T> {
        T run(Connection h2) throws SQLException;
    }
}
