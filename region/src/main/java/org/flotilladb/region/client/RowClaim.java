package org.flotilladb.region.client;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Claim;
import org.flotilladb.proto.ClaimResult;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.read.TimestampReader;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * Finds the free rows among some candidates for SKIP LOCKED, and has them locked. They belong to the transaction once it
 * {@linkplain Transaction#lock locks} them, which needs no request. The end of the statement releases the others. One request at a time.
 */
public final class RowClaim {
    private final Transaction transaction;
    private final TransactionLocks locks;
    private final RegionClient client;
    private final Claim template;
    private final boolean isForUpdate;
    /** Identifies the statement. */
    private final Object statement;
    /** An index entry that moves while the range is read brings its row twice. */
    private final TreeSet<byte[]> returned = new TreeSet<>(Arrays::compareUnsigned);

    private List<ByteString> keys;
    /** Where the range continues after {@link #keys}; empty at its end. */
    private ByteString resumeKey;
    /** The transactions that are known to commit after the statement, if at all. */
    private long[] running = LockResolver.NO_STARTS;

    private RowClaim(Transaction transaction, Claim template, List<ByteString> keys, boolean isForUpdate) {
        this.transaction = transaction;
        this.locks = transaction.locks();
        this.client = transaction.client().regionClient();
        this.template = template;
        this.keys = keys;
        this.resumeKey = template.getStart();
        this.isForUpdate = isForUpdate;
        this.statement = locks.claims().statement();
    }

    /** Whether the Stores can find the candidates among these rows. They know neither the buffered writes nor the read set. */
    public static boolean findsCandidates(Transaction transaction, byte[] start, byte[] end) {
        return transaction.readCommitted()
                && (transaction.buffer().isEmpty()
                        || !transaction.buffer().scan(start, end, false).next());
    }

    /** The candidates are rows that the statement has read, and that the transaction has not written. */
    public static RowClaim of(Transaction transaction, List<byte[]> keys, boolean isForUpdate) {
        return new RowClaim(
                transaction,
                Claim.getDefaultInstance(),
                keys.stream().map(ProtoBytes::wrap).toList(),
                isForUpdate);
    }

    /** Requires {@link #findsCandidates}. */
    public static RowClaim of(Transaction transaction, Claim range, boolean isForUpdate) {
        return new RowClaim(transaction, range, List.of(), isForUpdate);
    }

    public boolean isOver() {
        return keys.isEmpty() && resumeKey.isEmpty();
    }

    /**
     * The next rows, at most {@code limit} and perhaps none. With a snapshot, the last one may be a row that has changed since. It
     * has neither a value nor a lock.
     */
    public CompletableFuture<List<Pair>> next(int limit) {
        byte[] first = (keys.isEmpty() ? resumeKey : keys.get(0)).toByteArray();
        LateStatement late = transaction.timestamps().late();
        return late != null && transaction.startTs() != 0 && late.isNearTimestamps(first)
                ? send(first, limit, LateTimestamps.PENDING, late)
                : transaction.readTs().thenCompose(ts -> send(first, limit, ts, null));
    }

    private CompletableFuture<List<Pair>> send(byte[] first, int limit, long ts, LateStatement late) {
        LockKeysRequest.Builder lock;
        synchronized (transaction) {
            if (transaction.isOver() || locks.claims().statement() != statement) {
                return LockAttempt.waitCancelled();
            }
            locks.requests(List.of(first), true);
            lock = locks.newRequest();
            transaction.plans().forEach(lock::addPlanned);
        }
        lock.addAllKeys(keys)
                .setClaim(template.toBuilder().setLimit(limit).setStart(resumeKey))
                .setForUpdateTs(ts)
                .setReadsNewest(locks.readsNewest())
                .setForUpdate(isForUpdate);
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setContext(LockResolver.context(running))
                .setLockKeys(lock)
                .setSpansRegions(true);
        if (late != null) {
            request.setLate(late.request(null));
        }
        transaction.client().keeper().lease().renewIfOld();
        long deadlineNs = client.router().deadlineNs();
        return client.callKey(first, request, deadlineNs)
                .thenCompose(response -> received(
                        response.getLockKeys(), late == null ? ts : late.received(response.getLate()), deadlineNs));
    }

    private CompletableFuture<List<Pair>> received(LockKeysResponse response, long ts, long deadlineNs) {
        if (response.getErrorsCount() > 0) {
            return CompletableFuture.failedFuture(new ClientException(
                    FailureKind.STALE_SCHEMA, response.getErrors(0).getRefused()));
        }
        ClaimResult result = response.getClaim();
        List<Pair> rows = TimestampReader.pairs(response.getRowsList());
        locks.claims().add(statement, rows, result.getGrantsList(), ts, isForUpdate);
        rows.removeIf(row -> !returned.add(row.key()));
        if (keys.isEmpty()) {
            keys = result.getKeysLeftList();
            resumeKey = result.getResumeKey();
        } else {
            keys = keys.subList(result.getPassed(), keys.size());
        }
        if (result.getIsChanged()) {
            rows.add(new Pair(keys.get(0).toByteArray(), null));
            keys = keys.subList(1, keys.size());
        }
        if (!result.hasUndecided()) {
            return CompletableFuture.completedFuture(rows);
        }
        return resolve(result.getUndecided(), ts, deadlineNs).thenApply(done -> rows);
    }

    private CompletableFuture<Void> resolve(LockInfo lock, long ts, long deadlineNs) {
        RetryBackoff backoff = new RetryBackoff(client.environment().random());
        return transaction
                .client()
                .resolver()
                .resolveForRead(lock, ts, running, deadlineNs, backoff)
                .thenAccept(more -> running = more);
    }
}
