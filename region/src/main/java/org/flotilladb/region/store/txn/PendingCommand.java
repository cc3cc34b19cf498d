package org.flotilladb.region.store.txn;

import java.util.function.Consumer;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;

/**
 * A request to a Region with its response callback. A command that waits for a latch or a lock is in a
 * {@link LockWaitQueue} queue.
 */
public final class PendingCommand {
    public final RegionRequest request;
    public final Consumer<RegionResponse> answer;
    public final long arrivedNs;
    /** The key whose latch or lock the command waits for, or null. */
    byte[] waitKey;

    /** The place in the queue of that key. The command keeps it if it has to wait again. */
    long ticket;

    /** The number of releases of that key before the command last ran. */
    long releasesSeen;
    /** Whether the command needs the key exclusively, so that shared holders block it. */
    public boolean exclusive;
    /** When the command stops waiting for a lock. {@link Long#MAX_VALUE} for a latch: every latch is released soon. */
    long waitDeadlineNs;
    /** The current or last wait for a lock, or null. */
    WaitForGraph.Wait wait;
    /** The transaction whose lock in the data store last blocked this command, and since when. */
    private long blockedBy;

    private long blockedSinceNs;

    public PendingCommand(RegionRequest request, Consumer<RegionResponse> answer, long arrivedNs) {
        this.request = request;
        this.answer = answer;
        this.arrivedNs = arrivedNs;
    }

    /** Whether the last wait of the command was for the lock of a transaction. */
    public boolean hasWaitedForLock() {
        return wait != null;
    }

    /** Since when the command is blocked by a lock of that transaction in the data store. */
    public long blockedSinceNs(long holderStartTs, long nowNs) {
        if (blockedBy != holderStartTs) {
            blockedBy = holderStartTs;
            blockedSinceNs = nowNs;
        }
        return blockedSinceNs;
    }
}
