package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.flotilladb.driver.session.RemoteCalls.CallResult;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.factory.WireValues;
import org.flotilladb.engine.factory.WireValues.WireColumn;
import org.flotilladb.proto.ExecuteStatement;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.StatementShape;
import org.flotilladb.proto.WantedKeys;
import org.h2.command.CommandInterface;
import org.h2.expression.ParameterInterface;
import org.h2.expression.ParameterRemote;
import org.h2.message.DbException;
import org.h2.message.Trace;
import org.h2.result.BatchResult;
import org.h2.result.ResultInterface;
import org.h2.result.ResultWithGeneratedKeys;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** A statement for H2's JDBC classes. The node describes it only if they ask for something that this process does not know. */
final class RemoteCommand implements CommandInterface {

    /** With these first words, a text needs no description before its execution. */
    private static final Set<String> QUERIES =
            Set.of("SELECT", "WITH", "VALUES", "TABLE", "CALL", "EXPLAIN", "SHOW", "(");

    private static final Set<String> UPDATES = Set.of(
            "INSERT",
            "UPDATE",
            "DELETE",
            "MERGE",
            "CREATE",
            "ALTER",
            "DROP",
            "TRUNCATE",
            "COMMENT",
            "GRANT",
            "REVOKE",
            "SET",
            "BEGIN",
            "COMMIT",
            "ROLLBACK",
            "SAVEPOINT");

    private static final int FIRST_WORD_CHARS = 200;

    private final RemoteSqlSession session;
    private final String sql;

    /** Null for a text that was not prepared. */
    private @Nullable ArrayList<ParameterInterface> parameters;

    private @Nullable StatementShape shape;
    private @Nullable List<WireColumn> parameterTypes;

    RemoteCommand(RemoteSqlSession session, String sql) {
        this.session = session;
        this.sql = sql;
    }

    private StatementShape shape() {
        shape = shape != null ? shape : session.knownShape(sql);
        return shape;
    }

    @Override
    public boolean isQuery() {
        if (shape == null) {
            List<List<SqlTokens.Token>> start =
                    SqlTokens.statements(sql.substring(0, Math.min(sql.length(), FIRST_WORD_CHARS)));
            String word = start.isEmpty() ? "" : start.get(0).get(0).text();
            // Only the node can tell whether these words are keywords.
            boolean isDoubtful = SqlText.contains(sql, word.equals("WITH") ? "INSERT" : "RETURNING");
            if (!isDoubtful && (QUERIES.contains(word) || UPDATES.contains(word))) {
                return QUERIES.contains(word);
            }
        }
        return shape().getIsQuery();
    }

    @Override
    public ArrayList<ParameterInterface> getParameters() {
        if (parameters == null) {
            ArrayList<ParameterInterface> all = new ArrayList<>();
            for (int i = 0; i < shape().getParameterCount(); i++) {
                all.add(new RemoteParameter(i));
            }
            parameters = all;
        }
        return parameters;
    }

    private final class RemoteParameter extends ParameterRemote {
        private final int index;

        RemoteParameter(int index) {
            super(index);
            this.index = index;
        }

        private WireColumn described() {
            if (parameterTypes == null) {
                parameterTypes =
                        WireValues.columns(session.describe(sql).getParameters().toByteArray());
            }
            return parameterTypes.get(index);
        }

        @Override
        public TypeInfo getType() {
            return isValueSet() ? super.getType() : described().type();
        }

        @Override
        public int getNullable() {
            return described().nullable();
        }
    }

    @Override
    public @Nullable ResultInterface getMetaData() {
        StatementShape newest = session.describe(sql);
        return newest.getIsQuery() ? session.calls().columns(newest.getColumns()) : null;
    }

    private List<Value[]> values() {
        return parameters == null
                ? List.of()
                : List.<Value[]>of(parameters.stream()
                        .map(ParameterInterface::getParamValue)
                        .toArray(Value[]::new));
    }

    @Override
    public ResultInterface executeQuery(long maxRows, int fetchSize, boolean scrollable) {
        try {

            ResultInterface rows = session.calls()
                    .execute(ExecuteStatement.newBuilder().setSql(sql).setMaxRows(maxRows), values())
                    .rows();
            rows.setFetchSize(fetchSize);
            return rows;
        } catch (SQLException e) {
            throw DbException.convert(e);
        }
    }

    @Override
    public ResultWithGeneratedKeys executeUpdate(@Nullable Object keys) {
        try {
            // H2 sends these texts for the methods of a connection.
            if (sql.equalsIgnoreCase("COMMIT") || sql.equalsIgnoreCase("ROLLBACK")) {
                session.endTransaction(
                        sql.equalsIgnoreCase("COMMIT") ? SessionAction.SESSION_COMMIT : SessionAction.SESSION_ROLLBACK);
                return ResultWithGeneratedKeys.of(0);
            }
            ExecuteStatement.Builder statement = ExecuteStatement.newBuilder()
                    .setKind(ExecuteStatement.Kind.UPDATE)
                    .setSql(sql);
            if (keys instanceof String[] names && names.length > 0) {
                statement.setKeys(WantedKeys.newBuilder().addAllNames(Arrays.asList(names)));
            } else if (keys instanceof int[] positions && positions.length > 0) {
                statement.setKeys(WantedKeys.newBuilder()
                        .addAllPositions(Arrays.stream(positions).boxed().toList()));
            } else if (Boolean.TRUE.equals(keys)) {
                statement.setKeys(WantedKeys.getDefaultInstance());
            }
            CallResult result = session.batch().execute(statement, values());
            long count = result.counts().get(0);
            return statement.hasKeys()
                    ? new ResultWithGeneratedKeys.WithKeys(count, result.rows())
                    : ResultWithGeneratedKeys.of(count);
        } catch (SQLException e) {
            throw DbException.convert(e);
        }
    }

    /** Only callable statements and triggers pass items of batches to H2. */
    @Override
    public BatchResult executeBatchUpdate(ArrayList<Value[]> items, @Nullable Object keys) {
        long[] counts = new long[items.size()];
        List<SQLException> errors = new ArrayList<>();
        for (int i = 0; i < counts.length; i++) {
            for (int p = 0; p < items.get(i).length; p++) {
                getParameters().get(p).setValue(items.get(i)[p], false);
            }
            try {
                counts[i] = executeUpdate(null).getUpdateCount();
            } catch (DbException e) {
                counts[i] = Statement.EXECUTE_FAILED;
                errors.add(e.getSQLException());
            }
        }
        return new BatchResult(counts, null, errors);
    }

    @Override
    public int getCommandType() {
        return UNKNOWN;
    }

    @Override
    public void stop(boolean commits) {
        // No result is lazy.
    }

    @Override
    public void cancel() {
        // The wrappers of the driver cancel the wait for the node.
    }

    @Override
    public void close() {
        // The node has no state of this statement.
    }

    @Override
    public String toString() {
        return parameters == null ? sql : sql + Trace.formatParams(parameters);
    }
}
