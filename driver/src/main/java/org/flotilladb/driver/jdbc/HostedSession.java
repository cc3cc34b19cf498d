package org.flotilladb.driver.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.TranslatedText;
import org.flotilladb.engine.factory.IndexInfo;
import org.flotilladb.engine.factory.WireValues.WireColumn;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.command.CommandInterface;
import org.h2.engine.Session;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.message.DbException;
import org.h2.result.MergedResult;
import org.h2.result.ResultInterface;
import org.h2.result.SimpleResult;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueToObjectConverter;

/**
 * Runs the statements of a client at a node, whatever protocol has brought them. A call has the text of its statement, so that the client
 * needs no state here. Used by one thread at a time, except {@link #cancel}.
 */
public final class HostedSession implements AutoCloseable {

    private static final int MAX_PREPARED = 64;

    /** The plan of a statement takes about a hundred times the memory of its text. */
    private static final int MAX_PREPARED_CHARS = 16 << 10;

    /** The columns of generated keys; if both lists are empty, those that H2 chooses. */
    public record KeyColumns(List<String> names, List<Integer> positions) {}

    /** @param keys null unless they are wanted */
    @SuppressWarnings("ArrayRecordComponent")
    public record UpdateResult(long[] counts, ResultInterface keys) {}

    private record PreparedKey(String sql, KeyColumns keys) {}

    private final SqlSession session;
    private final KeySpace keySpace;
    private final FlotillaConnection connection;
    private final Map<PreparedKey, FlotillaPreparedStatement> prepared = new LinkedHashMap<>(16, 0.75f, true);
    private int preparedChars;
    private final FlotillaStatement plain;

    public HostedSession(SqlSession session, KeySpace keySpace) throws SQLException {
        this.session = session;
        this.keySpace = keySpace;
        this.connection = new FlotillaConnection(session, "", null, () -> {}, () -> false, () -> {});
        this.plain = (FlotillaStatement) connection.createStatement();
        plain.setEscapeProcessing(false);
    }

    /** For transactions. */
    public Connection connection() {
        return connection;
    }

    /** The session of H2, for its settings. It changes with the catalog. */
    public Session h2() throws SQLException {
        return ((JdbcConnection) session.connection()).getSession();
    }

    public String catalog() throws SQLException {
        return ((SessionLocal) h2()).getDatabase().getShortName();
    }

    /** Throws unless a majority of the nodes responds and the user still exists. */
    public void validate() throws SQLException {
        keySpace.catalogEpoch(true);
        session.checkLogin();
    }

    /** @param columns null unless the statement is a query */
    public record StatementTypes(List<WireColumn> parameters, List<WireColumn> columns) {}

    /** Prepares a text on the newest catalog. */
    public StatementTypes describe(String sql) throws SQLException {
        UnsupportedStatements.check(sql);
        return connection.prepare(this, sql, h2 -> {
            TranslatedText translated = session.translation(sql);
            try (CommandInterface command = h2.unwrap(JdbcConnection.class)
                    .getSession()
                    .prepareCommand(translated == null ? sql : translated.sql())) {
                if (translated != null) {
                    translated.complete(command.getParameters());
                }
                return new StatementTypes(
                        command.getParameters().stream()
                                .map(each -> new WireColumn(
                                        null, null, null, null, each.getType(), false, each.getNullable()))
                                .toList(),
                        command.isQuery() ? WireColumn.of(command.getMetaData()) : null);
            } catch (DbException e) {
                throw e.getSQLException();
            }
        });
    }

    /** @param parameters null for a text that is not worth keeping */
    public <T> T query(String sql, Value[] parameters, long maxRows, Function<ResultInterface, T> reader)
            throws SQLException {
        FlotillaStatement statement = parameters == null ? plain : prepared(sql, null);
        if (statement.getLargeMaxRows() != maxRows) {
            statement.setLargeMaxRows(maxRows);
        }
        try (ResultSet result = statement instanceof FlotillaPreparedStatement query
                ? query.runChecked(
                        query.sql(), h2 -> bind(query, h2, parameters).executeQuery())
                : statement.executeQuery(sql)) {
            return reader.apply(rows(result));
        }
    }

    /** Calls a method of {@link DatabaseMetaData}. A result that is no table becomes one with a single value. */
    public <T> T metadata(String name, Value[] arguments, boolean namesConstraints, Function<ResultInterface, T> reader)
            throws SQLException {
        Method method = Arrays.stream(DatabaseMetaData.class.getDeclaredMethods())
                .filter(each -> each.getName().equals(name) && each.getParameterCount() == arguments.length)
                .filter(each -> each.getReturnType().isPrimitive()
                        || each.getReturnType() == String.class
                        || each.getReturnType() == ResultSet.class)
                .findAny()
                .orElseThrow(() -> new SQLException("The metadata have no method " + name + ".", "HYC00"));
        Object[] objects = new Object[arguments.length];
        Arrays.setAll(objects, i -> argument(arguments[i], method.getParameterTypes()[i]));
        Object answer = connection.execute(this, null, 0, h2 -> {
            Object plain = ReflectiveProxy.invoke(h2.getMetaData(), method, objects);
            return name.equals("getIndexInfo") ? IndexInfo.asWritten(h2, (ResultSet) plain, namesConstraints) : plain;
        });
        if (answer instanceof ResultSet table) {
            try (table) {
                return reader.apply(rows(table));
            }
        }
        Value value = ValueToObjectConverter.objectToValue(h2(), answer, Value.UNKNOWN);
        SimpleResult single = new SimpleResult();
        single.addColumn(name, value.getType());
        single.addRow(value);
        return reader.apply(single);
    }

    private static Object argument(Value value, Class<?> type) {
        if (value instanceof ValueArray array) {
            return type == int[].class
                    ? Arrays.stream(array.getList()).mapToInt(Value::getInt).toArray()
                    : Arrays.stream(array.getList()).map(Value::getString).toArray(String[]::new);
        }
        return type == int.class
                ? value.getInt()
                : type == boolean.class ? (Object) value.getBoolean() : value.getString();
    }

    private static ResultInterface rows(ResultSet result) throws SQLException {
        return result.unwrap(JdbcResultSet.class).getResult();
    }

    /** Converts an error of a call or of its reader. */
    public static SQLException toSqlException(Throwable failure) {
        KeySpaceException cause =
                failure instanceof SQLException ? null : Causes.find(failure, KeySpaceException.class);
        if (cause != null) {
            return cause.toSqlException();
        }
        return failure instanceof OutOfMemoryError
                ? new SQLException(
                        "The heap of the node is too small for this statement.", "53200", ErrorCode.OUT_OF_MEMORY)
                : DbException.toSQLException(failure);
    }

    public static SQLException cancellation() {
        return DbException.getJdbcSQLException(ErrorCode.STATEMENT_WAS_CANCELED);
    }

    /**
     * Runs a statement that is no query.
     *
     * @param executions the parameters of each; none for a text that is not worth keeping. Several have their effect together
     * @param keys null for none
     * @param outcome receives null when an attempt begins, and its result before the commit of a single write
     * @return false if the executions must run one by one; none has had an effect
     */
    public boolean update(String sql, List<Value[]> executions, KeyColumns keys, Consumer<UpdateResult> outcome)
            throws SQLException {
        // H2 cannot run every DDL statement twice, and its own cache keeps the other statements without parameters.
        if (executions.isEmpty() || (executions.size() == 1 && executions.get(0).length == 0)) {
            UnsupportedStatements.check(sql);
            return plain.runChecked(sql, h2 -> {
                outcome.accept(null);
                String text = plain.textForH2(sql);
                long[] count = {plain.update(h2, text, _ -> executeUpdate(h2, text, keys))};
                outcome.accept(new UpdateResult(count, keys == null ? null : rows(plain.keysOf(h2))));
                return true;
            });
        }
        FlotillaPreparedStatement statement = prepared(sql, keys);
        FlotillaStatement.Work<Boolean> work = h2 -> {
            outcome.accept(null);
            long[] counts = new long[executions.size()];
            MergedResult merged = new MergedResult();
            ResultInterface generated = null;
            for (int i = 0; i < counts.length; i++) {
                PreparedStatement bound = bind(statement, h2, executions.get(i));
                counts[i] = statement.update(bound, null, _ -> bound.executeLargeUpdate());
                generated = keys == null ? null : rows(statement.keysOf(h2));
                if (generated != null && counts.length > 1) {
                    merged.add(generated);
                    generated = merged.getResult();
                }
            }
            outcome.accept(new UpdateResult(counts, generated));
            return true;
        };
        return executions.size() == 1
                ? statement.runChecked(statement.sql(), work)
                : statement
                        .runTogether(statement.sql(), executions.size(), work)
                        .isPresent();
    }

    private static long executeUpdate(Statement h2, String sql, KeyColumns keys) throws SQLException {
        if (keys == null) {
            return h2.executeLargeUpdate(sql);
        }
        if (!keys.names.isEmpty()) {
            return h2.executeLargeUpdate(sql, keys.names.toArray(String[]::new));
        }
        return keys.positions.isEmpty()
                ? h2.executeLargeUpdate(sql, Statement.RETURN_GENERATED_KEYS)
                : h2.executeLargeUpdate(sql, positions(keys));
    }

    private static int[] positions(KeyColumns keys) {
        return keys.positions.stream().mapToInt(Integer::intValue).toArray();
    }

    private static PreparedStatement bind(FlotillaStatement statement, Statement h2, Value[] parameters)
            throws SQLException {
        PreparedStatement bound = (PreparedStatement) h2;
        bound.clearParameters();
        for (int i = 0; i < parameters.length; i++) {
            if (parameters[i] != null) {
                bound.setObject(i + 1, parameters[i]);
            }
        }
        return statement.planned(h2);
    }

    private FlotillaPreparedStatement prepared(String sql, KeyColumns keys) throws SQLException {
        PreparedKey key = new PreparedKey(sql, keys);
        FlotillaPreparedStatement known = prepared.get(key);
        if (known == null) {
            while (prepared.size() >= MAX_PREPARED || (!prepared.isEmpty() && preparedChars > MAX_PREPARED_CHARS)) {
                PreparedKey oldest = prepared.keySet().iterator().next();
                preparedChars -= oldest.sql.length();
                prepared.remove(oldest).close();
            }
            known = (FlotillaPreparedStatement) prepare(sql, keys);
            prepared.put(key, known);
            preparedChars += sql.length();
        }
        return known;
    }

    private PreparedStatement prepare(String sql, KeyColumns keys) throws SQLException {
        if (keys == null) {
            return connection.prepareStatement(sql);
        }
        if (!keys.names.isEmpty()) {
            return connection.prepareStatement(sql, keys.names.toArray(String[]::new));
        }
        return keys.positions.isEmpty()
                ? connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS)
                : connection.prepareStatement(sql, positions(keys));
    }

    /** Cancels the running statement, if there is one. Any thread. */
    public void cancel() {
        connection.cancelStatement();
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
