package org.flotilladb.server.cli.connect;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.cluster.KeysRefusedException;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.ReadinessCheck;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.CertificateName;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.UsageException;
import picocli.CommandLine.Option;

/**
 * The connection options of a command: user, password and, for other products, the driver class and its class path.
 */
public final class ConnectionOptions {
    private static final long OPERATION_TIMEOUT_MS = 20_000;

    private static final String CODE_NOT_ALLOWED = "42501";
    private static final String LOGIN_REJECTED = "28000";

    @Option(
            names = {"-u", "--user"},
            paramLabel = "NAME",
            description = "User name; none by default.")
    private String user;

    @Option(
            names = {"-p", "--password"},
            paramLabel = "PASSWORD",
            interactive = true,
            arity = "0..1",
            prompt = "Password: ",
            description = "Password. Without a value the command asks for it. FLOTILLA_PASSWORD is an alternative.")
    private char[] password;

    @Option(
            names = "--certs",
            paramLabel = "DIR",
            description = "Directory with ca.crt, client.crt and client.key, for a cluster with TLS.")
    private Path certificates;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "The ca.crt of a cluster with TLS, to log in with a user and a password.")
    private Path authority;

    @Option(names = "--driver", paramLabel = "CLASS", description = "JDBC driver class of another database.")
    private String driverClass;

    @Option(
            names = {"--classpath", "-cp"},
            paramLabel = "PATH",
            description = "Class path of that driver, separate from Flotilla's own.")
    private String classpath;

    private final AtomicBoolean warned = new AtomicBoolean();
    private Driver driver;

    /**
     * Opens a connection to an existing database. A wrong name is an error and does not create a database.
     *
     * @param given a URL, or the addresses of the nodes of a cluster, which select its oldest database
     */
    public Connection openExisting(String command, String given) throws SQLException {
        return NoMajorityException.unless(command, given, () -> security(command, given), () -> {
            String url = existing(command, given);
            if (url == null) {
                throw new CliException("the cluster at " + given + " has no database yet");
            }
            return openExisting(url);
        });
    }

    /**
     * Opens a connection for commands that show Stores and Regions. It also works with a cluster that has no database
     * yet, and with a database whose code the cluster does not allow, so that an administrator can allow it.
     */
    public Connection openCluster(String command, String given) throws SQLException {
        return NoMajorityException.unless(command, given, () -> security(command, given), () -> {
            String url = existing(command, given);
            if (url == null) {
                return EmptyCluster.connect(cluster(command, given));
            }
            try {
                return openExisting(url);
            } catch (SQLException e) {
                if (CODE_NOT_ALLOWED.equals(e.getSQLState())
                        && !DatabaseAccess.hosts(url).isEmpty()) {
                    return EmptyCluster.connect(cluster(command, given));
                }
                throw e;
            }
        });
    }

    /**
     * Returns the reason why a node is not ready, or null if it is ready.
     *
     * @param given a URL or the addresses of nodes, which must all be ready
     */
    public String notReady(String command, String given) throws SQLException {
        List<String> hosts = NodeAddresses.hosts(command, given);
        if (hosts.isEmpty()) {
            throw new UsageException(
                    "--ready wants the nodes of a cluster, for example 127.0.0.1:7411, but got '" + given + "'");
        }
        // A probe runs beside its node and has only the certificate of the node.
        boolean isNode = certificates != null && CertificateName.NODE.equals(CertificateFiles.clientName(certificates));
        ClientSecurity security =
                isNode ? new ClientSecurity(security(command, given).certificates(), null) : security(command, given);
        return NoMajorityException.unless(command, given, () -> security, () -> {
            NodeReports reports = NodeReports.ask(hosts, security);
            String problem = reports.notServing(hosts);
            if (problem != null) {
                return problem;
            }
            try (KeySpace cluster = ClusterKeySpaces.connect(hosts, security, OPERATION_TIMEOUT_MS, 0)) {
                ClusterAdmin admin = cluster.clusterAdmin();
                return ReadinessCheck.missing(
                        admin.stores(), admin.settings(), admin::regions, reports.storeIds(hosts));
            } catch (KeySpaceException e) {
                return e.getMessage().replaceAll("\\.$", "");
            } catch (KeysRefusedException e) {
                try (Connection connection = openExisting(NodeAddresses.url(command, given));
                        ResultSet ready = connection.createStatement().executeQuery("SELECT FLOTILLA_READY()")) {
                    return ready.next() && ready.getBoolean(1)
                            ? null
                            : "Regions lack replicas; an administrator sees which";
                }
            }
        });
    }

    /** Returns the names of the databases of a cluster, the oldest first. It opens none of them. */
    public List<String> databases(String command, String given) throws SQLException {
        if (NodeAddresses.hosts(command, given).isEmpty()) {
            throw new UsageException(
                    "only a cluster has several databases: use HOST:PORT of a node, not '" + given + "'");
        }
        return NoMajorityException.unless(command, given, () -> security(command, given), () -> {
            try (KeySpace cluster = cluster(command, given)) {
                return SqlDatabases.names(cluster);
            }
        });
    }

    /**
     * Returns the databases that a command leaves out because {@code given} has only addresses, and so selects the oldest one.
     *
     * @param opened the connection of an administrator to the selected database
     */
    public static List<String> otherDatabases(Connection opened, String given) throws SQLException {
        List<String> names = new ArrayList<>();
        if (!NodeAddresses.isUrl(given)) {
            try (Statement statement = opened.createStatement();
                    ResultSet others = statement.executeQuery(
                            "SELECT DATABASE_NAME FROM FLOTILLA.DATABASES WHERE UPPER(DATABASE_NAME) <> UPPER(CURRENT_CATALOG)")) {
                while (others.next()) {
                    names.add(others.getString(1));
                }
            }
        }
        return names;
    }

    /** Returns the URL of the existing database; null for a cluster without a database. */
    private String existing(String command, String given) throws SQLException {
        if (NodeAddresses.isUrl(given)) {
            return given;
        }
        try (KeySpace cluster = cluster(command, given)) {
            List<String> names = SqlDatabases.names(cluster);
            return names.isEmpty() ? null : NodeAddresses.url(command, given) + "/" + names.get(0);
        } catch (KeysRefusedException e) {
            return NodeAddresses.url(command, given);
        }
    }

    private ClientSecurity security(String command, String given) throws SQLException {
        return DatabaseAccess.security(NodeAddresses.url(command, given), login());
    }

    private KeySpace cluster(String command, String given) throws SQLException {
        return ClusterKeySpaces.connect(
                NodeAddresses.isUrl(given) ? DatabaseAccess.hosts(given) : NodeAddresses.nodes(command, given),
                security(command, given),
                OPERATION_TIMEOUT_MS,
                0);
    }

    private Connection openExisting(String url) throws SQLException {
        Properties properties = new Properties();
        if (url.startsWith("jdbc:flotilla:")) {
            properties.setProperty("IFEXISTS", "TRUE");
        }
        try {
            return open(url, properties);
        } catch (SQLException e) {
            // The rejection of a node, for example without TLS, names its remedy.
            boolean byDatabase = !(e.getCause() instanceof KeySpaceException);
            if (LOGIN_REJECTED.equals(e.getSQLState()) && byDatabase && login().isEmpty()) {
                throw new CliException(ErrorFormatter.of(e) + ". Log in with --user and --password.", e);
            }
            throw e;
        }
    }

    /** Opens a new connection. Safe for use by many threads. */
    public Connection open(String url) throws SQLException {
        return open(url, new Properties());
    }

    /** Opens an existing database with another login, for the shell. The driver of the options is tried first. */
    public Connection openAs(String url, Properties login) throws SQLException {
        Properties properties = (Properties) login.clone();
        if (url.startsWith("jdbc:flotilla:") || url.startsWith("jdbc:h2:")) {
            properties.setProperty("IFEXISTS", "TRUE");
        }
        Connection connection = driver() == null ? null : driver().connect(url, properties);
        return connection == null ? DriverManager.getConnection(url, properties) : connection;
    }

    /** Ignores {@code --driver}. */
    public Connection openWithOwnDriver(String url) throws SQLException {
        return DriverManager.getConnection(url, login());
    }

    /** The options of the command replace these properties. */
    public Connection open(String url, Properties properties) throws SQLException {
        properties.putAll(login());
        Driver chosen = driver();
        if (chosen == null) {
            Optional<String> note = creationNote(url, properties);
            Connection connection = DriverManager.getConnection(url, properties);
            if (!warned.getAndSet(true)) {

                note.ifPresent(System.err::println);
                printWarnings(connection);
            }
            return connection;
        }
        Connection connection = chosen.connect(url, properties);
        if (connection == null) {
            throw new CliException("the driver " + driverClass + " does not understand the URL " + url);
        }
        return connection;
    }

    /** The user and the certificates, as properties of a connection. */
    public Properties login() {
        Properties login = new Properties();
        if (user != null) {
            login.setProperty("user", user);
        }
        String secret = password != null ? new String(password) : System.getenv("FLOTILLA_PASSWORD");
        if (secret != null) {
            login.setProperty("password", secret);
        }
        if (certificates != null) {
            login.setProperty("CERTS", certificates.toString());
        }
        if (authority != null) {
            login.setProperty("CA", authority.toString());
        }
        return login;
    }

    /** Empty unless a connection will create a database, whose name may be mistyped. */
    public static Optional<String> creationNote(String url, Properties properties) {
        return DatabaseAccess.newDirectory(url, properties)
                .map(directory -> "The database in " + directory + " is new.");
    }

    /** Leaves the warnings of new connections to the caller. */
    public void omitWarnings() {
        warned.set(true);
    }

    /** Prints the warnings of a new connection on standard error, for example that one of its Stores has stopped. */
    public static void printWarnings(Connection connection) throws SQLException {
        for (SQLWarning each = connection.getWarnings(); each != null; each = each.getNextWarning()) {
            System.err.println("Warning: " + ErrorFormatter.of(each));
        }
    }

    /** Returns the arguments with which another process logs in. The password is passed through the environment. */
    public List<String> user() {
        return user == null ? List.of() : List.of(user);
    }

    /** Returns the class path of the driver of another database, or null. */
    public String classpath() {
        return classpath;
    }

    private synchronized Driver driver() {
        if (driver == null && (driverClass != null || classpath != null)) {
            driver = load();
        }
        return driver;
    }

    private Driver load() {
        if (driverClass == null) {
            throw new UsageException("--classpath needs --driver CLASS");
        }
        try {
            ClassLoader loader = classpath == null ? ConnectionOptions.class.getClassLoader() : loader(classpath);
            return Class.forName(driverClass, true, loader)
                    .asSubclass(Driver.class)
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ClassNotFoundException e) {
            throw new CliException(
                    "there is no class " + driverClass
                            + (classpath == null ? "; add its jars with --classpath" : " in " + classpath),
                    e);
        } catch (ReflectiveOperationException | ClassCastException e) {
            throw new CliException("the class " + driverClass + " cannot be used as a JDBC driver: " + e, e);
        }
    }

    private static ClassLoader loader(String classpath) {
        List<URL> urls = new ArrayList<>();
        for (String entry : classpath.split(File.pathSeparator)) {
            Path path = Path.of(entry);
            if (!Files.exists(path)) {
                throw new CliException("--classpath names " + entry + ", which does not exist");
            }
            try {
                urls.add(path.toUri().toURL());
            } catch (MalformedURLException e) {
                throw new CliException("--classpath names " + entry + ", which is not a path", e);
            }
        }
        return new URLClassLoader(urls.toArray(new URL[0]), ClassLoader.getPlatformClassLoader());
    }
}
