package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.workload.LockSession;
import org.flotilladb.tools.simulation.workload.MutexSession;
import org.flotilladb.tools.simulation.workload.QueueSession;
import org.flotilladb.tools.simulation.workload.SimSession;

/**
 * A simulated client process with a few sessions. It continues after crashes with a new incarnation. It runs alone or
 * inside a node, and then reads the replicas of this node.
 */
final class SimClient {
    private static final int SESSIONS = 3;
    private static final int LOCK_SESSIONS = 2;

    private final SimWorld world;
    private final String name;
    private final SimServer host;
    private final RandomSource random;
    private final List<SimSession> sessions = new ArrayList<>();
    private final List<LockSession> lockSessions = new ArrayList<>();
    private MutexSession mutexSession;
    private QueueSession queueSession;
    private SimNode node;
    private TransactionClient client;
    private final List<TransactionClient> incarnations = new ArrayList<>();

    /** @param host the node that embeds the client, or null */
    SimClient(SimWorld world, String name, SimServer host, RandomSource random) {
        this.world = world;
        this.name = name;
        this.host = host;
        this.random = random;
    }

    String name() {
        return name;
    }

    SimServer host() {
        return host;
    }

    SimNode node() {
        return node;
    }

    TransactionClient client() {
        return client;
    }

    boolean up() {
        return node != null && !node.dead();
    }

    /** Starts an incarnation. Its sessions start with {@link #work}. */
    void start(FailPoints failPoints) {
        RandomSource life = random.fork("life " + (incarnations.size() + 1));
        String address = host == null ? name : host.address();
        node = host == null ? world.newProcess(life) : host.node();
        if (host == null) {
            node.onPowerLoss(() -> world.clientDied(this));
        }

        client = new TransactionClient(
                new ClientSettings(
                                world.addresses(),
                                world.operationTimeoutMs(),
                                world.requestTimeoutMs(),
                                world.lockTtlMs())
                        // Both protocols run in one cluster, and meet the locks of each other.
                        .withAsyncCommit(life.fork("commit protocol").nextInt(3) > 0),
                new ClientEnvironment(
                        node,
                        node,
                        life.fork("client"),
                        world.network().transport(address, node),
                        host == null ? null : host.store(),
                        failPoints));
        incarnations.add(client);
        sessions.clear();
        lockSessions.clear();
        mutexSession = new MutexSession(
                client,
                node,
                life.fork("mutex session"),
                world.mutexJudge(),
                name,
                world.clients().stream().map(SimClient::name).toList());
        queueSession = new QueueSession(client, node, life.fork("queue session"), world.queueJudge());
        for (int i = 0; i < LOCK_SESSIONS; i++) {
            lockSessions.add(new LockSession(client, node, life.fork("lock session " + i), world.lockJudge()));
        }
        for (int i = 0; i < SESSIONS; i++) {
            RandomSource own = life.fork("session " + i);
            SimSession session = new SimSession(client, node, own, world.history(), world::idleNs);
            if (world.externalWork() != null) {
                session.addWork(world.externalWork().ofSession(client, own.fork("guest")));
            }
            sessions.add(session);
        }
    }

    void work() {
        sessions.forEach(SimSession::start);
        if (mutexSession != null) {
            mutexSession.start();
            queueSession.start();
        }
        lock();
    }

    /** Starts only the sessions that lock rows. */
    void lock() {
        lockSessions.forEach(LockSession::start);
    }

    /** Idle sessions start their next transactions within this time. */
    void hurry(int withinNs) {
        if (up()) {
            sessions.forEach(session -> session.hurry(withinNs));
        }
    }

    void stop() {
        sessions.forEach(SimSession::stop);
        lockSessions.forEach(LockSession::stop);
        if (mutexSession != null) {
            mutexSession.stop();
            queueSession.stop();
        }
    }

    boolean busy() {
        return sessions.stream().anyMatch(SimSession::busy)
                || lockSessions.stream().anyMatch(LockSession::busy)
                || (mutexSession != null && (mutexSession.busy() || queueSession.busy()));
    }

    /** The present activities of the busy sessions. */
    List<String> doing() {
        return sessions.stream().filter(SimSession::busy).map(SimSession::doing).toList();
    }

    QueueSession queueSession() {
        return queueSession;
    }

    SimSession session() {
        return sessions.get(0);
    }

    static SimulationReport.Protocols commitsByProtocol(List<SimClient> clients) {
        List<TransactionClient> all =
                clients.stream().flatMap(each -> each.incarnations.stream()).toList();
        return new SimulationReport.Protocols(
                all.stream().mapToLong(TransactionClient::onePhaseCommits).sum(),
                all.stream().mapToLong(TransactionClient::twoPhaseCommits).sum(),
                all.stream().mapToLong(TransactionClient::asyncCommits).sum());
    }
}
