package org.flotilladb.engine.keyspace;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.flotilladb.engine.keyspace.ClusterAdmin.PeerPlace;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionLine;
import org.flotilladb.engine.keyspace.ClusterAdmin.RegionPage;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;

/**
 * Determines whether a node may end now: every Region and the Placement Driver have all their replicas, and these respond, have caught up
 * and stay. An ephemeral node is ready when it, or another node, can take over from each ephemeral voter without a copy.
 */
public final class ReadinessCheck {
    private static final Set<String> IN_SERVICE = Set.of("UP", "WITHOUT_LEADERS");

    private static final String ENDING = "ENDING";

    /** A Store counts as alive for longer. But it may have been killed, and the end of another one would then stop the cluster. */
    private static final long MAX_SILENT_MS = 3000;

    private final Map<Long, StoreLine> stores = new TreeMap<>();
    private final int replicas;
    private final long goneAfterMs;

    private ReadinessCheck(List<StoreLine> all, Map<String, String> settings) {
        all.forEach(store -> stores.put(store.id(), store));
        replicas = Integer.parseInt(settings.get("replicas"));
        goneAfterMs = Long.parseLong(settings.get("gone_after_ms"));
    }

    /** Returns what is missing for the node in this process, or for the cluster if there is none. Null if nothing is. */
    public static String missing(ClusterAdmin cluster) {
        List<StoreLine> stores = cluster.stores();
        Set<Long> local = stores.stream()
                .filter(store -> store.address().equals(cluster.localAddress()) && !isGone(store))
                .map(StoreLine::id)
                .collect(Collectors.toSet());
        return missing(stores, cluster.settings(), cluster::regions, local);
    }

    /**
     * Returns what is missing, or null if nothing is.
     *
     * @param settings the placement settings
     * @param regions returns the page of Regions that begins with a key
     * @param asked the Stores of the nodes that the user has named
     */
    public static String missing(
            List<StoreLine> stores,
            Map<String, String> settings,
            Function<byte[], RegionPage> regions,
            Set<Long> asked) {
        ReadinessCheck check = new ReadinessCheck(stores, settings);
        String missing = check.missingStore(asked);
        return missing != null ? missing : check.missingReplicas(regions, asked);
    }

    /** The number of Regions whose voters are not all present and caught up. */
    public static long incompleteRegions(ClusterAdmin cluster) {
        ReadinessCheck check = new ReadinessCheck(cluster.stores(), cluster.settings());
        long count = 0;
        for (byte[] next = {}; next != null; ) {
            RegionPage page = cluster.regions(next);
            count += page.regions().stream()
                    .filter(region -> !check.isComplete(region))
                    .count();
            next = page.next();
        }
        return count;
    }

    private String missingStore(Set<Long> asked) {
        for (long id : asked) {
            StoreLine store = stores.get(id);
            if (store == null || !store.alive()) {
                return name(id) + " has sent no heartbeat to the Placement Driver yet";
            }
            if (store.state().equals(ENDING)) {
                return name(id) + " is shutting down";
            }
            if (store.state().equals("WITHOUT_LEADERS")) {
                return name(id) + " is prepared for a restart";
            }
            if (!IN_SERVICE.contains(store.state()) && !store.state().equals("DRAINING")) {
                return name(id) + " is in the state " + store.state();
            }
        }
        List<StoreLine> members =
                stores.values().stream().filter(StoreLine::placement).toList();
        for (StoreLine member : members) {
            if (isLost(member.id())) {
                return name(member.id()) + " is silent or shutting down, so the cluster cannot spare another node";
            }
        }
        int wanted = usableStores() < 3 ? 1 : 3;
        return members.size() < wanted
                ? "the Placement Driver has " + members.size() + " of " + wanted + " members"
                : null;
    }

    private String missingReplicas(Function<byte[], RegionPage> pages, Set<Long> asked) {
        int withoutStandby = 0;
        List<RegionLine> incomplete = new ArrayList<>();
        int regions = 0;
        for (byte[] next = {}; next != null; ) {
            RegionPage page = pages.apply(next);
            regions += page.regions().size();
            page.regions().stream().filter(region -> !isComplete(region)).forEach(incomplete::add);
            withoutStandby += (int) page.regions().stream()
                    .filter(region -> lacksStandby(region, asked))
                    .count();
            next = page.next();
        }
        if (regions == 0) {
            return "the Placement Driver does not know the Regions yet";
        }
        if (!incomplete.isEmpty()) {
            return incomplete.size() + " of " + regions + " Regions lack replicas: " + describe(incomplete.get(0));
        }
        return withoutStandby == 0
                ? null
                : withoutStandby + " of " + regions
                        + " Regions have no complete replica that could take over a vote yet";
    }

    /** The voters do not wait for the standby. Otherwise a new node would make all old ones unready while it copies their data. */
    private boolean lacksStandby(RegionLine region, Set<Long> asked) {
        List<Long> voters = voters(region).stream().map(PeerPlace::storeId).toList();
        return voters.stream().anyMatch(this::isEphemeral)
                && asked.stream()
                        .anyMatch(id -> isEphemeral(id) && !hasLabel(id, "role=witness") && !voters.contains(id))
                && region.peers().stream()
                        .noneMatch(peer -> !voters.contains(peer.storeId()) && isCaughtUp(region, peer));
    }

    private boolean isEphemeral(long storeId) {
        return hasLabel(storeId, "directory=ephemeral");
    }

    private boolean hasLabel(long storeId, String label) {
        StoreLine store = stores.get(storeId);
        return store != null && List.of(store.labels().split(",")).contains(label);
    }

    private boolean isComplete(RegionLine region) {
        return region.leaderStoreId() != 0
                && voters(region).size() >= wantedVoters()
                && voters(region).stream().allMatch(peer -> peer.role().isEmpty() && isCaughtUp(region, peer));
    }

    /** Learners only serve reads, so a restart need not wait for them. */
    private static List<PeerPlace> voters(RegionLine region) {
        return region.peers().stream()
                .filter(peer -> !peer.role().equals("learner"))
                .toList();
    }

    private boolean isCaughtUp(RegionLine region, PeerPlace peer) {
        return !region.pendingPeers().contains(peer.peerId())
                && !region.downPeers().contains(peer.peerId())
                && !isLost(peer.storeId());
    }

    private String describe(RegionLine region) {
        TreeSet<String> waitsFor = region.peers().stream()
                .filter(peer -> !peer.role().isEmpty() || !isCaughtUp(region, peer))
                .map(peer -> name(peer.storeId()))
                .collect(Collectors.toCollection(TreeSet::new));
        String what = "Region " + region.range().id();
        if (!waitsFor.isEmpty()) {
            return what + " waits for " + String.join(" and ", waitsFor);
        }
        return region.leaderStoreId() == 0
                ? what + " has no leader"
                : what + " has " + region.peers().size() + " of " + wantedVoters() + " replicas";
    }

    private boolean isLost(long storeId) {
        StoreLine store = stores.get(storeId);
        return store == null
                || !store.alive()
                || store.silentMs() > MAX_SILENT_MS
                || store.state().equals(ENDING)
                || isGone(store);
    }

    private static boolean isGone(StoreLine store) {
        return store.state().equals("GONE") || store.state().equals("REMOVED");
    }

    private int usableStores() {
        return (int) stores.values().stream()
                .filter(store -> IN_SERVICE.contains(store.state()) && store.silentMs() < goneAfterMs)
                .count();
    }

    /** The number of replicas that the Placement Driver wants with the present Stores. With two Stores it wants one. */
    private int wantedVoters() {
        int possible = Math.max(1, Math.min(replicas, usableStores()));
        return possible == 2 && replicas > 2 ? 1 : possible;
    }

    private String name(long storeId) {
        StoreLine store = stores.get(storeId);
        return store == null || store.address().isEmpty() ? "Store " + Long.toHexString(storeId) : store.address();
    }
}
