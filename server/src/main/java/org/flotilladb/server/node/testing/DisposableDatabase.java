package org.flotilladb.server.node.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.UUID;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.EmbeddedNodeProvider;
import org.flotilladb.driver.ProvidedDatabase;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.DatabaseImage;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.server.node.EmbeddedNodes;
import org.jspecify.annotations.Nullable;

/**
 * A database in memory with a URL of its own. It lasts until it is closed, and then ends with all its connections. Thread-safe.
 */
public final class DisposableDatabase implements AutoCloseable {
    /** What a database contained when it was closed. Immutable. */
    public static final class Template {
        private final String settingsUrl;
        private final DatabaseImage image;

        private Template(String settingsUrl, DatabaseImage image) {
            this.settingsUrl = settingsUrl;
            this.image = image;
        }

        public DisposableDatabase copy(int nodes) throws SQLException {
            if (nodes < 1 || nodes > EmbeddedNodeProvider.MAX_NODES) {
                throw new IllegalArgumentException(
                        "nodes must be from 1 to " + EmbeddedNodeProvider.MAX_NODES + ", and is " + nodes + ".");
            }
            return new DisposableDatabase(settingsUrl, nodes, image);
        }
    }

    private final String name = "test-" + UUID.randomUUID();
    private final String url;
    private final @Nullable BreakableCluster cluster;
    private final CommitFaults commits = new CommitFaults();
    private final RegionKeySpace keySpace;
    private final ProvidedDatabase provided;

    /** Keeps the catalog loaded between the connections of a test. */
    private final Connection first;

    private DisposableDatabase(String settingsUrl, int nodes, @Nullable DatabaseImage image) throws SQLException {
        // A pool that outlives its test must not create the database again.
        url = DatabaseAccess.inMemory(settingsUrl, name) + ";IFEXISTS=TRUE";
        cluster = nodes == 1 ? null : new BreakableCluster(nodes);
        RegionKeySpace opened =
                cluster != null ? cluster.open() : (RegionKeySpace) new EmbeddedNodes().openMemory(name, 1, 0);
        keySpace = opened;
        provided = ProvidedDatabase.provide(url, () -> opened.interceptedBy(commits));
        try {
            if (image != null) {
                image.writeTo(keySpace, name);
            }
            first = image != null ? DatabaseAccess.connect(url, null) : DatabaseAccess.createInMemory(url, name);
        } catch (SQLException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** @param settingsUrl a URL whose settings apply as far as they fit a database in memory, or another text for none */
    public static DisposableDatabase empty(String settingsUrl) throws SQLException {
        DisposableDatabase database =
                new DisposableDatabase(DatabaseAccess.accepts(settingsUrl) ? settingsUrl : "", 1, null);
        // Tools log in with this name when they are given no other.
        try (Statement statement = database.first.createStatement()) {
            statement.execute("CREATE USER IF NOT EXISTS SA PASSWORD '' ADMIN");
        } catch (SQLException e) {
            database.close();
            throw e;
        }
        return database;
    }

    public String url() {
        return url;
    }

    public CommitFaults commits() {
        return commits;
    }

    /** Empty for a database with one node. */
    public Optional<BreakableCluster> cluster() {
        return Optional.ofNullable(cluster);
    }

    /** Closes the database, and returns what was committed. */
    public Template freeze() throws SQLException {
        try (keySpace) {
            endSessions();
            return new Template(url, SqlDatabases.image(keySpace, name));
        }
    }

    @Override
    public void close() throws SQLException {
        try (keySpace) {
            endSessions();
        }
    }

    private void endSessions() throws SQLException {
        try (provided) {
            // Closing writes to the database, and would wait for a majority.
            commits.clear();
            cluster().ifPresent(BreakableCluster::mend);
        }
    }
}
