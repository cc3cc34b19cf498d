package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.value.ResultColumn;
import org.jspecify.annotations.Nullable;

/** A statement after Parse, which can run any number of times. Used by the thread of its connection. */
interface StatementPlan {
    /** Null if it has no parameters. */
    @Nullable
    TypedSql sql();

    /** The types in the message ParameterDescription. */
    default List<Integer> parameterOids() {
        TypedSql sql = sql();
        return sql == null ? List.of() : sql.parameterOids();
    }

    /** Null if it returns no rows. */
    @Nullable
    List<ResultColumn> columns();

    /** Whether a failed transaction accepts it. */
    default boolean endsFailure() {
        return false;
    }

    /** @param isAlone whether its transaction has no further statement, unless it began with BEGIN */
    Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException, IOException;

    /** An open outcome stays usable, and so does the plan. */
    default void release() {}

    /** The result of a run. */
    interface Outcome {
        /** Returns null after the last row. */
        default Object @Nullable [] nextRow() throws SQLException {
            return null;
        }

        /** The text of CommandComplete; empty for an empty statement. */
        String tag(long sentRows);

        /** What it holds while its portal is suspended. */
        default long sizeBytes() {
            return 0;
        }

        default void close() {}
    }
}
