package org.flotilladb.region.placement.engine.view;

import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.runtime.FailPoints;

/** The state of all Stores and Regions as the engine knows it, and the conditions that the checks share. */
public final class ClusterView {
    /**
     * A Store with less free space than this multiple of its reserve gives peers away. Between the two limits it keeps
     * its peers.
     */
    private static final double FULL = 1.5;
    /** A Store with less free space than this multiple of its reserve receives no more peers. */
    private static final double NEARLY_FULL = 2;

    /** Heartbeats come once a second. */
    private static final long RECENT_NS = 3_000_000_000L;

    private static final long FURTHER_ENDS_NS = 1_000_000_000L;

    /** With fewer reads and writes per second, it is not its leaders that saturate a Store. */
    private static final long MIN_OVERLOAD = 100;

    private final TreeMap<Long, StoreView> stores = new TreeMap<>();
    private final RegionTable regions;
    private final FailPoints failPoints;
    private PlacementPolicy policy = PlacementPolicy.DEFAULT;
    private long nowNs;
    private boolean leadersSpread;

    /** When a Store last announced its end. */
    private long lastEndNs = Long.MIN_VALUE;

    private long furtherEndsUntilNs = Long.MIN_VALUE;

    public ClusterView(RegionTable regions, FailPoints failPoints) {
        this.regions = regions;
        this.failPoints = failPoints;
    }

    /** Whether a test has switched off this rule. */
    public boolean fails(String rule) {
        return failPoints.hit(rule);
    }

    public void at(long now) {
        nowNs = now;
    }

    public long nowNs() {
        return nowNs;
    }

    public void policy(PlacementPolicy newer) {
        policy = newer;
    }

    public PlacementPolicy policy() {
        return policy;
    }

    public RegionTable regions() {
        return regions;
    }

    public TreeMap<Long, StoreView> byId() {
        return stores;
    }

    public Collection<StoreView> stores() {
        return stores.values();
    }

    /** The Store, or null. */
    public StoreView store(long storeId) {
        return stores.get(storeId);
    }

    /** Whether the Store has sent a heartbeat recently. */
    public boolean isConnected(StoreView store) {
        return store != null && store.hasHeartbeat() && store.sinceHeartbeatNs(nowNs) < policy.unresponsiveAfterNs();
    }

    /** Whether the Store is unresponsive: it had enough time for a heartbeat and sent none. */
    public boolean isUnresponsive(StoreView store) {
        return store.sinceHeartbeatNs(nowNs) >= policy.unresponsiveAfterNs();
    }

    /** Receives the heartbeat of a Store. */
    public void receive(StoreView store, StoreHeartbeat heartbeat, long now) {
        boolean wasEnding = store.isEnding();
        leadersSpread |= !store.hasHeartbeat() && heartbeat.getLeadersSpread();
        store.receive(heartbeat, now);
        if (store.isEnding() && !wasEnding) {
            lastEndNs = now;
            furtherEndsUntilNs = store.isEphemeral() ? now + FURTHER_ENDS_NS : furtherEndsUntilNs;
        }
    }

    /**
     * Whether an ephemeral Store has just announced its end. Instances that are stopped together announce it one after
     * the other. A leader that moved to one of them would have to move again, while the same writes still wait.
     */
    public boolean expectsFurtherEnds() {
        return nowNs < furtherEndsUntilNs;
    }

    /** Whether the Store has missed hardly any heartbeat. True for all Stores shortly after an election. */
    public boolean isRecent(StoreView store) {
        return store.sinceHeartbeatNs(nowNs) < RECENT_NS;
    }

    /** Whether all these peers seem to run, so that their group can spare one of them. */
    public boolean areRecent(List<Peer> peers) {
        return peers.stream().allMatch(peer -> isRecent(store(peer.getStoreId())));
    }

    /** Whether the Store is known to have run after the last announcement of an end. It was not killed together with that Store. */
    public boolean isConfirmed(StoreView store) {
        return isConnected(store)
                && ((isRecent(store) && nowNs - store.sinceHeartbeatNs(nowNs) >= lastEndNs)
                        || fails("vote-handed-to-silent-store"));
    }

    /** Whether a majority of these voters is on confirmed Stores. */
    public boolean hasConfirmedQuorum(List<Peer> voters) {
        return voters.stream()
                        .filter(peer -> isConfirmed(store(peer.getStoreId())))
                        .count()
                >= quorum(voters.size());
    }

    /** Whether the Store accepts the peers of one that ends, or may do so after its first heartbeat. */
    public boolean maySucceed(StoreView store) {
        return store != null && store.state() == StoreState.STORE_UP && isRecent(store) && !hasLess(store, NEARLY_FULL);
    }

    /** Whether the Store has to give up its votes, because it ends or is ephemeral and was killed. */
    public boolean handsOver(Peer peer) {
        StoreView store = stores.get(peer.getStoreId());
        return store != null && (store.isEnding() || store.isLeaving());
    }

    /** Whether the Store has a vote in a Region, or may have one. */
    public boolean hasVotes(StoreView store) {
        return !regions.complete()
                || regions.regionsOn(store.id()).stream()
                        .anyMatch(id -> regions.get(id).peerOn(store.id()).getRole() != PeerRole.LEARNER);
    }

    /** Whether the Store is permanently lost, so that its peers must be replaced. */
    public boolean isGone(long storeId) {
        StoreView store = stores.get(storeId);
        return store == null
                || store.state() == StoreState.STORE_GONE
                || store.state() == StoreState.STORE_REMOVED
                || store.sinceHeartbeatNs(nowNs) >= policy.goneAfterNs();
    }

    /** Whether the Store may have peers of Regions, at the moment or when it responds again. */
    public boolean mayHavePeers(StoreView store) {
        return !isGone(store.id()) && isInService(store);
    }

    /** Whether the Store is neither drained nor marked as gone, however long it has been unresponsive. */
    public boolean isInService(StoreView store) {
        return store.state() == StoreState.STORE_UP || store.state() == StoreState.STORE_WITHOUT_LEADERS;
    }

    public boolean isFull(StoreView store) {
        return hasLess(store, FULL);
    }

    private static boolean hasLess(StoreView store, double reserves) {
        return store.last().getAvailableBytes() < store.last().getReserveBytes() * reserves;
    }

    public boolean acceptsPeers(StoreView store) {
        boolean alive = isConnected(store) || fails("silent-store-takes-peers");
        return store.state() == StoreState.STORE_UP && alive && !hasLess(store, NEARLY_FULL);
    }

    public boolean acceptsLeaders(StoreView store) {
        return store != null && store.state() == StoreState.STORE_UP && isConnected(store) && !store.isWitness();
    }

    /** Also true for a Store that a new leader of the Placement Driver has not heard of yet. */
    public boolean mayAcceptLeaders(StoreView store) {
        return store.state() == StoreState.STORE_UP
                && !store.isWitness()
                && (store.hasHeartbeat() || store.store().getRegistered())
                && !isUnresponsive(store);
    }

    /** Whether leaders are moved to this Store by choice. A Store that warms up gets them only if all others do, too. */
    public boolean attractsLeaders(StoreView store) {
        return isFit(store)
                && (!store.last().getWarmingUp()
                        || stores().stream().allMatch(other -> other.last().getWarmingUp() || !isFit(other)));
    }

    private boolean isFit(StoreView store) {
        return acceptsLeaders(store) && !store.last().getDiskSlow();
    }

    /** Whether the Store is saturated, and an idle one could take a part of its load. */
    public boolean isOverloaded(StoreView store) {
        return store.isSaturated()
                && policy.balance()
                && isConnected(store)
                && regions.reads(store.id()) + regions.writes(store.id()) >= MIN_OVERLOAD
                && stores().stream().anyMatch(other -> other.isIdle() && attractsLeaders(other));
    }

    /** Whether the load needs several Stores. The Stores repeat this to the next leader of the Placement Driver. */
    public boolean areLeadersSpread() {
        return leadersSpread;
    }

    public void leadersSpread(boolean now) {
        leadersSpread = now;
    }

    /** Whether the peer responds and is caught up, as far as the engine knows. */
    public boolean isLive(RegionView region, Peer peer) {
        return isConnected(stores.get(peer.getStoreId())) && region.isCaughtUp(peer);
    }

    /** Whether the Store receives a snapshot of any Region. A stalled transfer ends by itself. */
    public boolean isReceiving(long storeId) {
        StoreView store = stores.get(storeId);
        return isConnected(store) && store.last().getReceivingSnapshots() > 0;
    }

    /** Whether a peer of the Region seems to receive a snapshot. Another leader would begin it again. */
    public boolean isBeingCopied(RegionView region) {
        return region.peers().stream().anyMatch(peer -> !region.isCaughtUp(peer) && isReceiving(peer.getStoreId()));
    }

    /** Whether enough voters respond to commit entries. */
    public boolean hasQuorum(RegionView region) {
        int live = 0;
        int voters = 0;
        for (Peer peer : region.voters()) {
            voters++;
            live += isLive(region, peer) ? 1 : 0;
        }
        return live >= quorum(voters);
    }

    /** The most witnesses next to so many voters with rows. Each quorum must contain a voter with rows. */
    private int maxWitnesses(int votersWithRows) {
        return Math.max(0, Math.min(votersWithRows - 1, (policy.replicas() - 1) / 2));
    }

    /** How many of these Stores can vote in one Region. */
    public int possibleVoters(List<StoreView> candidates) {
        int witnesses = (int) candidates.stream().filter(StoreView::isWitness).count();
        int withRows = candidates.size() - witnesses;
        return withRows + Math.min(witnesses, maxWitnesses(withRows));
    }

    public boolean isWitness(Peer peer) {
        StoreView store = stores.get(peer.getStoreId());
        return store != null && store.isWitness();
    }

    /** How many more witnesses may vote next to these voters. Negative if there are too many. */
    public int spareWitnesses(Collection<Peer> voters) {
        int witnesses = (int) voters.stream().filter(this::isWitness).count();
        return maxWitnesses(voters.size() - witnesses) - witnesses;
    }

    /** Whether the Store may get a voter of the Region, in place of {@code leaving} unless this is null. */
    public boolean mayVote(RegionView region, StoreView store, Peer leaving) {
        Peer present = region.peerOn(store.id());
        if (present != null) {
            return isReadReplica(present) && isLive(region, present);
        }
        return !store.isWitness()
                || spareWitnesses(region.voters().stream()
                                .filter(peer -> !peer.equals(leaving))
                                .toList())
                        > 0;
    }

    /** Whether the peer is a learner that stays one: for the reads of the application in its process, or as a standby. */
    public boolean isReadReplica(Peer peer) {
        StoreView store = stores.get(peer.getStoreId());
        return peer.getRole() == PeerRole.LEARNER
                && store != null
                && (store.last().getReadsLocally() || store.isEphemeral());
    }

    public static int quorum(int voters) {
        return voters / 2 + 1;
    }

    /**
     * The number of voters that a Region should have: the configured number of replicas, but at most one for each
     * Store. With two voters, the loss of either one stops the Region. So if three replicas are configured, a Region
     * keeps one voter until there are three Stores.
     */
    public int wantedVoters() {
        int able = possibleVoters(stores().stream().filter(this::mayHavePeers).toList());
        int possible = Math.max(1, Math.min(policy.replicas(), able));
        return possible == 2 && policy.replicas() > 2 ? 1 : possible;
    }

    /**
     * Whether Regions have only one voter because there are too few Stores. Such Regions are not spread over the
     * Stores, since each lost Store would then lose some of them.
     */
    public boolean waitsForStores() {
        return wantedVoters() == 1 && policy.replicas() > 1;
    }

    /** Whether the Region has the right number of voters, all of them respond, and no change is in progress. */
    public boolean isSettled(RegionView region) {
        List<Peer> members =
                region.peers().stream().filter(peer -> !isReadReplica(peer)).toList();
        int peers = members.size();
        boolean enough = peers >= wantedVoters() && peers <= policy.replicas();
        if (region.leader() == null || region.joint() || !enough) {
            return false;
        }
        for (Peer peer : members) {
            StoreView store = stores.get(peer.getStoreId());
            if (!region.voters().contains(peer) || !isLive(region, peer) || !mayHavePeers(store)) {
                return false;
            }
        }
        return true;
    }
}
