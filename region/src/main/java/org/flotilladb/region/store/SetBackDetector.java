package org.flotilladb.region.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.flotilladb.proto.KnownLives;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreLife;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.StoreHistory;
import org.flotilladb.region.store.common.StoreResources;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Stores apart whose data belong to different histories, because a disk was set back or copied. Raft compares the logs of one group
 * only, so each Region could end up with another history. Stores therefore tell one another the {@link StoreHistory} of each Store that they
 * know. Two Stores whose knowledge contradicts are <em>strangers</em>, and drop each other's messages. See "Disks that were set back" in
 * docs/internals/stores.md. Used by the loop only.
 */
final class SetBackDetector {
    private static final Logger LOG = LoggerFactory.getLogger(SetBackDetector.class);
    private static final int MAX_LIVES = 32;

    /** All running Stores have sent a heartbeat within this time. */
    private static final int CONTACT_TICKS = 30;

    private static final int LIVES_EVERY_TICKS = 3;

    /** A power failure loses at most what was learned in this time. A busy Store syncs its data as often for its logs. */
    private static final int SYNC_EVERY_TICKS = 20;

    private record Contact(StoreHistory history, long heardTick) {}

    /** @param disk the Store whose disk has two histories */
    private record Stranger(long disk, long heardTick) {}

    private final LogStore logs;
    private final KvStore data;
    private final PlacementConnection cluster;
    private final Supplier<List<Region>> groups;
    private final List<StoreLife> own = new ArrayList<>();

    /** The furthest history of each other Store, from its own messages or from those of a third one. */
    private final TreeMap<Long, StoreHistory> others = new TreeMap<>();

    /** The incarnations whose knowledge fits that of this Store, as their messages have shown them. */
    private final TreeMap<Long, Contact> checked = new TreeMap<>();

    private final TreeMap<Long, Stranger> strangers = new TreeMap<>();

    /** The addresses that have received the own knowledge since the last multiple of {@link #LIVES_EVERY_TICKS}. */
    private final List<String> informed = new ArrayList<>();

    private boolean isLifeDurable;
    private boolean changed;
    private boolean isUnsynced;
    private long syncedTick;
    private long ticks;

    /** @param groups the records of all groups with a peer on this Store */
    SetBackDetector(StoreResources resources, PlacementConnection cluster, Supplier<List<Region>> groups, long life) {
        this.logs = resources.logs();
        this.data = resources.data();
        this.cluster = cluster;
        this.groups = groups;
        if (logs.durablePosition() >= 0 && !resources.settings().failPoints().hit("histories-ignored")) {
            KnownLives known = StoreHistory.read(data);
            own.addAll(known.getOwnList().subList(Math.max(0, known.getOwnCount() - MAX_LIVES), known.getOwnCount()));
            own.add(StoreLife.newBuilder()
                    .setLife(life)
                    .setLogPosition(logs.durablePosition())
                    .build());
            known.getOthersList().forEach(other -> others.put(other.getStoreId(), StoreHistory.of(other)));
        }
    }

    private List<StoreLife> knowledge() {
        return others.values().stream().map(StoreHistory::toProto).toList();
    }

    /** Without an fsync: an older position of another Store raises no false alarm. */
    private void write() {
        changed = false;
        isUnsynced = true;
        others.keySet().removeIf(storeId -> cluster.isKnown() && !cluster.isOther(storeId));
        checked.keySet().removeIf(storeId -> !cluster.isOther(storeId));
        KvBatch batch = data.batch();
        StoreHistory.write(
                KnownLives.newBuilder().addAllOwn(own).addAllOthers(knowledge()).build(), batch);
        data.write(batch);
    }

    private void sync() {
        data.sync();
        isUnsynced = false;
        syncedTick = ticks;
    }

    void tick() {
        if (++ticks % LIVES_EVERY_TICKS == 0) {
            informed.clear();
            strangers.values().removeIf(stranger -> ticks - stranger.heardTick > CONTACT_TICKS);
        }
        saveChanges();
        if (isUnsynced && ticks - syncedTick >= SYNC_EVERY_TICKS) {
            sync();
        }
    }

    /** Also called before the Store stops, because commits may have followed its last tick. */
    void saveChanges() {
        if (changed) {
            write();
        }
    }

    /** Adds the history of this Store to a batch that leaves it. */
    void describe(String address, RaftBatch.Builder batch) {
        if (own.isEmpty()) {
            return;
        }
        if (!isLifeDurable) {
            // After a power failure, a history without this life would look like a disk that was set back.
            write();
            sync();
            isLifeDurable = true;
        }
        batch.setLogPosition(logs.durablePosition());
        boolean isDue = !informed.contains(address);
        if (isDue && cluster.isKnown()) {
            informed.add(address);
        }
        if (isDue || ticks < CONTACT_TICKS) {
            batch.addAllLives(own).addAllKnown(knowledge());
        }
    }

    /**
     * Whether the batch of another Store may be processed.
     *
     * @throws StorageException if this Store cannot continue, because too many Stores are strangers
     */
    boolean accepts(RaftBatch batch) {
        long storeId = batch.getFromStore();
        if (batch.getLogPosition() == 0 || own.isEmpty() || storeId == 0 || !cluster.isKnown()) {
            return true;
        }
        Contact before = checked.get(storeId);
        boolean isChecked = before != null && before.history.life() == batch.getLife();
        if (batch.getLivesCount() == 0 && !isChecked) {
            return !cluster.isOther(storeId);
        }
        StoreHistory sender = batch.getLivesCount() == 0
                ? before.history.at(batch.getLogPosition())
                : new StoreHistory(storeId, batch.getLivesList(), batch.getLogPosition());
        long disk = findContradiction(sender, batch.getKnownList());
        if (disk != 0) {
            // A clone does not make a stranger of the Store that still runs.
            if (disk != storeId || isChecked || before == null || ticks - before.heardTick > CONTACT_TICKS) {
                checked.remove(storeId);
                meetStranger(storeId, disk);
            }
            return false;
        }
        strangers.remove(storeId);
        checked.put(storeId, new Contact(sender, ticks));
        if (!isChecked) {
            informed.remove(cluster.addressOf(storeId));
        }
        learn(sender.written());
        batch.getKnownList().forEach(known -> learn(StoreHistory.of(known)));
        return true;
    }

    /** Returns a Store whose history the sender knows in another way than this Store, or 0. The own Store comes first. */
    private long findContradiction(StoreHistory sender, List<StoreLife> known) {
        List<Long> disks = known.stream()
                .map(StoreHistory::of)
                .filter(this::contradicts)
                .map(StoreHistory::storeId)
                .toList();
        if (disks.contains(cluster.storeId())) {
            return cluster.storeId();
        }
        StoreHistory expected = others.get(sender.storeId());
        if (expected != null && expected.isLostIn(sender)) {
            return sender.storeId();
        }
        return disks.isEmpty() ? 0 : disks.get(0);
    }

    private boolean contradicts(StoreHistory told) {
        if (told.storeId() == cluster.storeId()) {
            return !told.leadsTo(new StoreHistory(told.storeId(), own, logs.durablePosition()));
        }
        StoreHistory known = others.get(told.storeId());
        return known != null && known.contradicts(told);
    }

    private void learn(StoreHistory told) {
        StoreHistory known = others.get(told.storeId());
        if (cluster.isOther(told.storeId()) && (known == null || known.position() < told.position())) {
            others.put(told.storeId(), told);
            changed = true;
            if (known != null && known.life() != told.life()) {
                // This Store may now depend on the new incarnation, and must still know that after a power failure.
                write();
                sync();
            }
        }
    }

    private void meetStranger(long storeId, long disk) {
        if (strangers.put(storeId, new Stranger(disk, ticks)) != null) {
            return;
        }
        LOG.warn(
                "Ignoring the Store at {}, whose data belong to another history: the disk of the Store at {} was set back or copied",
                nameOf(storeId),
                nameOf(disk));
        boolean isSetBack = strangers.values().stream().anyMatch(each -> each.disk == cluster.storeId());
        // A disk from the time when its Store was alone has no group with a stranger.
        boolean isAlone = isSetBack && cluster.otherStoreIds().isEmpty();
        if (isAlone || groups.get().stream().anyMatch(group -> isOutvoted(group, isSetBack))) {
            throw new StorageException(StorageException.Kind.CORRUPT, isSetBack ? ownDiskError() : otherDisksError());
        }
    }

    /** In a tie, the Store stops whose own disk was set back. */
    private boolean isOutvoted(Region group, boolean isSetBack) {
        return group.getPeersCount() > 0
                && (isSetBack
                        ? !QuorumCheck.canSpare(group, peerIds(group, true))
                        : QuorumCheck.canSpare(group, peerIds(group, false)));
    }

    private List<Long> peerIds(Region group, boolean ofStrangers) {
        return group.getPeersList().stream()
                .filter(peer -> strangers.containsKey(peer.getStoreId()) == ofStrangers)
                .map(Peer::getId)
                .toList();
    }

    private String nameOf(long storeId) {
        return Objects.requireNonNullElse(cluster.addressOf(storeId), "Store " + Long.toHexString(storeId));
    }

    private String ownDiskError() {
        return "the disk of this Store was set back to an earlier state, or is a copy: it lacks log entries that the other"
                + " nodes have seen on it. To catch up with them, move the directory away and start the node with --replace-lost.";
    }

    private String otherDisksError() {
        return "this Store may have committed entries that the cluster lacks, because the disks at "
                + strangers.values().stream()
                        .map(stranger -> nameOf(stranger.disk))
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(" and "))
                + " were set back to an earlier state. Its directory is kept and may be the only copy of these"
                + " commits. To continue with them, stop all nodes and run 'flotilla recover' on this"
                + " directory. To give them up, move the directory away and start the node with --replace-lost.";
    }
}
