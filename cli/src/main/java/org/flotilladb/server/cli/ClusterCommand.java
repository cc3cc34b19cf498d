package org.flotilladb.server.cli;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.Callable;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code cluster} shows and administers the cluster behind a database. It uses the SQL functions that any
 * client can call. Administrators use it.
 */
@Command(
        name = "cluster",
        description = "Show and administer the Stores and Regions of a cluster.",
        synopsisSubcommandLabel = "[COMMAND]",
        footer = {
            "",
            "Without a command it lists the Stores. STORE is the STORE_ID or the ADDRESS of a Store.",
            "If the output is not a terminal, rows are printed as by 'shell'."
        })
final class ClusterCommand implements Callable<Integer> {

    @Parameters(
            index = "0",
            arity = "0..1", // so that 'cluster drain --help' helps
            paramLabel = "URL",
            description = "A jdbc:flotilla: URL, or HOST:PORT,HOST:PORT of a cluster.")
    private String url;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        return stores();
    }

    @Command(description = "List the Stores with their addresses, Regions and sizes.")
    int stores() throws SQLException {
        return print("SELECT STORE_ID, ADDRESS, STATE, ALIVE, SILENT_MS, REGIONS, LEADERS, SIZE_BYTES, AVAILABLE_BYTES,"
                + " WRITES_PER_SECOND AS WRITES_S, READS_PER_SECOND AS READS_S, PLACEMENT, LABELS"
                + " FROM FLOTILLA.STORES ORDER BY ADDRESS");
    }

    @Command(description = "List the Regions with their key ranges, leaders and sizes.")
    int regions(
            @Option(names = "--keys", description = "Also print the first and last key of each Region.") boolean keys)
            throws SQLException {
        return print("SELECT REGION_ID, KEY_RANGE, LEADER, SIZE_BYTES, KEY_COUNT, WRITES_PER_SECOND AS WRITES_S,"
                + " READS_PER_SECOND AS READS_S, PEERS, PENDING_PEERS AS PENDING, DOWN_PEERS AS DOWN"
                + (keys ? ", START_KEY, END_KEY" : "") + " FROM FLOTILLA.REGIONS");
    }

    @Command(description = "List the running placement operators and the last ones that ended.")
    int operators() throws SQLException {
        return print("SELECT OPERATOR_ID, REGION_ID, KIND, REASON, STATE, STEP, STEPS, AGE_MS FROM FLOTILLA.OPERATORS");
    }

    @Command(description = "List the databases, the oldest first.")
    int databases() throws SQLException {
        connections.databases("cluster", given()).forEach(out()::println);
        return 0;
    }

    @Command(
            name = "drop-database",
            description = "Drop a database with all its data and users, also while it is in use.")
    int dropDatabase(@Parameters(paramLabel = "NAME") String name) throws SQLException {
        if (!NodeAddresses.isUrl(given())) {
            // Only the database main and the database itself may drop it.
            boolean hasMain = connections.databases("cluster", url).contains(DatabaseUsers.MAIN);
            url = NodeAddresses.url("cluster", url) + "/" + (hasMain ? DatabaseUsers.MAIN : name);
        }
        call("FLOTILLA_DROP_DATABASE", name);
        out().println("The database " + name + " is dropped.");
        return 0;
    }

    @Command(description = "List the placement settings.")
    int settings() throws SQLException {
        return print("SELECT * FROM FLOTILLA.PLACEMENT ORDER BY 1");
    }

    @Command(description = "Change a placement setting.")
    int set(@Parameters(paramLabel = "NAME") String name, @Parameters(paramLabel = "VALUE") String value)
            throws SQLException {
        call("FLOTILLA_SET_PLACEMENT", name, value);
        out().println(name + " is " + value + " from now on.");
        return 0;
    }

    @Command(description = "Move all Regions from a Store before its node is removed.")
    int drain(
            @Parameters(paramLabel = "STORE") String store,
            @Option(names = "--wait", description = "Wait until the Store is empty, and print the progress.")
                    boolean wait)
            throws SQLException {
        String id = call("FLOTILLA_DRAIN", store);
        out().println("Store " + id + " is being drained.");
        if (wait) {
            waitFor(StoreStateWait.Goal.EMPTY, id);
        }
        return 0;
    }

    @Command(description = "Cancel a drain.")
    int undrain(@Parameters(paramLabel = "STORE") String store) throws SQLException {
        out().println("Store " + call("FLOTILLA_UNDRAIN", store) + " takes Regions again.");
        return 0;
    }

    @Command(
            name = "prepare-restart",
            description = "Transfer the leaders of a Store to other Stores until its node has restarted.")
    int prepareRestart(
            @Parameters(paramLabel = "STORE") String store,
            @Option(names = "--wait", description = "Wait until the Store has no leaders, and print the progress.")
                    boolean wait)
            throws SQLException {
        String id = call("FLOTILLA_PREPARE_RESTART", store);
        out().println("Store " + id + " transfers its leaders to other Stores.");
        if (wait) {
            waitFor(StoreStateWait.Goal.NO_LEADERS, id);
        }
        return 0;
    }

    @Command(description = "Report a Store as permanently lost: the cluster restores its replicas immediately.")
    int gone(@Parameters(paramLabel = "STORE") String store) throws SQLException {
        out().println("Store " + call("FLOTILLA_STORE_GONE", store) + " is gone; other Stores restore its replicas.");
        return 0;
    }

    @Command(name = "transfer-leader", description = "Make a Region's peer on a Store its leader.")
    int transferLeader(@Parameters(paramLabel = "REGION") long region, @Parameters(paramLabel = "STORE") String store)
            throws SQLException {
        return printOperator(call("FLOTILLA_TRANSFER_LEADER", region, store));
    }

    @Command(name = "move-peer", description = "Move a Region's peer from one Store to another.")
    int movePeer(
            @Parameters(paramLabel = "REGION") long region,
            @Parameters(paramLabel = "FROM") String from,
            @Parameters(paramLabel = "TO") String to)
            throws SQLException {
        return printOperator(call("FLOTILLA_MOVE_PEER", region, from, to));
    }

    @Command(description = "Split a Region at a key in the form that 'regions --keys' prints.")
    int split(@Parameters(paramLabel = "REGION") long region, @Parameters(paramLabel = "KEY") String key)
            throws SQLException {
        call("FLOTILLA_SPLIT_REGION", region, key);
        out().println("Region " + region + " is split.");
        return 0;
    }

    @Command(description = "Merge a Region into the adjacent Region TARGET.")
    int merge(@Parameters(paramLabel = "REGION") long region, @Parameters(paramLabel = "TARGET") long target)
            throws SQLException {
        return printOperator(call("FLOTILLA_MERGE", region, target));
    }

    @Command(
            description = {
                "Compare the replicas of a Region.",
                "Replicas that differ from the majority are replaced. The exit code is 1 unless all replicas are readable and equal."
            })
    int check(@Parameters(paramLabel = "REGION") long region) throws SQLException {
        try (Connection connection = open();
                PreparedStatement statement =
                        connection.prepareStatement("SELECT VERDICT, MESSAGE FROM FLOTILLA_CHECK_REGION(?)")) {
            statement.setLong(1, region);
            try (ResultSet result = statement.executeQuery()) {
                result.next();
                if (!Set.of("EQUAL", "SINGLE").contains(result.getString(1))) {
                    throw new CliException(result.getString(2));
                }
                out().println(result.getString(2));
                return 0;
            }
        }
    }

    @Command(description = "Free the disk space of dropped and deleted rows now, without the retention time.")
    int compact() throws SQLException {
        out().println(call("FLOTILLA_COMPACT"));
        return 0;
    }

    @Command(description = "Cancel an operator. Its completed steps remain.")
    int cancel(@Parameters(paramLabel = "OPERATOR") long operator) throws SQLException {
        if (!Boolean.parseBoolean(call("FLOTILLA_CANCEL_OPERATOR", operator))) {
            throw new CliException("operator " + operator + " is not running; 'operators' lists the running ones");
        }
        out().println("Operator " + operator + " is cancelled.");
        return 0;
    }

    private int printOperator(String operator) {
        out().println(
                        operator == null
                                ? "Nothing to do: the cluster already has this state."
                                : "Operator " + operator + " has started; 'operators' shows its progress.");
        return 0;
    }

    private static PrintStream out() {
        return System.out;
    }

    private Connection open() throws SQLException {
        return connections.openCluster("cluster", given());
    }

    private String given() {
        if (url == null) {
            throw new UsageException("cluster wants a URL or HOST:PORT before the command, for example"
                    + " 'flotilla cluster 127.0.0.1:7411 stores'; see 'flotilla cluster --help'");
        }
        return url;
    }

    private int print(String query) throws SQLException {
        try (Connection connection = open();
                PreparedStatement statement = connection.prepareStatement(query);
                ResultSet rows = statement.executeQuery()) {
            OutputFormat.printPlain(rows, out());
        }
        return 0;
    }

    /** Calls an SQL function and returns its result, or null. */
    private String call(String function, Object... arguments) throws SQLException {
        String marks = String.join(", ", Collections.nCopies(arguments.length, "?"));
        try (Connection connection = open();
                PreparedStatement statement = connection.prepareStatement("CALL " + function + "(" + marks + ")")) {
            for (int i = 0; i < arguments.length; i++) {
                statement.setObject(i + 1, arguments[i]);
            }
            try (ResultSet result = statement.executeQuery()) {
                result.next();
                return result.getString(1);
            }
        }
    }

    private void waitFor(StoreStateWait.Goal goal, String storeId) throws SQLException {
        try (Connection connection = open()) {
            new StoreStateWait(connection, storeId, out()).until(goal);
        }
    }
}
