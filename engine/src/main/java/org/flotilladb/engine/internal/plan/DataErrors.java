package org.flotilladb.engine.internal.plan;

import java.sql.SQLException;
import java.util.Set;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/** Tells the errors that the values of a row cause from those that must end a statement, such as a cancellation. Stateless. */
public final class DataErrors {
    private static final Set<Integer> CODES = Set.of(
            ErrorCode.SCALAR_SUBQUERY_CONTAINS_MORE_THAN_ONE_ROW,
            ErrorCode.INVALID_VALUE_2,
            ErrorCode.HEX_STRING_ODD_1,
            ErrorCode.HEX_STRING_WRONG_1,
            ErrorCode.PARSE_ERROR_1,
            ErrorCode.STRING_FORMAT_ERROR_1,
            ErrorCode.INVALID_TO_DATE_FORMAT,
            ErrorCode.EXCEPTION_IN_FUNCTION_1,
            ErrorCode.TYPES_ARE_NOT_COMPARABLE_2);

    private DataErrors() {}

    /** Throws the error again unless values have caused it. */
    static void tolerate(DbException e) {
        if (!areCauseOf(e.getSQLException())) {
            throw e;
        }
    }

    public static boolean areCauseOf(SQLException e) {
        boolean isOfValues = CODES.contains(e.getErrorCode())
                || String.valueOf(e.getSQLState()).startsWith("22");
        return isOfValues && Causes.find(e, KeySpaceException.class) == null;
    }
}
