package org.flotilladb.region.store.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.flotilladb.proto.DownPeer;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.region.group.GroupMembership;

/**
 * Records when a peer last received a message from each other peer of its group, and from which Store. A sender that
 * the Region's record does not name may be newer than the record. Used by the loop alone.
 */
public final class PeerLivenessTracker {
    private static final int MAX_UNKNOWN_PEERS = 32;

    private final TreeMap<Long, Long> heardNs = new TreeMap<>();
    private final TreeMap<Long, Long> unknownPeers = new TreeMap<>();
    /** The epoch that each peer had applied when it sent its last message. */
    private final TreeMap<Long, RegionEpoch> epochs = new TreeMap<>();

    private long lastHeardNs;
    private long reportedNs;
    /** While the group hibernates, missing messages do not count as silence. */
    private long hibernatedSinceNs = Long.MAX_VALUE;

    public PeerLivenessTracker(long nowNs) {
        lastHeardNs = nowNs;
        reportedNs = nowNs;
    }

    /** Records a message from a peer, and the Store of that peer. */
    public void heard(Region region, long peerId, long storeId, long nowNs) {
        lastHeardNs = nowNs;
        if (GroupMembership.peer(region, peerId) != null) {
            heardNs.put(peerId, nowNs);
        } else {
            unknownPeers.put(peerId, storeId);
            if (unknownPeers.size() > MAX_UNKNOWN_PEERS) {
                // Peer ids ascend: the lowest one is the oldest peer.
                unknownPeers.pollFirstEntry();
            }
        }
    }

    /** Records the epoch that a peer has named in its message. */
    public void hasApplied(long peerId, RegionEpoch epoch) {
        if (heardNs.containsKey(peerId)) {
            epochs.put(peerId, epoch);
        }
    }

    /** Whether a quorum, including this peer, is known to have applied the current epoch of the Region. */
    boolean hasMajorityApplied(Region region, long self) {
        List<Long> voters = GroupMembership.confState(region).voters();
        long applied = voters.stream()
                .filter(id -> id == self || region.getEpoch().equals(epochs.get(id)))
                .count();
        return applied > voters.size() / 2;
    }

    /** Restarts the measurement for all peers, because this peer became the leader. */
    void begin(Region region, long nowNs) {
        for (Peer peer : region.getPeersList()) {
            heardNs.put(peer.getId(), nowNs);
        }
    }

    /** Adapts to a change of the membership. */
    public void changed(Region region, long nowNs) {
        heardNs.keySet().removeIf(id -> GroupMembership.peer(region, id) == null);
        epochs.keySet().retainAll(heardNs.keySet());
        for (Peer peer : region.getPeersList()) {
            heardNs.putIfAbsent(peer.getId(), nowNs);
        }
    }

    /** Stops the measurement: the peers of a hibernated group send no messages. */
    void hibernated(long nowNs) {
        hibernatedSinceNs = nowNs;
    }

    /** Continues the measurement. The time of hibernation does not count. */
    void woken(long nowNs) {
        long pausedNs = nowNs - hibernatedSinceNs;
        heardNs.replaceAll((id, at) -> Math.min(nowNs, at + pausedNs));
        lastHeardNs = Math.min(nowNs, lastHeardNs + pausedNs);
        hibernatedSinceNs = Long.MAX_VALUE;
    }

    /** When the last message from any peer arrived. */
    long lastHeardNs() {
        return lastHeardNs;
    }

    /** Whether a peer on a responsive Store has sent no message since that time. */
    boolean isAnyUnheardSince(Region region, long self, LongPredicate isUnreachable, long sinceNs) {
        for (Peer each : region.getPeersList()) {
            boolean other = each.getId() != self && !isUnreachable.test(each.getId());
            if (other && heardNs.getOrDefault(each.getId(), Long.MIN_VALUE) < sinceNs) {
                return true;
            }
        }
        return false;
    }

    /** The Store of a peer, or 0 if it is unknown. */
    public long storeOf(Region region, long peerId) {
        Peer member = GroupMembership.peer(region, peerId);
        return member != null ? member.getStoreId() : unknownPeers.getOrDefault(peerId, 0L);
    }

    /** The time since the last message of a peer, or 0 if the peer is new. */
    public long unheardNs(long peerId, long nowNs) {
        Long heard = heardNs.get(peerId);
        return heard == null ? 0 : Math.min(nowNs, hibernatedSinceNs) - heard;
    }

    /** Whether no message has arrived for that time. Returns true once in each such period. */
    public boolean isForgotten(long nowNs, long longerThanNs) {
        boolean forgotten =
                Math.min(nowNs, hibernatedSinceNs) - lastHeardNs > longerThanNs && nowNs - reportedNs > longerThanNs;
        if (forgotten) {
            reportedNs = nowNs;
        }
        return forgotten;
    }

    /** The other peers that have sent no message for longer than that. */
    List<DownPeer> down(Region region, long self, long nowNs, long longerThanNs) {
        List<DownPeer> down = new ArrayList<>();
        for (Peer peer : region.getPeersList()) {
            long silent = unheardNs(peer.getId(), nowNs);
            if (peer.getId() != self && silent > longerThanNs) {
                down.add(DownPeer.newBuilder()
                        .setPeerId(peer.getId())
                        .setSilentMs(silent / 1_000_000L)
                        .build());
            }
        }
        return down;
    }
}
