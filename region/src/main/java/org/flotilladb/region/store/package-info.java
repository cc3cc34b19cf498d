/**
 * A Store: the peers of one data directory, driven by one loop.
 *
 * <p>Start at {@link org.flotilladb.region.store.Store}: {@code round()} is the body of the loop, and {@code tick()}
 * handles timeouts and periodic work. The main components are:
 *
 * <ul>
 * <li>{@code Loop}: the queue of inputs, and the thread that runs them.
 * <li>{@code Regions}: the peers, and their access to the Store.
 * <li>{@code RegionPeer}: one peer. {@code RegionCommands} executes its commands, and {@code mvcc} decides what they
 *     read and write.
 * <li>{@code Messages}: Raft messages to and from the wire format.
 * <li>{@code Requests}: passes each request to the loop, and returns exactly one response.
 * <li>{@code Cluster}: communication with the Placement Driver.
 * <li>The package {@code read}: reads on the caller's thread, which bypass the loop.
 * <li>The package {@code blocks}: the newest rows in memory.
 * <li>{@code OutgoingSnapshots}, {@code IncomingSnapshots} and {@code Installer}: snapshots for peers that lack too
 *     many log entries.
 * </ul>
 *
 * <p>{@link org.flotilladb.region.group.GroupMembership} defines the members of a Region.
 */
package org.flotilladb.region.store;
