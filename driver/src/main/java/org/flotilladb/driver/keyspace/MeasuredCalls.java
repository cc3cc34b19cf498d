package org.flotilladb.driver.keyspace;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementWaits;
import org.flotilladb.engine.keyspace.StatementWaits.RequestKind;
import org.flotilladb.region.client.Transaction;

/** Waits like {@link BlockingCalls}, and counts the waits of one transaction for the statements of its session. Used by one thread. */
final class MeasuredCalls {
    /** Null if the transaction belongs to no session. */
    private StatementWaits waits;

    /** Or null. */
    private UnaryOperator<KeySpaceException> errors;

    void replaceErrors(UnaryOperator<KeySpaceException> ofReads) {
        errors = ofReads;
    }

    void countIn(StatementWaits ofSession) {
        waits = ofSession;
    }

    boolean isOfSession() {
        return waits != null;
    }

    /** Called between the pages of a scan, which have no rows while they pass deleted ones. */
    void checkCanceled() {
        if (waits != null) {
            waits.checkCanceled();
        }
    }

    <T> T measure(RequestKind kind, Supplier<T> call) {
        return waits == null ? call.get() : waits.measure(kind, call);
    }

    /** A read that this process has served at once is no request. */
    <T> T await(CompletableFuture<T> response) {
        try {
            return response.isDone()
                    ? BlockingCalls.await(response)
                    : measure(RequestKind.READ, () -> BlockingCalls.await(response));
        } catch (KeySpaceException e) {
            throw errors == null ? e : errors.apply(e);
        }
    }

    /** Repeats a read of the newest versions on this thread when its obstacle has ended. */
    <T> T read(Transaction transaction, Supplier<CompletableFuture<T>> read) {
        CompletableFuture<T> response = read.get();
        while (response.isCompletedExceptionally()
                && BlockingCalls.await(transaction.newest().awaitRetry())) {
            response = read.get();
        }
        return await(response);
    }
}
