package org.flotilladb.driver.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.TranslatedText;

/** A statement. Its executions go through the session, which may move to another connection of H2. */
class FlotillaStatement implements Statement {
    /** Creates the statement of H2 on a connection. */
    @FunctionalInterface
    interface Maker {
        /** @param text what H2 must prepare, or null for a plain statement */
        Statement make(Connection h2, String text) throws SQLException;
    }

    /** An operation on the statement of H2. */
    @FunctionalInterface
    interface Work<T> {
        T run(Statement statement) throws SQLException;
    }

    final FlotillaConnection connection;

    /** The connection that the user had. A pool lends the next user another one. */
    private final Connection lent;

    private final Maker maker;
    private final List<String> batch = new ArrayList<>();
    private Statement delegate;
    private Connection madeOn;
    /** The text for H2 with which the statement was made. */
    private String madeWith;
    /** Whether the last text that was prepared or has run has RETURNING. */
    private boolean returnsRows;
    /** Null unless they replace the generated keys of H2's statement. */
    GeneratedKeys collectedKeys;
    /** Null unless this is a prepared statement or call. */
    private String preparedSql;

    /** Whether the statement of H2 may have the columns and types of an outdated catalog. */
    private boolean mayBeOutdated;

    private int queryTimeoutSeconds;
    private long maxRows;
    private int fetchSize;
    private boolean escapeProcessing = true;
    private boolean closed;

    FlotillaStatement(FlotillaConnection connection, Maker maker) throws SQLException {
        this.connection = connection;
        this.lent = connection.lent();
        this.maker = maker;
        connection.session();
    }

    final void checkOpen() throws SQLException {
        connection.session();
        if (closed) {
            throw new SQLException("The statement is closed.", "HY010", 90007);
        }
    }

    /** Returns the current statement of H2. */
    final Statement h2() throws SQLException {
        checkOpen();
        // The session keeps only its last few previous connections open.
        if (delegate != null && !madeOn.isClosed()) {
            return delegate;
        }
        try {
            return on(connection.session().connection());
        } catch (SQLException e) {
            if (preparedSql == null) {
                throw e;
            }
            // The mirror of the session may lack a table or a right that the newest catalog has.
            return prepare(preparedSql);
        }
    }

    /** Returns the statement of H2 on this connection. Creates it again if it belongs to another one. */
    Statement on(Connection h2) throws SQLException {
        TranslatedText translated = preparedSql == null ? null : translation(preparedSql);
        String text = translated == null ? preparedSql : translated.sql();
        if (madeOn != h2 || delegate == null || !Objects.equals(text, madeWith)) {
            checkOpen();
            Statement made = maker.make(h2, text);
            if (translated != null) {
                translated.complete((PreparedStatement) made);
            }
            // The fetch size is set first: H2 rejects a fetch size above the maximum number of rows, but not the
            // reverse.
            if (fetchSize != 0) {
                made.setFetchSize(fetchSize);
            }
            if (maxRows != 0) {
                made.setLargeMaxRows(maxRows);
            }
            if (!escapeProcessing) {
                made.setEscapeProcessing(false);
            }
            if (delegate != null) {
                delegate.close();
            }
            delegate = made;
            madeOn = h2;
            madeWith = text;
        }
        return delegate;
    }

    /** Called within the work. */
    final String textForH2(String sql) throws SQLException {
        return translation(sql) instanceof TranslatedText translated ? translated.sql() : sql;
    }

    private TranslatedText translation(String sql) throws SQLException {
        TranslatedText translated = connection.session().translation(sql);
        returnsRows = translated != null && translated.returnsRows();
        return translated;
    }

    /**
     * Runs a change, and returns its count. The rows of RETURNING become its generated keys, as with PostgreSQL's driver.
     *
     * @param text null for a prepared statement
     */
    final long update(Statement h2, String text, Work<? extends Number> plain) throws SQLException {
        collectedKeys = null;
        if (!returnsRows) {
            return plain.run(h2).longValue();
        }
        GeneratedKeys keys = new GeneratedKeys();
        // A limit of rows would also limit the count.
        h2.setLargeMaxRows(0);
        try {
            keys.add(text == null ? ((PreparedStatement) h2).executeQuery() : h2.executeQuery(text));
        } finally {
            h2.setLargeMaxRows(maxRows);
        }
        collectedKeys = keys;
        return keys.size();
    }

    private long updateText(String sql, TextWork<? extends Number> work) throws SQLException {
        return runText(sql, (h2, text) -> update(h2, text, _ -> work.run(h2, text)));
    }

    /** An operation on the statement of H2 with the SQL text for H2. */
    @FunctionalInterface
    private interface TextWork<T> {
        T run(Statement statement, String text) throws SQLException;
    }

    private <T> T runText(String sql, TextWork<T> work) throws SQLException {
        if (UnsupportedStatements.isShutdown(sql) && connection.isAloneInMemory()) {
            T result = runText("SET DB_CLOSE_DELAY 0", work);
            connection.close();
            return result;
        }
        String text = PlainTexts.forH2(sql);
        return runChecked(text, h2 -> work.run(h2, textForH2(text)));
    }

    /** Prepares the statement of H2. */
    final Statement prepare(String sql) throws SQLException {
        mayBeOutdated = false;
        preparedSql = sql;
        return connection.prepare(this, sql, this::on);
    }

    /** Returns a prepared statement of H2 that is about to be executed. */
    final PreparedStatement planned(Statement h2) throws SQLException {
        connection.session().refreshPlan(h2);
        return (PreparedStatement) h2;
    }

    final void prepareKnown(String sql) throws SQLException {
        preparedSql = sql;
        mayBeOutdated = connection.session() instanceof MovableSession;
        connection.prepareKnown(this, sql, this::on);
    }

    /** Returns the statement of H2 for its metadata. */
    final Statement described() throws SQLException {
        checkOpen();
        return mayBeOutdated ? prepare(preparedSql) : h2();
    }

    /** Runs a text that was already checked. */
    final <T> T runChecked(String sql, Work<T> work) throws SQLException {
        return connection.execute(this, sql, queryTimeoutSeconds, h2 -> {
            Statement statement = on(h2);
            collectedKeys = null;
            T result = work.run(statement);
            mayBeOutdated = false;
            if (collectedKeys == null) {
                connection.noteResult(statement);
            }
            return result;
        });
    }

    /** Runs many executions of a checked text together. Returns empty if they must run one by one. */
    final <T> Optional<T> runTogether(String sql, int count, Work<T> items) throws SQLException {
        return connection.executeTogether(this, sql, count, queryTimeoutSeconds, h2 -> items.run(on(h2)));
    }

    /** Runs an operation of a result set of this statement with the timeout of the statement. */
    final <T> T onConnection(SqlSession.SqlWork<T> work) throws SQLException {
        checkOpen();
        return connection.execute(this, null, queryTimeoutSeconds, work);
    }

    @Override
    public Connection getConnection() throws SQLException {
        return lent;
    }

    @Override
    public void close() throws SQLException {
        closed = true;
        Statement closing = delegate;
        delegate = null;
        if (closing != null) {
            closing.close();
        }
    }

    @Override
    public boolean isClosed() throws SQLException {
        return closed || connection.isClosed() || (delegate != null && !madeOn.isClosed() && delegate.isClosed());
    }

    @Override
    public void cancel() throws SQLException {
        checkOpen();
        connection.cancel(this);
    }

    @Override
    public void setQueryTimeout(int seconds) throws SQLException {
        checkOpen();
        if (seconds < 0) {
            throw new SQLException("The query timeout must not be negative, it is " + seconds + ".", "HY024", 90008);
        }
        queryTimeoutSeconds = seconds;
    }

    @Override
    public void setMaxRows(int rows) throws SQLException {
        h2().setMaxRows(rows);
        maxRows = rows;
    }

    @Override
    public void setLargeMaxRows(long rows) throws SQLException {
        h2().setLargeMaxRows(rows);
        maxRows = rows;
    }

    @Override
    public void setFetchSize(int rows) throws SQLException {
        h2().setFetchSize(rows);
        fetchSize = rows;
    }

    @Override
    public void setEscapeProcessing(boolean enable) throws SQLException {
        h2().setEscapeProcessing(enable);
        escapeProcessing = enable;
    }

    @Override
    public void addBatch(String sql) throws SQLException {
        h2();
        if (sql == null) {
            throw new SQLException("The SQL of a batch must not be null.", "90008", 90008);
        }
        batch.add(sql);
    }

    @Override
    public void clearBatch() throws SQLException {
        h2();
        batch.clear();
    }

    @Override
    public int[] executeBatch() throws SQLException {
        long[] counts = executeLargeBatch();
        int[] result = new int[counts.length];
        for (int i = 0; i < counts.length; i++) {
            result[i] = (int) counts[i];
        }
        return result;
    }

    /**
     * Runs each statement separately. A statement that is repeated after a conflict then does not repeat the others.
     */
    @Override
    public long[] executeLargeBatch() throws SQLException {
        h2();
        List<String> statements = List.copyOf(batch);
        batch.clear();
        BatchExecution results = new BatchExecution(statements.size());
        for (String sql : statements) {
            results.run(() -> updateText(sql, Statement::executeLargeUpdate));
        }
        return results.counts();
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        return type.isInstance(this) ? type.cast(this) : h2().unwrap(type);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type.isInstance(this) || h2().isWrapperFor(type);
    }

    @Override
    public ResultSet executeQuery(String sql) throws SQLException {
        return runText(sql, (h2, text) -> UpdatableRows.wrap(h2.executeQuery(text), h2, this));
    }

    @Override
    public int executeUpdate(String sql) throws SQLException {
        return (int) updateText(sql, (h2, text) -> h2.executeUpdate(text));
    }

    @Override
    public boolean execute(String sql) throws SQLException {
        return runText(sql, (h2, text) -> h2.execute(text));
    }

    @Override
    public int executeUpdate(String sql, int b) throws SQLException {
        return (int) updateText(sql, (h2, text) -> h2.executeUpdate(text, b));
    }

    @Override
    public int executeUpdate(String sql, int[] b) throws SQLException {
        return (int) updateText(sql, (h2, text) -> h2.executeUpdate(text, b));
    }

    @Override
    public int executeUpdate(String sql, String[] b) throws SQLException {
        return (int) updateText(sql, (h2, text) -> h2.executeUpdate(text, b));
    }

    @Override
    public boolean execute(String sql, int b) throws SQLException {
        return runText(sql, (h2, text) -> h2.execute(text, b));
    }

    @Override
    public boolean execute(String sql, int[] b) throws SQLException {
        return runText(sql, (h2, text) -> h2.execute(text, b));
    }

    @Override
    public boolean execute(String sql, String[] b) throws SQLException {
        return runText(sql, (h2, text) -> h2.execute(text, b));
    }

    @Override
    public long executeLargeUpdate(String sql) throws SQLException {
        return updateText(sql, (h2, text) -> h2.executeLargeUpdate(text));
    }

    @Override
    public long executeLargeUpdate(String sql, int b) throws SQLException {
        return updateText(sql, (h2, text) -> h2.executeLargeUpdate(text, b));
    }

    @Override
    public long executeLargeUpdate(String sql, int[] b) throws SQLException {
        return updateText(sql, (h2, text) -> h2.executeLargeUpdate(text, b));
    }

    @Override
    public long executeLargeUpdate(String sql, String[] b) throws SQLException {
        return updateText(sql, (h2, text) -> h2.executeLargeUpdate(text, b));
    }

    @Override
    public int getMaxFieldSize() throws SQLException {
        return h2().getMaxFieldSize();
    }

    @Override
    public void setMaxFieldSize(int a) throws SQLException {
        h2().setMaxFieldSize(a);
    }

    @Override
    public int getMaxRows() throws SQLException {
        return h2().getMaxRows();
    }

    @Override
    public int getQueryTimeout() throws SQLException {
        checkOpen();
        return queryTimeoutSeconds;
    }

    @Override
    public SQLWarning getWarnings() throws SQLException {
        return h2().getWarnings();
    }

    @Override
    public void clearWarnings() throws SQLException {
        h2().clearWarnings();
    }

    @Override
    public void setCursorName(String a) throws SQLException {
        h2().setCursorName(a);
    }

    @Override
    public ResultSet getResultSet() throws SQLException {
        Statement now = h2();
        return UpdatableRows.wrap(now.getResultSet(), now, this);
    }

    @Override
    public int getUpdateCount() throws SQLException {
        return h2().getUpdateCount();
    }

    @Override
    public boolean getMoreResults() throws SQLException {
        return h2().getMoreResults();
    }

    @Override
    public void setFetchDirection(int a) throws SQLException {
        h2().setFetchDirection(a);
    }

    @Override
    public int getFetchDirection() throws SQLException {
        return h2().getFetchDirection();
    }

    @Override
    public int getFetchSize() throws SQLException {
        return h2().getFetchSize();
    }

    @Override
    public int getResultSetConcurrency() throws SQLException {
        return h2().getResultSetConcurrency();
    }

    @Override
    public int getResultSetType() throws SQLException {
        return h2().getResultSetType();
    }

    @Override
    public boolean getMoreResults(int a) throws SQLException {
        return h2().getMoreResults(a);
    }

    @Override
    public ResultSet getGeneratedKeys() throws SQLException {
        return keysOf(h2());
    }

    final ResultSet keysOf(Statement h2) throws SQLException {
        return collectedKeys == null ? h2.getGeneratedKeys() : collectedKeys.toResultSet(h2.getConnection());
    }

    @Override
    public int getResultSetHoldability() throws SQLException {
        return h2().getResultSetHoldability();
    }

    @Override
    public void setPoolable(boolean a) throws SQLException {
        h2().setPoolable(a);
    }

    @Override
    public boolean isPoolable() throws SQLException {
        return h2().isPoolable();
    }

    @Override
    public void closeOnCompletion() throws SQLException {
        h2().closeOnCompletion();
    }

    @Override
    public boolean isCloseOnCompletion() throws SQLException {
        return h2().isCloseOnCompletion();
    }

    @Override
    public long getLargeUpdateCount() throws SQLException {
        return h2().getLargeUpdateCount();
    }

    @Override
    public long getLargeMaxRows() throws SQLException {
        return h2().getLargeMaxRows();
    }

    @Override
    public String enquoteLiteral(String a) throws SQLException {
        return h2().enquoteLiteral(a);
    }

    @Override
    public String enquoteIdentifier(String a, boolean b) throws SQLException {
        return h2().enquoteIdentifier(a, b);
    }

    @Override
    public boolean isSimpleIdentifier(String a) throws SQLException {
        return h2().isSimpleIdentifier(a);
    }

    /** Shows the statement and its parameters as H2 does. Logging libraries and debuggers rely on it. */
    @Override
    public String toString() {
        return delegate == null ? super.toString() : delegate.toString();
    }
}
