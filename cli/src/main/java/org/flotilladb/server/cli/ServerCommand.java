package org.flotilladb.server.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.flotilladb.driver.EmbeddedNodeProvider;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.postgres.PostgresPort;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.node.NodeLabels;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerMain;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.join.NodeStartException;
import org.flotilladb.server.node.session.SessionLimits;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command {@code server} runs a node of a cluster in the foreground until SIGTERM. */
@Command(
        name = "server",
        description = "Start a node of a cluster. The same command starts it again later.",
        footer = {
            "",
            "A first cluster on one machine, one command in each of three terminals:",
            "  flotilla server --data n1 --listen 127.0.0.1:7411 \\",
            "      --peers 127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413",
            "and the same with n2 and :7412, n3 and :7413. Then:",
            "  flotilla shell jdbc:flotilla://127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413/main",
            "",
            "A fourth node joins while they run:",
            "  flotilla server --data n4 --listen 127.0.0.1:7414 --join 127.0.0.1:7411,127.0.0.1:7412",
            "A single node (no --peers) can be joined in the same way; what an application keeps as",
            "jdbc:flotilla:file:DIR is served by --data DIR, and gets replicas when two nodes have joined."
        })
final class ServerCommand implements Callable<Integer> {
    private static final long MIN_CACHE_BYTES = 1 << 20;
    private static final long DEFAULT_EXPECTED = 3;

    @Option(names = "--data", required = true, paramLabel = "DIR", description = "Data directory of the node.")
    private Path data;

    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            description =
                    "Address for other nodes and for clients. An address that other machines can reach needs --certs. Required without --discover.")
    private String listen = "";

    @Option(
            names = "--advertise",
            paramLabel = "HOST:PORT",
            description =
                    "Address at which other nodes and clients reach this node, if it differs from --listen, such as"
                            + " a forwarded port. The lists of nodes then contain this address.")
    private String advertise;

    @Option(
            names = "--peers",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "All nodes of a new cluster, including this one. The same list on each node. By default only"
                    + " this node. A node that is not in the list joins these nodes.")
    private List<String> peers = List.of();

    @Option(
            names = "--join",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Some nodes of a running cluster. An empty directory becomes a new Store of it.")
    private List<String> join = List.of();

    @Option(
            names = "--discover",
            split = ",",
            paramLabel = "HOST:PORT",
            description =
                    "Names or addresses of all nodes, the same on each node at any time. The node finds its own address among them, and joins their cluster or founds one.")
    private List<String> discover = List.of();

    @Option(
            names = "--expect",
            paramLabel = "N",
            description = "With --discover: the least number of empty nodes that found a new cluster (default: 3).")
    private Long expected;

    @Option(
            names = "--ephemeral",
            description =
                    "The directory does not outlive the process. The node leaves the cluster when it shuts down, and is replaced when it is killed.")
    private boolean ephemeral;

    @Option(
            names = "--backups",
            paramLabel = "[NAME=]LOCATION",
            description =
                    "Directory or s3:// location that keeps the backups and all changes of all databases, and restores them if the cluster is empty. With NAME=, it is that of one database.")
    private List<String> backups = List.of();

    @Option(
            names = "--copy",
            description =
                    "With --backups: start a staging copy, which restores the backups, writes nothing there, and pauses the scheduled statements.")
    private boolean copy;

    @Option(
            names = "--restore-required",
            description = "With --backups: fail if the location has no backup, instead of beginning an empty database.")
    private boolean restoreRequired;

    @Option(
            names = "--allow-java",
            description = "Switch on the setting allow_java of the cluster, which no restore does.")
    private boolean allowJava;

    @Option(
            names = "--backup-places",
            paramLabel = "PLACE",
            split = ",",
            description =
                    "Directories or s3:// locations in and below which schedules may write backups, also without allow_java.")
    private List<String> backupPlaces = List.of();

    @Option(
            names = "--max-sessions",
            paramLabel = "N",
            description =
                    "How many sessions of clients may have a transaction or a statement at a time; 0: none. Default: one for each 256 KB of the heap, at most 10000.")
    private int maxSessions = SessionLimits.DEFAULT.maxSessions();

    @Option(
            names = "--idle-transaction-ms",
            paramLabel = "MS",
            description =
                    "Time without a request after which the transaction of such a session is rolled back. Default: 300000.")
    private long idleTransactionMs = SessionLimits.DEFAULT.idleTransactionMs();

    @Option(
            names = "--max-temporary-bytes",
            paramLabel = "BYTES",
            description =
                    "Size of the temporary files for the results of such sessions, and of those for their transactions. Default: 4 GB each, at most half of the free space.")
    private long maxTemporaryBytes = SessionLimits.DEFAULT.temporaryBytes();

    @Option(
            names = "--http",
            paramLabel = "HOST:PORT",
            description = "Address for /live, /serving, /ready and /metrics.")
    private String http;

    @Option(
            names = "--console",
            description = "Also serve the console at --http. An address that other machines can reach needs --certs.")
    private boolean console;

    @Option(
            names = "--postgres",
            paramLabel = "HOST:PORT",
            description =
                    "Address for PostgreSQL's clients, such as psql. An address that other machines can reach needs --certs.")
    private String postgres;

    @Option(
            names = "--replace-lost",
            description =
                    "If the directory is empty but the cluster knows this node, the directory is lost: replace the"
                            + " node's Store. Not for a disk that may be mounted later.")
    private boolean replaceLost;

    @Option(
            names = "--witness",
            description =
                    "Vote, but store no rows. Two nodes with rows and a witness survive the loss of any one of the three.")
    private boolean witness;

    @Option(
            names = "--label",
            split = ",",
            paramLabel = "KEY=VALUE",
            description =
                    "Location of this node: zone=NAME, and host=NAME if several nodes share a machine. The replicas"
                            + " of each Region are kept in different zones and on different hosts where possible.")
    private Map<String, String> labels = Map.of();

    @Option(
            names = "--region-split-bytes",
            paramLabel = "N",
            description =
                    "Size in bytes at which this node splits a Region, in place of the settings spread_region_bytes and"
                            + " max_region_bytes of the cluster.")
    private long regionSplitBytes;

    @Option(
            names = "--cache-bytes",
            paramLabel = "N",
            description = "Memory outside the heap for rows that were read from the disk (default: a 16th of the"
                    + " machine or container, at least 128 MB; less if the heap leaves no room).")
    private Long cacheBytes;

    @Option(
            names = "--row-cache-bytes",
            paramLabel = "N",
            description = "Heap for the rows that queries read, at most half of the heap (default: up to a quarter).")
    private long rowCacheBytes;

    @Option(
            names = "--certs",
            paramLabel = "DIR",
            description = "Directory with ca.crt, node.crt and node.key, made by `flotilla certs`. Connections are then"
                    + " encrypted, and all clients must log in.")
    private Path certificates;

    @Option(
            names = "--admin-password-file",
            paramLabel = "FILE",
            description = "File with the password of SA, the user that creates the first database of a new cluster. The"
                    + " environment variable FLOTILLA_ADMIN_PASSWORD is an alternative.")
    private Path adminPasswordFile;

    @Option(
            names = "--insecure",
            description = "Listen on any address without encryption and login. Only for closed test networks.")
    private boolean insecure;

    @Option(
            names = "--accept-lost-log",
            description =
                    "Start a single node although its log has lost acknowledged data. Use it for one start, when a"
                            + " message of the node asks for it.")
    private boolean acceptLostLog;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws SQLException, IOException {
        if (!listen.isEmpty()) {
            NodeAddresses.check("--listen", listen);
        } else if (discover.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "Missing required option: '--listen=HOST:PORT' or '--discover=NAME:PORT'");
        }
        if (http != null) {
            NodeAddresses.check("--http", http);
        }
        if (maxSessions < 0 || idleTransactionMs < 1) {
            throw new UsageException("--max-sessions must be 0 or more, and --idle-transaction-ms 1 or more");
        }
        if (maxTemporaryBytes < 1) {
            throw new UsageException("--max-temporary-bytes must be 1 or more");
        }
        if (advertise != null) {
            NodeAddresses.check("--advertise", advertise);
        }
        peers.forEach(peer -> NodeAddresses.check("--peers", peer));
        join.forEach(node -> NodeAddresses.check("--join", node));
        if (!peers.isEmpty() && !join.isEmpty()) {
            throw new UsageException(
                    "--peers is for the first nodes of a new cluster, --join for later nodes: use only one of them");
        }
        labels.forEach(ServerCommand::checkLabel);
        if (regionSplitBytes != 0 && regionSplitBytes < EmbeddedNodeProvider.MIN_REGION_SPLIT_BYTES) {
            throw new UsageException("--region-split-bytes must be " + EmbeddedNodeProvider.MIN_REGION_SPLIT_BYTES
                    + " or more, it is " + regionSplitBytes);
        }
        if (cacheBytes != null && cacheBytes < MIN_CACHE_BYTES) {
            throw new UsageException("--cache-bytes must be " + MIN_CACHE_BYTES + " or more, it is " + cacheBytes);
        }
        NodeOptions options = NodeOptions.of(data, listen)
                .withAdvertise(advertise == null ? listen : advertise)
                .withPeers(peers)
                .withJoin(join)
                .withDiscovery(discovery())
                .withEphemeral(ephemeral)
                .withBackupPlaces(backupPlaces)
                .withRestores(restores())
                .withJavaAllowed(allowJava)
                .withHttp(http == null ? "" : http)
                .withConsole(console)
                .withLabels(labels)
                .withSessions(SessionLimits.DEFAULT
                        .withMaxSessions(maxSessions)
                        .withIdleTransactionMs(idleTransactionMs)
                        .withTemporaryBytes(maxTemporaryBytes))
                .withRole(witness ? StoreRole.WITNESS : StoreRole.SERVER)
                .withSecurity(security())
                .withSplits(SplitSettings.DEFAULT.withMaxBytes(regionSplitBytes))
                .withLostLogAccepted(acceptLostLog)
                .withLostReplaced(replaceLost);
        ServerDatabases databases = new ServerDatabases();
        try (PostgresPort port = postgres == null
                ? null
                : PostgresCommand.listen(
                        "--postgres", postgres, options.security().certificates(), databases)) {
            return ServerMain.run(
                    options,
                    cacheBytes == null ? OptionalLong.empty() : OptionalLong.of(cacheBytes),
                    rowCacheBytes,
                    databases::nodeStarted);
        } catch (NodeStartException e) {
            throw new UsageException(e.getMessage());
        }
    }

    private Map<String, RestoreSource> restores() throws SQLException {
        if (backups.isEmpty() && (copy || restoreRequired)) {
            throw new UsageException("--copy and --restore-required need --backups with the backup location");
        }
        Map<String, RestoreSource> sources = new HashMap<>();
        for (String each : backups) {
            boolean isNamed = each.matches("[\\w-]+=.*");
            String[] parts = isNamed ? each.split("=", 2) : new String[] {DatabaseUsers.MAIN, each};
            RestoreSource.Mode mode = copy ? RestoreSource.Mode.COPY : RestoreSource.Mode.HOME;
            if (sources.put(
                            parts[0],
                            new RestoreSource(StoredBackups.absolute(parts[1]) + "/", mode, restoreRequired, !isNamed))
                    != null) {
                throw new UsageException("--backups names two locations for the database " + parts[0]
                        + ": LOCATION covers all databases, and NAME=LOCATION one other than main");
            }
        }
        return sources;
    }

    private DiscoverySettings discovery() {
        discover.forEach(name -> NodeAddresses.check("--discover", name));
        if (discover.isEmpty() ? expected != null : !peers.isEmpty() || !join.isEmpty()) {
            throw new UsageException(
                    discover.isEmpty()
                            ? "--expect needs --discover with the name of the nodes"
                            : "--discover replaces --peers and --join: use only one of them");
        }
        try {
            // Like a node of --peers, this one waits for the others as long as it takes.
            return new DiscoverySettings(discover, expected == null ? DEFAULT_EXPECTED : expected, Long.MAX_VALUE);
        } catch (NodeStartException e) {
            throw new UsageException(e.getMessage());
        }
    }

    private NodeSecurity security() {
        boolean mayAsk = certificates != null && join.isEmpty() && !Files.exists(data);
        String password = AdminPassword.find(adminPasswordFile, mayAsk);
        try {
            return NodeSecurity.of(certificates, insecure, password);
        } catch (NodeStartException e) {
            throw new CliException(e.getMessage(), e);
        }
    }

    /** Rejects unknown labels, which the Placement Driver would ignore. */
    private static void checkLabel(String key, String value) {
        String problem = NodeLabels.problem(key, value);
        if (problem != null) {
            throw new UsageException(problem);
        }
    }
}
