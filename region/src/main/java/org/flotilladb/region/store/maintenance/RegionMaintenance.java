package org.flotilladb.region.store.maintenance;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.store.cluster.RegionHeartbeatSender;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.flotilladb.region.store.replica.RegionLoad;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.ReportedState;

/**
 * Checks the Regions that this Store leads, a few with each tick: whether they should be split, cleaned up or reported
 * to the Placement Driver. Used by the loop only.
 */
public final class RegionMaintenance implements ReplicaRegistry.Watcher, RegionHeartbeatSender.Source {
    /** The number of Regions checked in a tick. */
    private static final int CHECKS_PER_TICK = 256;

    private static final int SEND_EVERY_TICKS = 2;
    private static final int GREET_EVERY_TICKS = 10;
    /** A change of a Region's size below this fraction of a small Region is not reported. */
    private static final int SMALL_PART = 16;

    private final StoreSettings settings;
    private final Clock clock;
    private final ReplicaRegistry regions;
    private final SplitChecker splits;
    private final SafePointPropagator safePoints;
    private final RegionHeartbeatSender reports;
    private final RegionHeartbeatSender.Audience audience;
    private long ticks;
    private long lastCheckedId;

    /**
     * @param audience the PD members that receive the reports
     * @param onResponse receives their responses
     */
    public RegionMaintenance(
            StoreSettings settings,
            Clock clock,
            ReplicaRegistry regions,
            SplitChecker.Work work,
            SafePointPropagator safePoints,
            StoreCounters counters,
            RegionHeartbeatSender.Audience audience,
            Consumer<PlacementResponse> onResponse) {
        this.settings = settings;
        this.clock = clock;
        this.regions = regions;
        this.audience = audience;
        splits = new SplitChecker(settings.splits(), work, counters, this::changed, audience);
        this.safePoints = safePoints;
        reports = new RegionHeartbeatSender(audience, this, settings.splits().handyBytes() / SMALL_PART, onResponse);
    }

    /** Checks the next Regions. Called with each tick of the Store. */
    public void tick() {
        ticks++;
        long nowNs = clock.nanoTime();
        safePoints.tick();
        for (RegionPeer peer : some()) {
            lastCheckedId = peer.region().getId();
            if (peer.serving()) {
                peer.load().roll(nowNs);
                splits.look(peer, nowNs);
                safePoints.look(peer, nowNs);
                regions.merges().tracker().check(peer, nowNs);
                ReportedState now = state(peer, nowNs);
                if (reports.isWorth(peer.reported(), now, !splits.keys(peer).isEmpty())) {
                    report(peer, now);
                }
            }
        }
        if (ticks % SEND_EVERY_TICKS == 0) {
            reports.send(ticks % GREET_EVERY_TICKS == 0);
        }
        if (ticks % GREET_EVERY_TICKS == 0) {
            splits.tidy();
        }
    }

    /** The next Regions in the order of their ids, starting again after the last one; each Region at most once. */
    private List<RegionPeer> some() {
        List<RegionPeer> next = new ArrayList<>();
        for (RegionPeer peer : regions.after(lastCheckedId)) {
            if (next.size() == CHECKS_PER_TICK) {
                return next;
            }
            next.add(peer);
        }
        for (RegionPeer peer : regions.all()) {
            if (next.size() == CHECKS_PER_TICK || peer.region().getId() > lastCheckedId) {
                return next;
            }
            next.add(peer);
        }
        return next;
    }

    private ReportedState state(RegionPeer peer, long nowNs) {
        RegionLoad load = peer.load();
        return new ReportedState(
                nowNs,
                load.size(),
                load.perSecond(),
                peer.isUnhealthy(settings.members().peerDownNs()));
    }

    private void report(RegionPeer peer, ReportedState now) {
        peer.setReported(now);
        reports.due(peer.region().getId());
    }

    @Override
    public void changed(RegionPeer peer) {
        if (peer.serving()) {
            report(peer, state(peer, clock.nanoTime()));
            reports.send(false);
        }
    }

    @Override
    public void split(RegionPeer old, List<RegionPeer> created) {
        splits.divided(old, created);
        changed(old);
    }

    @Override
    public List<Long> led() {
        List<Long> led = new ArrayList<>();
        for (RegionPeer peer : regions.all()) {
            if (peer.serving()) {
                led.add(peer.region().getId());
            }
        }
        return led;
    }

    @Override
    public RegionHeartbeat describe(long regionId) {
        RegionPeer peer = regions.get(regionId);
        return peer == null || !peer.serving()
                ? null
                : peer.heartbeat(settings.members().peerDownNs())
                        .addAllSplitKeys(splits.keys(peer))
                        .setUnmeasured(!peer.load().isMeasured())
                        .build();
    }

    public void close() {
        splits.close();
        safePoints.close();
    }
}
