package org.flotilladb.region.client.lock;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Deadlock;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.region.client.common.ClientException;

/** Creates the exceptions for locks that a transaction does not receive. */
public final class LockErrors {
    private LockErrors() {}

    /** @param guard the start of the transaction whose lock has ended, or 0 */
    public static ClientException lost(long guard) {
        return ClientException.contended(
                FailureKind.LOCK_LOST,
                "The transaction was not committed, because this process has lost a lock of FOR UPDATE, which another one may have"
                        + " now. A node has failed, or the process was silent for longer than lock_lease_ms. End the transaction"
                        + " that took the lock, and begin the work again.",
                ByteString.EMPTY,
                guard);
    }

    public static ClientException timeout(LockInfo holder) {
        return ClientException.contended(
                FailureKind.LOCK_TIMEOUT,
                "A row is locked by another transaction: try again, or raise LOCK_TIMEOUT.",
                holder.getKey(),
                holder.getStartTs());
    }

    public static ClientException deadlock(Deadlock deadlock) {
        List<Long> starts = deadlock.getStartTsList();
        String members = starts.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return ClientException.contended(
                FailureKind.CONFLICT,
                "Deadlock: the transactions with the starts " + members
                        + " wait for one another. This one is"
                        + " the youngest and was rolled back, so that the others can continue: run it again.",
                deadlock.getKey(),
                starts.isEmpty() ? 0 : starts.get((starts.indexOf(Collections.max(starts)) + 1) % starts.size()));
    }

    /** @param keys of which at least one has changed */
    public static ClientException changed(List<byte[]> keys, long commitTs) {
        return ClientException.contended(
                FailureKind.CONFLICT,
                "Another transaction changed a row and committed after this transaction had started: run it again.",
                keys.size() == 1 ? ByteString.copyFrom(keys.get(0)) : ByteString.EMPTY,
                commitTs);
    }

    public static ClientException noResponse() {
        return new ClientException(
                FailureKind.UNAVAILABLE, "The leader of the Region did not respond to a lock request in time.");
    }
}
