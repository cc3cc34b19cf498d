package org.flotilladb.region.store.txn;

import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;

/**
 * A request to a Region with its response callback. A command that waits for a latch or a lock is in a
 * {@link LockWaitQueue} queue.
 */
public final class PendingCommand {
    /** How long a command waits for a lock in the data store, before the client has to check the transaction status. */
    static final long CHECK_STATUS_AFTER_NS = 50_000_000L;

    /** The same after a check has found that the transaction is alive. */
    private static final long CHECK_STATUS_AGAIN_NS = 500_000_000L;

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
    boolean exclusive;
    /** When the command stops waiting for a lock. {@link Long#MAX_VALUE} for a latch: every latch is released soon. */
    long waitDeadlineNs;
    /** Whether the command commits under the locks of other transactions. */
    public boolean isGuarded;

    /** The current or last wait for a lock, or null. */
    WaitForGraph.Wait wait;
    /** The transaction whose lock in the data store last blocked this command, and since when. */
    private long blockedBy;

    private long blockedSinceNs;

    /** Unless null, runs in place of the whole command. See {@link CommitsWithFiles}. */
    Runnable lastSteps;

    public PendingCommand(RegionRequest request, Consumer<RegionResponse> answer, long arrivedNs) {
        this.request = request;
        this.answer = answer;
        this.arrivedNs = arrivedNs;
    }

    void respond(RegionResponse.Builder response) {
        answer.accept(response.build());
    }

    /** Whether the last wait of the command was for the lock of a transaction. */
    boolean hasWaitedForLock() {
        return wait != null;
    }

    /** Rejects a command whose key is not in the Region. Returns whether it did. */
    boolean rejectOutside(Region region, byte[] key) {
        if (RegionData.contains(region, key)) {
            return false;
        }
        answer.accept(RegionErrors.keyNotInRegion(key, region));
        return true;
    }

    long[] bypass() {
        List<Long> starts = request.getContext().getBypassStartsList();
        long[] result = new long[starts.size()];
        for (int i = 0; i < result.length; i++) {
            result[i] = starts.get(i);
        }
        Arrays.sort(result);
        return result;
    }

    /** The time at which the client has to check the status of the transaction that holds a lock. */
    long statusCheckNs(long holderStartTs, List<Long> checkedStartTs, long nowNs) {
        if (blockedBy != holderStartTs) {
            blockedBy = holderStartTs;
            blockedSinceNs = nowNs;
        }
        return blockedSinceNs
                + (checkedStartTs.contains(holderStartTs) ? CHECK_STATUS_AGAIN_NS : CHECK_STATUS_AFTER_NS);
    }
}
