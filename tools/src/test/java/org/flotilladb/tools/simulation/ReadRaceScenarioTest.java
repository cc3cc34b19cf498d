package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads that the event loop overtakes. Each scenario runs twice: with the rule that makes the read correct, and without it, to
 * show that the scenario depends on the rule.
 */
class ReadRaceScenarioTest extends ReadScenario {
    private void formWith(boolean ruleHolds, String bug) {
        form(ruleHolds ? new String[0] : new String[] {bug});
        awaitLeases();
    }

    private SimServer leader() {
        return world.servers().stream().filter(this::leads).findFirst().orElseThrow();
    }

    /** The row gets a Region of its own, which leaves that node. */
    private void takeRowAwayFrom(SimServer server) {
        world.await("the Region is split", LIMIT_MS, client.split(KEY));
        await("the new Region is led", () -> leaderOf(region(KEY)) != null);
        Region region = region(KEY);
        Peer here = member(region, server);
        if (leaderOf(region) == server) {
            Peer other = region.getPeersList().stream()
                    .filter(peer -> peer.getId() != here.getId())
                    .findFirst()
                    .orElseThrow();
            command(
                    KEY,
                    RegionRequest.newBuilder()
                            .setTransferLeader(
                                    TransferLeaderRequest.newBuilder().setPeerId(other.getId())));
            await("another node leads", () -> leaderOf(region) != null && leaderOf(region) != server);
        }
        command(
                KEY,
                RegionRequest.newBuilder()
                        .setChangePeers(ChangePeersRequest.newBuilder()
                                .addChanges(PeerChange.newBuilder()
                                        .setKind(PeerChangeKind.REMOVE)
                                        .setPeer(here))));
        await("its rows are gone", () -> peer(server, region) == null && isGone(server));
    }

    private static boolean isGone(SimServer server) {
        try (KvSnapshot rows = server.data().written().snapshot()) {
            return MvccReader.get(rows, KEY, Long.MAX_VALUE, MvccReader.NO_BYPASS)
                            .value()
                    == null;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderReturnsNothingFromRowsThatLeftItsRegionWhileItRead(boolean ruleHolds) {
        formWith(ruleHolds, "range-unchecked-after-read");
        SimServer server = leader();
        long timestamp = timestamp();
        server.data().beforeNextSnapshot(() -> takeRowAwayFrom(server));
        Page page = server.store().scan(KEY, null, false, 1, 1000, timestamp);
        assertEquals(ruleHolds, page == Page.NOT_SERVED, () -> "read: " + page);
    }

    @Test
    void aLeaseHolderKeepsTheRowsThatLeftItsRegionWhileItRead() {
        formWith(true, "");
        SimServer server = followers().get(0);
        try (NewestRows rows = server.store().newest(KEY, false)) {
            takeRowAwayFrom(server);
            assertEquals("0", text(rows.get(KEY)));
        }
    }

    private long timestamp() {
        long[] timestamp = new long[1];
        await("a timestamp is there", () -> {
            for (SimServer server : world.servers()) {
                timestamp[0] = Math.max(timestamp[0], server.store().tryTimestamp());
            }
            return timestamp[0] != 0;
        });
        return timestamp[0];
    }

    /** A lease holder may return an entry to a client as soon as it learns that the entry is committed. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderReturnsNoOlderRowsThanThoseThatItLetsOthersReturn(boolean ruleHolds) {
        formWith(ruleHolds, "unapplied-entries-unseen");
        SimServer server = leader();
        long groupId = region(KEY).getId();
        List<String> old = new ArrayList<>();
        int[] writing = {0};
        long[] index = {Long.MAX_VALUE};
        world.network().listen((from, message) -> {
            if (!from.equals(server.address())) {
                return;
            }
            for (GroupMessage each : message.getRaft().getMessagesList()) {
                if (each.getGroupId() != groupId) {
                    continue;
                }
                if (each.getMessage().getEntriesCount() > 0 && index[0] == Long.MAX_VALUE) {
                    index[0] = each.getMessage().getIndex() + each.getMessage().getEntriesCount();
                }
                if (each.getMessage().getCommit() >= index[0]
                        && String.valueOf(writing[0] - 1).equals(read(server))) {
                    old.add(read(server));
                }
            }
        });
        for (int i = 1; i <= 10; i++) {
            pass(50);
            writing[0] = i;
            index[0] = Long.MAX_VALUE;
            write(i);
        }
        assertEquals(ruleHolds, old.isEmpty(), () -> "read after the next value was committed: " + old);
    }

    /** The leader learns that a split is committed, but cannot apply it, while the other two already lead the new Region. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderThatHasNotAppliedItsSplitLetsItsLeaseExpire(boolean ruleHolds) {
        formWith(true, "");
        boolean[] held = {false};
        SimServer server = followers().get(0);
        server.crash();
        server.start(FailPoints.of(
                name -> name.equals("applying-held") ? held[0] : !ruleHolds && name.equals("lease-renewed-in-split")));
        Region old = region(KEY);
        await("the node is back", () -> server.up() && server.hasStore() && peer(server, old) != null);
        lead(server, KEY);
        write(1);

        held[0] = true;
        client.split(KEY);
        await(
                "the others lead a new Region",
                () -> region(KEY).getId() != old.getId() && leaderOf(region(KEY)) != null);
        world.clients().forEach(each -> world.network().cut(each.name(), server.address()));
        write(2);
        Read read = server.store().get(KEY, timestamp());
        assertEquals(ruleHolds, read == Read.NOT_SERVED, () -> "read: " + WorkloadKeys.text(read.value()));
    }
}
