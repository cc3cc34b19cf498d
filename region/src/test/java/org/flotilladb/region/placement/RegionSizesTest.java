package org.flotilladb.region.placement;

import static org.flotilladb.region.store.common.StoreRole.APPLICATION;
import static org.flotilladb.region.store.common.StoreRole.SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Regions grow while a split would spread nothing, and their replicas catch up however large they are. */
@Tag("heavy")
class RegionSizesTest {
    private static final long SMALL_BYTES = 64 << 10;
    private static final long LARGE_BYTES = 2 << 20;
    private static final int LOADED_KB = 400;
    /** The keys of the rows that are written beside the changes of Regions begin here. */
    private static final int FIRST_ROW = 10_000;

    private RoleCluster cluster;
    private int nextRow = FIRST_ROW;

    private void open(UnaryOperator<StoreSettings> settings, StoreRole... roles) {
        cluster = new RoleCluster(1, settings, roles);
        set(PlacementSettings.newBuilder()
                .setSpreadRegionBytes(SMALL_BYTES)
                .setMaxRegionBytes(LARGE_BYTES)
                .setSilentAfterMs(2000)
                .setMergeAfterMs(5000));
    }

    private void set(PlacementSettings.Builder settings) {
        cluster.done(cluster.admin().set(settings.build()));
    }

    private void load() {
        for (int from = 0; from < LOADED_KB; from += 50) {
            Transaction write = cluster.client.begin(false);
            IntStream.range(from, from + 50).forEach(row -> write.put(RoleCluster.key(row), new byte[1000]));
            cluster.done(write.commit());
        }
    }

    private void write(int rows) {
        cluster.write(nextRow, nextRow + rows);
        nextRow += rows;
    }

    private void writeUntilRegions(int regions) {
        cluster.await(regions + " Regions", () -> {
            write(20);
            return cluster.regions().size() == regions;
        });
        cluster.assertRows(IntStream.range(FIRST_ROW, nextRow));
    }

    private void setLastTwoStores(StoreState state) {
        cluster.nodes
                .subList(3, 5)
                .forEach(node -> cluster.done(cluster.admin().setStoreState(node.store.storeId(), state)));
    }

    @Test
    @Tag("slow")
    void regionIsSplitForFurtherStoresAndMergedWhenTheyLeave() {
        open(UnaryOperator.identity(), SERVER, SERVER, SERVER, SERVER, SERVER);
        setLastTwoStores(StoreState.STORE_DRAINING);
        load();
        cluster.run(15_000);
        assertEquals(1, cluster.regions().size());

        setLastTwoStores(StoreState.STORE_UP);
        cluster.await(
                "data on each Store",
                () -> cluster.nodes.stream().allMatch(node -> node.peers().size() >= 4));

        setLastTwoStores(StoreState.STORE_DRAINING);
        writeUntilRegions(1);
    }

    @Test
    void onlySplitsByHandStayBesideLoadAndLearners() {
        open(UnaryOperator.identity(), APPLICATION, APPLICATION, APPLICATION, APPLICATION, APPLICATION);
        load();
        cluster.run(15_000);
        assertEquals(1, cluster.regions().size(), "each application has all rows");
        set(PlacementSettings.newBuilder().setMaxRegionBytes(2 * SMALL_BYTES));
        cluster.await("splits at the bound", () -> cluster.regions().size() > 4);
        ByteString wasAutomatic = cluster.regions().get(2).getStart();
        cluster.done(cluster.client.split(wasAutomatic.toByteArray()));
        cluster.done(cluster.client.split(RoleCluster.key(7)));

        set(PlacementSettings.newBuilder().setMaxRegionBytes(LARGE_BYTES));
        writeUntilRegions(3);
        cluster.run(15_000);

        assertEquals(
                List.of(ByteString.EMPTY, ByteString.copyFrom(RoleCluster.key(7)), wasAutomatic),
                cluster.regions().stream().map(Region::getStart).toList());
        assertTrue(cluster.nodes.stream().allMatch(node -> node.peers().size() == 3));
    }

    /** Descending scans pass through the loop, and ascending ones do not. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void scannedRegionsMergeOnceTheyHaveNoRows(boolean descends) {
        open(UnaryOperator.identity(), SERVER, SERVER, SERVER, SERVER);
        load();
        cluster.await("splits", () -> cluster.regions().size() > 6);
        set(PlacementSettings.newBuilder().setMergeAfterMs(3_600_000).setSpreadRegionBytes(LARGE_BYTES));
        scanFor(10_000, descends);
        int regions = cluster.regions().size();
        set(PlacementSettings.newBuilder().setMergeAfterMs(5000));
        scanFor(10_000, descends);
        assertEquals(regions, cluster.regions().size(), "the scans find rows");

        Transaction delete = cluster.client.begin(false);
        IntStream.range(0, LOADED_KB).forEach(row -> delete.delete(RoleCluster.key(row)));
        cluster.done(delete.commit());
        cluster.await("one Region", () -> {
            scanFor(1000, descends);
            return cluster.regions().size() == 1;
        });
    }

    /** Reads the first row of each Region 25 times a second. */
    private void scanFor(long ms, boolean descends) {
        for (long endMs = cluster.nowMs() + ms; cluster.nowMs() < endMs; cluster.run(30)) {
            for (Region region : cluster.regions()) {
                byte[] end = region.getEnd().isEmpty()
                        ? new byte[] {'z'}
                        : region.getEnd().toByteArray();
                var _ = cluster.client.begin(false).scan(region.getStart().toByteArray(), end, descends, 1, 1000);
            }
        }
    }

    /** A snapshot takes seconds, and a slow peer of a small Region may lack 20 entries. */
    private void openWithSlowSnapshots() {
        MemberSettings members = new MemberSettings(8, 4, 2000, 4000, 100, 20, 2_000_000_000L, 64, true);
        open(settings -> settings.withMembers(members), SERVER, SERVER, SERVER);
        load();
    }

    private RoleCluster.Node follower() {
        return cluster.nodes.stream()
                .filter(node -> !node.peers().get(0).leads())
                .findFirst()
                .orElseThrow();
    }

    private void restartUnderLoad(RoleCluster.Node node) {
        node.start();
        cluster.await("its peer", () -> !node.peers().isEmpty());
        cluster.await("the node to catch up", () -> {
            long appliedBefore = cluster.nodes.stream()
                    .mapToLong(each -> each.peers().get(0).appliedIndex())
                    .max()
                    .orElseThrow();
            write(5);
            cluster.run(100);
            return node.peers().get(0).appliedIndex() > appliedBefore;
        });
    }

    private long snapshots() {
        return cluster.faults.count("snapshot ingested");
    }

    @Test
    void nodeThatWasDownCatchesUpFromTheLog() {
        openWithSlowSnapshots();
        RoleCluster.Node node = follower();
        node.crash();
        cluster.run(10_000);
        write(200);
        cluster.run(5000);

        restartUnderLoad(node);

        assertEquals(0, snapshots());
    }

    @Test
    void nodeThatIsFarBehindNeedsOneSnapshotUnderLoad() {
        openWithSlowSnapshots();
        RoleCluster.Node node = follower();
        node.crash();
        cluster.run(10_000);
        load();
        cluster.run(5000);

        restartUnderLoad(node);

        assertEquals(1, snapshots());
    }
}
