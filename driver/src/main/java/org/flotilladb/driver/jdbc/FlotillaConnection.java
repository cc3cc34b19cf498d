package org.flotilladb.driver.jdbc;

import java.lang.reflect.Proxy;
import java.sql.Array;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Struct;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Repair;
import org.flotilladb.driver.health.HealthCheck;
import org.flotilladb.engine.CatalogVersions;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.SessionControl;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.factory.IndexInfo;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.CallerThread;
import org.h2.message.DbException;

/**
 * A connection with a session of the SQL layer. Safe for use by many threads: statements run one after the other.
 * Cancellation, abort and the network timeout take effect immediately.
 */
public final class FlotillaConnection implements Connection {
    private final SqlSession session;
    private final StatementExecutor statements;
    /** The URL this connection was opened with, without settings. */
    private final String url;

    private final Runnable validation;
    private final HealthCheck health;
    private final BooleanSupplier aloneInMemory;
    private final Runnable onClose;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Properties clientInfo = new Properties();
    private volatile Connection lent = this;
    private volatile String whyClosed = "The connection is closed.";
    private volatile SQLWarning warnings;
    private volatile int networkTimeoutMs;
    private final Repair ending = new Repair("close a connection", this::end);
    private final AtomicBoolean hasEnded = new AtomicBoolean();
    private volatile boolean readOnly;
    private volatile int holdability = ResultSet.HOLD_CURSORS_OVER_COMMIT;

    /** A connection that offers no {@link HealthCheck}. */
    public FlotillaConnection(
            SqlSession session,
            String url,
            SQLWarning warnings,
            Runnable validation,
            BooleanSupplier aloneInMemory,
            Runnable onClose) {
        this(session, url, warnings, validation, null, aloneInMemory, onClose);
    }

    /**
     * @param warnings the initial warnings, or null
     * @param validation sends a request to the cluster and throws if there is no response
     * @param health null if the connection has no user outside of Flotilla
     * @param aloneInMemory whether the database is in memory and has no other connection
     * @param onClose runs once when the connection is closed
     */
    public FlotillaConnection(
            SqlSession session,
            String url,
            SQLWarning warnings,
            Runnable validation,
            HealthCheck health,
            BooleanSupplier aloneInMemory,
            Runnable onClose) {
        this.aloneInMemory = aloneInMemory;
        this.session = session;
        this.statements = new StatementExecutor(session, this::closeDamaged);
        this.url = url;
        this.warnings = warnings;
        this.validation = validation;
        this.health = health;
        this.onClose = onClose;
        session.supervise(new SessionControl("", statements::cancelStatement, this::breakOff));
    }

    SqlSession session() throws SQLException {
        if (closed.get()) {
            throw new SQLNonTransientConnectionException(whyClosed, "08003", 90007);
        }
        return session;
    }

    boolean isAloneInMemory() {
        return aloneInMemory.getAsBoolean();
    }

    private Connection h2() throws SQLException {
        return session().connection();
    }

    /** A statement that fills the last bytes of the heap would endanger the Store. Calls that end a transaction free memory, and may run. */
    private SqlSession sessionWithHeap() throws SQLException {
        if (!HeapReserve.isAvailable()) {
            throw new SQLException(
                    "The Java heap is full, so the statement was not run: increase the heap (-Xmx).", "53200", 90108);
        }
        return session();
    }

    /**
     * Runs a statement through the session.
     *
     * @param by identifies the statement for {@link #cancel}
     * @param timeoutSeconds the time after which the statement is cancelled; 0: never
     */
    <T> T execute(Object by, String sql, int timeoutSeconds, SqlSession.SqlWork<T> work) throws SQLException {
        SqlSession open = sessionWithHeap();
        return run(by, timeoutSeconds, () -> open.execute(sql, work));
    }

    private <T> T run(Object by, int timeoutSeconds, StatementExecutor.Work<T> work) throws SQLException {
        return statements.run(by, timeoutSeconds * 1000L, networkTimeoutMs, this::networkTimedOut, work);
    }

    /** Runs work that prepares a statement. */
    <T> T prepare(Object by, String sql, SqlSession.SqlWork<T> work) throws SQLException {
        SqlSession open = sessionWithHeap();
        return run(by, 0, () -> open.prepare(sql, work));
    }

    /** The same for a statement whose execution will check the catalog. */
    <T> T prepareKnown(Object by, String sql, SqlSession.SqlWork<T> work) throws SQLException {
        SqlSession open = sessionWithHeap();
        return run(by, 0, () -> open.prepareKnown(sql, work));
    }

    /** Runs many executions of a statement together. Returns empty if they must run one by one. */
    <T> Optional<T> executeTogether(Object by, String sql, int count, int timeoutSeconds, SqlSession.SqlWork<T> items)
            throws SQLException {
        SqlSession open = sessionWithHeap();
        return run(by, timeoutSeconds, () -> open.executeTogether(sql, count, items));
    }

    /** Runs an operation that is no statement of the user, with the network timeout. */
    <T> T runExclusively(StatementExecutor.Work<T> work) throws SQLException {
        session();
        return statements.run(null, 0, networkTimeoutMs, this::networkTimedOut, work);
    }

    /** Runs the work of a JDBC method on the newest catalog. */
    private <T> T onNewest(SqlSession.SqlWork<T> work) throws SQLException {
        return execute(null, null, 0, work);
    }

    private <T> T onNewestFor(Connection user, SqlSession.SqlWork<T> work) throws SQLException {
        if (user != this && user.isClosed()) {
            throw new SQLException("The connection is closed.", "08003", 90007);
        }
        return onNewest(work);
    }

    void cancel(Object by) throws SQLException {
        session();
        statements.cancel(by);
    }

    void noteResult(Statement h2) throws SQLException {
        session.noteResult(h2);
    }

    void cancelStatement() {
        statements.cancelStatement();
    }

    private void networkTimedOut() {
        breakOff("The connection was closed after its network timeout of " + networkTimeoutMs + " ms");
    }

    private void breakOff(String why) {
        if (closed.compareAndSet(false, true)) {
            whyClosed = why + ". The connection is closed: open another one.";
            try {
                statements.breakOff(why);
            } finally {
                // The running statement may take long to end.
                ending.request();
            }
        }
    }

    private void closeDamaged() {
        if (!closed.getAndSet(true)) {
            ending.request();
        }
    }

    /** A session that stayed open would keep its locks. So this runs again after a lack of memory. */
    private void end() {
        boolean mustRepeat = false;
        try {
            statements.close();
        } catch (RuntimeException | Error e) {
            mustRepeat = Mishaps.errorOf(e) instanceof VirtualMachineError;
            throw e;
        } finally {
            if (mustRepeat) {
                ending.request();
            } else if (!hasEnded.getAndSet(true)) {
                onClose.run();
            }
        }
    }

    /**
     * Lends the connection to a user of a pool.
     *
     * @param handle the connection that statements return from now on
     * @param broken receives errors that make the connection unusable
     */
    void lend(Connection handle, Consumer<SQLException> broken) {
        lent = handle;
        statements.onBroken(broken);
    }

    /** Returns the connection that the user has: this one, or the handle of a pool. */
    Connection lent() {
        return lent;
    }

    @Override
    public Statement createStatement() throws SQLException {
        return new FlotillaStatement(this, (h2, _) -> h2.createStatement());
    }

    @Override
    public Statement createStatement(int type, int concurrency) throws SQLException {
        return new FlotillaStatement(this, (h2, _) -> h2.createStatement(type, concurrency));
    }

    @Override
    public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
        return new FlotillaStatement(this, (h2, _) -> h2.createStatement(type, concurrency, holdability));
    }

    @Override
    public PreparedStatement prepareStatement(String sql) throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency) throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text, type, concurrency));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
            throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text, type, concurrency, holdability));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int autoGeneratedKeys) throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text, autoGeneratedKeys));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int[] columnIndexes) throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text, columnIndexes));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, String[] columnNames) throws SQLException {
        return prepare(sql, (h2, text) -> h2.prepareStatement(text, columnNames));
    }

    private PreparedStatement prepare(String sql, FlotillaStatement.Maker maker) throws SQLException {
        return new FlotillaPreparedStatement(this, PlainTexts.forH2(sql), maker);
    }

    @Override
    public CallableStatement prepareCall(String sql) throws SQLException {
        return call(sql, ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_READ_ONLY);
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency) throws SQLException {
        return call(sql, type, concurrency);
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency, int holdability) throws SQLException {
        return call(sql, type, concurrency);
    }

    private CallableStatement call(String sql, int type, int concurrency) throws SQLException {
        return PreparedCall.of(this, PlainTexts.forH2(sql), (h2, text) -> h2.prepareCall(text, type, concurrency));
    }

    /** Returns metadata that always use the newest catalog, however old the object is. */
    @Override
    public DatabaseMetaData getMetaData() throws SQLException {
        DatabaseMetaData first = h2().getMetaData();
        Connection ofUser = lent;
        return (DatabaseMetaData) Proxy.newProxyInstance(
                FlotillaConnection.class.getClassLoader(),
                new Class<?>[] {DatabaseMetaData.class},
                ReflectiveProxy.handler(first, (method, arguments) -> switch (method.getName()) {
                    case "getConnection" -> ofUser;
                    case "getURL" -> url;
                    case "isReadOnly" -> readOnly;
                    case "getDriverName" -> "Flotilla JDBC Driver";
                    case "getDriverVersion" -> DriverVersion.VERSION;
                    case "getDriverMajorVersion" -> DriverVersion.MAJOR;
                    case "getDriverMinorVersion" -> DriverVersion.MINOR;
                    case "getDatabaseProductVersion" ->
                        "Flotilla " + DriverVersion.VERSION + ", SQL of H2 " + first.getDatabaseProductVersion();
                    case "isWrapperFor", "unwrap" -> ReflectiveProxy.invoke(first, method, arguments);
                    default ->
                        onNewestFor(ofUser, h2 -> {
                            Object answer = SystemTableFilter.call(h2, method, arguments);
                            return method.getName().equals("getIndexInfo")
                                    ? IndexInfo.asWritten(
                                            h2, (ResultSet) answer, IndexInfo.namesConstraints(method.getName()))
                                    : answer;
                        });
                }));
    }

    private interface SessionChange {
        void run() throws SQLException;
    }

    private void change(SessionChange change) throws SQLException {
        runExclusively(() -> {
            change.run();
            return null;
        });
    }

    @Override
    public void setAutoCommit(boolean autoCommit) throws SQLException {
        change(() -> session.setAutoCommit(autoCommit));
    }

    @Override
    public boolean getAutoCommit() throws SQLException {
        return session().getAutoCommit();
    }

    @Override
    public void commit() throws SQLException {
        change(() -> session.commit());
    }

    @Override
    public void rollback() throws SQLException {
        change(() -> session.rollback());
    }

    @Override
    public void setTransactionIsolation(int level) throws SQLException {
        change(() -> session.setTransactionIsolation(level));
    }

    @Override
    public int getTransactionIsolation() throws SQLException {
        return session().getTransactionIsolation();
    }

    @Override
    public Savepoint setSavepoint() throws SQLException {
        return runExclusively(() -> session.setSavepoint(null));
    }

    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        return runExclusively(() -> session.setSavepoint(name));
    }

    @Override
    public void close() throws SQLException {
        try (CallerThread caller = CallerThread.enter()) {
            if (closed.compareAndSet(false, true)) {
                end();
            }
        } catch (OutOfMemoryError e) {
            // Another thread closes it.
            closeDamaged();
        }
    }

    @Override
    public boolean isClosed() throws SQLException {
        return closed.get();
    }

    /** Sends a request to the cluster. An open transaction is not affected. */
    @Override
    public boolean isValid(int timeoutSeconds) throws SQLException {
        if (timeoutSeconds < 0) {
            throw new SQLException("The timeout must not be negative, it is " + timeoutSeconds + ".", "HY024", 90008);
        }
        if (closed.get()) {
            return false;
        }
        try {
            return statements.check(timeoutSeconds * 1000L, networkTimeoutMs, this::networkTimedOut, () -> {
                validation.run();
                session.checkLogin();
                return session.connection().isValid(timeoutSeconds);
            });
        } catch (SQLException | KeySpaceException | DbException e) {
            return false;
        }
    }

    @Override
    public void abort(Executor executor) throws SQLException {
        if (executor == null) {
            throw new SQLException("The executor of abort must not be null.", "HY009", 90008);
        }
        if (closed.compareAndSet(false, true)) {
            statements.breakOff("The connection was aborted");
            executor.execute(this::end);
        }
    }

    /**
     * Sets the network timeout. After it the connection is closed, and the running statement fails with 08006. The
     * executor is not used.
     */
    @Override
    public void setNetworkTimeout(Executor executor, int milliseconds) throws SQLException {
        session();
        if (milliseconds < 0) {
            throw new SQLException(
                    "The network timeout must not be negative, it is " + milliseconds + ".", "HY024", 90008);
        }
        networkTimeoutMs = milliseconds;
    }

    @Override
    public int getNetworkTimeout() throws SQLException {
        session();
        return networkTimeoutMs;
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        if (type.isInstance(this)) {
            return type.cast(this);
        }
        if (type == HealthCheck.class && health != null) {
            return type.cast(health);
        }
        if (type == CatalogVersions.class) {
            return type.cast((CatalogVersions) session::catalogVersion);
        }
        if (type == DatabaseBackups.class) {
            return type.cast(session().backups());
        }
        if (type == JobInserts.class) {
            return type.cast(new ExclusiveInserts(this, session().jobInserts()));
        }
        return type == DatabaseJobs.class ? type.cast(session.jobs()) : h2().unwrap(type);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type.isInstance(this)
                || (type == HealthCheck.class && health != null)
                || type == CatalogVersions.class
                || type == DatabaseJobs.class
                || type == DatabaseBackups.class
                || type == JobInserts.class
                || h2().isWrapperFor(type);
    }

    @Override
    public String nativeSQL(String a) throws SQLException {
        return h2().nativeSQL(a);
    }

    @Override
    public void setReadOnly(boolean a) throws SQLException {
        session();
        readOnly = a;
    }

    @Override
    public boolean isReadOnly() throws SQLException {
        session();
        return readOnly;
    }

    @Override
    public void setCatalog(String a) throws SQLException {
        h2().setCatalog(a);
    }

    @Override
    public String getCatalog() throws SQLException {
        return h2().getCatalog();
    }

    @Override
    public SQLWarning getWarnings() throws SQLException {
        session();
        return warnings;
    }

    @Override
    public void clearWarnings() throws SQLException {
        session();
        warnings = null;
    }

    @Override
    public Map<String, Class<?>> getTypeMap() throws SQLException {
        return h2().getTypeMap();
    }

    @Override
    public void setTypeMap(Map<String, Class<?>> map) throws SQLException {
        h2().setTypeMap(map);
    }

    @Override
    public void setHoldability(int a) throws SQLException {
        h2().setHoldability(a);
        holdability = a;
    }

    @Override
    public int getHoldability() throws SQLException {
        session();
        return holdability;
    }

    @Override
    public void rollback(Savepoint a) throws SQLException {
        change(() -> session.rollback(a));
    }

    @Override
    public void releaseSavepoint(Savepoint a) throws SQLException {
        change(() -> h2().releaseSavepoint(a));
    }

    @Override
    public Clob createClob() throws SQLException {
        return h2().createClob();
    }

    @Override
    public Blob createBlob() throws SQLException {
        return h2().createBlob();
    }

    @Override
    public NClob createNClob() throws SQLException {
        return h2().createNClob();
    }

    @Override
    public SQLXML createSQLXML() throws SQLException {
        return h2().createSQLXML();
    }

    /** Stores any name for {@link #getClientInfo(String)}. The database does not use it. */
    @Override
    public void setClientInfo(String name, String value) throws SQLClientInfoException {
        checkForClientInfo();
        synchronized (clientInfo) {
            if (value == null) {
                clientInfo.remove(name);
            } else {
                clientInfo.setProperty(name, value);
            }
        }
    }

    @Override
    public void setClientInfo(Properties properties) throws SQLClientInfoException {
        checkForClientInfo();
        synchronized (clientInfo) {
            clientInfo.clear();
            clientInfo.putAll(properties);
        }
    }

    private void checkForClientInfo() throws SQLClientInfoException {
        if (closed.get()) {
            throw new SQLClientInfoException("The connection is closed.", "08003", 90007, Map.of());
        }
    }

    @Override
    public String getClientInfo(String name) throws SQLException {
        session();
        synchronized (clientInfo) {
            return clientInfo.getProperty(name);
        }
    }

    @Override
    public Properties getClientInfo() throws SQLException {
        session();
        synchronized (clientInfo) {
            Properties copy = new Properties();
            copy.putAll(clientInfo);
            return copy;
        }
    }

    @Override
    public Array createArrayOf(String a, Object[] b) throws SQLException {
        return h2().createArrayOf(a, b);
    }

    @Override
    public Struct createStruct(String a, Object[] b) throws SQLException {
        return h2().createStruct(a, b);
    }

    @Override
    public void setSchema(String a) throws SQLException {
        onNewest(h2 -> {
            h2.setSchema(a);
            return null;
        });
    }

    @Override
    public String getSchema() throws SQLException {
        return runExclusively(() -> h2().getSchema());
    }
}
