/**
 * Transactions at the leader of a Region: the commands of clients, and their latches, locks, fences and waits.
 *
 * <p>A command checks the latches of its keys, decides, and proposes one log entry, all in one step of the loop. The
 * package knows the replica only as a {@code RegionLeader} and a {@code CommandLog}.
 *
 * <p>The state in {@code RegionTransactions} is not durable. A new leader starts without it, and clients repeat their
 * requests.
 */
package org.flotilladb.region.store.txn;
