package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Extends the error of a transaction that is too large with advice that fits its statement. Stateless. */
final class SizeAdvice {
    private static final String GENERAL_ADVICE = " Roll it back, and commit more often or";

    private static final String IN_BATCHES =
            " If the statement need not be atomic, CALL FLOTILLA_IN_BATCHES(statement) runs it in small transactions.";

    private SizeAdvice() {}

    /** Returns an error with a better message, or the error itself. */
    static SQLException with(SQLException e, StatementDescription statement) {
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        if (cause == null || cause.kind() != FailureKind.TOO_LARGE) {
            return e;
        }
        String message = cause.getMessage();
        if (!message.startsWith("The transaction is too large")) {
            return e;
        }
        String better = statement.ddl() != null ? forDdl(message) : message + forRows(statement);
        return better.equals(message)
                ? e
                : SqlErrorConverter.convert(new KeySpaceException(cause.kind(), better, cause))
                        .getSQLException();
    }

    /** For a statement that has met other writers in each attempt, and has too many rows to lock them all. */
    static SQLException afterConflicts(SQLException e) {
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        return cause == null || cause.kind() != FailureKind.CONFLICT
                ? e
                : SqlErrorConverter.convert(new KeySpaceException(cause.kind(), cause.getMessage() + IN_BATCHES, cause))
                        .getSQLException();
    }

    private static String forDdl(String message) {
        return message.replace(GENERAL_ADVICE, " This statement needs one transaction: rewrite it, or")
                + " ALTER TABLE, CREATE INDEX and CREATE TABLE AS work on tables of any size if they have no parameters,"
                + " variables and temporary tables.";
    }

    private static String forRows(StatementDescription statement) {
        return switch (statement.kind()) {
            case UPDATE -> IN_BATCHES;
            case DELETE -> IN_BATCHES + " TRUNCATE TABLE removes all rows of a table of any size.";
            default ->
                statement.has(Trait.COPIES_ROWS)
                        ? " Copy one range of the primary key at a time, or use CREATE TABLE AS, which works for any size."
                        : "";
        };
    }
}
