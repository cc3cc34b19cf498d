package org.flotilladb.region.placement.engine;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Chooses the <em>home</em>: the Store that leads the Placement Driver, and at which the leaders of the Regions gather. {@link
 * MembersCheck} moves the home, and {@link LeaderGathering} the leaders. See docs/internals/placement.md.
 */
public final class HomeChoice {
    /** Fewer commits per second are not worth a transfer, during which the Region serves no request. */
    private static final int MIN_COMMITS = 2;
    /** Another Store must exceed the commits of the home by this factor. */
    private static final int CLEARLY = 2;
    /** A process with less than one in so many commits of the cluster attracts no leaders. */
    private static final int SMALL_PART = 10;

    private static final long STEADY_NS = 2_000_000_000L;
    private static final long CALM_NS = 60_000_000_000L;

    private final ClusterView cluster;
    private final OperatorController operators;
    private final GrowingDelay move = new GrowingDelay(STEADY_NS);
    private final GrowingDelay calm = new GrowingDelay(CALM_NS);
    private long quietNs;
    private StoreView gathersAt;

    public HomeChoice(ClusterView cluster, OperatorController operators) {
        this.cluster = cluster;
        this.operators = operators;
    }

    /** Called when this peer becomes the leader. The delays keep what they have grown in its earlier terms. */
    public void restart() {
        move.restart();
        calm.restart();
        quietNs = cluster.nowNs() - STEADY_NS;
        gathersAt = null;
        cluster.leadersSpread(false);
    }

    /**
     * Returns the Store that must become the home now, or null.
     *
     * @param home null while the members of the Placement Driver change
     * @param mayLead whether a Store can become the leader of the Placement Driver
     */
    StoreView look(StoreView home, Predicate<StoreView> mayLead) {
        gathersAt = null;
        if (home == null) {
            return null;
        }
        watchLoad(home);
        long commits = cluster.stores().stream().mapToLong(this::led).sum();
        if (commits < MIN_COMMITS) {
            quietNs = cluster.nowNs();
        }
        boolean mayMove = commits >= MIN_COMMITS && !cluster.areLeadersSpread() && isUndisturbed();
        // The next leader would not know what an administrator has placed.
        StoreView better = mayMove && !operators.isAnyPinned() ? better(home, commits, mayLead) : null;
        move.observe(better == null ? 0 : better.id(), cluster.nowNs());
        if (move.isOver()) {
            return better;
        }
        boolean stays = (better == null || move.hasGrown()) && cluster.attractsLeaders(home);
        if (mayMove && stays && cluster.nowNs() - quietNs > STEADY_NS) {
            gathersAt = home;
        }
        return null;
    }

    /** The home, or null if the leaders stay where they are at the moment. */
    StoreView gathersAt() {
        return gathersAt;
    }

    private void watchLoad(StoreView home) {
        boolean overloaded = cluster.stores().stream().anyMatch(cluster::isOverloaded);
        calm.observe(cluster.areLeadersSpread() && !overloaded && home.isIdle() ? home.id() : 0, cluster.nowNs());
        if (overloaded || calm.isOver()) {
            cluster.leadersSpread(overloaded);
            calm.restart();
        }
    }

    /** A hand-over comes first, and a new leader waits for the heartbeats of all Stores that run. */
    private boolean isUndisturbed() {
        return cluster.policy().balance()
                && cluster.stores().stream()
                        .filter(store -> !cluster.isGone(store.id()) && cluster.isRecent(store))
                        .allMatch(store -> store.hasHeartbeat() && !store.isEnding());
    }

    private StoreView better(StoreView home, long commits, Predicate<StoreView> mayLead) {
        List<StoreView> others = cluster.stores().stream()
                .filter(store -> store != home && cluster.isRecent(store) && cluster.attractsLeaders(store))
                .filter(mayLead)
                .toList();
        // Otherwise two Stores with nearly the same load would restart the delay in turn.
        Comparator<StoreView> awaitedFirst = Comparator.comparing(store -> move.runsFor(store.id()));
        boolean isUnfit = !cluster.attractsLeaders(home);
        return others.stream()
                .filter(store -> own(store) >= Math.max(MIN_COMMITS, commits / SMALL_PART))
                .filter(store -> isUnfit || own(store) > CLEARLY * own(home))
                .max(awaitedFirst.thenComparingLong(HomeChoice::own))
                // One transfer of the Placement Driver costs less than those of many Regions.
                .or(() -> others.stream()
                        .filter(store ->
                                isUnfit || (own(store) >= own(home) && led(store) > CLEARLY * (commits - led(store))))
                        .max(awaitedFirst.thenComparingLong(this::led)))
                .orElse(null);
    }

    private static long own(StoreView store) {
        return store.last().getLoad().getOwnCommitsPerSecond();
    }

    private long led(StoreView store) {
        return cluster.isRecent(store) ? store.last().getLoad().getLedCommitsPerSecond() : 0;
    }
}
