package org.flotilladb.junit;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import org.flotilladb.server.node.testing.DisposableDatabase;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * The DataSource of a Spring context that outlives its tests. The context starts on the template, so its migrations run once. Each test then
 * has a copy. The threads of an application do not know their test, so the tests of one context run one after the other.
 */
final class ContextDatabases extends DelegatingDataSource implements AutoCloseable {
    private record SequenceName(String schema, String name) {}

    private record Position(long next, boolean rises) {
        /** A test may have restarted the sequence, but the rows of the template come back. */
        Position further(Position other) {
            return (rises ? other.next > next : other.next < next) ? other : this;
        }
    }

    private final TemplateRecipe recipe;
    private final int nodes;
    private final PoolSettings pool;
    private final ReentrantLock turn = new ReentrantLock();

    /** Hibernate keeps blocks of values from one test to the next, and would get them a second time from a sequence that began again. */
    private final Map<SequenceName, Position> nextValues = new HashMap<>();

    /** Null after the start of the context. */
    private @Nullable DisposableDatabase starting;

    private @Nullable DatabaseCopies copies;
    private @Nullable RuntimeException failure;

    /** Between tests it is null until the application asks for a connection. */
    private @Nullable TestCluster current;

    ContextDatabases(TemplateRecipe recipe, int nodes, String applicationUrl, PoolSettings pool) throws SQLException {
        this.recipe = recipe;
        this.nodes = nodes;
        this.pool = pool;
        starting = recipe.begin(applicationUrl);
        current = new TestCluster(starting);
    }

    @Override
    public Connection getConnection() throws SQLException {
        return pool.applyTo(super.getConnection());
    }

    @Override
    public synchronized DataSource getTargetDataSource() {
        String method = FlotillaExtension.BEFORE_ALL.get();
        if (method != null) {
            throw new IllegalStateException(FlotillaExtension.whyNoDatabase(method));
        }
        try {
            return (current != null ? current : open()).dataSource();
        } catch (SQLException e) {
            throw new IllegalStateException("The database of the test cannot be opened: " + e.getMessage(), e);
        }
    }

    /** Makes the template, unless an earlier test has. */
    void contextStarted() throws SQLException {
        turn.lock();
        try {
            DisposableDatabase database = starting;
            starting = null;
            if (database != null) {
                finish(database);
            }
            if (failure != null) {
                throw failure;
            }
        } finally {
            turn.unlock();
        }
    }

    private synchronized void finish(DisposableDatabase database) throws SQLException {
        current = null;
        try {
            copies = new DatabaseCopies(recipe.finish(database), nodes);
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    /** {@link #testEnded} must follow, also after an exception. */
    TestCluster testBegins() throws SQLException, InterruptedException {
        contextStarted();
        turn.lockInterruptibly();
        synchronized (this) {
            closeCurrent();
            return open();
        }
    }

    void testEnded() throws SQLException {
        if (turn.isHeldByCurrentThread()) {
            try {
                closeCurrent();
            } finally {
                turn.unlock();
            }
        }
    }

    private TestCluster open() throws SQLException {
        if (copies == null) {
            throw new SQLException("The database of the context is closed, or its setup has failed.", "08003", failure);
        }
        TestCluster opened = copies.take();
        current = opened;
        try (Connection connection = opened.connect();
                Statement statement = connection.createStatement()) {
            for (Map.Entry<SequenceName, Position> sequence :
                    sequences(statement).entrySet()) {
                Position next = nextValues.merge(sequence.getKey(), sequence.getValue(), Position::further);
                if (!next.equals(sequence.getValue())) {
                    statement.execute(
                            "ALTER SEQUENCE " + quoted(sequence.getKey().schema()) + "."
                                    + quoted(sequence.getKey().name()) + " RESTART WITH " + next.next());
                }
            }
        }
        return opened;
    }

    private synchronized void closeCurrent() throws SQLException {
        TestCluster ended = current;
        current = null;
        if (ended != null) {
            ended.mend();
            try (Connection connection = ended.connect();
                    Statement statement = connection.createStatement()) {
                sequences(statement).forEach((name, position) -> nextValues.merge(name, position, Position::further));
            } finally {
                ended.close();
            }
        }
    }

    /** Those of identity columns are not listed, and an exhausted one has no next value. */
    private static Map<SequenceName, Position> sequences(Statement statement) throws SQLException {
        Map<SequenceName, Position> sequences = new HashMap<>();
        try (ResultSet rows = statement.executeQuery(
                "SELECT SEQUENCE_SCHEMA, SEQUENCE_NAME, BASE_VALUE, INCREMENT FROM INFORMATION_SCHEMA.SEQUENCES WHERE BASE_VALUE IS NOT NULL")) {
            while (rows.next()) {
                sequences.put(
                        new SequenceName(rows.getString(1), rows.getString(2)),
                        new Position(rows.getLong(3), rows.getLong(4) > 0));
            }
        }
        return sequences;
    }

    private static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    @Override
    public synchronized void close() throws SQLException {
        try (DatabaseCopies ended = copies) {
            copies = null;
            if (current != null) {
                current.close();
                current = null;
            }
        }
    }
}
