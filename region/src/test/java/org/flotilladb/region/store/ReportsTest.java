package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionHeartbeatResponse;
import org.flotilladb.region.store.cluster.RegionHeartbeatSender;
import org.flotilladb.region.store.replica.RegionLoad.Size;
import org.flotilladb.region.store.replica.ReportedState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which Regions are reported to which PD member, and when. */
class ReportsTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long SMALL_BYTES = 1000;

    private final List<String> addresses = new ArrayList<>(List.of("a", "b"));
    private final TreeSet<Long> led = new TreeSet<>();
    private final List<Asked> asked = new ArrayList<>();
    private final List<PlacementResponse> responses = new ArrayList<>();
    private final RegionHeartbeatSender reports = new RegionHeartbeatSender(
            new RegionHeartbeatSender.Audience() {

                @Override
                public long splitBytes() {
                    return Long.MAX_VALUE;
                }

                @Override
                public boolean findsStoreOverloaded() {
                    return false;
                }

                @Override
                public List<String> addresses() {
                    return addresses;
                }

                @Override
                public void ask(
                        String address, PlacementRequest request, Consumer<PlacementResponse> answer, Runnable failed) {
                    asked.add(new Asked(address, request, answer, failed));
                }
            },
            new RegionHeartbeatSender.Source() {
                @Override
                public List<Long> led() {
                    return List.copyOf(led);
                }

                @Override
                public RegionHeartbeat describe(long regionId) {
                    return led.contains(regionId)
                            ? RegionHeartbeat.newBuilder()
                                    .setRegion(Region.newBuilder().setId(regionId))
                                    .build()
                            : null;
                }
            },
            SMALL_BYTES,
            responses::add);

    /** Both PD members start with an empty report. */
    @BeforeEach
    void greet() {
        reports.send(true);
        answer(next("a"), 1);
        answer(next("b"), 2);
        responses.clear();
    }

    @Test
    void reportsAreSentOnlyWhenDue() {
        reports.send(false);
        assertEquals(List.of(), asked);
        reports.send(true);
        assertEquals(List.of(), next("a").ids(), "a greeting");
    }

    /** A request that waits for its response. */
    private record Asked(
            String address, PlacementRequest request, Consumer<PlacementResponse> answer, Runnable failed) {
        private List<Long> ids() {
            return request.getRegionHeartbeat().getRegionsList().stream()
                    .map(report -> report.getRegion().getId())
                    .toList();
        }
    }

    private Asked next(String address) {
        Asked found = asked.stream()
                .filter(each -> each.address.equals(address))
                .findFirst()
                .orElseThrow(() -> new AssertionError(address + " receives no request"));
        asked.remove(found);
        return found;
    }

    private static void answer(Asked request, long table) {
        request.answer.accept(PlacementResponse.newBuilder()
                .setRegionHeartbeat(RegionHeartbeatResponse.newBuilder().setTableId(table))
                .build());
    }

    private void due(long... ids) {
        for (long id : ids) {
            led.add(id);
            reports.due(id);
        }
    }

    @Test
    void nextBatchWaitsForResponse() {
        for (long id = 1; id <= 1000; id++) {
            due(id);
        }
        reports.send(false);
        reports.send(true);
        Asked first = next("a");
        next("b");
        assertEquals(512, first.ids().size());
        assertEquals(List.of(), asked);
        answer(first, 1);
        assertEquals(488, next("a").ids().size());
        assertEquals(List.of(), asked, "b has not responded");
        assertEquals(1, responses.size());
    }

    @Test
    void failedBatchIsSentAgainWithCurrentState() {
        due(1, 2);
        reports.send(false);
        Asked lost = next("a");
        assertEquals(List.of(1L, 2L), lost.ids());
        led.remove(2L);
        led.add(3L);
        reports.due(3);
        lost.failed.run();
        assertEquals(1, asked.size(), "not immediately");
        reports.send(false);
        Asked probe = next("a");
        assertEquals(List.of(), probe.ids(), "the member may be down");
        answer(probe, 1);
        assertEquals(List.of(1L, 3L), next("a").ids());
    }

    @Test
    void errorResponseCountsAsFailure() {
        due(1);
        reports.send(false);
        next("a")
                .answer
                .accept(PlacementResponse.newBuilder()
                        .setError(PlacementError.newBuilder().setMessage("not now"))
                        .build());
        assertEquals(List.of(), responses);
        reports.send(false);
        answer(next("a"), 1);
        assertEquals(List.of(1L), next("a").ids());
    }

    @Test
    void memberWithNewTableReceivesAllReports() {
        due(1, 2, 3);
        reports.send(false);
        answer(next("a"), 1);
        answer(next("b"), 2);
        assertEquals(List.of(), asked);
        reports.send(true);
        answer(next("a"), 99);
        answer(next("b"), 2);
        assertEquals(List.of(1L, 2L, 3L), next("a").ids());
        assertEquals(List.of(), asked);
    }

    @Test
    void newMemberReceivesAllReports() {
        due(1, 2);
        reports.send(false);
        answer(next("a"), 1);
        answer(next("b"), 2);
        addresses.add("c");
        addresses.remove("a");
        reports.send(true);
        next("b");
        answer(next("c"), 3);
        assertEquals(List.of(1L, 2L), next("c").ids());
        assertEquals(List.of(), asked);
    }

    @Test
    void newMemberDoesNotWaitForTheNextGreeting() {
        led.add(1L);
        addresses.add("c");
        reports.send(false);
        answer(next("c"), 3);
        assertEquals(List.of(1L), next("c").ids());
        assertEquals(List.of(), asked);
    }

    @Test
    void idleRegionIsReportedOnceAMinute() {
        ReportedState said = new ReportedState(0, new Size(10_000, 10), 0, false);
        assertTrue(reports.isWorth(null, said, false));
        assertTrue(reports.isWorth(said, new ReportedState(5 * SECOND_NS, new Size(10_100, 11), 1, false), false));
        assertFalse(reports.isWorth(said, new ReportedState(59 * SECOND_NS, new Size(10_900, 10), 9, false), false));
        assertTrue(
                reports.isWorth(said, new ReportedState(SECOND_NS, said.size(), 10, false), false), "no longer idle");
        assertTrue(reports.isWorth(said, new ReportedState(60 * SECOND_NS, said.size(), 0, false), false));
    }

    @Test
    void changeOfPeerHealthIsReportedImmediately() {
        ReportedState well = new ReportedState(0, Size.NONE, 0, false);
        ReportedState ill = new ReportedState(1, Size.NONE, 0, true);
        assertTrue(reports.isWorth(well, ill, false));
        assertTrue(reports.isWorth(ill, well, false));
    }

    @Test
    void largeChangeIsReportedAfterOneSecond() {
        ReportedState said = new ReportedState(0, new Size(80_000, 10), 8000, false);
        assertFalse(reports.isWorth(said, new ReportedState(SECOND_NS, new Size(90_000, 10), 9000, false), false));
        assertTrue(reports.isWorth(said, new ReportedState(SECOND_NS, new Size(90_001, 10), 8000, false), false));
        assertTrue(reports.isWorth(said, new ReportedState(SECOND_NS, new Size(69_999, 10), 8000, false), false));
        assertTrue(reports.isWorth(said, new ReportedState(SECOND_NS, new Size(80_000, 10), 6999, false), false));
        assertFalse(reports.isWorth(said, new ReportedState(SECOND_NS - 1, new Size(990_000, 10), 8000, false), false));
        assertTrue(
                reports.isWorth(said, new ReportedState(SECOND_NS, said.size(), 8000, false), true),
                "the leader requests a split");
    }
}
