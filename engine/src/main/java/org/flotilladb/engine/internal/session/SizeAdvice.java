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
    private static final String GENERAL_ADVICE = " Roll it back, and ";

    private SizeAdvice() {}

    /** Returns an error with a better message, or the error itself. */
    static SQLException with(SQLException e, StatementDescription statement) {
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        if (cause == null || cause.kind() != FailureKind.TOO_LARGE) {
            return e;
        }
        String message = cause.getMessage();
        if (!message.startsWith("The transaction is too large") && !message.startsWith("The statement changes more")) {
            return e;
        }
        String better = statement.ddl() != null ? forDdl(message) : message + forRows(statement);
        return better.equals(message)
                ? e
                : SqlErrorConverter.convert(new KeySpaceException(cause.kind(), better, cause))
                        .getSQLException();
    }

    private static String forDdl(String message) {
        int general = message.indexOf(GENERAL_ADVICE);
        return (general < 0 ? message : message.substring(0, general))
                + " ALTER TABLE, CREATE INDEX and CREATE TABLE AS work on tables of any size if they have no parameters,"
                + " variables and temporary tables. This statement needs one transaction: rewrite it, or raise"
                + " MAX_TRANSACTION_BYTES.";
    }

    private static String forRows(StatementDescription statement) {
        return switch (statement.kind()) {
            case UPDATE -> " Update one range of the primary key at a time, and commit each.";
            case DELETE ->
                " Repeat the DELETE with FETCH FIRST 10000 ROWS ONLY, and commit each time."
                        + " TRUNCATE TABLE removes all rows of a table of any size.";
            default ->
                statement.has(Trait.COPIES_ROWS)
                        ? " Copy one range of the primary key at a time, or use CREATE TABLE AS, which works for any size."
                        : "";
        };
    }
}
