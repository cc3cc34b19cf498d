package org.flotilladb.region.store.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.ClusterApplicant;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.ClusterSearch;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.WitnessLabel;
import org.flotilladb.region.placement.ClusterBootstrap;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Finds the cluster of a node with an empty directory, or agrees with other such nodes to found one. It also answers these nodes until the
 * Store runs. docs/internals/membership.md has the rules, and why they found only one cluster. Safe for use by many threads.
 */
public final class ClusterDiscovery implements MessageHandler {
    /** The pause between two calls of {@link #ask}. */
    public static final long ROUND_NS = 200_000_000L;

    private static final long REQUEST_TIMEOUT_MS = 2000;

    /** A node that belongs to a cluster has this time to make itself known, and longer if its address may be a silent one. */
    private static final long SETTLE_NS = 1_000_000_000L;

    private static final long SETTLE_WITH_SILENT_NS = 5_000_000_000L;
    private static final long FORGET_NS = 10_000_000_000L;
    private static final int MAX_NODES = 256;
    private static final int FOUNDERS = 3;

    /** The seeded bug: an applicant counts only the nodes that its own name server lists. */
    private static final String TRUSTS_NAME_SERVER = "discovery-trusts-name-server";

    private static final Comparator<ClusterApplicant> RANK =
            Comparator.comparing(ClusterDiscovery::isWitness).thenComparingLong(ClusterApplicant::getToken);

    /**
     * The cluster of this node.
     *
     * @param storeId the Store of this node if it is a founder; 0 if it must join
     * @param members nodes that may know the cluster
     */
    public record Found(ClusterInit init, long storeId, List<String> members) {}

    /** Another applicant. */
    private static final class Met {
        private ClusterApplicant applicant = ClusterApplicant.getDefaultInstance();

        /** The applicants that it has met, by its last response. Empty if the last request has failed. */
        private List<Long> reported = List.of();

        private int highestVersion;
        private long heardNs;
    }

    private final MessageTransport transport;
    private final Clock clock;
    private final RandomSource random;
    private final FailPoints failPoints;
    private final TreeMap<Long, Met> met = new TreeMap<>();

    /** Addresses that other nodes have named since the last round. */
    private final TreeSet<String> hints = new TreeSet<>();

    private final TreeSet<String> inFlight = new TreeSet<>();

    /** The addresses whose last request has failed, with the reason. */
    private final TreeMap<String, String> silent = new TreeMap<>();

    /** The nodes that are no applicants and may belong to a cluster, with the time of their last message. */
    private final TreeMap<String, Long> undecidedNs = new TreeMap<>();

    /** The addresses at which applicants have responded. */
    private final TreeSet<String> answered = new TreeSet<>();

    private List<String> listed = List.of();
    private long changedNs;

    /** Null outside of a search. */
    private ClusterApplicant own;

    private Found found;

    public ClusterDiscovery(MessageTransport transport, Clock clock, RandomSource random, FailPoints failPoints) {
        this.transport = transport;
        this.clock = clock;
        this.random = random;
        this.failPoints = failPoints;
    }

    /** Starts a search. The directory must be empty, and the token durable. */
    public synchronized void search(ClusterApplicant applicant) {
        own = applicant;
        found = null;
        changedNs = clock.nanoTime();
    }

    /** The result of the search, or null. The caller must store the identity of a founder before it starts the Store. */
    public synchronized Found found() {
        return found;
    }

    /** Notes a node with a Store that has connected to this one. An empty address is ignored. */
    public synchronized void member(String address) {
        if (!address.isEmpty() && undecidedNs.size() < MAX_NODES) {
            undecidedNs.put(address, clock.nanoTime());
        }
    }

    private void hint(String address) {
        if (!address.isEmpty() && hints.size() < MAX_NODES) {
            hints.add(address);
        }
    }

    /**
     * Runs one round of the search.
     *
     * @param addresses the present answer of the name server
     */
    public void ask(List<String> addresses) {
        TreeSet<String> targets = new TreeSet<>(addresses);
        Envelope request;
        synchronized (this) {
            if (own == null) {
                return;
            }
            listed = List.copyOf(addresses);
            forgetSilent();
            met.values().forEach(other -> targets.add(other.applicant.getAddress()));
            targets.addAll(undecidedNs.keySet());
            targets.addAll(hints);
            hints.clear();
            targets.remove(own.getAddress());
            silent.keySet().retainAll(targets);
            answered.retainAll(targets);
            decide(targets);
            if (own == null) {
                return;
            }
            targets.removeAll(inFlight);
            inFlight.addAll(targets);
            request = Envelope.newBuilder()
                    .setPlacementRequest(PlacementRequest.newBuilder()
                            .setClusterInfo(ClusterInfoRequest.newBuilder().setSearch(state())))
                    .build();
        }
        targets.forEach(address -> send(address, request));
    }

    private void send(String address, Envelope request) {
        transport.request(
                address,
                request,
                REQUEST_TIMEOUT_MS,
                response -> received(address, response.getPlacementResponse().getClusterInfo()),
                failure -> failed(address, failure.message()));
    }

    /** An applicant may have founded a cluster with this node. So its silence is not enough, and neither is the word of the name server. */
    private void forgetSilent() {
        long nowNs = clock.nanoTime();

        if (met.values()
                .removeIf(
                        other -> nowNs - other.heardNs > FORGET_NS && !listed.contains(other.applicant.getAddress()))) {
            changedNs = nowNs;
        }
        undecidedNs.values().removeIf(heardNs -> nowNs - heardNs > FORGET_NS);
    }

    private synchronized void failed(String address, String reason) {
        inFlight.remove(address);
        answered.remove(address);
        silent.put(address, reason);
        forgetReport(address);
    }

    private void forgetReport(String address) {
        met.values().stream()
                .filter(other -> other.applicant.getAddress().equals(address))
                .forEach(other -> other.reported = List.of());
    }

    private synchronized void received(String address, ClusterInfoResponse info) {
        inFlight.remove(address);
        silent.remove(address);
        if (own == null) {
            return;
        }
        if (info.getInit().getClusterId() != 0) {
            List<String> members = new ArrayList<>(List.of(address));
            info.getStoresList().forEach(store -> members.add(store.getAddress()));
            long storeId = founderStore(info.getInit());
            boolean isRemoved = info.getStoresCount() > 0
                    && info.getStoresList().stream().noneMatch(store -> store.getId() == storeId);
            end(new Found(info.getInit(), isRemoved ? 0 : storeId, members));
            return;
        }
        ClusterSearch search = info.getSearch();
        search.getAddressesList().forEach(this::hint);
        if (search.hasApplicant()) {
            undecidedNs.remove(address);
            answered.add(address);
            Met other = meet(search.getApplicant());
            other.reported = search.getMetList();
            other.highestVersion = info.getClusterVersion();
        } else {
            undecidedNs.put(address, clock.nanoTime());
        }
    }

    private long founderStore(ClusterInit init) {
        for (int i = 0; i < init.getFoundersCount(); i++) {
            if (init.getFounders(i).getToken() == own.getToken()) {
                return init.getStoreIds(i);
            }
        }
        return 0;
    }

    private void end(Found cluster) {
        List<String> others = cluster.members.stream()
                .distinct()
                .filter(each -> !each.equals(own.getAddress()))
                .toList();
        found = new Found(cluster.init, cluster.storeId, others);
        own = null;
        met.clear();
    }

    private Met meet(ClusterApplicant applicant) {
        boolean isIgnored = failPoints.hit(TRUSTS_NAME_SERVER) && !listed.contains(applicant.getAddress());
        // A name may have several addresses of this node.
        if (applicant.getToken() == own.getToken()
                || isIgnored
                || (met.size() >= MAX_NODES && !met.containsKey(applicant.getToken()))) {
            return new Met();
        }
        if (!met.containsKey(applicant.getToken())) {
            met.values().removeIf(former -> former.applicant.getAddress().equals(applicant.getAddress()));
            changedNs = clock.nanoTime();
        }
        Met other = met.computeIfAbsent(applicant.getToken(), token -> new Met());
        other.applicant = applicant;
        other.heardNs = clock.nanoTime();
        return other;
    }

    /** @param targets the addresses of this round */
    private void decide(Collection<String> targets) {
        List<ClusterApplicant> all = applicants();
        long settleNs = answered.containsAll(targets) ? SETTLE_NS : SETTLE_WITH_SILENT_NS;
        boolean hasAskedAll = targets.stream().allMatch(each -> answered.contains(each) || silent.containsKey(each));
        if (!all.get(0).equals(own)
                || !hasAskedAll
                || !obstacle().isEmpty()
                || clock.nanoTime() - changedNs < settleNs) {
            return;
        }
        int version =
                met.values().stream().mapToInt(other -> other.highestVersion).reduce(ClusterVersion.HIGHEST, Math::min);
        // Each majority of the founders must contain a Store with rows.
        boolean hasThree = all.size() >= FOUNDERS && !isWitness(all.get(1));
        ClusterInit init = ClusterBootstrap.of(all.subList(0, hasThree ? FOUNDERS : 1), version, random);
        end(new Found(init, init.getStoreIds(0), List.of()));
    }

    /** This node and those that it has met. The first one may found the cluster. */
    private List<ClusterApplicant> applicants() {
        List<ClusterApplicant> all = new ArrayList<>(List.of(own));
        met.values().forEach(other -> all.add(other.applicant));
        all.sort(RANK);
        return all;
    }

    private List<Long> tokens() {
        return applicants().stream().map(ClusterApplicant::getToken).sorted().toList();
    }

    /** What prevents a founding; empty if nothing does. */
    private String obstacle() {
        List<ClusterApplicant> all = applicants();
        int expected =
                all.stream().mapToInt(ClusterApplicant::getExpected).max().orElseThrow();
        if (!undecidedNs.isEmpty()) {
            return "the node at " + undecidedNs.firstKey() + ", which may belong to a cluster";
        }
        if (all.size() < expected) {
            return expected + " nodes, of which it has found " + all.size();
        }
        if (isWitness(all.get(0))) {
            return "a node that is no witness";
        }
        List<Long> tokens = tokens();
        return met.values().stream()
                .filter(other -> !other.reported.equals(tokens) && !failPoints.hit(TRUSTS_NAME_SERVER))
                .map(other -> "the node at " + other.applicant.getAddress() + " to reach the same nodes as this one")
                .findFirst()
                .orElse("");
    }

    private static boolean isWitness(ClusterApplicant applicant) {
        return WitnessLabel.isIn(applicant.getLabelsList());
    }

    /** What the search waits for, for messages. */
    public synchronized String waitsFor() {
        if (own == null) {
            return found == null || found.storeId != 0
                    ? "the start of its Store"
                    : "the cluster at " + String.join(",", found.members) + " to accept it, which needs a majority";
        }
        String obstacle = obstacle();
        ClusterApplicant first = applicants().get(0);
        String founding = first.equals(own)
                ? "further nodes to answer"
                : "the node at " + first.getAddress() + " to found the cluster";
        return (obstacle.isEmpty() ? founding : obstacle)
                + (silent.isEmpty() ? "" : " (" + String.join("; ", silent.values()) + ")");
    }

    private ClusterSearch state() {
        if (own == null) {
            return ClusterSearch.newBuilder()
                    .addAllAddresses(found == null ? List.of() : found.members)
                    .build();
        }
        ClusterSearch.Builder state =
                ClusterSearch.newBuilder().setApplicant(own).addAllMet(tokens());
        met.values().forEach(other -> state.addAddresses(other.applicant.getAddress()));
        return state.addAllAddresses(undecidedNs.keySet()).build();
    }

    private synchronized ClusterSearch answer(ClusterSearch asking) {
        if (own != null && asking.hasApplicant()) {
            meet(asking.getApplicant());
            asking.getAddressesList().forEach(this::hint);
        }
        return state();
    }

    @Override
    public void onMessage(Envelope message) {
        // Raft sends its messages again.
    }

    /** Sends clients and Stores on to other nodes. */
    @Override
    public void onRequest(Envelope request, Responder responder) {
        Envelope.Builder response = Envelope.newBuilder();
        String why = "this node belongs to no cluster yet";
        if (request.getPlacementRequest().getClusterInfo().hasSearch()) {
            response.getPlacementResponseBuilder()
                    .getClusterInfoBuilder()
                    .setClusterVersion(ClusterVersion.HIGHEST)
                    .setSearch(answer(
                            request.getPlacementRequest().getClusterInfo().getSearch()));
        } else if (request.hasStatusRequest()) {
            Found cluster = found();
            response.getStatusResponseBuilder()
                    .setWaitsFor(waitsFor())
                    .addAllOtherNodes(cluster == null ? List.of() : cluster.members);
        } else if (request.hasRegionRequest()) {
            response.getRegionResponseBuilder()
                    .getErrorBuilder()
                    .setMessage(why)
                    .getNotLeaderBuilder();
        } else {
            response.getPlacementResponseBuilder()
                    .getErrorBuilder()
                    .setMessage(why)
                    .setNotLeader(true);
        }
        responder.respond(response.build());
    }
}
