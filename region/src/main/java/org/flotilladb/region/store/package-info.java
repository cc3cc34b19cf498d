/**
 * A Store: the peers of one data directory, driven by one loop.
 *
 * <p>Start at {@link org.flotilladb.region.store.Store}: {@code round()} is the body of the loop, and {@code tick()}
 * handles timeouts and periodic work. The main components are:
 *
 * <ul>
 * <li>{@code EventLoop}: the queue of inputs, and the thread that runs them.
 * <li>{@code RequestDispatcher}: passes each request to the loop, and returns exactly one response.
 * <li>The package {@code host}: the life cycle of all peers, their messages and their Raft snapshots.
 * <li>The package {@code replica}: one peer of a Region.
 * <li>The package {@code txn}: its commands and locks. {@code mvcc} decides what they read and write.
 * <li>The package {@code cluster}: communication with the Placement Driver.
 * <li>The package {@code read}: reads on the caller's thread, which bypass the loop.
 * <li>The package {@code blocks}: the newest rows in memory.
 * </ul>
 *
 * <p>{@link org.flotilladb.region.group.GroupMembership} defines the members of a Region.
 */
package org.flotilladb.region.store;
