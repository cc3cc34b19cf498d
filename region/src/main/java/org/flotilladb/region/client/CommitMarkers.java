package org.flotilladb.region.client;

import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.SpareTimestamps.Spare;

/**
 * Lets any process determine the outcome of a commit from one of its keys, see docs/internals/sessions.md. Thread-safe, but a transaction
 * belongs to its caller.
 */
public final class CommitMarkers {

    /** A leader searches all versions above a start timestamp for those of its transaction. */
    private static final long MAX_TICKET_AGE_NS = 10_000_000_000L;

    /** A key that gets a version with this start timestamp if the transaction commits. */
    @SuppressWarnings("ArrayRecordComponent")
    public record CommitMarker(long startTs, byte[] key) {}

    /** The marker of a transaction that has not begun. No other transaction uses its key. */
    public record MarkerTicket(CommitMarker marker, long issuedNs) {}

    private final TransactionClient client;
    private final RegionClient regions;

    public CommitMarkers(TransactionClient client) {
        this.client = client;
        this.regions = client.regionClient();
    }

    /** Returns null if the transaction has written nothing. */
    public CommitMarker of(Transaction transaction) {
        return transaction.inspect(buffer -> {
            for (Iterator<Mutation> keys = buffer.hasWrites() ? buffer.mutations(false) : Collections.emptyIterator();
                    keys.hasNext(); ) {
                Mutation key = keys.next();
                if (WriteBuffer.writes(key.getKind())) {
                    return new CommitMarker(
                            transaction.commitStartTs(), key.getKey().toByteArray());
                }
            }
            return null;
        });
    }

    /** Whether this marker of {@link #of} is still valid. A rollback to a savepoint may have removed its key, and a renewal changes its start. */
    public boolean shows(CommitMarker marker, Transaction transaction) {
        return Boolean.TRUE.equals(transaction.inspect(
                buffer -> marker.startTs == transaction.commitStartTs() && buffer.changesAtCommit(marker.key)));
    }

    /**
     * Returns a ticket for the Region of a key, or null if that would need a request.
     *
     * @param suffix random bytes that make the key of the ticket unique
     */
    public MarkerTicket issue(byte[] near, byte[] suffix) {
        Route route = regions.cache().find(near);
        if (route == null) {
            return null;
        }
        long timestamp = regions.placement().tryTimestamp();
        Spare spare = timestamp > 0
                ? new Spare(timestamp, regions.nowNs())
                : regions.placement().spares().take();
        byte[] key = Arrays.copyOf(route.start(), route.start().length + 1 + suffix.length);
        System.arraycopy(suffix, 0, key, key.length - suffix.length, suffix.length);
        return spare == null ? null : new MarkerTicket(new CommitMarker(spare.timestamp(), key), spare.receivedNs());
    }

    public boolean isFresh(MarkerTicket ticket) {
        return regions.nowNs() - ticket.issuedNs < MAX_TICKET_AGE_NS;
    }

    /** Names a new transaction by the ticket, which must not be used again. Does nothing if the transaction would read at this timestamp. */
    public void begin(Transaction transaction, MarkerTicket ticket) {
        if (transaction.readCommitted() && isFresh(ticket)) {
            transaction.timestamps().start(ticket.marker.startTs, ticket.issuedNs);
        }
    }

    /** Makes the ticket a marker of its transaction, unless the commit would then reach several Regions. */
    public boolean adopt(Transaction transaction, MarkerTicket ticket) {
        Route route = regions.cache().find(ticket.marker.key);
        boolean fits = route != null && transaction.startTs() == ticket.marker.startTs;
        for (Iterator<Mutation> keys = transaction.buffer().mutations(false); fits && keys.hasNext(); ) {
            fits = route.contains(keys.next().getKey().toByteArray());
        }
        if (fits) {
            transaction.buffer().touch(ticket.marker.key, transaction.writeTs());
        }
        return fits;
    }

    /** The address of the leader of a key as this client knows it, or null. */
    public String leaderOf(byte[] key) {
        Route route = regions.cache().find(key);
        return route == null ? null : regions.cache().address(route.leaderStoreId());
    }

    /** Completes with the final outcome: a transaction that has not reached its marker is rolled back. */
    public CompletableFuture<Boolean> isCommitted(CommitMarker marker) {
        return isCommitted(
                marker,
                regions.router().deadlineNs(),
                new RetryBackoff(regions.environment().random()));
    }

    private CompletableFuture<Boolean> isCommitted(CommitMarker marker, long deadlineNs, RetryBackoff backoff) {
        if (regions.nowNs() > deadlineNs) {
            return CompletableFuture.failedFuture(new ClientException(
                    FailureKind.UNAVAILABLE, "transaction " + marker.startTs + " has not ended in time"));
        }
        // Without the present time no lock expires. The marker need not be the primary, which alone may decide that.
        return client.resolver()
                .status(ProtoBytes.wrap(marker.key), marker.startTs, 0, 0, true, deadlineNs)
                .thenCompose(status -> switch (status.getState()) {
                    case COMMITTED -> CompletableFuture.completedFuture(true);
                    case ROLLED_BACK -> CompletableFuture.completedFuture(false);
                    case ALIVE, NOT_FOUND, UNRECOGNIZED ->
                        resolveLock(marker, deadlineNs)
                                .thenCompose(verdict -> regions.later(
                                        backoff.nextNs(), () -> isCommitted(marker, deadlineNs, backoff)));
                });
    }

    private CompletableFuture<?> resolveLock(CommitMarker marker, long deadlineNs) {
        ListLocksRequest.Builder list = ListLocksRequest.newBuilder()
                .setStart(ProtoBytes.wrap(marker.key))
                .setEnd(ProtoBytes.wrap(Arrays.copyOf(marker.key, marker.key.length + 1)))
                .setMaxStartTs(marker.startTs);
        return regions.callKey(marker.key, RegionRequest.newBuilder().setListLocks(list), deadlineNs)
                .thenCompose(response -> response.getListLocks().getLocksCount() == 0
                        ? CompletableFuture.completedFuture(null)
                        : client.resolver().resolve(response.getListLocks().getLocks(0), 0, deadlineNs));
    }
}
