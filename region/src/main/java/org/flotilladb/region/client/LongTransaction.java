package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.commit.RenewalCheck;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Lets a transaction that holds the safe point give up its history between its statements. Under READ COMMITTED it is renewed: it
 * gets a later start for its commit. With a snapshot it expires. See "Long transactions" in docs/internals/transactions.md. The
 * monitor of the transaction guards all state, and no statement waits for a renewal.
 */
final class LongTransaction {
    /** The loop of a Store processes no other request while it checks the keys of one. */
    private static final int PART_KEYS = 1024;
    /** A large transaction spends at most this part of its time in renewals. */
    private static final int RENEWAL_TIME_DIVISOR = 10;

    private static final class Renewal {
        private final long beganNs;
        /** Null until the timestamp has arrived. */
        private RenewalCheck check;

        private long receivedNs;
        /** Null until the transaction has rested after that. Its later statements have later timestamps. */
        private List<Fence> plans;
        /** The first key that is not checked yet; null after the last one. */
        private byte[] from = {};

        private boolean hasParts;
        private boolean awaitsResponse = true;

        Renewal(long beganNs) {
            this.beganNs = beganNs;
        }
    }

    private final Transaction transaction;
    private final WriteBuffer buffer;
    private final RegionClient client;
    /** Null while the caller may use the transaction. */
    private volatile BooleanSupplier isReading;

    private long restedNs;
    private Renewal renewal;
    private long pausedNs;
    private long pauseNs;
    private volatile ClientException expiry;

    LongTransaction(Transaction transaction, WriteBuffer buffer) {
        this.transaction = transaction;
        this.buffer = buffer;
        this.client = transaction.client().regionClient();
    }

    void rests(BooleanSupplier hasOpenResult) {
        synchronized (transaction) {
            isReading = hasOpenResult;
            restedNs = client.nowNs();
            if (renewal == null) {
                return;
            }
        }
        checkNext();
    }

    /** After this call, no other thread reads the buffer. An open result sees to that itself, until it is closed. */
    void isUsed() {
        BooleanSupplier hasOpenResult = isReading;
        if (hasOpenResult != null && !hasOpenResult.getAsBoolean()) {
            wakes();
        }
    }

    void wakes() {
        if (isReading != null) {
            synchronized (transaction) {
                isReading = null;
            }
        }
    }

    /** Null unless the transaction can no longer commit. */
    ClientException expiry() {
        return expiry;
    }

    void checkNotExpired() {
        if (expiry != null) {
            throw expiry;
        }
    }

    private boolean isResting() {
        boolean hasResult = isReading == null || isReading.getAsBoolean();
        return !hasResult && !transaction.isOver() && !transaction.isUnconfirmed() && expiry == null;
    }

    /** Called each second while the safe point waits for this transaction. */
    void holdsSafePoint(long retentionMs) {
        if (!transaction.readCommitted()) {
            expireIf(
                    () -> isResting() && client.nowNs() - restedNs > retentionMs * 1_000_000L,
                    "The transaction has had no statement for longer than retention_ms (" + retentionMs
                            + " ms), so its snapshot has ended: run it again, and end each transaction with COMMIT or ROLLBACK.");
            return;
        }
        Renewal begun = null;
        synchronized (transaction) {
            if (renewal == null && (pauseNs == 0 || client.nowNs() - pausedNs >= pauseNs)) {
                begun = new Renewal(client.nowNs());
                renewal = begun;
            }
        }
        if (begun == null) {
            checkNext();
        } else {
            var unused =
                    client.placement().timestamp().whenComplete((ts, failure) -> received(failure == null ? ts : 0));
        }
    }

    /** @param ts 0 after a failure */
    private void received(long ts) {
        synchronized (transaction) {
            if (ts == 0) {
                renewal = null;
                return;
            }
            renewal.check = new RenewalCheck(
                    client, transaction.client().resolver(), transaction.startTs(), transaction.commitStartTs(), ts);
            renewal.receivedNs = client.nowNs();
            renewal.awaitsResponse = false;
        }
        checkNext();
    }

    private void checkNext() {
        Renewal running;
        List<Mutation> keys = new ArrayList<>();
        byte[] next;
        synchronized (transaction) {
            running = renewal;
            if (running == null || running.awaitsResponse || !isResting()) {
                return;
            }
            if (running.from == null) {
                // Only now, because a caller that has learned the start may be about to commit.
                transaction.timestamps().renew(running.check.renewedTs(), running.receivedNs);
                renewal = null;
                pausedNs = client.nowNs();
                pauseNs = running.hasParts ? RENEWAL_TIME_DIVISOR * (pausedNs - running.beganNs) : 0;
                return;
            }
            if (running.plans == null) {
                running.plans = transaction.plans().stream()
                        .filter(plan ->
                                plan.getTimestamp() < running.check.renewedTs() && !hasBug("renewal-plans-unchecked"))
                        .toList();
                transaction.timestamps().statementBegins();
            }
            try {
                next = readPart(running.from, keys);
            } catch (ClientException unreadable) {
                // The commit reports it.
                return;
            }
            running.awaitsResponse = true;
        }
        CompletableFuture<Void> checked = keys.isEmpty() || hasBug("renewal-keys-unchecked")
                ? CompletableFuture.completedFuture(null)
                : running.check.ofKeys(keys);
        var unused = checked.thenCompose(done -> running.check.ofPlans(next == null ? running.plans : List.of()))
                .whenComplete((done, failure) -> checked(running, next, failure));
    }

    /** Returns the key after the part, or null. */
    private byte[] readPart(byte[] from, List<Mutation> keys) {
        Iterator<Mutation> all = buffer.mutationsFrom(from);
        while (all.hasNext() && keys.size() < PART_KEYS) {
            Mutation key = all.next();
            // Its value is not read, and it conflicts like any write of its first key.
            keys.add(
                    key.getKind() == MutationKind.DROP_RANGE
                            ? key.toBuilder().setKind(MutationKind.PUT).build()
                            : key);
        }
        return all.hasNext() ? all.next().getKey().toByteArray() : null;
    }

    private void checked(Renewal running, byte[] next, Throwable failure) {
        ClientException why = failure == null ? null : ClientException.of(failure);
        if (why != null && (why.kind() == FailureKind.CONFLICT || why.kind() == FailureKind.TOO_OLD)) {
            // A running statement keeps its history. The next call of holdsSafePoint finds the failure again.
            expireIf(this::isResting, why.getMessage());
        }
        synchronized (transaction) {
            running.awaitsResponse = false;
            if (why != null || transaction.isOver() || expiry != null) {
                return;
            }
            running.from = next;
            running.hasParts |= next != null;
        }
        // Not on this stack: a Store in this process responds within the call.
        client.environment().scheduler().schedule(0, this::checkNext);
    }

    /** The locks of FOR UPDATE stay, because the application may still work under them on other connections. */
    private void expireIf(BooleanSupplier condition, String message) {
        boolean keepsLocks;
        synchronized (transaction) {
            if (!condition.getAsBoolean()) {
                return;
            }
            expiry = new ClientException(FailureKind.CONFLICT, message);
            transaction.timestamps().unregister();
            keepsLocks = transaction.locks().hasLockForUpdate();
        }
        if (!keepsLocks) {
            var unused = transaction.locks().releaseAll(false);
        }
    }

    private boolean hasBug(String name) {
        return client.environment().failPoints().hit(name);
    }
}
