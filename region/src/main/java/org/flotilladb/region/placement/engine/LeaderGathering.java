package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/** Moves the leaders of Regions to the {@linkplain HomeChoice home}, the busiest first. A written Region gets a voter there if it has none. */
public final class LeaderGathering {
    /** Regions are copied to the home while all written ones have at most this size. They stay there up to twice the size. */
    private static final long MAX_COPIED_BYTES = 1L << 30;

    private static final long WRITTEN_NS = TimeUnit.MINUTES.toNanos(30);

    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;
    private final HomeChoice choice;
    /** By Region. */
    private final TreeMap<Long, Long> lastWrittenNs = new TreeMap<>();

    private long writtenBytes;
    private long lastHomeId;

    public LeaderGathering(
            ClusterView cluster, OperatorController operators, PeerMovePlanner moves, HomeChoice choice) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
        this.choice = choice;
    }

    /** Starts operators, up to the limits. */
    public void gather() {
        lastWrittenNs.values().removeIf(writtenNs -> cluster.nowNs() - writtenNs > WRITTEN_NS);
        StoreView home = choice.gathersAt();
        if (home == null) {
            return;
        }
        lastHomeId = home.id();
        writtenBytes = 0;
        List<RegionView> away = new ArrayList<>();
        for (RegionView region : cluster.regions().fromId(0)) {
            if (region.report().getWritesPerSecond() > 0) {
                lastWrittenNs.put(region.id(), cluster.nowNs());
            }
            writtenBytes +=
                    lastWrittenNs.containsKey(region.id()) ? region.report().getSizeBytes() : 0;
            if (region.leaderStoreId() != home.id() && !region.joint()) {
                away.add(region);
            }
        }
        away.sort(Comparator.comparingLong(RegionView::load).reversed());
        for (RegionView region : away) {
            if (operators.count(Kind.GATHER) >= cluster.policy().leaderMoves()) {
                return;
            }
            List<OperatorStep> steps = operators.freeForTransfer(region.id()) ? steps(region, home) : null;
            if (steps != null) {
                operators.start(region, Kind.GATHER, home.name() + " leads the Placement Driver", steps);
            }
        }
    }

    private List<OperatorStep> steps(RegionView region, StoreView home) {
        Peer present = region.peerOn(home.id());
        if (present != null && !cluster.isLive(region, present)) {
            return null;
        }
        OperatorStep transfer = new OperatorStep.TransferLeader(home.id());
        if (present != null && present.getRole() == PeerRole.VOTER) {
            return List.of(transfer);
        }
        Peer old = lastWrittenNs.containsKey(region.id())
                        && cluster.isSettled(region)
                        && cluster.areRecent(region.voters())
                ? LabelSpread.replaceable(cluster, region.voters(), region.leaderStoreId(), home)
                : null;
        if (old == null) {
            return null;
        }
        List<OperatorStep> vote = null;
        if (present != null) {
            vote = moves.exchange(region, old, present, OperatorStep.ChangePeers.demote(old));
        } else if (writtenBytes <= MAX_COPIED_BYTES && moves.maySend(region, false) && moves.mayReceive(home, false)) {
            vote = moves.replace(region, old, home);
        }
        return vote == null
                ? null
                : Stream.concat(vote.stream(), Stream.of(transfer)).toList();
    }

    /** Whether the voter on this Store would be brought back if it were moved away. */
    boolean keeps(RegionView region, StoreView store) {
        return store.id() == lastHomeId
                && lastWrittenNs.containsKey(region.id())
                && !cluster.isFull(store)
                && (writtenBytes <= 2 * MAX_COPIED_BYTES || store.last().getReadsLocally() || store.isEphemeral());
    }
}
