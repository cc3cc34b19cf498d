package org.flotilladb.driver.jdbc;

import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.driver.csv.CsvCalls;
import org.flotilladb.driver.csv.CsvException;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;
import org.h2.mvstore.MVStoreException;

/**
 * Converts errors to the exception class that JDBC defines for their SQLState. {@link StatementExecutor} calls it for each error of a
 * statement, on the thread of the application.
 */
public final class SqlErrors {
    /** These say nothing about a transaction. */
    private static final Set<Integer> UNCLASSIFIED =
            Set.of(ErrorCode.GENERAL_ERROR_1, ErrorCode.EXCEPTION_IN_FUNCTION_1);

    private SqlErrors() {}

    /** Converts what has escaped from the parts below a connection. Returns null for any other exception. */
    static SQLException ofStoppedPart(RuntimeException e) {
        if (e instanceof KeySpaceException keys) {
            return keys.toSqlException();
        }
        if (e instanceof DbException h2) {
            return h2.getSQLException();
        }
        return e instanceof MVStoreException
                ? new SQLException(
                        "H2 has stopped (" + e.getMessage() + "): open another connection.", "08006", 90067, e)
                : null;
    }

    /** Converts an unchecked failure of a login. */
    public static SQLException ofLogin(Throwable failure) {
        checkClasses(failure);
        String need = Mishaps.needOfNewJvm();
        return new SQLException(need != null ? need : "Cannot open a connection: " + failure, "08001", 90067, failure);
    }

    private static void checkClasses(Throwable failure) {
        Error error = Mishaps.errorOf(failure);
        if (error != null) {
            Mishaps.checkClass(error);
        }
    }

    static SQLException forUser(SQLException e) {
        checkClasses(e);
        if (e instanceof JdbcException h2) {
            h2.setSQL(CsvCalls.forUser(h2.getSQL()));
        }
        for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof CsvException) {
                return new SQLDataException(cause.getMessage(), "22000", ErrorCode.IO_EXCEPTION_1, e);
            }
            if (cause instanceof StackOverflowError && UNCLASSIFIED.contains(e.getErrorCode())) {
                return new SQLException(
                        "The statement, or a value or function in it, is nested too deeply for the stack of this thread: use"
                                + " lists such as IN (...) or several statements, or increase the stack (-Xss).",
                        "54001",
                        e.getErrorCode(),
                        e);
            }
            // The brackets keep the build of the one jar from relocating the name.
            if (cause instanceof NoClassDefFoundError
                    && String.valueOf(cause.getMessage()).matches("org[/]h2/.*")) {
                return new SQLException(
                        "The class " + cause.getMessage() + " is missing: add com.h2database:h2 to the application.",
                        e.getSQLState(),
                        e.getErrorCode(),
                        e);
            }
        }
        String state = e.getSQLState();
        if (state == null) {
            return e;
        }
        return switch (state) {
            case "40001" ->
                e instanceof SQLTransactionRollbackException
                        ? e
                        : new SQLTransactionRollbackException(e.getMessage(), state, e.getErrorCode(), e);
            // A lock timeout undoes only the statement. HikariCP closes a connection after a SQLTimeoutException, and
            // Spring does not repeat a transaction after a plain SQLTransientException.
            case "HYT00" ->
                e instanceof SQLTimeoutException || e.getClass() == SQLException.class
                        ? new SQLTransactionRollbackException(e.getMessage(), state, e.getErrorCode(), e)
                        : e;
            case "08003", "08007" ->
                e instanceof SQLNonTransientConnectionException
                        ? e
                        : new SQLNonTransientConnectionException(e.getMessage(), state, e.getErrorCode(), e);
            case "90098" -> new SQLNonTransientConnectionException(e.getMessage(), "08003", e.getErrorCode(), e);
            case "08006" ->
                e instanceof SQLTransientConnectionException
                        ? e
                        : new SQLTransientConnectionException(e.getMessage(), state, e.getErrorCode(), e);
            // These come from a linked database or a Java function. HikariCP would close this connection, which is
            // usable.
            case "08001", "0A000" -> new SQLException(e.getMessage(), "38000", e.getErrorCode(), e);
            default -> e;
        };
    }
}
