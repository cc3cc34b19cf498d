package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Extends the error of a transaction that is too large with advice that fits its statement. Stateless. */
public final class SizeAdvice {

    private static final Pattern GENERAL_ADVICE = Pattern.compile(" Roll it back, and .*");
    private static final Pattern OF_TRANSACTION =
            Pattern.compile("The (transaction is too large|statement changes more)");
    private static final Pattern FIRST_WORD = Pattern.compile("\\s*(\\w+)");

    private SizeAdvice() {}

    /** Returns an error with a better message, or the error itself. */
    public static SQLException with(SQLException e, String sql) {
        KeySpaceException cause = SqlErrorConverter.find(e, KeySpaceException.class);
        if (sql == null
                || cause == null
                || cause.kind() != KeySpaceException.Kind.TOO_LARGE
                || !OF_TRANSACTION.matcher(cause.getMessage()).lookingAt()) {
            return e;
        }
        String code = SqlScanner.code(sql);
        Matcher first = FIRST_WORD.matcher(code);
        String message = cause.getMessage();
        String better = switch (first.lookingAt() ? first.group(1).toUpperCase(Locale.ROOT) : "") {
            case "ALTER", "CREATE" ->
                GENERAL_ADVICE.matcher(message).replaceFirst("")
                        + " ALTER TABLE, CREATE INDEX and CREATE TABLE AS work on tables of any size if each is sent alone,"
                        + " without parameters, variables and temporary tables. This statement needs one transaction: rewrite"
                        + " it, or raise MAX_TRANSACTION_BYTES.";
            case "UPDATE" -> message + " Update one range of the primary key at a time, and commit each.";
            case "DELETE" ->
                message + " Repeat the DELETE with FETCH FIRST 10000 ROWS ONLY, and commit each time."
                        + " TRUNCATE TABLE removes all rows of a table of any size.";
            case "INSERT", "MERGE" ->
                SqlText.contains(code, "SELECT")
                        ? message
                                + " Copy one range of the primary key at a time, or use CREATE TABLE AS, which works for any size."
                        : message;
            default -> message;
        };
        return better.equals(message)
                ? e
                : SqlErrorConverter.convert(new KeySpaceException(cause.kind(), better, cause))
                        .getSQLException();
    }
}
