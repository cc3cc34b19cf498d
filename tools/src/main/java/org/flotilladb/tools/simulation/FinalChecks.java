package org.flotilladb.tools.simulation;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.DeadlockOracle;
import org.flotilladb.tools.simulation.workload.QueueOracle;
import org.flotilladb.tools.simulation.workload.SimHistory;
import org.flotilladb.tools.simulation.workload.SimSession;

/**
 * The last phase of a run: repairs all faults, waits until the cluster has recovered, and checks that it makes progress and
 * that all replicas and snapshots are correct.
 */
final class FinalChecks {
    private static final long MS = 1_000_000L;
    private static final long CALM_LIMIT_MS = 60_000;
    private static final long LOCK_WITHOUT_FAULTS_MS = 2000;

    private final SimWorld world;
    private final SimTime time;
    private final SimHistory history;
    private final DeadlockOracle lockJudge;
    private final List<SimServer> servers;
    private final List<SimClient> clients;
    private final DroppedTables tables;

    /** @param tables the dropped tables, or null if the run has none */
    FinalChecks(SimWorld world, DroppedTables tables) {
        this.world = world;
        this.time = world.time();
        this.history = world.history();
        this.lockJudge = world.lockJudge();
        this.servers = world.servers();
        this.clients = world.clients();
        this.tables = tables;
    }

    void run() {
        world.network().heal();
        for (SimServer server : servers) {
            server.full(false, false);
            server.logs().failAtWrite(-1);
            server.logs().crashAtWrite(-1, null);
            server.data().crashAtWrite(-1, null);
            server.data().crashAtIngest(-1, null);
            server.repairRows();
            if (server.up()) {
                server.node().dieAfterSends(Long.MAX_VALUE);
            } else {
                world.restart(server, 0);
            }
        }
        clients.forEach(client -> {
            if (client.up()) {
                client.node().dieAfterSends(Long.MAX_VALUE);
            }
        });
        world.endWork();
        world.awaitTrue(
                "all transactions end", CALM_LIMIT_MS, () -> clients.stream().noneMatch(SimClient::busy));
        world.awaitTrue(
                "all nodes are up",
                CALM_LIMIT_MS,
                () -> servers.stream().allMatch(server -> server.up() && server.hasStore())
                        && clients.stream().allMatch(SimClient::up));
        world.awaitTrue(
                "all damaged replicas are gone",
                CALM_LIMIT_MS,
                () -> servers.stream()
                        .allMatch(server -> server.store().corruptRegions().isEmpty()));
        for (int branch = 0; branch < WorkloadKeys.BRANCHES; branch++) {
            probe(branch);
        }
        lockWithoutFaults();
        emptyQueue();
        resolveLocks();
        world.awaitTrue(
                "no ended transaction waits for a lock",
                CALM_LIMIT_MS,
                () -> servers.stream()
                        .allMatch(server -> server.store().counters().get(StoreCounter.WAITING) == 0));
        if (tables != null) {
            awaitDropped();
        }
        world.awaitTrue("all replicas are caught up", CALM_LIMIT_MS, this::isCaughtUp);
        for (SimClient client : clients) {
            world.await("the last snapshot", CALM_LIMIT_MS, client.session().audit(client.host() != null));
        }
        world.endComparisons();

        servers.forEach(SimServer::compare);

        TreeMap<Long, Long> commitTs = commitTimestamps();
        history.checkAudits(commitTs);
        history.checkTimestamps(commitTs);
        history.checkFences(commitTs);
        world.mutexJudge().check(writtenKeys());
        world.queueJudge().check(writtenKeys());
        world.checkViolation();
    }

    /** Without faults, no deadlock cycle may exist for long. */
    private void lockWithoutFaults() {
        lockJudge.faultsHaveEnded();
        clients.forEach(SimClient::lock);
        world.runUntil(time.nowNs() + LOCK_WITHOUT_FAULTS_MS * MS, () -> false);
        clients.forEach(SimClient::stop);
        world.awaitTrue(
                "all transactions with locks end",
                CALM_LIMIT_MS,
                () -> clients.stream().noneMatch(SimClient::busy));
        for (String row : lockJudge.rows()) {
            lockJudge.isRead(row, read(row));
        }
    }

    /** The jobs of failed workers become free without any other request. */
    private void emptyQueue() {
        long limit = time.nowNs() + CALM_LIMIT_MS * MS;
        while (!world.queueJudge().isEmpty(writtenKeys())) {
            if (time.nowNs() > limit) {
                throw new SimulationFailure("no worker gets the last jobs of the queue" + world.state());
            }
            for (boolean hasJobs = true; hasJobs && time.nowNs() < limit; ) {
                CompletableFuture<Boolean> worked =
                        clients.get(0).queueSession().work().exceptionally(failure -> false);
                world.await("a worker has its jobs", CALM_LIMIT_MS, worked);
                hasJobs = worked.join();
            }
            for (String row : QueueOracle.hiddenDoneRows(lockedKeys().keySet())) {
                read(row);
            }
            world.runUntil(time.nowNs() + 500 * MS, () -> false);
        }
    }

    /** Rolls back the transaction, because an open one would hold back the safe point. */
    private byte[] read(String row) {
        Transaction reader = clients.get(0).client().begin(false);
        CompletableFuture<byte[]> value = reader.get(WorkloadKeys.bytes(row));
        world.await("row " + row + " is read", CALM_LIMIT_MS, value);
        reader.rollback();
        return value.join();
    }

    /** Requires a successful transfer in each branch. */
    private void probe(int branch) {
        long limit = time.nowNs() + CALM_LIMIT_MS * MS;
        SimClient client = clients.get(branch % clients.size());
        while (true) {
            CompletableFuture<Boolean> done = client.session().probe(branch);
            world.await("a transfer after all repairs", CALM_LIMIT_MS, done);
            if (done.join()) {
                return;
            }
            if (time.nowNs() > limit) {
                throw new SimulationFailure("no transfer from branch " + branch + " succeeds within "
                        + CALM_LIMIT_MS / 1000 + " s after all repairs: "
                        + history.ops().get(history.ops().size() - 1) + world.state());
            }
        }
    }

    /** Reads all locked keys, which resolves orphaned locks, until no lock is left. */
    private void resolveLocks() {
        long limit = time.nowNs() + CALM_LIMIT_MS * MS;
        SimSession session = clients.get(0).session();
        while (true) {
            world.runUntil(time.nowNs() + 500 * MS, () -> false);
            TreeMap<String, byte[]> locked = lockedKeys();
            if (locked.isEmpty()) {
                return;
            }
            if (time.nowNs() > limit) {
                throw new SimulationFailure("orphaned locks cannot be resolved: " + locked.keySet() + world.state());
            }
            for (byte[] key : locked.values()) {
                world.await("a lock is resolved", CALM_LIMIT_MS, session.touch(key));
            }
        }
    }

    private TreeMap<String, byte[]> lockedKeys() {
        TreeMap<String, byte[]> locked = new TreeMap<>();
        forEachEntry(KvStore.Family.LOCK, cursor -> {
            byte[] key = MvccKeys.userKey(cursor.key());
            locked.put(WorkloadKeys.text(key), key);
        });
        return locked;
    }

    /** Requests timestamps, because the safe point moves only while transactions need them. */
    private void awaitDropped() {
        long limit = time.nowNs() + CALM_LIMIT_MS * MS;
        // A search after each step would take a third of the whole run.
        for (String left = tables.left(); left != null; left = tables.left()) {
            if (time.nowNs() > limit) {
                throw new SimulationFailure(left + " still exists " + CALM_LIMIT_MS / 1000
                        + " s after the drop and all repairs" + world.state());
            }
            world.runUntil(time.nowNs() + 500 * MS, () -> false);
            read("b");
        }
    }

    /** Whether all members of each Region exist and have applied the same entries, and there are no other peers. */
    private boolean isCaughtUp() {
        TreeMap<Long, Long> applied = new TreeMap<>();
        long present = 0;
        for (SimServer server : servers) {
            for (PeerView peer : server.peers()) {
                Region region = world.invariants().records().newest(peer.groupId());
                if (region != null) {
                    present++;
                    boolean member = region.getPeersList().stream()
                            .anyMatch(each -> each.getId() == peer.peerId()
                                    && each.getStoreId() == server.storeId()
                                    && each.getRole().getNumber() <= PeerRole.LEARNER_VALUE);
                    if (!member || peer.region() == null || !peer.region().equals(region)) {
                        return false;
                    }
                } else if (peer.groupId() != PlacementGroup.GROUP_ID) {
                    return false;
                }
                Long other = applied.putIfAbsent(peer.groupId(), peer.appliedIndex());
                if (other != null && other != peer.appliedIndex()) {
                    return false;
                }
            }
        }
        return world.placementRecords().isCaughtUp(servers)
                && present
                        == world.invariants().records().newest().stream()
                                .mapToLong(Region::getPeersCount)
                                .sum();
    }

    private TreeSet<String> writtenKeys() {
        TreeSet<String> keys = new TreeSet<>();
        forEachEntry(KvStore.Family.WRITE, cursor -> {
            // To resolve the lock of a dead client, these checks lock its key themselves.
            if (!WriteRecord.isLock(cursor.value())) {
                keys.add(WorkloadKeys.text(MvccKeys.userKey(cursor.key())));
            }
        });
        return keys;
    }

    /** The commit timestamp of each transaction, from the oldest version of its history row. */
    private TreeMap<Long, Long> commitTimestamps() {
        TreeMap<Long, Long> result = new TreeMap<>();
        forEachEntry(KvStore.Family.WRITE, cursor -> {
            String key = WorkloadKeys.text(MvccKeys.userKey(cursor.key()));
            boolean put = !WriteRecord.isDelete(cursor.value()) && !WriteRecord.isLock(cursor.value());
            if (put && WorkloadKeys.kind(key) == 'h') {
                result.merge(Long.parseLong(key.substring(5)), MvccKeys.commitTs(cursor.key()), Math::min);
            }
        });
        return result;
    }

    private void forEachEntry(KvStore.Family family, Consumer<KvCursor> visitor) {
        servers.forEach(server -> server.data().written().forEach(family, new byte[0], null, visitor));
    }
}
