package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The output of {@code status} and {@code check} for a cluster that serves no statements. */
@Timeout(300)
@Tag("heavy")
class UnavailableClusterTest {
    @TempDir
    private Path folder;

    private final List<String> addresses = new ArrayList<>();
    private final List<ServerNode> nodes = new ArrayList<>();

    @BeforeEach
    void findAddresses() throws IOException {
        addresses.addAll(ReservedPorts.addresses(3));
    }

    private void start(int node) {
        NodeOptions options =
                NodeOptions.of(folder.resolve("n" + node), addresses.get(node)).withTiming(NodeTiming.FAST);
        nodes.add(ServerNode.start(options.withPeers(addresses), problem -> {}, notice -> {}));
    }

    @AfterEach
    void close() {
        nodes.forEach(ServerNode::close);
    }

    private static void assertContains(String text, String... words) {
        for (String each : words) {
            assertTrue(text.contains(each), "'" + each + "' is missing in: " + text);
        }
    }

    @Test
    void statusWithoutMajorityPrintsKnowledgeOfLastNode() {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        String all = String.join(",", addresses);
        CapturedMain created = CapturedMain.run("shell", "jdbc:flotilla://" + all, "-c", "CREATE TABLE t (id INT)");
        assertEquals(0, created.code(), created.err());
        assertEquals(
                "ID\n", CapturedMain.run("shell", all, "-c", "SELECT * FROM t").out());
        while (nodes.size() > 1) {
            nodes.remove(1).close();
        }
        String last = addresses.get(0);
        // The node reports the other nodes after its next check.
        CapturedMain status = await(
                run -> run.out().contains(last + "\tmissing_nodes\t")
                        && run.out().contains("\twithout_majority_ms\t"),
                "status",
                all);
        assertEquals(1, status.code());
        assertContains(
                status.out(),
                "NODE\tNAME\tSTATUS_VALUE\n",
                last + "\twithout_majority_ms\t",
                last + "\tregions\t",
                addresses.get(1) + "\tunreachable\tconnection refused\n");
        String missing = addresses.get(1) + " (connection refused) and " + addresses.get(2) + " (connection refused)";
        assertEquals(
                "flotilla: The cluster has no majority: only 1 of its 3 nodes answers, and it serves no statements. Start again "
                        + missing + ". If their directories are lost, see 'flotilla recover'.\n",
                status.err());

        CapturedMain one = CapturedMain.run("status", "jdbc:flotilla://" + last + "/main");
        assertContains(one.out(), addresses.get(2) + "\tunreachable\tconnection refused\n");
        assertEquals(status.err(), one.err(), "the node names the others");

        CapturedMain check = CapturedMain.run("check", last);
        assertEquals(1, check.code());
        assertEquals("", check.out());
        assertContains(check.err(), last + "\tregions\t", "has no majority: only 1 of its 3 nodes answers");
    }

    /** Repeats a command until its result is the expected one. */
    private static CapturedMain await(Predicate<CapturedMain> expected, String... command) {
        CapturedMain run = CapturedMain.run(command);
        while (!expected.test(run)) {
            LockSupport.parkNanos(100_000_000);
            run = CapturedMain.run(command);
        }
        return run;
    }

    private static CapturedMain awaitReadiness(String nodes, int code) {
        return await(run -> run.code() == code, "status", nodes, "--ready");
    }

    @Test
    void statusReadyWaitsForReplicasOfStoppedNode() {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        String first = addresses.get(0);
        assertEquals(
                "Ready: all Regions have all their replicas.\n",
                awaitReadiness(first, 0).out());
        nodes.remove(2).close();
        CapturedMain stopped = CapturedMain.run("status", addresses.get(2) + "," + first, "--ready");
        assertEquals(1, stopped.code());
        assertEquals(
                "flotilla: Not ready: no answer from " + addresses.get(2) + " (connection refused).\n", stopped.err());
        // If the stopped node has led the Placement Driver, the next leader first waits for heartbeats.
        CapturedMain incomplete =
                await(run -> run.code() == 1 && run.err().contains(addresses.get(2)), "status", first, "--ready");
        assertEquals("", incomplete.out());
        assertContains(incomplete.err(), "flotilla: Not ready: ", addresses.get(2));
        start(2);
        awaitReadiness(String.join(",", addresses), 0);
    }

    @Test
    void certificateOfNodeIsSufficientForReadiness() throws Exception {
        Path certificates = folder.resolve("certs");
        new ClusterCertificates(certificates, Clock.systemUTC())
                .issue(List.of(CertificateRequest.forNode("localhost")), 1, false);
        Path ofNode = certificates.resolve("localhost");
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve("n"), addresses.get(0))
                        .withTiming(NodeTiming.FAST)
                        .withSecurity(NodeSecurity.of(ofNode, false, "secret")),
                problem -> {},
                notice -> {}));
        CapturedMain ready = await(
                run -> !run.err().contains("has not started") && !run.err().contains("yet"),
                "status",
                addresses.get(0),
                "--ready",
                "--certs",
                ofNode.toString());
        assertEquals("", ready.err());
        assertEquals(0, ready.code());
    }

    @Test
    void statusWithMajorityReportsMissingNodeOnStandardError() {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        String all = String.join(",", addresses);
        CapturedMain complete = await(run -> run.code() == 0, "status", all);
        assertEquals("", complete.err());
        nodes.remove(2).close();
        // The other nodes elect new leaders.
        CapturedMain status = await(run -> run.code() == 0, "status", all);
        assertEquals(
                "Warning: no answer from the node at " + addresses.get(2)
                        + " (connection refused). The cluster continues without it: start this node again, or replace it if its directory is lost.\n",
                status.err());
        assertContains(status.out(), addresses.get(2) + "\tunreachable\tconnection refused\n");
    }

    @Test
    void statusIgnoresAddressesThatAreNoNodesOfTheCluster() {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        String withSpare = String.join(",", addresses) + "," + ReservedPorts.address();
        assertEquals("", await(run -> run.code() == 0, "status", withSpare).err());
        nodes.remove(2).close();
        nodes.remove(1).close();
        assertContains(
                await(run -> run.err().contains("no majority"), "status", withSpare)
                        .err(),
                "1 of its 3 nodes");
    }

    @Test
    void statusOfNewClusterNamesMissingNodes() {
        start(0);
        CapturedMain status = await(run -> run.out().contains("\twaits_for\t"), "status", addresses.get(0));
        assertEquals(1, status.code());
        assertContains(status.err(), "The new cluster has not started. It waits for " + addresses.get(1));
    }

    @Test
    void statusNamesUnreachableAddresses() {
        CapturedMain status = CapturedMain.run("status", addresses.get(0));
        assertEquals(1, status.code());
        assertEquals(
                "flotilla: No node answers: " + addresses.get(0)
                        + " (connection refused). Start the nodes, or correct the addresses.\n",
                status.err());
    }
}
