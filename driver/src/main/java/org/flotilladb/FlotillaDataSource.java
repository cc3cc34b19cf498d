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
 * A DataSource with the properties url, user and password, and all {@linkplain #setSetting settings} of a URL. It opens a new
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

    /** Sets the directory or {@code s3://} location, or the file, that restores a database that does not exist. */
    public void setRestoreFrom(String place) {
        setSetting("RESTORE_FROM", place);
    }

    public String getRestoreFrom() {
        return getSetting("RESTORE_FROM");
    }

    /** Sets whether a start fails if there is no backup, instead of beginning an empty database. */
    public void setRestoreRequired(boolean isRequired) {
        setSetting("RESTORE_REQUIRED", Boolean.toString(isRequired));
    }

    public boolean isRestoreRequired() {
        return Boolean.parseBoolean(getSetting("RESTORE_REQUIRED"));
    }

    /** Sets the file {@code ca.crt} of a cluster, for a login with a user and a password. */
    public void setCa(String file) {
        setSetting("CA", file);
    }

    public String getCa() {
        return getSetting("CA");
    }

    /** Sets the name of the database for a {@code node:} URL. The default is {@code main}. */
    public void setDatabase(String name) {
        setSetting("DATABASE", name);
    }

    public String getDatabase() {
        return getSetting("DATABASE");
    }

    /** Sets the address at which the node of a {@code node:} URL listens, {@code host:port}. */
    public void setListen(String address) {
        setSetting("LISTEN", address);
    }

    public String getListen() {
        return getSetting("LISTEN");
    }

    /**
     * Sets the address at which other nodes reach the node of a {@code node:} URL, if it differs from the address at
     * which the node listens.
     */
    public void setAdvertise(String address) {
        setSetting("ADVERTISE", address);
    }

    public String getAdvertise() {
        return getSetting("ADVERTISE");
    }

    /** Sets all nodes of a new cluster for a {@code node:} URL, separated by commas. */
    public void setPeers(String addresses) {
        setSetting("PEERS", addresses);
    }

    public String getPeers() {
        return getSetting("PEERS");
    }

    /** Sets some nodes of the cluster that a {@code node:} URL joins, separated by commas. */
    public void setJoin(String addresses) {
        setSetting("JOIN", addresses);
    }

    public String getJoin() {
        return getSetting("JOIN");
    }

    /** Sets the names or addresses of all instances for a {@code node:} URL, separated by commas. */
    public void setDiscover(String names) {
        setSetting("DISCOVER", names);
    }

    public String getDiscover() {
        return getSetting("DISCOVER");
    }

    /** Sets the least number of empty instances that found a new cluster by discovery. */
    public void setExpect(int instances) {
        setSetting("EXPECT", Integer.toString(instances));
    }

    public int getExpect() {
        return Integer.parseInt(getSetting("EXPECT"));
    }

    /** Sets whether the directory of a {@code node:} URL does not outlive the process. */
    public void setEphemeral(boolean ephemeral) {
        setSetting("EPHEMERAL", Boolean.toString(ephemeral));
    }

    public boolean isEphemeral() {
        return Boolean.parseBoolean(getSetting("EPHEMERAL"));
    }

    /** The directory or {@code s3://} location that keeps the backups, and restores a database that does not exist. */
    public void setBackups(String place) {
        setSetting("BACKUPS", place);
    }

    public String getBackups() {
        return getSetting("BACKUPS");
    }

    /** Whether the database only restores from its backups, and writes nothing there. */
    public void setCopy(boolean isCopy) {
        setSetting("COPY", Boolean.toString(isCopy));
    }

    public boolean isCopy() {
        return Boolean.parseBoolean(getSetting("COPY"));
    }

    /** Whether the start of the node switches on the setting {@code allow_java} of the cluster. */
    public void setAllowJava(boolean allows) {
        setSetting("ALLOW_JAVA", Boolean.toString(allows));
    }

    public boolean isAllowJava() {
        return Boolean.parseBoolean(getSetting("ALLOW_JAVA"));
    }

    /** Sets whether the node of a {@code node:} URL runs sessions for clients in other processes. */
    public void setServeSessions(boolean serves) {
        setSetting("SERVE_SESSIONS", Boolean.toString(serves));
    }

    public boolean isServeSessions() {
        return Boolean.parseBoolean(getSetting("SERVE_SESSIONS"));
    }

    /** Sets the address at which the node of a {@code node:} URL answers HTTP probes, {@code host:port}. */
    public void setHttp(String address) {
        setSetting("HTTP", address);
    }

    public String getHttp() {
        return getSetting("HTTP");
    }

    /** Sets whether the node of a {@code node:} URL serves the console at its HTTP address. It needs {@code flotilla-console}. */
    public void setConsole(boolean serves) {
        setSetting("CONSOLE", Boolean.toString(serves));
    }

    public boolean isConsole() {
        return Boolean.parseBoolean(getSetting("CONSOLE"));
    }

    /** Sets the location of the node of a {@code node:} URL, {@code zone=NAME,host=NAME}. */
    public void setLabel(String labels) {
        setSetting("LABEL", labels);
    }

    public String getLabel() {
        return getSetting("LABEL");
    }

    /** Sets where the node of a {@code node:} URL lets schedules write backups: directories or buckets, separated by commas. */
    public void setBackupPlaces(String places) {
        setSetting("BACKUP_PLACES", places);
    }

    public String getBackupPlaces() {
        return getSetting("BACKUP_PLACES");
    }

    /** Sets the time that a connection with a {@code node:} URL waits for the cluster. */
    public void setStartTimeoutMs(long timeoutMs) {
        setSetting("START_TIMEOUT_MS", Long.toString(timeoutMs));
    }

    public long getStartTimeoutMs() {
        return Long.parseLong(getSetting("START_TIMEOUT_MS"));
    }

    /** Sets the memory outside the heap that the node of a {@code node:} URL may use. */
    public void setMaxMemoryBytes(long bytes) {
        setSetting("MAX_MEMORY_BYTES", Long.toString(bytes));
    }

    public long getMaxMemoryBytes() {
        return Long.parseLong(getSetting("MAX_MEMORY_BYTES"));
    }

    /** Sets the heap for the row cache of the node of a {@code node:} URL; 0: a size that suits the heap. */
    public void setRowCacheBytes(long bytes) {
        setSetting("ROW_CACHE_BYTES", Long.toString(bytes));
    }

    public long getRowCacheBytes() {
        return Long.parseLong(getSetting("ROW_CACHE_BYTES"));
    }

    /** Sets the largest size of the data directory of a {@code node:} URL; 0: the size of the file system. */
    public void setMaxDiskBytes(long bytes) {
        setSetting("MAX_DISK_BYTES", Long.toString(bytes));
    }

    public long getMaxDiskBytes() {
        return Long.parseLong(getSetting("MAX_DISK_BYTES"));
    }

    /** Sets the number of threads for the connections of the node of a {@code node:} URL. */
    public void setNetworkThreads(int threads) {
        setSetting("NETWORK_THREADS", Integer.toString(threads));
    }

    public int getNetworkThreads() {
        return Integer.parseInt(getSetting("NETWORK_THREADS"));
    }

    /** Sets the directory with the certificates of the client, or of the node of a {@code node:} URL. */
    public void setCerts(String directory) {
        setSetting("CERTS", directory);
    }

    public String getCerts() {
        return getSetting("CERTS");
    }

    /** Sets the file with the secret of nodes without certificates, in place of that of this account. */
    public void setSecretFile(String file) {
        setSetting("SECRET_FILE", file);
    }

    public String getSecretFile() {
        return getSetting("SECRET_FILE");
    }

    /** Sets whether a node may listen on any address without encryption and login, and whether a client trusts any such node. */
    public void setInsecure(boolean insecure) {
        setSetting("INSECURE", Boolean.toString(insecure));
    }

    public boolean isInsecure() {
        return Boolean.parseBoolean(getSetting("INSECURE"));
    }

    /**
     * Sets whether an empty directory of a {@code node:} URL means that the former one is lost. The cluster then replaces
     * the Store of the node.
     */
    public void setReplaceLost(boolean replaced) {
        setSetting("REPLACE_LOST", Boolean.toString(replaced));
    }

    public boolean isReplaceLost() {
        return Boolean.parseBoolean(getSetting("REPLACE_LOST"));
    }

    /** Sets whether the node of a {@code node:} URL only votes and stores no rows. */
    public void setWitness(boolean witness) {
        setSetting("WITNESS", Boolean.toString(witness));
    }

    public boolean isWitness() {
        return Boolean.parseBoolean(getSetting("WITNESS"));
    }

    /** Sets whether the node of a {@code node:} URL warms up before it is ready: {@code BACKGROUND}, {@code WAIT} or {@code OFF}. */
    public void setWarmUp(String mode) {
        setSetting("WARM_UP", mode);
    }

    public String getWarmUp() {
        return getSetting("WARM_UP");
    }

    /**
     * Sets any setting of a URL, for example {@code setSetting("MODE", "PostgreSQL")}. A connection fails if the URL has another value.
     *
     * @param value null to remove it
     * @throws IllegalArgumentException if there is no such setting
     */
    public void setSetting(String key, String value) {
        String known = DatabaseAccess.settingKey(key);
        if (value == null) {
            settings.remove(known);
        } else {
            settings.setProperty(known, value);
        }
    }

    /**
     * Returns the value that was set here, otherwise that of the URL, otherwise the default. It does not read the environment.
     *
     * @throws IllegalArgumentException if there is no such setting
     */
    public String getSetting(String key) {
        String own = settings.getProperty(DatabaseAccess.settingKey(key));
        return own != null ? own : DatabaseAccess.setting(url, key);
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
