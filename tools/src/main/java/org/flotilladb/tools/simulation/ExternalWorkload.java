package org.flotilladb.tools.simulation;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.RandomSource;

/**
 * Transactions that a test defines, records and checks. Sessions run them in most of their turns, under the same faults
 * as their own transactions.
 */
interface ExternalWorkload {

    /** The work of one session. Its futures never fail. If the process dies, they never complete. */
    Supplier<CompletableFuture<Void>> ofSession(TransactionClient client, RandomSource random);
}
