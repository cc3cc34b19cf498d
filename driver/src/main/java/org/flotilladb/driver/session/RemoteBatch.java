package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.driver.session.RemoteCalls.CallResult;
import org.flotilladb.proto.ExecuteStatement;
import org.h2.result.SimpleResult;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * Sends the items of a batch in one request. They run twice in this process: the first time they only leave their parameters, and the
 * second time they receive their results. Used by the thread of the session.
 */
final class RemoteBatch {

    /** Runs all items. */
    interface Items<T> {
        T run() throws SQLException;
    }

    private final RemoteCalls calls;

    /** Null outside a batch. */
    private @Nullable List<Value[]> recorded;

    private ExecuteStatement.@Nullable Builder statement;

    /** Null while the items leave their parameters. */
    private @Nullable CallResult result;

    private int nextItem;

    RemoteBatch(RemoteCalls calls) {
        this.calls = calls;
    }

    /** Returns empty if the items must run one by one. */
    <T> Optional<T> runTogether(Items<T> items) throws SQLException {
        List<Value[]> executions = new ArrayList<>();
        recorded = executions;
        try {
            items.run();
            if (statement == null) {
                return Optional.empty();
            }
            result = calls.execute(statement.setKind(ExecuteStatement.Kind.TOGETHER), executions);
            nextItem = 0;
            return result.counts().isEmpty() ? Optional.empty() : Optional.of(items.run());
        } finally {
            recorded = null;
            statement = null;
            result = null;
        }
    }

    /** Runs a statement that is no query, or an item of the batch. */
    CallResult execute(ExecuteStatement.Builder update, List<Value[]> executions) throws SQLException {
        if (recorded == null) {
            return calls.execute(update, executions);
        }
        if (result == null) {
            statement = update;
            recorded.add(executions.isEmpty() ? new Value[0] : executions.get(0));
            return new CallResult(List.of(0L), new SimpleResult());
        }
        // The first item returns the generated keys of all.
        int item = nextItem++;
        return new CallResult(List.of(result.counts().get(item)), item == 0 ? result.rows() : new SimpleResult());
    }
}
