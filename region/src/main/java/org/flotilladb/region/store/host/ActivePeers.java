package org.flotilladb.region.store.host;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * The peers of a Store that need ticks: peers whose group does not hibernate, and peers with a timeout of their own,
 * such as that of a lock. Hibernated peers cost nothing in a tick. Used by the loop alone.
 */
public final class ActivePeers {
    private final TreeMap<Long, RegionPeer> peers = new TreeMap<>();
    private final StoreCounters counters;

    public ActivePeers(StoreCounters counters) {
        this.counters = counters;
    }

    /** Includes a peer in the next ticks, because it was created, or received a message or a command. */
    public void touched(RegionPeer peer) {
        peers.put(peer.region().getId(), peer);
    }

    public void remove(RegionPeer peer) {
        peers.remove(peer.region().getId(), peer);
    }

    /** The active peers, by ascending Region id. */
    public Collection<RegionPeer> all() {
        return Collections.unmodifiableCollection(peers.values());
    }

    /**
     * Passes a tick to each active peer. Peers that need no further tick are excluded until the next {@link #touched}.
     *
     * @param ticked receives each peer after its tick: its group may have messages to send
     */
    public void tick(long nowNs, Consumer<RegionPeer> ticked) {
        for (RegionPeer peer : List.copyOf(peers.values())) {
            peer.tick(nowNs);
            peer.hibernation().update(nowNs, counters);
            ticked.accept(peer);
            if (!peer.needsTicks()) {
                remove(peer);
            }
        }
    }
}
