package org.flotilladb.junit;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.server.node.testing.BreakableCluster;
import org.flotilladb.server.node.testing.CommitFaults;
import org.flotilladb.server.node.testing.DisposableDatabase;

/**
 * The database of one test, and the faults that the test can cause in it. Nodes are numbered from 1. All faults end with the test. Safe for
 * use by many threads.
 */
public final class TestCluster {
    private final DisposableDatabase database;
    private final FlotillaDataSource dataSource;
    private volatile boolean hasFaultOfRun;

    /** Whether the test or its application has asked for the way to this database. */
    private volatile boolean isKnown;

    private volatile boolean hasFaultOfNodes;
    private volatile boolean hasDroppedFault;

    TestCluster(DisposableDatabase database) {
        this.database = database;
        this.dataSource = new FlotillaDataSource(database.url(), "", "");
    }

    public String url() {
        isKnown = true;
        return database.url();
    }

    public DataSource dataSource() {
        isKnown = true;
        return dataSource;
    }

    /** A connection for the extension itself. */
    Connection connect() throws SQLException {
        return dataSource.getConnection();
    }

    /** Lets the next commit that changes rows fail, on whichever connection. A further call concerns the commit after it. The
     * test fails if there is no such commit. */
    public void failNextCommit(CommitFault fault) {
        failCommit(1, Objects.requireNonNull(fault, "fault"));
    }

    /** Plans the fault of {@link FaultAtEachCommit}, which {@link #mend} leaves in place. */
    void failCommitOfRun(int commit, CommitFault fault) {
        hasFaultOfRun = true;
        failCommit(commit, fault);
    }

    /** @param commit counted from 1, and from now */
    private void failCommit(int commit, CommitFault fault) {
        if (fault == CommitFault.CONFLICT) {
            commits().planConflict(commit - 1);
        } else {
            commits().planUnknownOutcome(commit - 1, fault == CommitFault.UNKNOWN_APPLIED);
        }
    }

    CommitFaults commits() {
        return database.commits();
    }

    /** Stops a node without a warning to the others. It keeps its data. */
    public void stopNode(int node) {
        brokenNodes().stop(node);
    }

    /** Starts a stopped node, which then catches up. */
    public void startNode(int node) {
        nodes().start(node);
    }

    /** Returns the node that commits the writes of a table, or of its first Region. Waits for an election. */
    public int leaderOf(String table) throws SQLException {
        BreakableCluster nodes = nodes();
        try (Connection connection = connect();
                PreparedStatement query = connection.prepareStatement("SELECT * FROM FLOTILLA_REGIONS(?)")) {
            query.setString(1, table);
            try (ResultSet regions = query.executeQuery()) {
                regions.next();
                return nodes.numberOf(regions.getString("LEADER"));
            }
        }
    }

    /** Stops the {@linkplain #leaderOf leader of a table}, and returns its number. */
    public int stopLeaderOf(String table) throws SQLException {
        int leader = leaderOf(table);
        stopNode(leader);
        return leader;
    }

    /** Cuts these nodes off from the others, in the place of an earlier cut. The application still reaches all nodes. */
    public void cutOff(int... nodes) {
        brokenNodes().cutOff(nodes);
    }

    /** Lets each sync of a node's disk take this time. */
    public void slowDisk(int node, Duration syncTime) {
        if (syncTime.isNegative()) {
            throw new IllegalArgumentException("The time of a sync cannot be negative, and is " + syncTime + ".");
        }
        brokenNodes().setSyncTime(node, syncTime.toNanos());
    }

    /** Ends all faults: starts the stopped nodes, joins the network, makes the disks fast, and lets commits succeed. The fault of {@link FaultAtEachCommit} stays. */
    public void mend() {
        if (!hasFaultOfRun && commits().clear()) {
            hasDroppedFault = true;
        }
        database.cluster().ifPresent(BreakableCluster::mend);
    }

    /** Fails a test that has passed although its faults cannot have reached the application. */
    void checkFaultsHappened() {
        if (commits().clear() || hasDroppedFault) {
            throw new AssertionError(
                    "The fault of failNextCommit has not happened, because no commit has changed rows after it."
                            + " Does the application use the database of @FlotillaTest, and is the test free of @Transactional?");
        }
        if (hasFaultOfNodes && !isKnown) {
            throw new AssertionError(
                    "The test has broken nodes of a database that nothing uses. Give the application the"
                            + " DataSource or the URL of @FlotillaTest; in Spring, that is the primary DataSource.");
        }
    }

    private BreakableCluster brokenNodes() {
        BreakableCluster nodes = nodes();
        hasFaultOfNodes = true;
        return nodes;
    }

    private BreakableCluster nodes() {
        return database.cluster()
                .orElseThrow(() ->
                        new IllegalStateException("Faults of nodes need a cluster: write @FlotillaTest(nodes = 3)."));
    }

    void close() throws SQLException {
        database.close();
    }
}
