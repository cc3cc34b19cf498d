package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.HibernationSettings;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimNetwork;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.tools.simulation.check.ClusterInvariants;
import org.flotilladb.tools.simulation.check.DamageTracker;
import org.flotilladb.tools.simulation.check.FieldVersions;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.DeadlockOracle;
import org.flotilladb.tools.simulation.workload.MutexOracle;
import org.flotilladb.tools.simulation.workload.QueueOracle;
import org.flotilladb.tools.simulation.workload.SimHistory;

/**
 * One simulated cluster with its nodes, clients and faults. A run has three phases: the cluster is formed and loaded,
 * clients work while faults occur, and {@link FinalChecks} repairs all faults and checks the result.
 */
final class SimWorld {
    private static final int CLIENTS = 4;
    private static final long MS = 1_000_000L;
    private static final long FORM_LIMIT_MS = 60_000;
    private static final long COMPARE_EVERY_MS = 500;
    private static final long FOREVER_MS = 3_600_000;

    /** Shorter than many pauses and partitions. */
    private static final long LOCK_LEASE_MS = 2000;

    static final long SCRIPTED_LOCK_LEASE_MS = 10_000;

    /** A low limit, so that Regions forget some of the Regions that were merged into them. */
    static final int MAX_MERGED = 4;

    private final SimulationSettings settings;
    private final FailPoints failPoints;
    private final RandomSource random;
    private final EventHash hash = new EventHash();
    private final FaultCounts faults = new FaultCounts();
    private final SimTime time;
    private final SimNetwork network;
    private final int nodes;
    /** Whether the last node joins while the others are working. */
    private final boolean joins;

    /** Whether peers are moved at random. */
    private final boolean moving;
    /** Whether the Placement Driver makes decisions. */
    private final boolean directed;

    private final SplitSettings splits;
    /** Whether the nodes are applications, which have learners, and the Placement Driver chooses the size of Regions. */
    private final boolean hasApplications;

    private final ClusterInvariants invariants;
    private final DamageTracker damage = new DamageTracker();
    private final PlacementRecords placementRecords = new PlacementRecords();
    private final SimHistory history;
    private final DeadlockOracle lockJudge;
    private final MutexOracle mutexJudge;
    private final QueueOracle queueJudge;
    private final List<String> addresses = new ArrayList<>();
    private final List<SimServer> servers = new ArrayList<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final TreeSet<FaultKind> kinds;
    private final boolean callerRuns;

    private final LogSettings logs;
    private final long maxLogEntries;
    private final HibernationSettings rest;
    /** How long overwritten versions are kept. In some runs this is longer than the run. */
    private final long retentionMs;

    private final double maxDrift;
    private final long operationTimeoutMs;
    private ExternalWorkload externalWork;
    /** Or null. */
    private DroppedTables tables;

    private long idleUntilNs;
    private boolean working;
    private boolean calm;
    /** The highest cluster version that a Store has known. */
    private int clusterVersion;
    /** The first field that was sent too early, or null. */
    private String versionViolation;

    SimWorld(SimulationSettings settings) {
        this.settings = settings;
        this.failPoints = settings.failPoints();
        random = new SeededRandom(settings.seed());
        kinds = settings.faults() == null
                ? FaultDriver.draw(random.fork("kinds of faults"))
                : new TreeSet<>(settings.faults());
        RandomSource character = random.fork("character");
        RandomSource size = random.fork("size");
        moving = settings.moving() != null ? settings.moving() : size.nextInt(3) > 0;
        nodes = moving ? 4 + size.nextInt(2) : 3;
        RandomSource order = random.fork("order");
        int draw = order.nextInt(4);
        directed = settings.directed() != null ? settings.directed() : draw < (moving ? 3 : 1);
        joins = moving && directed && random.fork("joining").nextInt(2) == 0;
        splits = directed ? SimulationSettings.smallRegions(order) : SplitSettings.DEFAULT;
        hasApplications = directed
                && !settings.isScripted()
                && random.fork("applications").nextInt(3) == 0;
        invariants = new ClusterInvariants(nodes, faults);
        callerRuns = character.nextInt(2) == 0;
        boolean shortLogs = character.nextInt(2) == 0;
        boolean veryShortLogs = shortLogs && random.fork("log").nextInt(2) == 0;
        boolean scripted = settings.isScripted();
        RandomSource bytes = random.fork("log bytes");
        RandomSource memory = random.fork("log memory");
        logs = new LogSettings(
                veryShortLogs ? 8 : shortLogs ? 30 : 2000,
                scripted || bytes.nextInt(2) == 0 ? 16 << 20 : 1000 + bytes.nextInt(20_000),
                memory.nextInt(2) == 0 ? memory.nextInt(3000) : 64 << 20);
        maxLogEntries = veryShortLogs ? 25 : shortLogs ? 100 : 5000;
        RandomSource rests = random.fork("rest");
        rest = rests.nextInt(4) == 0
                ? HibernationSettings.NEVER
                : new HibernationSettings(3 + rests.nextInt(12), 20 + rests.nextInt(40));
        RandomSource old = random.fork("retention");
        long drawn = old.nextInt(4) == 0 ? FOREVER_MS : 1500 + old.nextInt(1500);
        retentionMs = settings.retentionMs() != null ? settings.retentionMs() : scripted ? FOREVER_MS : drawn;
        maxDrift = kinds.isEmpty() ? 0 : 0.045;
        operationTimeoutMs = character.nextInt(2) == 0 ? 6000 : 1500;
        time = new SimTime(random.fork("time"), hash);
        network = new SimNetwork(time, random.fork("network"), hash, faults);
        network.trace(settings.trace());
        network.check(this::checkVersion);
        history = new SimHistory(hash, invariants);
        if (random.fork("reads at replicas").nextInt(2) == 0) {
            history.onAcknowledged(this::readAtReplicas);
        }
        lockJudge = new DeadlockOracle(time, history, faults, kinds::isEmpty);
        mutexJudge = new MutexOracle(history, faults, !kinds.isEmpty());
        queueJudge = new QueueOracle(history, faults, !kinds.isEmpty());
        int initialMembers = joins ? nodes - 1 : nodes;
        for (int i = 1; i <= initialMembers; i++) {
            addresses.add(address(i));
        }
        for (int i = 1; i <= nodes; i++) {
            SimServer server =
                    new SimServer(this, i, address(i), i <= initialMembers, settings, random.fork("server " + i));
            server.logs().defect(settings.defect());
            servers.add(server);
        }
        for (int i = 1; i <= CLIENTS; i++) {
            SimServer host = i == CLIENTS ? servers.get(character.nextInt(initialMembers)) : null;
            clients.add(new SimClient(this, "client" + i, host, random.fork("client " + i)));
        }
    }

    private static String address(int node) {
        return "node" + node + ":7411";
    }

    // ---- settings and components ------------------------------------------------------------------------------------

    SimTime time() {
        return time;
    }

    SimNetwork network() {
        return network;
    }

    FaultCounts faults() {
        return faults;
    }

    ClusterInvariants invariants() {
        return invariants;
    }

    DamageTracker damage() {
        return damage;
    }

    SimHistory history() {
        return history;
    }

    DeadlockOracle lockJudge() {
        return lockJudge;
    }

    QueueOracle queueJudge() {
        return queueJudge;
    }

    MutexOracle mutexJudge() {
        return mutexJudge;
    }

    FailPoints failPoints() {
        return failPoints;
    }

    /** Additional work of the sessions, or null. */
    ExternalWorkload externalWork() {
        return externalWork;
    }

    /** Must be called before any other method. */
    SimWorld withExternalWork(ExternalWorkload work) {
        externalWork = work;
        return this;
    }

    boolean moving() {
        return moving;
    }

    /** Whether the network between nodes is partitioned. */
    boolean hasPartitions() {
        return kinds.contains(FaultKind.PARTITION);
    }

    /** Whether rows may be damaged. */
    boolean damagesRows() {
        return kinds.contains(FaultKind.BIT_ROT);
    }

    PlacementRecords placementRecords() {
        return placementRecords;
    }

    /** The addresses of the initial members. */
    List<String> addresses() {
        return addresses;
    }

    List<SimServer> servers() {
        return servers;
    }

    List<SimClient> clients() {
        return clients;
    }

    GroupSettings groupSettings() {
        return new GroupSettings(50 * MS, 10, 2, 500 * MS, 0.05, 5 * MS, rest);
    }

    LogSettings logs() {
        return logs;
    }

    StoreSettings storeSettings(int nodeId, List<String> nodeAddresses) {
        return StoreSettings.of(nodeId, nodeAddresses, groupSettings(), callerRuns)
                .withLogs(logs)
                .withMembers(new MemberSettings(3, 2, 2000, 20_000, 40, maxLogEntries, 3000 * MS, MAX_MERGED, directed))
                .withChecks(checkSettings())
                .withSplits(hasApplications ? SplitSettings.DEFAULT : splits)
                .withRole(hasApplications ? StoreRole.APPLICATION : StoreRole.SERVER)
                .withPlacement(placementSettings());
    }

    private PlacementSettings placementSettings() {
        PlacementSettings.Builder placement = PlacementSettings.newBuilder();
        if (hasApplications) {
            placement
                    .setSpreadRegionBytes(splits.maxBytes())
                    .setMaxRegionBytes(3 * splits.maxBytes())
                    .setMergeAfterMs(1000);
        }
        return placement
                .setRetentionMs(retentionMs)
                .setLockLeaseMs(settings.isScripted() ? SCRIPTED_LOCK_LEASE_MS : LOCK_LEASE_MS)
                .build();
    }

    /** A check wakes its Region. So some runs have no periodic checks, which permits groups to hibernate for longer. */
    CheckSettings checkSettings() {
        if (rest.on() && !moving && !damagesRows()) {
            return CheckSettings.ON_DEMAND;
        }
        return new CheckSettings(200 * MS, 1000 * MS, 1500 * MS, 1000, MS);
    }

    long operationTimeoutMs() {
        return operationTimeoutMs;
    }

    long requestTimeoutMs() {
        return 500;
    }

    long lockTtlMs() {
        return 1500;
    }

    /** The remaining time in which no session begins a transaction. */
    long idleNs() {
        return Math.max(0, idleUntilNs - time.nowNs());
    }

    SimNode newProcess(RandomSource life) {
        double rate = 1 + maxDrift * (life.nextInt(2001) - 1000) / 1000.0;
        return new SimNode(time, life.nextInt(1_000_000_000) * 1000L, rate, life.nextInt(200) - 100);
    }

    // ---- starts and crashes ----------------------------------------------------------------------------------------

    void restart(SimServer server, long afterNs) {
        time.schedule(afterNs, () -> {
            if (!server.up()) {
                server.start(failPoints);
                for (SimClient client : clients) {
                    if (client.host() == server && server.up()) {
                        startClient(client);
                    }
                }
            }
        });
    }

    void embeddedDied(SimServer server) {
        for (SimClient client : clients) {
            if (client.host() == server && client.client() != null) {
                faults.add("client died");
            }
        }
    }

    void clientDied(SimClient client) {
        faults.add("client died");
        client.node().crash();
        time.schedule(100 * MS, () -> startClient(client));
    }

    private void startClient(SimClient client) {
        client.start(failPoints);
        if (working) {
            client.work();
        }
    }

    // ---- the phases of a run----------------------------------------------------------------------------------------

    SimulationReport run() {
        form(lateInitialMember(random.fork("late founder")));
        long electionsToForm = invariants.elections();
        work();
        new FinalChecks(this, tables).run();
        servers.forEach(SimServer::countEvents);
        return new SimulationReport(
                settings.seed(),
                hash.value(),
                hash.events(),
                !kinds.isEmpty(),
                time.nowNs() / 1e9,
                history.acknowledgedCount(),
                SimClient.commitsByProtocol(clients),
                history.refusedCount(),
                history.ops().size() - history.acknowledgedCount() - history.refusedCount(),
                history.auditCount(),
                invariants.replicasCompared(),
                (long) invariants.records().newest().size(),
                invariants.elections() - electionsToForm,
                faults.count("node crashed"),
                faults.all());
    }

    /** Runs only the first phase, for scripted scenarios. */
    void form() {
        form(null);
    }

    /** @param late an initial member that starts later, or null */
    void form(SimServer late) {
        servers.stream()
                .filter(server -> server != late && addresses.contains(server.address()))
                .forEach(server -> server.start(failPoints));
        clients.stream()
                .filter(client -> late == null || client.host() != late)
                .forEach(client -> client.start(failPoints));
        SimClient first = clients.get(0);
        awaitTrue(
                "the first Region is led",
                FORM_LIMIT_MS,
                () -> servers.stream()
                        .anyMatch(server -> server.peers().stream()
                                .anyMatch(peer -> peer.groupId() != PlacementGroup.GROUP_ID && peer.serves())));
        await("the cluster forms", FORM_LIMIT_MS, first.session().load());
        RandomSource splits = random.fork("first splits");
        for (int branch = 1; branch < WorkloadKeys.BRANCHES; branch++) {
            if (branch == WorkloadKeys.BRANCHES / 2 || splits.nextInt(2) == 0) {
                await(
                        "Region split at branch " + branch,
                        FORM_LIMIT_MS,
                        first.client().split(WorkloadKeys.bytes(WorkloadKeys.branch(branch))));
            }
        }
    }

    /**
     * In some runs, one initial member starts after the others have formed the cluster. Its peer of the Placement
     * Driver may have been replaced by then. Returns null in other runs.
     */
    private SimServer lateInitialMember(RandomSource draws) {
        if (addresses.size() < 3 || draws.nextInt(4) != 0) {
            return null;
        }
        SimServer late = servers.get(draws.nextInt(addresses.size()));
        restart(late, (500 + draws.nextInt(3500)) * MS);
        return late;
    }

    private void work() {
        working = true;
        if (kinds.isEmpty() && !moving) {
            lockJudge.faultsHaveEnded();
        }
        clients.forEach(SimClient::work);
        new FaultDriver(this, random.fork("faults"), kinds).start();
        comparePeriodically();
        RandomSource splits = random.fork("later splits");
        whileWorking(time::schedule, () -> 300 + splits.nextInt(2500), () -> splitAnywhere(splits));
        if (rest.on()) {
            scheduleIdlePhases(random.fork("lulls"));
        }
        PlacementDirective director = directed ? new PlacementDirective(this, random.fork("director")) : null;
        if (directed) {
            director.start();
        }
        if (moving) {
            new RandomPeerMoves(this, random.fork("movers"), director).start();
        }
        if (moving && directed) {
            new RandomMemberChanges(this, director, random.fork("placement movers")).start();
        }
        if (joins) {
            restart(servers.get(nodes - 1), random.fork("when to join").nextInt((int) settings.workMs() / 2) * MS);
        }
        new RandomMerges(this, random.fork("mergers"), director).start();
        if (retentionMs < FOREVER_MS && random.fork("tables").nextInt(2) == 0) {
            tables = new DroppedTables(this, random.fork("dropped tables"));
            tables.start();
        }

        // Its reads would keep each Region awake, and would settle races that the other checks need.
        if (random.fork("changes").nextInt(3) == 0 || failPoints.hit("changes-followed")) {
            new ChangeFollower(this, random.fork("follower")).start();
        }
        if (failPoints.hit("each-commit-is-bulk") || failPoints.hit("each-commit-has-parts")) {
            new RacingLoads(this, random.fork("racing loads")).start();
        }
        new LateStatusChecks(this, random.fork("late questions")).start();
        runUntil(time.nowNs() + settings.workMs() * MS, () -> false);
    }

    /** Periods without new transactions, in which groups hibernate while other faults continue. */
    private void scheduleIdlePhases(RandomSource draws) {
        time.schedule((1000 + draws.nextInt(3000)) * MS, () -> {
            idleUntilNs = time.nowNs() + (500 + draws.nextInt(2500)) * MS;
            if (working) {
                scheduleIdlePhases(draws);
            }
        });
    }

    private void comparePeriodically() {
        time.schedule(COMPARE_EVERY_MS * MS, () -> {
            servers.forEach(SimServer::compare);
            lockJudge.look();
            if (!calm) {
                comparePeriodically();
            }
        });
    }

    /** Runs a step after each pause, until the work ends. */
    void whileWorking(BiConsumer<Long, Runnable> timer, LongSupplier pauseMs, Runnable step) {
        timer.accept(pauseMs.getAsLong() * MS, () -> {
            if (working) {
                step.run();
                whileWorking(timer, pauseMs, step);
            }
        });
    }

    private void splitAnywhere(RandomSource draws) {
        SimClient client = draws.pick(clients);
        String at = switch (draws.nextInt(3)) {
            case 0 -> WorkloadKeys.branch(draws.nextInt(WorkloadKeys.BRANCHES));
            case 1 -> WorkloadKeys.account(draws.nextInt(WorkloadKeys.BRANCHES), draws.nextInt(WorkloadKeys.ACCOUNTS));
            default -> WorkloadKeys.counter(draws.nextInt(WorkloadKeys.BRANCHES), 0);
        };
        if (client.up()) {
            client.node().run(() -> client.client().split(WorkloadKeys.bytes(at)));
            clients.forEach(each -> each.hurry(400_000));
        }
    }

    /**
     * Reads the rows of an acknowledged transaction at each replica that serves the newest versions. This also keeps
     * the replicas under leases.
     */
    private void readAtReplicas(SimHistory.Op op) {
        for (SimServer server : servers) {
            for (int branch : op.branches) {
                server.readNewest(WorkloadKeys.history(branch, op.uid), found -> {
                    if (!found) {
                        history.violated("node " + server.id() + " does not show " + op
                                + " to a read without a timestamp, which began after it was acknowledged");
                    }
                });
            }
        }
    }

    // ---- virtual time ----------------------------------------------------------------------------------------------

    boolean isWorking() {
        return working;
    }

    /** No transaction, fault or change of Regions starts after this. */
    void endWork() {
        working = false;
        clients.forEach(SimClient::stop);
    }

    /** Ends the periodic comparison of the replicas. */
    void endComparisons() {
        calm = true;
    }

    private void checkVersion(String from, Envelope message) {
        if (clusterVersion == ClusterVersion.HIGHEST || versionViolation != null) {
            return;
        }
        for (SimServer server : servers) {
            clusterVersion = Math.max(
                    clusterVersion, server.store() == null ? 0 : server.store().clusterVersion());
        }
        String field = FieldVersions.newerThan(clusterVersion, message);
        if (field != null) {
            versionViolation = from + " has sent " + field + " at cluster version " + clusterVersion;
        }
    }

    void checkViolation() {
        if (versionViolation != null) {
            throw new SimulationFailure(versionViolation);
        }
        if (history.violation() != null) {
            throw new SimulationFailure(history.violation());
        }
    }

    /** Runs until the time limit or until the condition holds. Returns whether it holds. */
    boolean runUntil(long limitNs, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            if (time.nextNs() > limitNs) {
                time.advanceTo(limitNs);
                return false;
            }
            time.step();
            checkViolation();
        }
        return true;
    }

    void awaitTrue(String what, long limitMs, BooleanSupplier condition) {
        if (!runUntil(time.nowNs() + limitMs * MS, condition)) {
            throw new SimulationFailure("no progress within " + limitMs / 1000 + " s: expected that " + what + state());
        }
    }

    /** Runs until the future is complete. */
    void await(String what, long limitMs, CompletableFuture<?> future) {
        awaitTrue(what, limitMs, future::isDone);
        try {
            future.join();
        } catch (CompletionException e) {
            throw new SimulationFailure("no progress: " + what + ": " + e.getCause() + state(), e);
        }
    }

    /** The state of all clients and peers, for the message of a failure. */
    String state() {
        StringBuilder text = new StringBuilder();
        for (SimClient client : clients) {
            if (client.busy()) {
                text.append("\n  ")
                        .append(client.name())
                        .append(" is busy with ")
                        .append(client.doing());
            }
        }
        for (SimServer server : servers) {
            text.append("\n  ").append(server.address()).append(server.up() ? " up" : " down");
            if (server.up()) {
                server.peers().forEach(peer -> text.append("\n    ").append(describe(peer)));
                for (Region out : server.store() == null
                        ? List.<Region>of()
                        : server.store().corruptRegions()) {
                    text.append("\n    group ").append(out.getId()).append(" is quarantined");
                    text.append(
                            out.hasMerging()
                                    ? ", merging into "
                                            + out.getMerging().getTarget().getId()
                                    : "");
                }
            }
        }
        return text.toString();
    }

    private static String describe(PeerView peer) {
        String members = peer.region() == null
                ? ""
                : ", members of " + peer.region().getEpoch().getConfVersion() + ":"
                        + peer.region().getPeersList().stream()
                                .map(each -> " " + each.getId() + " " + each.getRole())
                                .collect(Collectors.joining());
        return "group " + peer.groupId() + " peer " + peer.peerId() + (peer.leads() ? " leads" : " follows")
                + (peer.serves() ? ", serves" : "") + ", term " + peer.term() + ", applied " + peer.appliedIndex()
                + ", commit " + peer.commitIndex() + ", last " + peer.lastIndex() + members;
    }

    Map<String, Long> faultCounts() {
        return faults.all();
    }
}
