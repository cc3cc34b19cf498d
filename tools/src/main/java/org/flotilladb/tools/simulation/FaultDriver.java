package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * Causes faults. The seed determines their kind, target, time and duration. {@link SimWorld} starts it; each fault is an event in the
 * virtual time of the simulation's only thread.
 */
final class FaultDriver {
    private static final long MS = 1_000_000L;
    private static final long MISREAD_MS = 4000;
    private static final long HOUR_MS = 3_600_000L;

    private final SimWorld world;
    private final RandomSource random;
    private final List<FaultKind> kinds;
    private SimServer voter;
    private long duelUntilNs;

    FaultDriver(SimWorld world, RandomSource random, TreeSet<FaultKind> kinds) {
        this.world = world;
        this.random = random;
        this.kinds = new ArrayList<>(kinds);
    }

    /**
     * Draws the kinds of faults for a run. A quarter of all seeds have none, the others about half of the kinds and
     * always crashes.
     */
    static TreeSet<FaultKind> draw(RandomSource random) {
        TreeSet<FaultKind> drawn = new TreeSet<>();
        if (random.nextInt(4) == 0) {
            return drawn;
        }
        for (FaultKind kind : FaultKind.values()) {
            int ofTen = kind == FaultKind.CRASH ? 10 : 5;
            if (random.nextInt(10) < ofTen) {
                drawn.add(kind);
            }
        }
        return drawn;
    }

    void start() {
        boolean loss = kinds.contains(FaultKind.LOSS);
        boolean repetition = kinds.contains(FaultKind.REPETITION);
        boolean delay = kinds.contains(FaultKind.DELAY);
        world.network()
                .faults(
                        loss ? 1 + random.nextInt(30) : 0,
                        repetition ? 1 + random.nextInt(30) : 0,
                        delay ? 1 + random.nextInt(30) : 0);
        world.network().damage(kinds.contains(FaultKind.SNAPSHOT_DAMAGE) ? 50 + random.nextInt(200) : 0);
        kinds.removeAll(List.of(FaultKind.LOSS, FaultKind.REPETITION, FaultKind.DELAY, FaultKind.SNAPSHOT_DAMAGE));
        if (!kinds.isEmpty()) {
            later(300 + random.nextInt(1000), this::next);
        }
    }

    private void later(long ms, Runnable what) {
        world.time().schedule(ms * MS, () -> {
            if (world.isWorking()) {
                what.run();
            }
        });
    }

    private void next() {
        make(random.pick(kinds));
        later(200 + random.nextInt(1800), this::next);
    }

    private SimServer server() {
        return random.pick(world.servers());
    }

    private SimClient client() {
        return random.pick(world.clients());
    }

    private void count(String what) {
        world.faults().add(what);
    }

    private void make(FaultKind kind) {
        switch (kind) {
            case PARTITION -> cutOff(server(), random.nextInt(2) == 0, random.nextInt(3));
            case LEADER_CUT_OFF -> {
                SimServer leader = leaderOf(random.nextInt(4) == 0 ? 1 : -1);
                if (leader != null) {
                    count("leader cut off");
                    cutOff(leader, false, 0);
                }
            }
            case PLACEMENT_CUT_OFF -> {
                SimServer leader = leaderOf(0);
                if (leader != null) {
                    count("placement cut off");
                    cutOff(leader, random.nextInt(2) == 0, 0);
                }
            }
            case CLIENT_CUT_OFF -> {
                String name = client().name();
                count("client cut off");
                for (SimServer server : world.servers()) {
                    if (random.nextInt(2) == 0) {
                        cutForAWhile(name, server.address());
                    }
                    if (random.nextInt(2) == 0) {
                        cutForAWhile(server.address(), name);
                    }
                }
            }
            case CRASH -> crash(server());
            case CRASH_ALL -> {
                count("all nodes crashed");
                for (SimServer server : world.servers()) {
                    if (server.up()) {
                        server.crash();
                        server.restartLater(random.nextInt(800) * MS);
                    }
                }
            }
            case DUEL -> duel();
            case PAUSE -> {
                SimNode node = random.nextInt(4) == 0 ? client().node() : server().node();
                if (node != null && !node.dead()) {
                    count("pause");
                    node.pause((50 + random.nextInt(3000)) * MS);
                }
            }
            case REPEATED_PAUSES -> {
                count("repeated pauses");
                SimServer server = server();
                long pauseMs = 100 + random.nextInt(500);
                for (int i = 3 + random.nextInt(4); i > 0; i--) {
                    later(i * pauseMs * 5 / 2, () -> {
                        if (server.node() != null) {
                            server.node().pause(pauseMs * MS);
                        }
                    });
                }
            }
            case SLOW_DISK -> {
                count("slow disk");
                SimServer server = server();
                server.slowSyncs((30 + random.nextInt(270)) * MS);
                world.time().schedule((1000 + random.nextInt(4000)) * MS, () -> server.slowSyncs(0));
            }
            case SUSPEND -> {
                SimServer leader = random.nextInt(4) == 0 ? null : leaderOf(random.nextInt(4) == 0 ? 0 : -1);
                SimNode node =
                        leader != null ? leader.node() : random.nextInt(4) == 0 ? client().node() : server().node();
                if (node != null && !node.dead()) {
                    count("suspension");
                    node.suspend((50 + random.nextInt(3000)) * MS);
                }
            }
            case WALL_CLOCK -> {
                SimServer server = server();
                // The clock of a suspended machine is not changed: setting it back would hide the suspension.
                if (server.up() && !server.node().suspended()) {
                    count("wall clock jumped");
                    long by = random.nextInt(3) == 0 ? HOUR_MS : 5000;
                    server.node().jumpWallMs(random.nextInt((int) (2 * by)) - by);
                }
            }
            case DISK_FAILURE -> {
                SimServer server = server();
                if (server.up()) {
                    server.logs().failAtWrite(random.nextInt(20));
                }
            }
            case DISK_FULL -> {
                SimServer server = server();
                count("disk full");
                int forMs = 100 + random.nextInt(1500);
                server.full(true, forMs % 2 == 0);
                world.time().schedule(forMs * MS, () -> server.full(false, false));
            }
            case CLIENT_DEATH -> {
                SimClient client = client();
                if (client.up() && client.host() == null) {
                    client.node().dieAfterSends(random.nextInt(40));
                }
            }
            case SNAPSHOT_CRASH -> {
                SimServer server = server();
                if (server.up()) {
                    server.data().crashAtIngest(random.nextInt(5), server.node());
                }
            }
            case BIT_ROT -> rot();
            case LOSS, REPETITION, DELAY, SNAPSHOT_DAMAGE -> throw new IllegalStateException(kind + " is not an event");
        }
    }

    /** Damages rows of one replica, or lets all nodes misread them for a while. */
    private void rot() {
        SimServer server = server();
        if (!world.moving() || !server.up()) {
            return;
        }
        List<PeerView> intact = new ArrayList<>(server.peers());
        intact.removeIf(peer -> peer.region() == null || !othersAreIntact(server, peer.region()));
        if (intact.isEmpty()) {
            return;
        }
        Region region = random.pick(intact).region();
        Family family = random.nextInt(3) == 0 ? Family.ROLLBACK : Family.WRITE;
        List<byte[]> rows = new ArrayList<>();
        byte[] lower = MvccKeys.lowerBound(region.getStart().toByteArray());
        byte[] upper = MvccKeys.upperBound(region.getEnd().toByteArray());
        server.data().written().forEach(family, lower, upper, cursor -> rows.add(cursor.key()));
        if (!rows.isEmpty()) {
            count("rows damaged");
            int first = random.nextInt(rows.size());
            boolean isCommon = first % 3 == 0;
            for (SimServer each : isCommon ? world.servers() : List.of(server)) {
                rows.subList(first, Math.min(rows.size(), first + 3)).stream()
                        .filter(row -> each.data().written().get(family, row) != null)
                        .forEach(row -> each.data().damaged().add(family, row));
            }
            if (isCommon) {
                count("rows misread by all nodes");
                world.damage().isCommon(true);
                world.time().schedule(MISREAD_MS * MS, this::endMisreading);
            }
        }
    }

    /** An administrator removes the cause, and restarts the nodes that have met it. */
    private void endMisreading() {
        world.servers().forEach(SimServer::repairRows);
        for (SimServer server : world.servers()) {
            if (server.up() && server.store() != null && server.store().hasDamage()) {
                server.crash();
                world.restart(server, 0);
            }
        }
        world.damage().isCommon(false);
    }

    /**
     * Whether enough other replicas are intact: at present, after the running changes, and after merges of the Region.
     */
    private boolean othersAreIntact(SimServer server, Region region) {
        long voters = region.getPeersList().stream()
                .filter(peer -> peer.getRole() == PeerRole.VOTER)
                .count();
        return voters >= 3
                && !world.damage().isCommon()
                && region.equals(world.invariants().records().newest(region.getId()))
                && world.servers().stream()
                        .noneMatch(other -> other.hasQuarantined()
                                || (other != server && other.data().damaged().within(new byte[0], null)));
    }

    private void duel() {
        if (duelUntilNs > world.time().nowNs()) {
            return;
        }
        long forMs = 4000;
        count("duel");
        duelUntilNs = world.time().nowNs() + forMs * MS;
        voter = server();
        List<SimServer> rivals = new ArrayList<>(world.servers());
        rivals.remove(voter);
        cutForAWhile(rivals.get(0).address(), rivals.get(1).address(), forMs);
        cutForAWhile(rivals.get(1).address(), rivals.get(0).address(), forMs);
        world.invariants().watch((node, group) -> {
            SimServer winner = world.servers().get(node - 1);
            if (!world.isWorking()
                    || winner == voter
                    || world.time().nowNs() >= duelUntilNs
                    || random.nextInt(3) == 0) {
                return;
            }
            long awayMs = 500 + random.nextInt(1500);
            cutForAWhile(winner.address(), voter.address(), awayMs);
            cutForAWhile(voter.address(), winner.address(), awayMs);
            later(0, () -> {
                if (voter.up()) {
                    voter.crash();
                    voter.restartLater(random.nextInt(100) * MS);
                }
            });
        });
    }

    private void crash(SimServer server) {
        if (!server.up()) {
            return;
        }
        switch (random.nextInt(5)) {
            case 0 -> server.logs().crashAtWrite(random.nextInt(30), server.node());
            case 1 -> server.data().crashAtWrite(random.nextInt(30), server.node());
            case 2 -> server.node().dieAfterSends(random.nextInt(60));
            default -> {
                SimServer target = random.nextInt(2) == 0 ? leaderOf(-1) : server;
                if (target != null && target.up()) {
                    target.crash();
                    target.restartLater(random.nextInt(3000) * MS);
                }
            }
        }
    }

    /** The node with the leader of a group, or of any Region if {@code group} is -1. */
    private SimServer leaderOf(long group) {
        SimReplica leader = SimReplica.first(
                world,
                peer -> peer.leads()
                        && (group < 0 ? peer.region() != null && random.nextInt(2) == 0 : peer.groupId() == group));
        return leader == null ? null : leader.server();
    }

    /** @param way 0: both directions, 1: only messages to the server, 2: only messages from the server */
    private void cutOff(SimServer server, boolean fromClientsToo, int way) {
        count(way == 0 ? "cut off" : "cut off one way");
        List<String> others = new ArrayList<>();
        for (SimServer other : world.servers()) {
            if (other != server) {
                others.add(other.address());
            }
        }
        if (fromClientsToo) {
            world.clients().forEach(client -> {
                if (client.host() == null) {
                    others.add(client.name());
                }
            });
        }
        long forMs = 100 + random.nextInt(4000);
        for (String other : others) {
            if (way != 1) {
                cutForAWhile(server.address(), other, forMs);
            }
            if (way != 2) {
                cutForAWhile(other, server.address(), forMs);
            }
        }
    }

    private void cutForAWhile(String from, String to) {
        cutForAWhile(from, to, 100 + random.nextInt(3000));
    }

    private void cutForAWhile(String from, String to, long forMs) {
        world.network().cutFor(forMs * MS, from, to);
    }
}
