package org.flotilladb.region.store.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionHeartbeatRequest;
import org.flotilladb.region.store.replica.ReportedState;

/**
 * Reports the Regions that this Store leads to every PD member. A change of the leader, of the epoch or of a peer's
 * health is reported immediately, a considerable change of size or load within a second, writes within five, and everything else once a
 * minute. Each member receives one batch at a time; the next batch follows its response. A member that has lost its
 * state receives all reports again. Thousands of idle Regions therefore cost a small request from time to time. Used by
 * the loop only.
 */
public final class RegionHeartbeatSender {
    private static final int MAX_BATCH_REGIONS = 512;
    private static final int MAX_BATCH_BYTES = 1 << 20;
    /**
     * The minimum interval between two reports of a Region, also of one with an unhealthy member or a pending request,
     * unless its health changes.
     */
    private static final long AGAIN_NS = 1_000_000_000L;

    /** The Placement Driver must know which Regions are written, also if each has only a small part of the writes. */
    private static final long WRITTEN_INTERVAL_NS = 5_000_000_000L;

    private static final long IDLE_INTERVAL_NS = 60_000_000_000L;
    /** A change of size or load by more than one eighth is reported. */
    private static final int PART = 8;
    /** The most reads and writes per second of an idle Region. Changes of the load up to this number are not reported. */
    private static final long SMALL_LOAD = 9;

    /** The PD members. */
    public interface Audience {
        List<String> addresses();

        /** Whether their leader has last found this Store saturated while another one is idle. */
        boolean findsStoreOverloaded();

        /** The size at which this Store splits Regions at present. */
        long splitBytes();

        /** Sends a request to one of them. Response or failure arrive in the loop, possibly within this call. */
        void ask(String address, PlacementRequest request, Consumer<PlacementResponse> answer, Runnable failed);
    }

    /** The Regions of this Store. */
    public interface Source {
        /** The ids of the Regions that this Store leads. */
        List<Long> led();

        /** The heartbeat of a Region, or null when this Store does not lead it. */
        RegionHeartbeat describe(long regionId);
    }

    /** The reports that one PD member still needs. */
    private static final class Listener {
        private final TreeSet<Long> due = new TreeSet<>();
        /** The Regions of the batch that waits for a response; null: the next batch may be sent. */
        private List<Long> sent;

        /**
         * Whether the last request has failed. The next one is then empty: with a member that is down, each change of one Region
         * would otherwise build a whole batch again.
         */
        private boolean hasFailed;

        private long table;
        /** A new member may lead within a second, and clients then need its routes. So it does not wait for the next greeting. */
        private boolean isNew = true;
    }

    private final Audience audience;
    private final Source regions;
    private final Consumer<PlacementResponse> onResponse;
    private final TreeMap<String, Listener> listeners = new TreeMap<>();
    private final long smallBytes;

    /**
     * @param smallBytes a change of size up to this limit is not reported
     * @param onResponse receives the responses
     */
    public RegionHeartbeatSender(
            Audience audience, Source regions, long smallBytes, Consumer<PlacementResponse> onResponse) {
        this.audience = audience;
        this.regions = regions;
        this.smallBytes = smallBytes;
        this.onResponse = onResponse;
    }

    /**
     * Whether a Region must be reported now.
     *
     * @param said the state at the last report, or null
     * @param wanting whether the leader requests a split
     */
    public boolean isWorth(ReportedState said, ReportedState now, boolean wanting) {
        if (said == null || said.unhealthy() != now.unhealthy()) {
            return true;
        }
        long ageNs = now.atNs() - said.atNs();
        boolean isWritten =
                now.perSecond() > 0 && now.size().keys() > said.size().keys();
        return ageNs >= (isWritten ? WRITTEN_INTERVAL_NS : IDLE_INTERVAL_NS)
                || (ageNs >= AGAIN_NS && (now.unhealthy() || wanting || differs(said, now)));
    }

    private boolean differs(ReportedState said, ReportedState now) {
        long bytes = Math.abs(now.size().bytes() - said.size().bytes());
        long perSecond = Math.abs(now.perSecond() - said.perSecond());
        return bytes > Math.max(smallBytes, said.size().bytes() / PART)
                || perSecond > Math.max(SMALL_LOAD, said.perSecond() / PART);
    }

    /** Schedules a report of this Region to all PD members. */
    public void due(long regionId) {
        for (String address : audience.addresses()) {
            listener(address).due.add(regionId);
        }
    }

    private Listener listener(String address) {
        return listeners.computeIfAbsent(address, a -> new Listener());
    }

    /**
     * Sends the scheduled reports.
     *
     * @param greet sends a request to every member, also without reports, so that a member that has lost its state is
     *     detected
     */
    public void send(boolean greet) {
        List<String> addresses = audience.addresses();
        listeners.keySet().retainAll(addresses);
        for (String address : addresses) {
            Listener to = listener(address);
            boolean greets = greet || to.isNew;
            to.isNew = false;
            send(address, to, greets);
        }
    }

    private void send(String address, Listener to, boolean greet) {
        if (to.sent != null || (to.due.isEmpty() && !greet)) {
            return;
        }
        RegionHeartbeatRequest.Builder batch = RegionHeartbeatRequest.newBuilder();
        List<Long> ids = new ArrayList<>();
        int bytes = 0;
        while (!to.hasFailed && !to.due.isEmpty() && ids.size() < MAX_BATCH_REGIONS && bytes < MAX_BATCH_BYTES) {
            long id = to.due.pollFirst();
            RegionHeartbeat report = regions.describe(id);
            if (report != null) {
                bytes += report.getSerializedSize();
                batch.addRegions(report);
                ids.add(id);
            }
        }
        if (ids.isEmpty() && !greet && !to.hasFailed) {
            return;
        }
        to.sent = ids;
        audience.ask(
                address,
                PlacementRequest.newBuilder().setRegionHeartbeat(batch).build(),
                answer -> answered(address, to, answer),
                () -> failed(to));
    }

    private void answered(String address, Listener from, PlacementResponse answer) {
        if (!answer.hasRegionHeartbeat()) {
            failed(from);
            return;
        }
        from.sent = null;
        from.hasFailed = false;
        long table = answer.getRegionHeartbeat().getTableId();
        if (from.table != table) {
            from.table = table;
            from.due.addAll(regions.led());
        }
        onResponse.accept(answer);
        send(address, from, false);
    }

    private static void failed(Listener to) {
        to.due.addAll(to.sent);
        to.sent = null;
        to.hasFailed = true;
    }
}
