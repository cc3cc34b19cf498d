package org.flotilladb.driver.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Optional;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.proto.OpenedSession;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.StatementShape;
import org.h2.api.ErrorCode;
import org.h2.command.CommandInterface;
import org.h2.message.DbException;

/** A session whose statements run at a node. Its connection of H2 never changes, also if the session moves. */
public final class RemoteSqlSession implements SqlSession {

    private final SessionCluster cluster;
    private final SessionLink link;
    private final RemoteCalls calls;
    private final RemoteBatch batch;
    private final RemoteConnection h2;
    private final RemoteJobs jobs;

    /** Whether the application prepares a statement now, and must learn of its errors. */
    private boolean prepares;

    /**
     * @param firstTimeoutMs how long to wait for a node now
     * @param timeoutMs how long to wait for another one later
     */
    public RemoteSqlSession(SessionCluster cluster, OpenSession login, long firstTimeoutMs, long timeoutMs)
            throws SQLException {
        this.cluster = cluster;
        this.link = new SessionLink(cluster, login, firstTimeoutMs, timeoutMs);
        H2SessionMethods methods = new H2SessionMethods(link, this::command);
        this.calls = new RemoteCalls(link, methods);
        this.batch = new RemoteBatch(calls);
        this.h2 = new RemoteConnection(
                methods, calls, login.getUser(), link.opened().getCatalog());
        this.jobs = new RemoteJobs(link, calls, h2.getSession());
    }

    public OpenedSession opened() {
        return link.opened();
    }

    private CommandInterface command(String sql) {
        RemoteCommand command = new RemoteCommand(this, sql);
        if (prepares) {
            command.getParameters();
        }
        return command;
    }

    RemoteCalls calls() {
        return calls;
    }

    RemoteBatch batch() {
        return batch;
    }

    void endTransaction(SessionAction action) throws SQLException {
        link.endTransaction(action);
    }

    /** Needs no request if a session of this process has prepared the text before. */
    StatementShape knownShape(String sql) {
        StatementShape known = cluster.shape(sql);
        return known != null ? known : describe(sql);
    }

    StatementShape describe(String sql) {
        try {
            StatementShape shape = link.call(SessionRequest.newBuilder().setDescribe(sql), SessionLink.Transfers.NONE)
                    .getShape();
            cluster.remember(sql, shape);
            return shape;
        } catch (SQLException e) {
            throw DbException.convert(e);
        }
    }

    @Override
    public <T> T execute(String sql, SqlWork<T> work) throws SQLException {
        return work.run(connection());
    }

    @Override
    public <T> T prepare(String sql, SqlWork<T> work) throws SQLException {
        prepares = true;
        try {
            return work.run(connection());
        } finally {
            prepares = false;
        }
    }

    @Override
    public void refreshPlan(Statement statement) {
        // The node has the plan.
    }

    @Override
    public <T> Optional<T> executeTogether(String sql, int count, SqlWork<T> items) throws SQLException {
        return batch.runTogether(() -> items.run(connection()));
    }

    @Override
    public Connection connection() throws SQLException {
        if (link.isClosed()) {
            throw new SQLException("The connection is closed.", "08003", 90007);
        }
        return h2;
    }

    @Override
    public void checkLogin() throws SQLException {
        link.call(SessionRequest.newBuilder().setAction(SessionAction.SESSION_VALIDATE), SessionLink.Transfers.NONE);
    }

    @Override
    public void setAutoCommit(boolean autoCommit) throws SQLException {
        connection().setAutoCommit(autoCommit);
    }

    @Override
    public boolean getAutoCommit() {
        return link.autoCommit();
    }

    @Override
    public void setTransactionIsolation(int level) throws SQLException {
        connection().setTransactionIsolation(level);
    }

    @Override
    public int getTransactionIsolation() {
        return link.isolation();
    }

    @Override
    public void commit() throws SQLException {
        connection().commit();
    }

    @Override
    public void rollback() throws SQLException {
        connection().rollback();
    }

    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        return name == null ? connection().setSavepoint() : connection().setSavepoint(name);
    }

    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        connection().rollback(savepoint);
    }

    @Override
    public long catalogVersion() {
        return link.catalogVersion();
    }

    @Override
    public DatabaseJobs jobs() {
        return jobs;
    }

    @Override
    public DatabaseBackups backups() {
        return (target, full, threads, listener) -> {
            throw new SQLException(
                    "A backup reads the keys of the database: log in as its administrator, without SQL_AT=NODE.",
                    "90040",
                    ErrorCode.ADMIN_RIGHTS_REQUIRED);
        };
    }

    @Override
    public JobInserts jobInserts() {
        return jobs;
    }

    @Override
    public void cancel() {
        // The thread that waits for the node notices a cancellation itself.
    }

    @Override
    public void close() {
        try {
            // Its results then report a closed object, and not a closed database.
            h2.close();
        } catch (SQLException e) {
            link.close();
        }
    }
}
