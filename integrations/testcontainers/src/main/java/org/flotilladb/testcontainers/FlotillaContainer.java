package org.flotilladb.testcontainers;

import com.github.dockerjava.api.model.HealthCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.testcontainers.containers.ContainerFetchException;
import org.testcontainers.containers.JdbcDatabaseContainer;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/**
 * A container with one node, or with a cluster whose nodes a test can stop and start. The nodes have no certificates, and their data end
 * with the container. Configure it on one thread; after its start, many threads may use it.
 */
public class FlotillaContainer extends JdbcDatabaseContainer<FlotillaContainer> {
    /** The port of node 1 in the container. Node 2 has the next one. */
    public static final int PORT = 7411;

    private static final String SCRIPT = "/opt/nodes.sh";
    private static final int TIMEOUT_EXIT_CODE = 124;
    /** The error code of the driver if no majority of the nodes responds. */
    private static final int NO_CONNECTION = 90067;

    private String databaseName = "test";
    private String username = "test";
    private String password = "test";
    private int nodeCount = 1;

    /** Uses the image {@code flotilla}, unless the property {@code flotilla.container.image} of Testcontainers names another. */
    public FlotillaContainer() {
        this(FlotillaImage.configured());
    }

    public FlotillaContainer(String image) {
        this(DockerImageName.parse(image));
    }

    /** @param image built from {@code packaging/Dockerfile}, with any name */
    public FlotillaContainer(DockerImageName image) {
        super(image);
        withImagePullPolicy(FlotillaImage::shouldPull);
        withCopyFileToContainer(
                MountableFile.forClasspathResource("org/flotilladb/testcontainers/nodes.sh", 0755), SCRIPT);
        // By default each node could take a quarter of the memory. Most tests end before the optimizing compiler pays
        // off.
        withEnv("FLOTILLA_JAVA_OPTS", "-Xmx512m -XX:TieredStopAtLevel=1");
        withCreateContainerCmdModifier(create -> create.withEntrypoint(SCRIPT, "run")
                .withHostName(advertisedHost())
                // The check of the image starts a JVM each time, and fails while node 1 is stopped.
                .withHealthcheck(new HealthCheck().withTest(List.of("NONE"))));
    }

    /** @param count 1 or 3. Three nodes continue while one is stopped */
    public FlotillaContainer withNodes(int count) {
        if (count != 1 && count != 3) {
            throw new IllegalArgumentException("A container has 1 or 3 nodes, not " + count + ".");
        }
        if (getContainerId() != null) {
            throw new IllegalStateException("The container runs already: call withNodes before start().");
        }
        nodeCount = count;
        return this;
    }

    @Override
    public FlotillaContainer withDatabaseName(String name) {
        if (!name.matches("[^;?/]+")) {
            throw new IllegalArgumentException("The name of the database must not be empty or contain ; ? or /, it is '"
                    + name + "'. Give settings with withUrlParam, or as ?KEY=VALUE&KEY=VALUE in a jdbc:tc: URL.");
        }
        databaseName = name;
        return this;
    }

    /** The user creates the database, and is its administrator. */
    @Override
    public FlotillaContainer withUsername(String name) {
        username = name;
        return this;
    }

    @Override
    public FlotillaContainer withPassword(String password) {
        this.password = password;
        return this;
    }

    @Override
    public String getDatabaseName() {
        return databaseName;
    }

    @Override
    public String getUsername() {
        return username;
    }

    @Override
    public String getPassword() {
        return password;
    }

    @Override
    public String getDriverClassName() {
        return "org.flotilladb.Driver";
    }

    /** The URL stays the same while nodes stop and start. Further settings can follow it as {@code ;KEY=VALUE}. */
    @Override
    public String getJdbcUrl() {
        return "jdbc:flotilla://" + forEachNode(",", this::mappedAddress) + "/" + databaseName + ";ADDRESS_MAP="
                + forEachNode(",", node -> advertisedHost() + ":" + port(node) + "=" + mappedAddress(node))
                + constructUrlParameters(";", ";");
    }

    /**
     * Ends a node with SIGTERM, so that it hands its leaders over, and waits for its end. The node keeps its data.
     *
     * @param node from 1 to the number of nodes
     */
    public void stopNode(int node) {
        runScript("stop " + checked(node) + " TERM");
    }

    /** Like {@link #stopNode}, but with SIGKILL: the other nodes must notice the loss and elect new leaders. */
    public void killNode(int node) {
        runScript("stop " + checked(node) + " KILL");
    }

    /** Starts a stopped node. If no other node is stopped, it waits until the cluster can lose a node again. */
    public void startNode(int node) {
        runScript("start " + checked(node));
    }

    /** Unlike the inherited method, it reports a wrong setting or password at once, and not after two minutes of attempts. */
    @Override
    public Connection createConnection(String queryString, Properties info) throws SQLException {
        Properties properties = new Properties(info);
        properties.setProperty("user", username);
        properties.setProperty("password", password);
        try {
            return getJdbcDriverInstance().connect(constructUrlForConnection(queryString), properties);
        } catch (SQLException e) {
            if (e.getErrorCode() != NO_CONNECTION) {
                throw e;
            }
            return super.createConnection(queryString, info);
        }
    }

    /** Reports a missing image with the message that says how to build it. */
    @Override
    public String getDockerImageName() {
        try {
            return super.getDockerImageName();
        } catch (ContainerFetchException e) {
            throw e.getCause() instanceof ContainerFetchException cause ? cause : e;
        }
    }

    @Override
    protected String constructUrlForConnection(String queryString) {
        // A URL has its settings either after ; or after ? and &.
        return getJdbcUrl() + queryString.replaceAll("^\\?|&", ";");
    }

    @Override
    protected String getTestQueryString() {
        return "SELECT 1";
    }

    @Override
    protected void configure() {
        IntStream.rangeClosed(1, nodeCount).forEach(node -> addExposedPort(port(node)));
        addEnv("NODE_COUNT", Integer.toString(nodeCount));
        addEnv("NODE_HOST", advertisedHost());
        // Testcontainers reuses a container with the same labels. Another login or other settings need another
        // database.
        withLabel(
                "org.flotilladb.database",
                Integer.toHexString(Objects.hash(databaseName, username, password, urlParameters)));
    }

    @Override
    protected void waitUntilContainerStarted() {
        // A reused container may have stopped nodes.
        runScript("start " + forEachNode(" ", String::valueOf));
        try {
            // The first connection creates the database and its user.
            createConnection("").close();
        } catch (SQLException e) {
            throw new IllegalStateException("Cannot open the database " + databaseName + ": " + e.getMessage(), e);
        }
    }

    /** Other containers of a network connect to the address that a node advertises. Testcontainers gives each container an alias. */
    private String advertisedHost() {
        List<String> aliases = getNetworkAliases();
        return getNetwork() == null || aliases.isEmpty() ? "flotilla" : aliases.get(aliases.size() - 1);
    }

    private String mappedAddress(int node) {
        return getHost() + ":" + getMappedPort(port(node));
    }

    private static int port(int node) {
        return PORT + node - 1;
    }

    private String forEachNode(String separator, IntFunction<String> text) {
        return IntStream.rangeClosed(1, nodeCount).mapToObj(text).collect(Collectors.joining(separator));
    }

    private int checked(int node) {
        if (node < 1 || node > nodeCount) {
            throw new IllegalArgumentException("There is no node " + node + ": the nodes have the numbers 1 to "
                    + nodeCount + ". For a cluster, call withNodes(3) before start().");
        }
        if (!isRunning()) {
            throw new IllegalStateException(
                    "The container does not run: call start() first. If it has stopped, getLogs() says why.");
        }
        return node;
    }

    // The getter is the only way to the value of withStartupTimeoutSeconds.
    @SuppressWarnings("deprecation")
    private void runScript(String arguments) {
        // For the command timeout, 0 means no limit.
        int timeoutSeconds = Math.max(1, getStartupTimeoutSeconds());
        try {
            int code = execInContainer(("timeout " + timeoutSeconds + " " + SCRIPT + " " + arguments).split(" "))
                    .getExitCode();
            if (code != 0) {
                String why = code == TIMEOUT_EXIT_CODE
                        ? "took more than " + timeoutSeconds + " s, the limit of withStartupTimeoutSeconds"
                        : "failed with the exit code " + code;
                throw new IllegalStateException(
                        "The command '" + arguments + "' for the nodes " + why + ". Their log:\n" + getLogs());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("The thread was interrupted while it waited for the nodes.", e);
        }
    }
}
