package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.util.Objects;
import org.flotilladb.proto.SqlFailure;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;

/** Converts errors to messages and back, so that they keep their class. Stateless. */
public final class SqlFailures {

    /** H2 quotes the statement and its values in its messages. */
    private static final int MAX_CHARS = 64 << 10;

    private SqlFailures() {}

    public static SqlFailure encode(SQLException e) {
        SqlFailure.Builder failure = SqlFailure.newBuilder()
                .setState(Objects.requireNonNullElse(e.getSQLState(), "HY000"))
                .setCode(e.getErrorCode());
        if (!(e instanceof JdbcException h2)) {
            return failure.setMessage(shortened(String.valueOf(e.getMessage()))).build();
        }
        if (h2.getSQL() != null) {
            failure.setSql(shortened(h2.getSQL()));
        }
        return failure.setIsOfH2(true)
                .setMessage(shortened(String.valueOf(h2.getOriginalMessage())))
                .build();
    }

    private static String shortened(String text) {
        return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "...";
    }

    static SQLException decode(SqlFailure failure) {
        return failure.getIsOfH2()
                ? DbException.getJdbcSQLException(
                        failure.getMessage(),
                        failure.hasSql() ? failure.getSql() : null,
                        failure.getState(),
                        failure.getCode(),
                        null,
                        null)
                : new SQLException(failure.getMessage(), failure.getState(), failure.getCode());
    }
}
