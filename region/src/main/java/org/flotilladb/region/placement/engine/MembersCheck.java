package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Decides which Stores have members of the Placement Driver. This group has no heartbeats and no operators: its leader
 * calls the check periodically and makes one step at a time.
 *
 * <p>With fewer than three Stores there is one member, from three Stores on there are three, and from seven on five. If
 * Regions have five replicas, five Stores are sufficient for five members. An even number tolerates no more failures
 * than the odd number below it. So new members are added as learners first. When all of them have caught up, one joint
 * change promotes them and removes the members that they replace.
 *
 * <p>A Store that ends gives up its member, if it is ephemeral or has handed over its votes in all Regions. So does a Store in the zone of
 * another member, if a further zone is available.
 *
 * <p>If no change is necessary, the leadership moves away from a slow disk: timestamps and heartbeats wait for the disk
 * of the leader. It stays where it is if all disks are slow. It also moves to the Store that {@link HomeChoice} names.
 */
public final class MembersCheck {
    private static final int STORES_FOR_THREE = 3;
    private static final int STORES_FOR_FIVE = 7;
    /**
     * With this number of replicas, the same number of Stores is sufficient for five members. Otherwise the data would
     * survive more failures than the Placement Driver.
     */
    private static final int REPLICAS_FOR_FIVE = 5;

    /** A disk that is slow for a shorter time does not justify an election. */
    private static final long SLOW_DISK_NS = 3_000_000_000L;
    /**
     * The next leader's disk must have been fast for this time, as reported to the present leader. So a new leader keeps
     * the leadership at least as long, and disks that are slow in turn cause few elections.
     */
    private static final long FAST_DISK_NS = 10_000_000_000L;

    private static final String ZONE = "zone";

    /** A shared zone counts more than any number of shared hosts. */
    private static final int ZONE_PENALTY = 100;

    private final ClusterView cluster;
    private final HomeChoice home;

    public MembersCheck(ClusterView cluster, HomeChoice home) {
        this.cluster = cluster;
        this.home = home;
    }

    /**
     * The next step: either membership changes or a leader transfer.
     *
     * @param changes the membership changes; new peers have no ID
     * @param transferTo the peer that must become the leader, or 0
     * @param reason the reason for the log
     */
    public record Plan(List<PeerChange> changes, long transferTo, String reason) {}

    /**
     * Returns the next step, or null if none is necessary.
     *
     * @param members the present members
     * @param leader the peer that calls this method
     * @param isCaughtUp whether a peer has caught up with the leader
     */
    public Plan look(Region members, long leader, LongPredicate isCaughtUp) {
        View view = new View(members, leader, isCaughtUp);
        StoreView nextHome = home.look(view.joint ? null : view.leaderStore(), view::mayLead);
        if (view.joint || cluster.expectsFurtherEnds()) {
            return null;
        }
        if (view.lostLearner() != null) {
            return new Plan(
                    List.of(remove(view.lostLearner())), 0, "the Store of a learner is unresponsive or being drained");
        }
        int missing = wanted(view) - view.good.size();
        if (nextHome != null && missing == 0 && view.bad.isEmpty()) {
            return moveHome(view, nextHome);
        }
        Plan change = missing > 0 ? grow(view, missing) : shrink(view, -missing);
        if (change == null) {
            return leaveSlowDisk(view);
        }
        return view.bad.stream().noneMatch(cluster::handsOver) || keepsConfirmedQuorum(view, change) ? change : null;
    }

    /** A Store without a vote first takes that of a follower. */
    private Plan moveHome(View view, StoreView to) {
        String reason = "the leaders gather on " + to.name();
        Peer voter = view.successor(store -> store == to);
        if (voter != null) {
            return new Plan(List.of(), voter.getId(), reason);
        }
        Peer old = view.replaceableBy(to);
        if (old.getId() == view.leader) {
            return new Plan(List.of(), view.successor(store -> true).getId(), reason);
        }
        if (!view.isOn(to.id())) {
            Peer learner = Peer.newBuilder().setStoreId(to.id()).build();
            return new Plan(List.of(change(PeerChangeKind.ADD_LEARNER, learner)), 0, reason);
        }
        return view.learners.stream()
                .filter(learner -> learner.getStoreId() == to.id() && view.live(learner))
                .map(learner -> new Plan(List.of(change(PeerChangeKind.PROMOTE, learner), remove(old)), 0, reason))
                .findFirst()
                .orElse(null);
    }

    private boolean keepsConfirmedQuorum(View view, Plan plan) {
        List<Peer> voters = new ArrayList<>(view.good);
        voters.addAll(view.bad);
        for (PeerChange change : plan.changes()) {
            if (change.getKind() == PeerChangeKind.PROMOTE) {
                voters.add(change.getPeer());
            } else {
                voters.remove(change.getPeer());
            }
        }
        return cluster.hasConfirmedQuorum(voters);
    }

    private Plan leaveSlowDisk(View view) {
        StoreView store = view.leaderStore();
        if (store == null || !store.hasDiskState(true, SLOW_DISK_NS, cluster.nowNs())) {
            return null;
        }
        Peer next = view.successor(
                other -> cluster.attractsLeaders(other) && other.hasDiskState(false, FAST_DISK_NS, cluster.nowNs()));
        return next == null ? null : new Plan(List.of(), next.getId(), store.name() + " has a slow disk");
    }

    private int wanted(View view) {
        int able = 0;
        int listed = 0;
        for (StoreView store : cluster.stores()) {
            able += cluster.mayHavePeers(store) ? 1 : 0;
            listed += cluster.isInService(store) ? 1 : 0;
        }
        int forFive = cluster.policy().replicas() >= REPLICAS_FOR_FIVE ? REPLICAS_FOR_FIVE : STORES_FOR_FIVE;
        if (able >= forFive) {
            return 5;
        }
        // Unresponsive Stores count here. Otherwise a single member could remain, and its loss would stop the cluster
        // although a majority of the Stores works.
        if (listed >= STORES_FOR_THREE) {
            return 3;
        }
        // Like the Regions, the group keeps its copies on the last two ephemeral Stores.
        boolean hasShrunk = listed == 2
                && view.good.size() + view.bad.size() >= 2
                && cluster.stores().stream().anyMatch(store -> cluster.isInService(store) && store.isEphemeral());
        return hasShrunk ? 2 : 1;
    }

    private Plan grow(View view, int missing) {
        if (view.learners.size() < missing) {
            StoreView target = target(view);
            if (target != null) {
                Peer learner = Peer.newBuilder().setStoreId(target.id()).build();
                return new Plan(
                        List.of(change(PeerChangeKind.ADD_LEARNER, learner)), 0, "adding a member on " + target.name());
            }
        }
        List<PeerChange> changes = new ArrayList<>();
        for (Peer learner : view.learners) {
            if (!view.isCaughtUp.test(learner.getId())) {
                return null;
            }
            changes.add(change(PeerChangeKind.PROMOTE, learner));
        }
        int before = view.good.size() + view.bad.size();
        int after = view.good.size() + view.learners.size() + (view.leaderIsBad() ? 1 : 0);
        boolean worse = after % 2 == 0 && before % 2 == 1 && view.bad.isEmpty();
        if (changes.isEmpty() || worse) {
            return null;
        }
        view.leaving().forEach(peer -> changes.add(remove(peer)));
        return new Plan(changes, 0, "learners have caught up");
    }

    private Plan shrink(View view, int extra) {
        if (view.leaderIsBad()) {
            Peer fast = view.successor(cluster::attractsLeaders);
            Peer next = fast == null ? view.successor(store -> true) : fast;
            return next == null ? null : new Plan(List.of(), next.getId(), "the leader's Store must not have a member");
        }
        List<PeerChange> changes = new ArrayList<>();
        view.leaving().forEach(peer -> changes.add(remove(peer)));
        view.leastNeeded(extra).forEach(peer -> changes.add(remove(peer)));
        if (changes.isEmpty() && !view.learners.isEmpty()) {
            return new Plan(List.of(remove(view.learners.get(0))), 0, "a learner is not needed");
        }
        return changes.isEmpty() ? null : new Plan(changes, 0, "members are not needed or are on the wrong Stores");
    }

    /** The Store for another member: the one that shares the fewest labels with the members that stay. */
    private StoreView target(View view) {
        StoreView best = null;
        int bestShared = 0;
        for (StoreView store : cluster.stores()) {
            if (!cluster.acceptsPeers(store) || view.isOn(store.id())) {
                continue;
            }
            int shared = shared(view, store);
            if (best == null || shared < bestShared) {
                best = store;
                bestShared = shared;
            }
        }
        return best;
    }

    private int shared(View view, StoreView store) {
        int shared = 0;
        for (Peer peer : view.staying()) {
            StoreView other = cluster.store(peer.getStoreId());
            shared += (shares(store, other, ZONE) ? ZONE_PENALTY : 0) + (shares(store, other, "host") ? 1 : 0);
        }
        return shared;
    }

    private static boolean shares(StoreView store, StoreView other, String label) {
        String value = store.label(label);
        return other != null && !value.isEmpty() && value.equals(other.label(label));
    }

    private static PeerChange change(PeerChangeKind kind, Peer peer) {
        return PeerChange.newBuilder().setKind(kind).setPeer(peer).build();
    }

    private static PeerChange remove(Peer peer) {
        return change(PeerChangeKind.REMOVE, peer);
    }

    /** The present members, grouped by the state of their Stores. */
    private final class View {
        private final long leader;
        private final LongPredicate isCaughtUp;
        private final boolean joint;
        /** Voters on Stores that belong to the cluster, and voters on other Stores. */
        private final List<Peer> good = new ArrayList<>();

        private final List<Peer> bad = new ArrayList<>();
        private final List<Peer> learners = new ArrayList<>();
        private final TreeSet<Long> stores = new TreeSet<>();

        View(Region members, long leader, LongPredicate isCaughtUp) {
            this.leader = leader;
            this.isCaughtUp = isCaughtUp;
            boolean changing = false;
            for (Peer peer : members.getPeersList()) {
                stores.add(peer.getStoreId());
                StoreView store = cluster.store(peer.getStoreId());
                if (peer.getRole() == PeerRole.LEARNER) {
                    learners.add(peer);
                } else if (store != null
                        && cluster.mayHavePeers(store)
                        && !(store.isEnding() && !cluster.hasVotes(store))) {
                    good.add(peer);
                } else {
                    bad.add(peer);
                }
                changing |= peer.getRole() != PeerRole.LEARNER && peer.getRole() != PeerRole.VOTER;
            }
            joint = changing;
            Peer crowded = bad.isEmpty() && cluster.policy().balance() ? crowded() : null;
            if (crowded != null) {
                good.remove(crowded);
                bad.add(crowded);
            }
        }

        /** A follower in the zone of another voter, if a Store in a zone without a voter can replace it; or null. */
        private Peer crowded() {
            boolean hasFreeZone = cluster.stores().stream()
                    .anyMatch(store ->
                            cluster.acceptsPeers(store) && !store.label(ZONE).isEmpty() && votersInZoneOf(store) == 0);
            return good.stream()
                    .filter(peer -> hasFreeZone
                            && peer.getId() != leader
                            && votersInZoneOf(cluster.store(peer.getStoreId())) > 1)
                    .findFirst()
                    .orElse(null);
        }

        private long votersInZoneOf(StoreView store) {
            return good.stream()
                    .filter(peer -> shares(store, cluster.store(peer.getStoreId()), ZONE))
                    .count();
        }

        boolean isOn(long storeId) {
            return stores.contains(storeId);
        }

        boolean leaderIsBad() {
            return bad.stream().anyMatch(peer -> peer.getId() == leader);
        }

        /**
         * Voters that must be removed because of their Store. The leader is excluded: it is removed after a leader
         * transfer.
         */
        List<Peer> leaving() {
            return bad.stream().filter(peer -> peer.getId() != leader).toList();
        }

        List<Peer> staying() {
            List<Peer> all = new ArrayList<>(good);
            all.addAll(learners);
            return all;
        }

        /** A learner on a Store that is unresponsive or must not have peers, or null. */
        Peer lostLearner() {
            for (Peer learner : learners) {
                StoreView store = cluster.store(learner.getStoreId());
                if (store == null
                        || !cluster.mayHavePeers(store)
                        || cluster.isUnresponsive(store)
                        || store.isEnding()) {
                    return learner;
                }
            }
            return null;
        }

        private boolean live(Peer peer) {
            return cluster.isConnected(cluster.store(peer.getStoreId())) && isCaughtUp.test(peer.getId());
        }

        /** The Store of the leader, or null if it must not have a member. */
        StoreView leaderStore() {
            return good.stream()
                    .filter(peer -> peer.getId() == leader)
                    .map(peer -> cluster.store(peer.getStoreId()))
                    .findFirst()
                    .orElse(null);
        }

        boolean mayLead(StoreView store) {
            return successor(other -> other == store) != null || replaceableBy(store) != null;
        }

        /** The voter whose vote can move to a Store without one, or null. */
        Peer replaceableBy(StoreView store) {
            return bad.isEmpty() && good.stream().allMatch(this::live) && cluster.areRecent(good)
                    ? LabelSpread.replaceable(cluster, good, leaderStore().id(), store)
                    : null;
        }

        /** A voter that can become the leader and whose Store fits, or null. */
        Peer successor(Predicate<StoreView> fits) {
            return good.stream()
                    .filter(peer -> peer.getId() != leader && live(peer) && fits.test(cluster.store(peer.getStoreId())))
                    .findFirst()
                    .orElse(null);
        }

        /** Selects voters to remove: first those that do not respond, and never the leader. */
        List<Peer> leastNeeded(int count) {
            List<Peer> candidates = new ArrayList<>();
            good.stream().filter(peer -> !live(peer)).forEach(candidates::add);
            good.stream().filter(this::live).forEach(candidates::add);
            candidates.removeIf(peer -> peer.getId() == leader);
            return candidates.subList(0, Math.min(count, candidates.size()));
        }
    }
}
