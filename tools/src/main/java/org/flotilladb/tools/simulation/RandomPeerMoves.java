package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Requests membership changes at random, as the operators of the Placement Driver do: learners are added, promoted and
 * demoted, and peers are removed, one or several at a time. Leaders are transferred, too. Some requests are repeated
 * later: a Region must reject a decision that was made for an older epoch.
 */
final class RandomPeerMoves {
    private static final long MS = 1_000_000L;
    private static final int MAX_OLD_REQUESTS = 20;

    private final SimWorld world;
    private final RandomSource random;
    private final SimNode node;
    private final MessageTransport transport;
    private final List<RegionRequest> old = new ArrayList<>();
    private final PlacementDirective director;
    /**
     * Used if the Placement Driver allocates no IDs. It is above all IDs that splits use, so that the IDs increase on
     * every Store.
     */
    private long nextPeerId = 1_000_000;

    private boolean stopped;

    /** A request and the node that receives it. */
    private record Plan(SimServer to, RegionRequest request) {}

    /** @param director allocates the IDs of peers; null if no other component creates peers */
    RandomPeerMoves(SimWorld world, RandomSource random, PlacementDirective director) {
        this.world = world;
        this.director = director;
        this.random = random;
        this.node = world.newProcess("mover", random.fork("life"));
        this.transport = world.network().transport("mover", node);
    }

    void start() {
        later();
    }

    /** After this, only quarantined peers are removed. */
    void stop() {
        stopped = true;
    }

    private void later() {
        node.schedule((50 + random.nextInt(700)) * MS, () -> {
            move();
            later();
        });
    }

    private void move() {
        Plan plan = stopped || random.nextInt(3) == 0 ? replacement() : null;
        if (plan == null && !stopped) {
            plan = random.nextInt(10) == 0 ? again() : plan();
        }
        if (plan != null) {
            ask(plan);
        }
    }

    private void ask(Plan plan) {
        if (adds(plan.request) && director != null) {
            // The epoch is older than the ID, so the request is rejected if the Region has changed in the meantime.
            director.freshId(id -> send(new Plan(plan.to, withId(plan.request, id))));
        } else {
            send(plan);
        }
    }

    private static boolean adds(RegionRequest request) {
        return request.getChangePeers().getChangesList().stream()
                .anyMatch(change -> change.getPeer().getId() == 0);
    }

    private static RegionRequest withId(RegionRequest request, long id) {
        RegionRequest.Builder with = request.toBuilder();
        for (PeerChange.Builder change : with.getChangePeersBuilder().getChangesBuilderList()) {
            if (change.getPeer().getId() == 0) {
                change.getPeerBuilder().setId(id);
            }
        }
        return with.build();
    }

    private void send(Plan plan) {
        if (plan.request.hasChangePeers()) {
            old.add(plan.request);
            if (old.size() > MAX_OLD_REQUESTS) {
                old.remove(0);
            }
        }
        transport.request(
                plan.to.address(),
                Envelope.newBuilder().setRegionRequest(plan.request).build(),
                500,
                new MessageTransport.ResponseHandler() {
                    @Override
                    public void onResponse(Envelope response) {
                        handleResponse(plan.request, response.getRegionResponse());
                    }

                    @Override
                    public void onFailure(MessageTransport.Failure failure) {
                        // The request may have been executed.
                    }
                });
    }

    private void handleResponse(RegionRequest request, RegionResponse response) {
        if (response.hasChangePeers()) {
            long asked = request.getContext().getEpoch().getConfVersion();
            long done = response.getChangePeers().getRegion().getEpoch().getConfVersion();
            if (done != asked + 1) {
                throw new SimulationFailure("a change of membership decided on conf_version " + asked + " of Region "
                        + request.getContext().getRegionId() + " resulted in conf_version " + done);
            }
            world.faults().add("membership changed");
        } else if (response.hasTransferLeader()) {
            world.faults().add("leader transferred");
        }
    }

    /** Repeats an old request. Returns null if there is none, or if the Region has no leader. */
    private Plan again() {
        if (old.isEmpty()) {
            return null;
        }
        RegionRequest request = old.get(random.nextInt(old.size()));
        for (SimServer server : world.servers()) {
            PeerView leader = leader(server, request.getContext().getRegionId());
            if (leader != null) {
                world.faults().add("old membership change repeated");
                return new Plan(server, request);
            }
        }
        return null;
    }

    private static PeerView leader(SimServer server, long regionId) {
        if (server.up()) {
            for (PeerView peer : server.peers()) {
                if (peer.groupId() == regionId && peer.serves()) {
                    return peer;
                }
            }
        }
        return null;
    }

    /** Removes a peer that its leader knows to be quarantined. Returns null if there is none. */
    private Plan replacement() {
        for (SimServer server : world.servers()) {
            for (PeerView peer : server.up() ? server.peers() : List.<PeerView>of()) {
                for (Peer member :
                        peer.region() == null ? List.<Peer>of() : peer.region().getPeersList()) {
                    if (peer.serves() && peer.corruptPeers().contains(member.getId())) {
                        ChangePeersRequest.Builder changes =
                                ChangePeersRequest.newBuilder().addChanges(change(PeerChangeKind.REMOVE, member));
                        return new Plan(server, to(peer).setChangePeers(changes).build());
                    }
                }
            }
        }
        return null;
    }

    private Plan plan() {
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        if (regions.isEmpty()) {
            return null;
        }
        Region region = regions.get(random.nextInt(regions.size()));
        for (SimServer server : world.servers()) {
            PeerView leader = leader(server, region.getId());
            if (leader != null) {
                RegionRequest request = request(leader);
                return request == null ? null : new Plan(server, request);
            }
        }
        return null;
    }

    private static RegionRequest.Builder to(PeerView leader) {
        return RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(leader.region().getId())
                        .setPeerId(leader.peerId())
                        .setEpoch(leader.region().getEpoch()));
    }

    private RegionRequest request(PeerView leader) {
        Region region = leader.region();
        List<Peer> voters = new ArrayList<>();
        List<Peer> learners = new ArrayList<>();
        for (Peer peer : region.getPeersList()) {
            (peer.getRole() == PeerRole.LEARNER ? learners : voters).add(peer);
        }
        voters.removeIf(peer -> peer.getId() == leader.peerId());
        RegionRequest.Builder request = to(leader);
        // A replica may be damaged, and the others must be sufficient without it.
        boolean spare = !world.damagesRows() || voters.size() >= 3;
        ChangePeersRequest.Builder changes = ChangePeersRequest.newBuilder();
        switch (random.nextInt(8)) {
            case 0, 1 -> {
                Peer added = newLearner(region);
                if (added != null) {
                    changes.addChanges(change(PeerChangeKind.ADD_LEARNER, added));
                }
            }
            case 2, 3 -> {
                if (!learners.isEmpty()) {
                    changes.addChanges(change(PeerChangeKind.PROMOTE, any(learners)));
                }
            }
            case 4 -> {
                if (!learners.isEmpty() && random.nextInt(2) == 0) {
                    changes.addChanges(change(PeerChangeKind.REMOVE, any(learners)));
                } else if (voters.size() > 1 && spare) {
                    changes.addChanges(change(
                            random.nextInt(3) == 0 ? PeerChangeKind.ADD_LEARNER : PeerChangeKind.REMOVE, any(voters)));
                }
            }
            case 5, 6 -> {
                // Replaces a voter with a learner in one step.
                if (!learners.isEmpty() && !voters.isEmpty()) {
                    changes.addChanges(change(PeerChangeKind.PROMOTE, any(learners)))
                            .addChanges(change(
                                    random.nextInt(3) == 0 ? PeerChangeKind.ADD_LEARNER : PeerChangeKind.REMOVE,
                                    any(voters)));
                }
            }
            default -> {
                if (!voters.isEmpty()) {
                    return request.setTransferLeader(TransferLeaderRequest.newBuilder()
                                    .setPeerId(any(voters).getId()))
                            .build();
                }
            }
        }
        return changes.getChangesCount() == 0
                ? null
                : request.setChangePeers(changes).build();
    }

    private Peer newLearner(Region region) {
        List<Long> free = new ArrayList<>();
        for (SimServer server : world.servers()) {
            boolean taken = region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == server.storeId());
            if (!taken && server.storeId() != 0) {
                free.add(server.storeId());
            }
        }
        return free.isEmpty()
                ? null
                : Peer.newBuilder()
                        .setId(director == null ? nextPeerId++ : 0)
                        .setStoreId(free.get(random.nextInt(free.size())))
                        .build();
    }

    private Peer any(List<Peer> peers) {
        return peers.get(random.nextInt(peers.size()));
    }

    private static PeerChange.Builder change(PeerChangeKind kind, Peer peer) {
        return PeerChange.newBuilder().setKind(kind).setPeer(peer);
    }
}
