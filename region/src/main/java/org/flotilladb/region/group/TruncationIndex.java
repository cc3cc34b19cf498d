package org.flotilladb.region.group;

import java.util.List;
import java.util.function.LongPredicate;
import org.flotilladb.raft.PeerStatus;
import org.flotilladb.raft.RawNode;

/**
 * Computes up to which index the log of a group can be truncated. The leader proposes this index, and all peers then
 * truncate up to it. A later leader therefore still has the entries that the slowest follower needs.
 *
 * @param allowed the index of the last truncation that the group has committed
 */
record TruncationIndex(RawNode leader, GroupStorage storage, long applied, long allowed) {
    /**
     * Returns the index, or 0 if the truncation is not worth a log entry. Entries after a snapshot in transfer remain,
     * because the follower needs them after the snapshot.
     *
     * @param keep the entries to keep for the slowest follower; also the minimum size of a truncation
     * @param maxBehind the maximum lag of a slow peer; a peer with a larger lag receives a snapshot
     * @param inReach whether entries are kept for a peer at all
     */
    long choose(LogLimit keep, LogLimit maxBehind, LongPredicate inReach) {
        LogSizeEstimate size = storage.size();
        long from = Math.max(storage.firstIndex(), allowed);
        if (applied - keep.entries() - from <= keep.entries() && size.bytes() / 2 <= keep.bytes()) {
            return 0;
        }
        List<PeerStatus> followed = leader.status().peers().stream()
                .filter(peer -> inReach.test(peer.id()))
                .toList();
        long behind = Math.min(maxBehind.entries(), applied - size.endBefore(maxBehind.bytes()));
        long unneeded = unneeded(followed, applied, Math.max(0, behind));
        long upTo = Math.max(unneeded - keep.entries(), Math.min(unneeded, size.endBefore(keep.bytes())));
        boolean isWorthIt =
                upTo - from > keep.entries() || size.bytesUpTo(upTo) - size.bytesUpTo(allowed) > keep.bytes();
        return isWorthIt ? upTo : 0;
    }

    /** The index up to which no peer needs entries. A peer with a larger lag than {@code maxBehind} receives a snapshot. */
    static long unneeded(List<PeerStatus> followed, long applied, long maxBehind) {
        long slowest = applied;
        long oldestSnapshot = applied;
        for (PeerStatus peer : followed) {
            slowest = Math.min(slowest, Math.max(peer.match(), peer.pendingSnapshot()));
            oldestSnapshot =
                    peer.pendingSnapshot() > 0 ? Math.min(oldestSnapshot, peer.pendingSnapshot()) : oldestSnapshot;
        }
        return Math.min(oldestSnapshot, Math.max(slowest, applied - maxBehind));
    }
}
