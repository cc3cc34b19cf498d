package org.flotilladb.region.store.consistency;

import java.util.LinkedHashSet;
import java.util.TreeMap;
import org.flotilladb.proto.PeerChecksum;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Reads all rows of this Store's replicas, one replica at a time, to learn whether they are sound. It needs no other
 * Store and no log entry. Used by the loop alone.
 */
final class FullReads implements ReplicaChecksums.Listener {
    /** The Placement Driver repeats its request well within this time. */
    private static final int VALID_TICKS = 300;

    private final KvStore data;
    private final ReplicaChecks.Replicas replicas;
    private final ReplicaChecksums checksums;
    private final LinkedHashSet<Long> wanted = new LinkedHashSet<>();
    private final TreeMap<Long, Sound> sound = new TreeMap<>();
    /** The Region that is being read, or 0. */
    private long reading;

    private long ticks;

    private record Sound(RegionEpoch epoch, long atTicks) {}

    FullReads(
            CheckSettings settings,
            Scheduler scheduler,
            EventLoop loop,
            KvStore data,
            ReplicaChecks.Replicas replicas) {
        this.data = data;
        this.replicas = replicas;
        checksums = new ReplicaChecksums(settings, scheduler, loop, this);
    }

    /** Whether the replica was read lately, in its present epoch. If not, it is read next. */
    boolean isSound(RegionPeer peer) {
        long regionId = peer.region().getId();
        Sound known = sound.get(regionId);
        if (known != null && known.epoch.equals(peer.region().getEpoch())) {
            return true;
        }
        if (reading != regionId) {
            wanted.addFirst(regionId);
        }
        return false;
    }

    void request(long regionId) {
        wanted.add(regionId);
    }

    boolean isBusy() {
        return reading != 0 || !wanted.isEmpty();
    }

    void tick() {
        ticks++;
        sound.values().removeIf(each -> ticks - each.atTicks > VALID_TICKS);
        while (reading == 0 && !wanted.isEmpty()) {
            RegionPeer peer = replicas.get(wanted.removeFirst());
            if (peer != null && peer.isInitialized()) {
                reading = peer.region().getId();
                checksums.begin(new ReplicaChecksums.Replica(peer.region(), peer.peerId(), 0, 0, data.snapshot()));
            }
        }
    }

    @Override
    public void computed(ReplicaChecksums.Replica replica, PeerChecksum checksum) {
        sound.put(reading, new Sound(replica.region().getEpoch(), ticks));
        reading = 0;
    }

    @Override
    public void unreadable(ReplicaChecksums.Replica replica, StorageException why) {
        reading = 0;
        replicas.unreadable(
                replica.region().getId(), replica.region().getEpoch().getRangeVersion(), why);
    }

    void close() {
        checksums.close();
    }
}
