package org.flotilladb.region.store;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.flotilladb.proto.KnownLives;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreLife;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.QuorumCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops this Store before other Stores overwrite what only it still has, because their disks were set back to a snapshot.
 * Raft cannot always tell: such Stores use the same terms and indexes again. So each Store remembers how far the log of
 * each other one was durable, and compares that with the history that the other one reports after a restart. Used by
 * the loop only.
 */
final class SetBackDetector {
    private static final Logger LOG = LoggerFactory.getLogger(SetBackDetector.class);
    private static final byte[] KEY = "l/lives".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_LIVES = 32;
    /** All running Stores have sent a heartbeat within this time. */
    private static final int CONTACT_TICKS = 30;

    private static final int LIVES_EVERY_TICKS = 3;

    private final LogStore logs;
    private final KvStore data;
    private final PlacementConnection cluster;
    private final Supplier<List<Region>> groups;
    private final List<StoreLife> own = new ArrayList<>();
    private final TreeMap<Long, StoreLife> others = new TreeMap<>();
    /** The Stores that were set back and whose messages are not accepted yet, each with the tick of the discovery. */
    private final TreeMap<Long, Long> setBack = new TreeMap<>();
    /** The addresses that have received the own lives since the last multiple of {@link #LIVES_EVERY_TICKS}. */
    private final List<String> informed = new ArrayList<>();

    private boolean isLifeDurable;
    private boolean changed;
    private long ticks;

    /** @param groups the records of all groups with a peer on this Store */
    SetBackDetector(
            LogStore logs, KvStore data, PlacementConnection cluster, Supplier<List<Region>> groups, long life) {
        this.logs = logs;
        this.data = data;
        this.cluster = cluster;
        this.groups = groups;
        if (logs.durablePosition() >= 0) {
            KnownLives known = read(data);
            own.addAll(known.getOwnList().subList(Math.max(0, known.getOwnCount() - MAX_LIVES), known.getOwnCount()));
            own.add(StoreLife.newBuilder()
                    .setLife(life)
                    .setLogPosition(logs.durablePosition())
                    .build());
            known.getOthersList().forEach(other -> others.put(other.getStoreId(), other));
        }
    }

    private static KnownLives read(KvStore data) {
        byte[] stored = data.get(Family.META, KEY);
        try {
            return stored == null ? KnownLives.getDefaultInstance() : KnownLives.parseFrom(stored);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "the record of this Store's starts is damaged", e);
        }
    }

    /** Without an fsync: an older position of another Store raises no false alarm. */
    private void write() {
        changed = false;
        others.keySet().removeIf(storeId -> cluster.isKnown() && !cluster.isOther(storeId));
        KvBatch batch = data.batch();
        batch.put(
                Family.META,
                KEY,
                KnownLives.newBuilder()
                        .addAllOwn(own)
                        .addAllOthers(others.values())
                        .build()
                        .toByteArray());
        data.write(batch);
    }

    void tick() {
        if (++ticks % LIVES_EVERY_TICKS == 0) {
            informed.clear();
        }
        saveChanges();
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
            data.sync();
            isLifeDurable = true;
        }
        batch.setLogPosition(logs.durablePosition());
        if (ticks < CONTACT_TICKS) {
            batch.addAllLives(own);
        } else if (!informed.contains(address)) {
            informed.add(address);
            batch.addAllLives(own);
        }
    }

    /**
     * Whether the batch of another Store of the cluster may be processed now.
     *
     * @throws StorageException if the Stores that were set back are a majority of a group
     */
    boolean accepts(RaftBatch batch) {
        if (batch.getLogPosition() == 0 || own.isEmpty()) {
            return true;
        }
        long storeId = batch.getFromStore();
        StoreLife known = others.get(storeId);
        boolean restarted = known != null && known.getLife() != batch.getLife();
        if (restarted && (batch.getLivesCount() == 0 || !mayContinue(known, batch.getLivesList()))) {
            return false;
        }
        if (known == null || restarted || known.getLogPosition() < batch.getLogPosition()) {
            changed = true;
            others.put(
                    storeId,
                    StoreLife.newBuilder()
                            .setStoreId(storeId)
                            .setLife(batch.getLife())
                            .setLogPosition(batch.getLogPosition())
                            .build());
        }
        return true;
    }

    private boolean mayContinue(StoreLife known, List<StoreLife> lives) {
        long storeId = known.getStoreId();
        if (isStillThere(known, lives)) {
            setBack.remove(storeId);
            return true;
        }
        if (setBack.putIfAbsent(storeId, ticks) == null) {
            LOG.warn(
                    "The disk of the Store at {} was set back: it lacks log entries that it has had",
                    cluster.addressOf(storeId));
            groups.get().forEach(this::checkMajority);
        }
        // Raft repairs a minority. The other Stores first have the time to show whether it is one.
        return ticks - setBack.get(storeId) >= CONTACT_TICKS && setBack.remove(storeId) != null;
    }

    /** Whether the history leads through the known position. A life ends where the next one starts. */
    private static boolean isStillThere(StoreLife known, List<StoreLife> lives) {
        for (int i = 0; i < lives.size() - 1; i++) {
            if (lives.get(i).getLife() == known.getLife()) {
                return known.getLogPosition() <= lives.get(i + 1).getLogPosition();
            }
        }
        // Either the life is older than the history, or the disk was set back to a time before it.
        return known.getLogPosition() <= lives.get(0).getLogPosition();
    }

    private void checkMajority(Region group) {
        List<Long> intact = group.getPeersList().stream()
                .filter(peer -> !setBack.containsKey(peer.getStoreId()))
                .map(Peer::getId)
                .toList();
        if (group.getPeersCount() > 0 && QuorumCheck.canSpare(group, intact)) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "this Store has committed entries that the cluster lacks, because the disks at "
                            + setBack.keySet().stream()
                                    .map(cluster::addressOf)
                                    .sorted()
                                    .collect(Collectors.joining(" and "))
                            + " were set back to an earlier state. Its directory is kept and may be the only copy of these"
                            + " commits. To continue with them, stop all nodes and run 'flotilla recover' on this"
                            + " directory. To give them up, move the directory away and start the node with --replace-lost.");
        }
    }
}
