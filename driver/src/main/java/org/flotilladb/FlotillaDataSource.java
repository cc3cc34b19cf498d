package org.flotilladb;

import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Properties;
import java.util.logging.Logger;
import javax.sql.ConnectionPoolDataSource;
import javax.sql.DataSource;
import javax.sql.PooledConnection;
import javax.sql.XADataSource;
import org.flotilladb.driver.DataSourceNodes;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.DialectRegistration;
import org.flotilladb.driver.NodeStarter;
import org.flotilladb.driver.jdbc.FlotillaPooledConnection;

/**
 * A DataSource with the properties url, user and password, and the settings of a node in this process. It opens a new
 * connection for each call; use it with a connection pool. Safe for use by many threads after its properties are set.
 *
 * <p>With a {@code jdbc:flotilla:node:} URL this process is a node of a cluster. The node runs until all DataSources
 * that used it are closed, or until the process ends.
 */
public final class FlotillaDataSource implements DataSource, ConnectionPoolDataSource, AutoCloseable {
    static {
        DialectRegistration.register();
    }

    private final Properties settings = new Properties();
    private final DataSourceNodes nodes = new DataSourceNodes();
    private final NodeStarter starter = new NodeStarter(this);
    private volatile boolean isUsed;
    private String url;
    private String user = "";
    private String password = "";
    private int loginTimeoutSeconds;
    private PrintWriter logWriter;

    public FlotillaDataSource() {}

    public FlotillaDataSource(String url, String user, String password) {
        this.url = url;
        this.user = user;
        this.password = password;
    }

    public String getUrl() {
        return url;
    }

    public void setUrl(String url) {
        this.url = url;
    }

    public String getUser() {
        return user;
    }

    public void setUser(String user) {
        this.user = user;
    }

    public void setPassword(String password) {
        this.password = password;
    }

    @Override
    public Connection getConnection() throws SQLException {
        return getConnection(user, password);
    }

    @Override
    public Connection getConnection(String asUser, String withPassword) throws SQLException {
        if (url == null) {
            throw new SQLException("The DataSource has no URL: call setUrl(\"jdbc:flotilla:...\").", "08001");
        }
        isUsed = true;
        Properties properties = new Properties();
        properties.putAll(settings);
        // The URL may contain the user and the password.
        if (asUser != null && !asUser.isEmpty()) {
            properties.setProperty("user", asUser);
        }
        if (withPassword != null && !withPassword.isEmpty()) {
            properties.setProperty("password", withPassword);
        }
        return DatabaseAccess.connect(url, properties, nodes, loginTimeoutSeconds);
    }

    /**
     * Starts the node of a {@code node:} URL without waiting for the cluster, after the properties are set. Otherwise the first
     * connection starts it. It logs a failure, and tries again until {@link #close}. With other URLs it does nothing.
     */
    public void start() {
        if (NodeStarter.isForNode(url)) {
            starter.start();
        }
    }

    /**
     * Whether an instance may end now: all replicas are complete, and respond. With a {@code node:} URL, this also needs a running
     * node. If no connection was requested yet, this method {@linkplain #start starts} it. False if the cluster does not answer.
     */
    public boolean isReady() {
        if (!isUsed) {
            start();
        }
        try {
            Optional<Boolean> ofNode = url == null ? Optional.of(false) : DatabaseAccess.isNodeReady(url, settings);
            if (ofNode.isPresent()) {
                return ofNode.get();
            }
            try (Connection connection = getConnection();
                    Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery("SELECT FLOTILLA_READY()")) {
                return row.next() && row.getBoolean(1);
            }
        } catch (SQLException e) {
            return false;
        }
    }

    /** Sets the name of the database for a {@code node:} URL. The default is {@code main}. */
    public void setDatabase(String name) {
        set("DATABASE", name);
    }

    /** Sets the address at which the node of a {@code node:} URL listens, {@code host:port}. */
    public void setListen(String address) {
        set("LISTEN", address);
    }

    /**
     * Sets the address at which other nodes reach the node of a {@code node:} URL, if it differs from the address at
     * which the node listens.
     */
    public void setAdvertise(String address) {
        set("ADVERTISE", address);
    }

    /** Sets all nodes of a new cluster for a {@code node:} URL, separated by commas. */
    public void setPeers(String addresses) {
        set("PEERS", addresses);
    }

    /** Sets some nodes of the cluster that a {@code node:} URL joins, separated by commas. */
    public void setJoin(String addresses) {
        set("JOIN", addresses);
    }

    /** Sets the names or addresses of all instances for a {@code node:} URL, separated by commas. */
    public void setDiscover(String names) {
        set("DISCOVER", names);
    }

    /** Sets the least number of empty instances that found a new cluster by discovery. */
    public void setExpect(int instances) {
        set("EXPECT", Integer.toString(instances));
    }

    /** Sets whether the directory of a {@code node:} URL does not outlive the process. */
    public void setEphemeral(boolean ephemeral) {
        set("EPHEMERAL", Boolean.toString(ephemeral));
    }

    /** The directory or {@code s3://} location that keeps the backups, and restores a database that does not exist. */
    public void setBackups(String place) {
        set("BACKUPS", place);
    }

    /** Whether the database only restores from its backups, and writes nothing there. */
    public void setCopy(boolean isCopy) {
        set("COPY", Boolean.toString(isCopy));
    }

    /** Whether the start of the node switches on the setting {@code allow_java} of the cluster. */
    public void setAllowJava(boolean allows) {
        set("ALLOW_JAVA", Boolean.toString(allows));
    }

    /** Sets whether the node of a {@code node:} URL runs sessions for clients in other processes. */
    public void setServeSessions(boolean serves) {
        set("SERVE_SESSIONS", Boolean.toString(serves));
    }

    /** Sets the address at which the node of a {@code node:} URL answers HTTP probes, {@code host:port}. */
    public void setHttp(String address) {
        set("HTTP", address);
    }

    /** Sets whether the node of a {@code node:} URL serves the console at its HTTP address. It needs {@code flotilla-console}. */
    public void setConsole(boolean serves) {
        set("CONSOLE", Boolean.toString(serves));
    }

    /** Sets the location of the node of a {@code node:} URL, {@code zone=NAME,host=NAME}. */
    public void setLabel(String labels) {
        set("LABEL", labels);
    }

    /** Sets where the node of a {@code node:} URL lets schedules write backups: directories or buckets, separated by commas. */
    public void setBackupPlaces(String places) {
        set("BACKUP_PLACES", places);
    }

    /** Sets the time that a connection with a {@code node:} URL waits for the cluster. */
    public void setStartTimeoutMs(long timeoutMs) {
        set("START_TIMEOUT_MS", Long.toString(timeoutMs));
    }

    /** Sets the memory outside the heap that the node of a {@code node:} URL may use. */
    public void setMaxMemoryBytes(long bytes) {
        set("MAX_MEMORY_BYTES", Long.toString(bytes));
    }

    /** Sets the heap for the row cache of the node of a {@code node:} URL; 0: a size that suits the heap. */
    public void setRowCacheBytes(long bytes) {
        set("ROW_CACHE_BYTES", Long.toString(bytes));
    }

    /** Sets the largest size of the data directory of a {@code node:} URL; 0: the size of the file system. */
    public void setMaxDiskBytes(long bytes) {
        set("MAX_DISK_BYTES", Long.toString(bytes));
    }

    /** Sets the number of threads for the connections of the node of a {@code node:} URL. */
    public void setNetworkThreads(int threads) {
        set("NETWORK_THREADS", Integer.toString(threads));
    }

    /** Sets the directory with the certificates of the client, or of the node of a {@code node:} URL. */
    public void setCerts(String directory) {
        set("CERTS", directory);
    }

    /** Sets whether the node of a {@code node:} URL may listen on any address without encryption and login. */
    public void setInsecure(boolean insecure) {
        set("INSECURE", Boolean.toString(insecure));
    }

    /**
     * Sets whether an empty directory of a {@code node:} URL means that the former one is lost. The cluster then replaces
     * the Store of the node.
     */
    public void setReplaceLost(boolean replaced) {
        set("REPLACE_LOST", Boolean.toString(replaced));
    }

    /** Sets whether the node of a {@code node:} URL only votes and stores no rows. */
    public void setWitness(boolean witness) {
        set("WITNESS", Boolean.toString(witness));
    }

    private void set(String key, String value) {
        if (value == null) {
            settings.remove(key);
        } else {
            settings.setProperty(key, value);
        }
    }

    /**
     * Ends the use of a node in this process. The node stops when no other DataSource and no connection uses it. It
     * first hands over its votes and leaders. With other URLs this method is not needed, because their databases
     * close with their connections.
     */
    @Override
    public void close() {
        starter.close();
        nodes.close();
    }

    @Override
    public PooledConnection getPooledConnection() throws SQLException {
        return new FlotillaPooledConnection(getConnection());
    }

    @Override
    public PooledConnection getPooledConnection(String asUser, String withPassword) throws SQLException {
        return new FlotillaPooledConnection(getConnection(asUser, withPassword));
    }

    @Override
    public PrintWriter getLogWriter() {
        return logWriter;
    }

    /** Stores the writer but does not use it. Flotilla logs through slf4j. */
    @Override
    public void setLogWriter(PrintWriter out) {
        logWriter = out;
    }

    /**
     * Sets the time that a connection waits for the first response of a cluster, at most 10 seconds. For a {@code
     * node:} URL, START_TIMEOUT_MS applies instead.
     */
    @Override
    public void setLoginTimeout(int seconds) {
        loginTimeoutSeconds = seconds;
    }

    @Override
    public int getLoginTimeout() {
        return loginTimeoutSeconds;
    }

    @Override
    public Logger getParentLogger() {
        return Logger.getLogger("org.flotilladb");
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        if (type.isInstance(this)) {
            return type.cast(this);
        }
        String why = type == XADataSource.class ? ": transactions over several databases are not supported" : "";
        throw new SQLException("This DataSource does not implement " + type.getName() + why + ".", "HY000");
    }

    @Override
    public boolean isWrapperFor(Class<?> type) {
        return type.isInstance(this);
    }
}
