package org.flotilladb.driver.jdbc;

import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientConnectionException;
import org.flotilladb.driver.csv.CsvCalls;
import org.flotilladb.driver.csv.CsvException;
import org.h2.api.ErrorCode;
import org.h2.jdbc.JdbcException;

/**
 * Converts errors to the exception class that JDBC defines for their SQLState. {@link StatementExecutor} calls it for each error of a
 * statement, on the thread of the application.
 */
final class SqlErrors {
    private SqlErrors() {}

    static SQLException forUser(SQLException e) {
        if (e instanceof JdbcException h2) {
            h2.setSQL(CsvCalls.forUser(h2.getSQL()));
        }
        for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof CsvException) {
                return new SQLDataException(cause.getMessage(), "22000", ErrorCode.IO_EXCEPTION_1, e);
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
