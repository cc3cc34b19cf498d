package org.flotilladb.region.store.recovery;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.KnownLives;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementInstall;
import org.flotilladb.proto.PlacementSnapshot;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreHistory;
import org.flotilladb.region.store.host.PlacementHost;
import org.flotilladb.region.store.recovery.SurvivingStore.Position;

/**
 * Makes a cluster out of the Stores that have survived the permanent loss of a majority. Each Region keeps only its
 * newest replica, and the Placement Driver one member. The running cluster then creates the missing replicas.
 *
 * <p>The cluster receives a new id, so that the lost Stores cannot take part if they return.
 */
public final class MajorityRecovery {
    /** The lost members of the Placement Driver may have allocated ids that no survivor knows. */
    private static final long SKIPPED_IDS = 1_000_000;

    private final List<SurvivingStore> stores;
    private final long clusterId;
    /** The newest replica of each Region. */
    private final TreeMap<Long, Replica> chosen = new TreeMap<>();

    private record Replica(SurvivingStore store, Region region, Position position) {}

    /**
     * The outcome.
     *
     * @param clusterId the new id of the cluster
     * @param regions the number of Regions
     */
    public record Result(long clusterId, int regions) {}

    private MajorityRecovery(List<SurvivingStore> stores, long clusterId) {
        this.stores = stores;
        this.clusterId = clusterId;
    }

    /**
     * Checks without a change whether the Stores can be recovered. Returns the addresses of the other Stores, which would
     * be lost.
     *
     * @throws org.flotilladb.region.runtime.StorageException if the Stores belong to several clusters, or do not have a
     *     replica of each Region
     */
    public static List<String> check(List<SurvivingStore> stores) {
        MajorityRecovery recovery = new MajorityRecovery(stores, 0);
        recovery.checkCluster();
        recovery.checkHistories();
        recovery.checkReplicas();
        // A Store that was replaced stays known for a while, with the address of its successor.
        List<StoreInfo> known = stores.get(0).known().getStoresList();
        Set<String> lost = new TreeSet<>();
        known.forEach(store -> lost.add(store.getAddress()));
        known.stream()
                .filter(store -> recovery.isSurvivor(store.getId()))
                .forEach(store -> lost.remove(store.getAddress()));
        return List.copyOf(lost);
    }

    /**
     * Recovers the cluster. Durable on return. After a failure other than those of {@link #check}, the Stores must not be
     * used: they may have applied entries that their former cluster has not committed.
     *
     * @param clusterId the new id of the cluster
     */
    public static Result recover(List<SurvivingStore> stores, long clusterId) {
        check(stores);
        MajorityRecovery recovery = new MajorityRecovery(stores, clusterId);
        stores.forEach(SurvivingStore::applyLogs);
        recovery.choose();
        recovery.checkBoundaries();
        return recovery.write();
    }

    private void checkCluster() {
        TreeMap<Long, SurvivingStore> byId = new TreeMap<>();
        for (SurvivingStore store : stores) {
            long cluster = store.known().getInit().getClusterId();
            long first = stores.get(0).known().getInit().getClusterId();
            if (cluster != first) {
                throw SurvivingStore.refused(store.name() + " belongs to cluster " + Long.toHexString(cluster) + ", "
                        + stores.get(0).name() + " to " + Long.toHexString(first)
                        + ": name the directories of one cluster");
            }
            SurvivingStore same = byId.put(store.id(), store);
            if (same != null) {
                throw SurvivingStore.refused(
                        same.name() + " and " + store.name() + " are copies of one Store: name only one of them");
            }
        }
    }

    /** The newest replicas of directories from two histories would make a state that has never existed. */
    private void checkHistories() {
        for (SurvivingStore one : stores) {
            for (SurvivingStore other : stores) {
                List<StoreHistory> known = other.histories();
                for (StoreHistory history : one.histories()) {
                    if (known.stream()
                            .anyMatch(each -> each.storeId() == history.storeId() && each.contradicts(history))) {
                        throw SurvivingStore.refused(one.name() + " and " + other.name()
                                + " belong to different histories, because a disk was set back and has been used since:"
                                + " name only the directories of the history that you want to keep");
                    }
                }
            }
        }
    }

    /** Checks that the replicas cover the key space. Their ranges may overlap, because some may lack a split. */
    private void checkReplicas() {
        List<Region> ordered = stores.stream()
                .flatMap(store -> store.regions().stream())
                .sorted(Comparator.comparing(Region::getStart, ByteString.unsignedLexicographicalComparator()))
                .toList();
        ByteString covered = ByteString.EMPTY;
        for (Region region : ordered) {
            if (ByteString.unsignedLexicographicalComparator().compare(region.getStart(), covered) > 0) {
                break;
            }
            if (region.getEnd().isEmpty()) {
                return;
            }
            covered =
                    Collections.max(List.of(covered, region.getEnd()), ByteString.unsignedLexicographicalComparator());
        }
        throw SurvivingStore.refused("The directories have no readable replica of the Region with the key '"
                + HexFormat.of().formatHex(covered.toByteArray())
                + "': name the directories of all surviving nodes, or restore a backup");
    }

    private void choose() {
        for (SurvivingStore store : stores) {
            for (Region region : store.regions()) {
                Replica replica = new Replica(store, region, store.position(region.getId()));
                chosen.merge(
                        region.getId(),
                        replica,
                        (one, other) -> one.position.compareTo(other.position) >= 0 ? one : other);
            }
        }
    }

    /** Checks that the chosen replicas are adjacent: one of them may lack a split that another Store has applied. */
    private void checkBoundaries() {
        List<Region> ordered = chosen.values().stream()
                .map(Replica::region)
                .sorted(Comparator.comparing(Region::getStart, ByteString.unsignedLexicographicalComparator()))
                .toList();
        ByteString end = ByteString.EMPTY;
        for (Region region : ordered) {
            if (!region.getStart().equals(end)) {
                throw SurvivingStore.refused("The newest replicas do not fit together at Region " + region.getId()
                        + ": restore the copies of the directories, and name fewer of them");
            }
            end = region.getEnd();
        }
    }

    // ---- the new cluster -------------------------------------------------------------------------------------------

    private Result write() {
        SurvivingStore host = stores.stream()
                .max(Comparator.comparing(store -> store.position(PlacementGroup.GROUP_ID)))
                .orElseThrow();
        PlacementSnapshot old = PlacementGroup.snapshotIn(host.data());
        PlacementSnapshot state = placement(old == null ? snapshotOf(host.known()) : old, host);
        for (SurvivingStore store : stores) {
            write(store, store == host, state);
        }
        return new Result(clusterId, chosen.size());
    }

    /** The state of the Placement Driver as far as a Store without a PD member knows it. */
    private static PlacementSnapshot snapshotOf(KnownCluster known) {
        PlacementSnapshot.Builder state = PlacementSnapshot.newBuilder()
                .setInit(known.getInit())
                .setStoresVersion(known.getStoresVersion())
                .setMembers(known.getPlacement())
                .setClusterVersion(known.getClusterVersion());
        for (StoreInfo store : known.getStoresList()) {
            state.addStores(StoreRecord.newBuilder()
                    .setId(store.getId())
                    .setAddress(store.getAddress())
                    .setReported(true)
                    .setRegistered(true));
        }
        return state.build();
    }

    private PlacementSnapshot placement(PlacementSnapshot old, SurvivingStore host) {
        long nextId = Stream.concat(
                                Stream.of(old.getNextId()),
                                chosen.values().stream()
                                        .flatMap(replica -> Stream.concat(
                                                Stream.of(replica.region.getId()),
                                                replica.region.getPeersList().stream()
                                                        .map(Peer::getId))))
                        .max(Long::compare)
                        .orElseThrow()
                + SKIPPED_IDS;
        ClusterInit init = old.getInit().toBuilder()
                .addFormerClusterIds(old.getInit().getClusterId())
                .setClusterId(clusterId)
                .build();
        return old.toBuilder()
                .setInit(init)
                .setNextId(nextId + 1)
                .setCatalogEpoch(old.getCatalogEpoch() + SKIPPED_IDS)
                .setStoresVersion(old.getStoresVersion() + SKIPPED_IDS)
                .setMembers(alone(
                        old.getMembers(),
                        Peer.newBuilder().setId(nextId).setStoreId(host.id()).build()))
                .clearStores()
                .addAllStores(records(old))
                .build();
    }

    /** The records of all Stores. The lost ones have left the cluster. */
    private List<StoreRecord> records(PlacementSnapshot old) {
        TreeMap<Long, StoreRecord> records = new TreeMap<>();
        old.getStoresList().forEach(record -> records.put(record.getId(), record));
        for (SurvivingStore store : stores) {
            records.computeIfAbsent(
                    store.id(), id -> StoreRecord.newBuilder().setId(id).build());
        }
        List<StoreRecord> all = new ArrayList<>();
        for (StoreRecord record : records.values()) {
            boolean survives = isSurvivor(record.getId());
            all.add(record.toBuilder()
                    .setRegistered(record.getRegistered() || survives)
                    .setState(survives ? StoreState.STORE_UP : StoreState.STORE_REMOVED)
                    .build());
        }
        return all;
    }

    private boolean isSurvivor(long storeId) {
        return stores.stream().anyMatch(store -> store.id() == storeId);
    }

    /** The record of a group with this peer as its only member. */
    private static Region alone(Region group, Peer peer) {
        return GroupMembership.next(group, List.of(peer.toBuilder().clearRole().build()));
    }

    private void write(SurvivingStore store, boolean keepsPlacement, PlacementSnapshot state) {
        KvBatch batch = store.data().batch();
        LogBatch logs = store.logs().batch();
        for (Region region : RegionData.regions(store.data())) {
            Peer own = region.getPeersList().stream()
                    .filter(peer -> peer.getStoreId() == store.id())
                    .findFirst()
                    .orElseThrow();
            Replica newest = chosen.get(region.getId());
            if (newest != null && newest.store == store) {
                batch.put(
                        Family.META,
                        RegionData.regionKey(region.getId()),
                        alone(region, own).toByteArray());
            } else {
                RegionData.remove(batch, region, tombstone(region, own.getId()), FailPoints.OFF);
                logs.delete(region.getId());
            }
        }
        if (keepsPlacement) {
            Position last = store.position(PlacementGroup.GROUP_ID);
            PlacementHost.schedule(
                    PlacementInstall.newBuilder()
                            .setSnapshot(state)
                            .setIndex(last.index() + 1)
                            .setTerm(last.term() + 1)
                            .build(),
                    batch);
        } else if (PlacementGroup.membersIn(store.data()) != null) {
            PlacementGroup.delete(batch);
            RaftGroup.deleteApplied(batch, PlacementGroup.GROUP_ID);
            logs.delete(PlacementGroup.GROUP_ID);
        }
        // A survivor may be older than another one remembers it. The new cluster begins with the disks as they are.
        StoreHistory.write(KnownLives.getDefaultInstance(), batch);
        store.data().write(batch);
        ClusterRecord.write(store.data(), known(store, state));
        store.data().sync();
        store.logs().write(logs, true);
    }

    private static Tombstone tombstone(Region region, long peerId) {
        return RegionData.newTombstone(peerId, region, 0, 0).setRegion(region).build();
    }

    private KnownCluster known(SurvivingStore store, PlacementSnapshot state) {
        KnownCluster.Builder known = KnownCluster.newBuilder()
                .setInit(state.getInit())
                .setStoreId(store.id())
                .setStoresVersion(0)
                .setPlacement(state.getMembers())
                .setClusterVersion(
                        Math.max(state.getClusterVersion(), store.known().getClusterVersion()));
        state.getStoresList().stream()
                .filter(record -> isSurvivor(record.getId()))
                .forEach(record -> known.addStores(
                        StoreInfo.newBuilder().setId(record.getId()).setAddress(record.getAddress())));
        return known.build();
    }
}
