package org.flotilladb.region.store.cluster;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.LocateRequest;
import org.flotilladb.proto.LockWaitsRequest;
import org.flotilladb.proto.LockWaitsResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RegionRoute;
import org.flotilladb.proto.RegisterStoreRequest;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreHeartbeatResponse;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.StoreLoad;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.replica.ClusterDirectory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a Store with the rest of its cluster. Knows the addresses of all Stores and the members of the Placement
 * Driver, and sends requests to its leader. Used by the loop alone, except for {@link #storeId}, {@link #countOwnCommit},
 * {@link #clusterVersion}, {@link #standing}, {@link #refusal}, {@link #handOverState} and {@link #unansweredHeartbeats}.
 */
public final class PlacementConnection implements RegionHeartbeatSender.Audience, ClusterDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementConnection.class);
    private static final long REQUEST_TIMEOUT_MS = 2000;
    private static final int MAX_REDIRECTS = 2;
    /** Prevents an overflow of the counter. One heartbeat per second reaches this value after 30 years. */
    private static final int MAX_HEARTBEATS_COUNTED = 1_000_000_000;

    private final StoreSettings settings;
    private final MessageTransport transport;
    private final EventLoop loop;
    private final KvStore data;
    private final Supplier<LocalPlacement> host;
    private final Consumer<RegionRequest> execute;
    private final long incarnation;
    private final PlacementContacts contacts = new PlacementContacts();
    private final StoreAddresses addresses = new StoreAddresses();
    private KnownCluster known = KnownCluster.getDefaultInstance();
    private final TimestampLimit timestamps;
    private final LoadMeter meter;
    private StoreLoad load = StoreLoad.getDefaultInstance();
    private boolean overloaded;
    private boolean leadersSpread;
    /** 0 until the Placement Driver has named it. No Region is split for its size until then. */
    private long clusterSplitBytes;

    private volatile int clusterVersion = ClusterVersion.OLDEST;
    private volatile long storeId;
    private volatile Standing standing = Standing.MEMBER;
    private boolean registered;
    private StorePhase phase = StorePhase.PHASE_RUNNING;
    private volatile HandOverState handOverState = HandOverState.HAND_OVER_NONE;
    /** Why the cluster rejects this node, by its last response. Null if it does not. */
    private volatile String refusal;
    /** Whether the identity of this Store is durable. */
    private boolean durable;
    /** The leader that the local peer names, but that did not respond, or does not lead. Null if there is none. */
    private String unconfirmedLeader;
    /** The heartbeats since the last response of the Placement Driver's leader. */
    private volatile int unansweredHeartbeats;

    /** The state of this Store, as the cluster sees it. */
    public enum Standing {
        /** The Store is a member, as far as it knows. */
        MEMBER,
        /** The Store is drained. Its node may be stopped permanently. */
        DRAINED,
        /** The Store was removed from the cluster. Its data directory is of no further use. */
        REMOVED,
        /** Another process uses the same Store id: one of the two has a copy of the data directory. */
        COPY
    }

    /**
     * @param execute executes the Placement Driver's instructions for Regions that this Store leads
     * @param incarnation a random number that identifies this run of the process
     */
    public PlacementConnection(
            StoreSettings settings,
            Clock clock,
            MessageTransport transport,
            EventLoop loop,
            KvStore data,
            Supplier<LocalPlacement> host,
            Consumer<RegionRequest> execute,
            long incarnation) {
        this.settings = settings;
        this.transport = transport;
        this.loop = loop;
        this.data = data;
        this.host = host;
        this.execute = execute;
        this.incarnation = incarnation;
        this.timestamps = new TimestampLimit(clock, this::freshTimestamp);
        this.meter = new LoadMeter(clock, settings.processorPercent());
    }

    /** The limit of the timestamps that the Placement Driver has allocated. */
    public TimestampLimit timestamps() {
        return timestamps;
    }

    // ---- membership and addresses ----------------------------------------------------------------------------------

    /** Sets the cluster and the id of this Store. A higher cluster version that is already known stays. */
    public void setKnown(KnownCluster now) {
        known = now;
        updateVersion(Math.max(now.getClusterVersion(), clusterVersion()));
        storeId = now.getStoreId();
        ClusterInit init = now.getInit();
        boolean byPosition = settings.nodeId() > 0
                && init.getStoreIdsCount() == settings.nodeAddresses().size();
        addresses.are(now.getStoresCount() > 0 ? now.getStoresList() : StoreAddresses.initial(init));
        for (int i = 0; byPosition && i < init.getStoreIdsCount(); i++) {
            // The settings have the current addresses: after a move of its directory or a change of its port, a node is
            // still the same Store. The position of a removed Store may belong to another node.
            if (addresses.of(init.getStoreIds(i)) != null) {
                addresses.today(init.getStoreIds(i), settings.nodeAddresses().get(i));
            }
        }
        updateContacts();
    }

    /**
     * Records the address that a Store has named itself. If all nodes restart with new addresses, no leader exists that
     * could distribute them. An empty address is ignored.
     */
    public void updateAddress(long otherStoreId, String address) {
        if (!address.isEmpty() && isOther(otherStoreId) && !address.equals(addresses.of(otherStoreId))) {
            addresses.today(otherStoreId, address);
            updateContacts();
        }
    }

    public boolean isKnown() {
        return storeId != 0;
    }

    /** Records a newer membership of the Placement Driver, and newer addresses of the Stores. */
    public void changed(Region placement, long storesVersion, List<StoreInfo> stores) {
        boolean newer = placement.getEpoch().getConfVersion()
                > known.getPlacement().getEpoch().getConfVersion();
        boolean others = storesVersion > known.getStoresVersion() && !stores.isEmpty();
        if (!newer && !others) {
            return;
        }
        KnownCluster.Builder next = known.toBuilder();
        if (newer) {
            next.setPlacement(placement);
        }
        if (others) {
            next.setStoresVersion(storesVersion).clearStores().addAllStores(stores);
            addresses.are(stores);
        }
        known = next.build();
        ClusterRecord.write(data, known);
        updateContacts();
    }

    private void updateContacts() {
        List<String> all = new ArrayList<>();
        for (Peer peer : known.getPlacement().getPeersList()) {
            String address = addresses.of(peer.getStoreId());
            if (address != null) {
                all.add(address);
            }
        }
        all.addAll(settings.nodeAddresses());
        all.addAll(addresses.all());
        all.removeIf(address -> address.isEmpty() || address.equals(settings.ownAddress()));
        contacts.are(all);
    }

    /** The id of this Store, or 0 if the cluster is unknown. Any thread. */
    public long storeId() {
        return storeId;
    }

    /** The state in the last heartbeat response. Any thread. */
    public Standing standing() {
        return standing;
    }

    /**
     * Why the cluster rejects this node, for example because its data directory was deleted. Null if it does not. Any
     * thread.
     */
    public String refusal() {
        return storeId == 0 ? refusal : null;
    }

    /** The number of heartbeats since the last response of the Placement Driver's leader. Any thread. */
    public int unansweredHeartbeats() {
        return unansweredHeartbeats;
    }

    /** The ids of all other Stores in the cluster. */
    public List<Long> otherStoreIds() {
        List<Long> ids = new ArrayList<>(addresses.ids());
        ids.remove(storeId);
        return ids;
    }

    /** The addresses of all other Stores in the cluster. */
    public List<String> otherAddresses() {
        List<String> others = new ArrayList<>();
        for (long id : otherStoreIds()) {
            String address = addresses.of(id);
            if (address != null && !address.isEmpty()) {
                others.add(address);
            }
        }
        return others;
    }

    /** Whether a Store is a witness. The result may be outdated for other Stores than this one. */
    public boolean isWitness(long id) {
        return id == storeId ? settings.isWitness() : addresses.isWitness(id);
    }

    public boolean isOther(long otherStoreId) {
        return otherStoreId != storeId && addresses.of(otherStoreId) != null;
    }

    /** The address of a Store, or null if the cluster has no such Store. */
    public String addressOf(long otherStoreId) {
        return addresses.of(otherStoreId);
    }

    /** The response to a request for the Placement Driver when this node has no peer of it. */
    public PlacementResponse answerWithoutPeer(PlacementRequest request) {
        if (request.hasClusterInfo()) {
            return PlacementResponse.newBuilder()
                    .setClusterInfo(ClusterInfoResponse.newBuilder()
                            .setInit(known.getInit())
                            .setStoresVersion(known.getStoresVersion())
                            .addAllStores(known.getStoresList())
                            .setPlacement(known.getPlacement())
                            .setClusterVersion(clusterVersion()))
                    .build();
        }
        String other = contacts.whom();
        return PlacementResponse.newBuilder()
                .setError(PlacementError.newBuilder()
                        .setNotLeader(true)
                        .setLeaderAddress(other == null ? "" : other)
                        .setMessage("this node has no peer of the Placement Driver"))
                .build();
    }

    // ---- the cluster version ---------------------------------------------------------------------------------------

    /**
     * The version that limits what this Store may send to others and write to logs. See {@link ClusterVersion}. It
     * never decreases. Any thread.
     */
    public int clusterVersion() {
        return Math.max(clusterVersion, host.get().clusterVersion());
    }

    private void updateVersion(int version) {
        if (version > settings.highestVersion()) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "the cluster has version " + version
                            + ", but this node runs an older release of Flotilla, which knows"
                            + " version " + settings.highestVersion()
                            + " only: start the node with the release that the other nodes run");
        }
        clusterVersion = Math.max(clusterVersion, version);
        if (version > known.getClusterVersion()) {
            known = known.toBuilder().setClusterVersion(version).build();
            ClusterRecord.write(data, known);
        }
    }

    // ---- requests to the Placement Driver --------------------------------------------------------------------------

    /** The addresses of the Placement Driver's members. */
    @Override
    public List<String> addresses() {
        List<String> all = new ArrayList<>();
        for (Peer peer : known.getPlacement().getPeersList()) {
            String address = peer.getStoreId() == storeId ? settings.ownAddress() : addresses.of(peer.getStoreId());
            if (address != null) {
                all.add(address);
            }
        }
        return all;
    }

    @Override
    public void ask(String address, PlacementRequest request, Consumer<PlacementResponse> answer, Runnable failed) {
        if (address.equals(settings.ownAddress())) {
            host.get().handle(request, answer);
        } else {
            send(address, request, answer, failed);
        }
    }

    /** Executes the instructions in a response to a Region heartbeat. */
    public void executeInstructions(PlacementResponse response) {
        if (settings.members().directed()) {
            response.getRegionHeartbeat().getInstructionsList().forEach(execute);
        }
    }

    /**
     * Asks the other nodes for the Store id of this initial member, while it does not know the cluster. The cluster may
     * have been founded without this node, and may have replaced its peer of the Placement Driver.
     */
    public void requestPlace(Consumer<JoinResponse> found) {
        if (storeId != 0 || settings.nodeId() == 0) {
            return;
        }
        updateContacts();
        askOthers(
                PlacementRequest.newBuilder()
                        .setJoin(JoinRequest.newBuilder()
                                .setAddress(settings.ownAddress())
                                .setFounder(settings.nodeId())
                                .setHighestVersion(settings.highestVersion()))
                        .build(),
                response -> {
                    if (response.hasJoin() && storeId == 0) {
                        found.accept(response.getJoin());
                    } else if (response.getError().getRefused()
                            && !response.getError().getMessage().equals(refusal)) {
                        refusal = response.getError().getMessage();
                        LOG.warn("Cluster rejects this node: {}", refusal);
                    }
                });
    }

    private void askOthers(PlacementRequest request, Consumer<PlacementResponse> answer) {
        String other = contacts.whom();
        if (other != null) {
            send(other, request, answer, () -> {});
        }
    }

    /** Registers this Store and its address once per run of the process. */
    public void register() {
        // Without heartbeats, this request reports the highest supported version to each leader, until the cluster has
        // it.
        boolean reported = settings.members().directed() || clusterVersion() >= settings.highestVersion();
        if (storeId == 0 || (registered && reported)) {
            return;
        }
        if (!durable) {
            // The identity must be durable first. If a registered Store returns without its identity, the cluster
            // rejects it as a node whose data directory was deleted.
            data.sync();
            durable = true;
        }
        askLeader(
                PlacementRequest.newBuilder()
                        .setRegisterStore(RegisterStoreRequest.newBuilder()
                                .setStoreId(storeId)
                                .setAddress(settings.ownAddress())
                                .addAllLabels(settings.labels())
                                .setHighestVersion(settings.highestVersion()))
                        .build(),
                response -> {
                    registered |= response.hasRegisterStore();
                    if (response.getError().getRefused()) {
                        LOG.warn("{}", response.getError().getMessage());
                    }
                });
    }

    /** Counts a commit of a client in this process. Any thread. */
    public void countOwnCommit() {
        meter.countOwnCommit();
    }

    /** Measures the load for the next heartbeat. */
    public void measureLoad(StoreCounters counters) {
        load = meter.measure(
                counters.get(StoreCounter.ONE_PHASE_COMMITS) + counters.get(StoreCounter.TWO_PHASE_COMMITS),
                loop.queued());
    }

    @Override
    public boolean findsStoreOverloaded() {
        return overloaded;
    }

    @Override
    public long splitBytes() {
        long bytes = settings.splits().maxBytes() > 0 ? settings.splits().maxBytes() : clusterSplitBytes;
        return bytes > 0 ? bytes : Long.MAX_VALUE;
    }

    /** Sends the heartbeat of this Store once a second. The response has the state of the cluster. */
    public void sendHeartbeat(StoreHeartbeat.Builder activity, List<ByteString> readKeys) {
        if (storeId == 0 || !settings.members().directed()) {
            return;
        }
        unansweredHeartbeats = Math.min(unansweredHeartbeats, MAX_HEARTBEATS_COUNTED) + 1;
        beat(activity, readKeys);
    }

    /** Sets the phase that the heartbeats announce from now on. */
    public void enter(StorePhase next) {
        phase = next;
    }

    /** Sends an additional heartbeat if the process ends. The responses carry the instructions that it waits for. */
    public void announceEnd(StoreHeartbeat.Builder activity) {
        if (storeId != 0 && phase != StorePhase.PHASE_RUNNING) {
            beat(activity, List.of());
        }
    }

    /** The state in the last heartbeat response. Any thread. */
    public HandOverState handOverState() {
        return handOverState;
    }

    private void beat(StoreHeartbeat.Builder heartbeat, List<ByteString> readKeys) {
        if ((settings.isWitness() || settings.isEphemeral()) && !registered) {
            // The Placement Driver may not have the label yet, and would count on rows in this Store, or on its return.
            return;
        }
        heartbeat
                .setStoreId(storeId)
                .setAddress(settings.ownAddress())
                .setKnownStoresVersion(known.getStoresVersion())
                .setLife(incarnation)
                .setPhase(phase)
                .setLoad(load)
                .setLeadersSpread(leadersSpread)
                .setSplitBytes(settings.splits().maxBytes())
                .setWarmingUp(meter.isWarmingUp())
                .setHighestVersion(settings.highestVersion());
        if (settings.role() == StoreRole.APPLICATION) {
            heartbeat.setReadsLocally(true).addAllReadKeys(readKeys);
        }
        if (settings.capacityBytes() > 0) {
            heartbeat
                    .setCapacityBytes(settings.capacityBytes())
                    .setAvailableBytes(Math.min(settings.usableBytes().getAsLong(), settings.capacityBytes()))
                    .setReserveBytes(settings.minUsableBytes());
        }
        askLeader(PlacementRequest.newBuilder().setStoreHeartbeat(heartbeat).build(), response -> {
            if (response.hasStoreHeartbeat()) {
                unansweredHeartbeats = 0;
                answered(response.getStoreHeartbeat());
            }
        });
    }

    private void answered(StoreHeartbeatResponse answer) {
        updateVersion(answer.getClusterVersion());
        if (answer.getCopy()) {
            standing = Standing.COPY;
            return;
        }
        if (answer.getState() == StoreState.STORE_REMOVED) {
            standing = Standing.REMOVED;
            return;
        }
        handOverState = answer.getHandOver();
        overloaded = answer.getOverloaded();
        leadersSpread = answer.getLeadersSpread();
        clusterSplitBytes = answer.getSplitBytes();
        standing = answer.getDrained() ? Standing.DRAINED : Standing.MEMBER;
        changed(answer.getPlacement(), answer.getStoresVersion(), answer.getStoresList());
        host.get().learn(answer.getPlacement(), answer.getPlacementIndex(), answer.getPlacementTerm());
        answer.getInstructionsList().forEach(execute);
    }

    /** Requests a timestamp that is allocated after this call. The callback runs in the loop, or never. */
    public void freshTimestamp(LongConsumer callback) {
        askLeader(
                PlacementRequest.newBuilder()
                        .setTimestamp(TimestampRequest.newBuilder().setCount(1))
                        .build(),
                response -> {
                    if (response.hasTimestamp()) {
                        updateVersion(response.getTimestamp().getClusterVersion());
                        timestamps.known(response.getTimestamp().getFirst());
                        callback.accept(response.getTimestamp().getFirst());
                    }
                });
    }

    /** Reports the lock waits of this Store. The callback runs in the loop, or never. */
    public void lockWaits(LockWaitsRequest.Builder waits, Consumer<LockWaitsResponse> answer) {
        askLeader(
                PlacementRequest.newBuilder()
                        .setLockWaits(waits.setStoreId(storeId))
                        .build(),
                response -> {
                    if (response.hasLockWaits()) {
                        answer.accept(response.getLockWaits());
                    }
                });
    }

    /** Asks for the Region of a key. The callback runs in the loop, or never. */
    public void locate(ByteString key, Consumer<Region> callback) {
        route(key, route -> callback.accept(route.getRegion()));
    }

    /** Like {@link #locate}, with the Store of the leader. */
    public void route(ByteString key, Consumer<RegionRoute> callback) {
        askLeader(
                PlacementRequest.newBuilder()
                        .setLocate(LocateRequest.newBuilder().setKey(key).setLimit(1))
                        .build(),
                response -> {
                    if (response.getLocate().getRoutesCount() > 0) {
                        callback.accept(response.getLocate().getRoutes(0));
                    }
                });
    }

    /** Sends a request to the Placement Driver's leader. The callback runs in the loop, or never. */
    public void askLeader(PlacementRequest request, Consumer<PlacementResponse> answer) {
        askLeader(request, answer, MAX_REDIRECTS);
    }

    /** Callers repeat their requests up to a second later. A new leader is needed sooner. */
    private void askLeader(PlacementRequest request, Consumer<PlacementResponse> answer, int redirectsLeft) {
        String leader = host.get().leader();
        if (leader == null || leader.equals(unconfirmedLeader)) {
            leader = contacts.whom();
        }
        if (leader == null) {
            return;
        }
        if (leader.isEmpty()) {
            host.get().handle(request, answer);
        } else {
            send(
                    leader,
                    request,
                    response -> {
                        if (redirectsLeft > 0
                                && !response.getError().getLeaderAddress().isEmpty()) {
                            askLeader(request, answer, redirectsLeft - 1);
                        } else {
                            answer.accept(response);
                        }
                    },
                    () -> {});
        }
    }

    /** Sends a command to a Region's peer on any Store, and ignores the response. */
    public void command(long toStoreId, RegionRequest request) {
        if (toStoreId == storeId) {
            execute.accept(request);
            return;
        }
        request(
                toStoreId,
                request,
                response -> LOG.debug(
                        "Response to {} of Region {}: {}",
                        request.getCommandCase(),
                        request.getContext().getRegionId(),
                        response.getError().getMessage()));
    }

    /** Sends a command to a Region's peer on another Store. The response arrives on any thread, or never. */
    public void request(long toStoreId, RegionRequest request, Consumer<RegionResponse> answer) {
        String address = addressOf(toStoreId);
        if (address == null) {
            return;
        }
        transport.request(
                address,
                Envelope.newBuilder().setRegionRequest(request).build(),
                REQUEST_TIMEOUT_MS,
                response -> answer.accept(response.getRegionResponse()),
                failure -> LOG.debug("No response from {}: {}", address, failure.message()));
    }

    private void send(String address, PlacementRequest request, Consumer<PlacementResponse> answer, Runnable failed) {
        transport.request(
                address,
                Envelope.newBuilder().setPlacementRequest(request).build(),
                REQUEST_TIMEOUT_MS,
                response -> loop.submit(() -> {
                    follow(address, response.getPlacementResponse().getError());
                    answer.accept(response.getPlacementResponse());
                }),
                failure -> {
                    LOG.debug("No response from {}: {}", address, failure.message());
                    loop.submit(() -> {
                        markUnavailable(address);
                        failed.run();
                    });
                });
    }

    private void follow(String address, PlacementError error) {
        if (address.equals(unconfirmedLeader) && !error.getNotLeader()) {
            unconfirmedLeader = null;
        }
        if (error.getNotLeader()) {
            markUnavailable(address);
            if (!error.getLeaderAddress().equals(settings.ownAddress())) {
                contacts.leads(error.getLeaderAddress());
            }
        }
    }

    private void markUnavailable(String address) {
        contacts.notThere(address);
        if (address.equals(host.get().leader())) {
            // A learner may continue to name a leader that is gone.
            unconfirmedLeader = address;
        }
    }
}
