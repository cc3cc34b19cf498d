package org.flotilladb.tools.simulation;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ClusterApplicant;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.cluster.ClusterDiscovery;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.tools.simulation.check.ClusterInvariants;

/** An instance of a deployment over all its incarnations. It starts by discovery, and ends like a node that receives SIGTERM. */
final class SimInstance {
    private static final long POLL_NS = 50_000_000L;

    final String address;
    final StoreRole role;
    final boolean ephemeral;
    private final SimDeployment world;
    private final int id;
    private final RandomSource random;
    private final long token;
    private final SimLogStore logs;
    private final SimKvStore data;
    private SimNode process;
    private MessageTransport transport;
    private Store store;
    private boolean ending;

    /** The last answer to its announcement of the end. */
    HandOverState handOver = HandOverState.HAND_OVER_NONE;

    SimInstance(SimDeployment world, int id, StoreRole role, boolean ephemeral) {
        this.world = world;
        this.id = id;
        this.role = role;
        this.ephemeral = ephemeral;
        address = "instance" + id + ":7411";
        random = world.random.fork(address);
        token = random.nextLong() | 1;
        logs = new SimLogStore(world.faults);
        data = new SimKvStore(MemoryKvStore::new, world.faults);
        logs.observer(world.invariants.observer(id));
    }

    boolean isUp() {
        return !process.dead();
    }

    /** Whether it has a Store, and has not begun to end. */
    boolean serves() {
        return isUp() && store != null && store.storeId() != 0 && !ending;
    }

    long storeId() {
        return store == null ? 0 : store.storeId();
    }

    List<PeerView> peers() {
        return store == null ? List.of() : store.peers();
    }

    Region placementMembers() {
        return store.placementMembers();
    }

    private StoreSettings settings() {
        return StoreSettings.of(0, List.of(address), GroupSettings.DEFAULT, false)
                .withLogs(new LogSettings(30, 1 << 12, 1 << 20))
                .withRole(role)
                .withEphemeral(ephemeral)
                .withFailPoints(world.failPoints);
    }

    void start() {
        process = new SimNode(world.time, 0, 1, 0);
        transport = world.network.transport(address, process);
        store = null;
        ending = false;
        if (ClusterRecord.read(data) != null) {
            open();
            return;
        }
        ClusterDiscovery discovery =
                new ClusterDiscovery(transport, process, new SeededRandom(random.nextLong()), world.failPoints);
        world.network.register(address, process, discovery);
        discovery.search(ClusterApplicant.newBuilder()
                .setToken(token)
                .setAddress(address)
                .addAllLabels(settings().labels())
                .setExpected(SimDeployment.EXPECTED)
                .build());
        process.execute(() -> search(discovery));
    }

    private void search(ClusterDiscovery discovery) {
        discovery.ask(world.resolve(this));
        ClusterDiscovery.Found found = discovery.found();
        if (found == null) {
            process.schedule(ClusterDiscovery.ROUND_NS, () -> search(discovery));
        } else if (found.storeId() != 0) {
            ClusterRecord.found(data, found.init(), found.storeId());
            open();
        } else {
            JoinRequest.Builder request = JoinRequest.newBuilder()
                    .setAddress(address)
                    .setToken(token)
                    .addAllLabels(settings().labels());
            new SimJoinRequest(process, transport, found.members(), request, joined -> {
                        ClusterRecord.join(data, joined);
                        open();
                    })
                    .ask();
        }
    }

    private void open() {
        world.belongsTo(ClusterRecord.read(data).getInit().getClusterId());
        Store opened = new Store(
                settings(),
                process,
                process,
                new SeededRandom(random.nextLong()),
                transport,
                logs,
                data,
                known -> {},
                failure -> {
                    throw failure;
                });
        store = opened;
        world.network.register(address, process, opened);
        ClusterInvariants.Seen seen = new ClusterInvariants.Seen();
        process.afterEachTask(() -> world.invariants.look(id, opened.storeId() != 0, opened.peers(), logs, seen));
        process.execute(opened::start);
    }

    /** Compares its replicas with the result of their logs. */
    void compare() {
        if (serves() && role != StoreRole.WITNESS) {
            world.invariants.compare(id, store.peers(), store.corruptRegions(), data.written());
        }
    }

    void end() {
        ending = true;
        process.execute(() -> {
            store.enter(StorePhase.PHASE_ENDING);
            when(
                    () -> store.hasLeft()
                            || !List.of(HandOverState.HAND_OVER_NONE, HandOverState.HAND_OVER_RUNNING)
                                    .contains(store.handOverState()),
                    this::transferLeaders);
        });
    }

    private void transferLeaders() {
        handOver = store.handOverState();
        store.handOver(left -> process.schedule(
                POLL_NS, left > 0 && handOver == HandOverState.HAND_OVER_DONE ? this::transferLeaders : this::stop));
    }

    private void stop() {
        boolean leaves = ephemeral && handOver == HandOverState.HAND_OVER_DONE;
        store.enter(leaves ? StorePhase.PHASE_STOPPING : StorePhase.PHASE_ENDING);
        when(() -> !leaves || store.hasLeft(), this::kill);
    }

    private void when(BooleanSupplier condition, Runnable next) {
        process.schedule(POLL_NS, condition.getAsBoolean() ? next : () -> when(condition, next));
    }

    void pause(long forMs) {
        process.pause(forMs * 1_000_000);
    }

    void kill() {
        process.crash();
        world.network.unregister(address);
        logs.crash(random);
        data.crash(random);
    }
}
