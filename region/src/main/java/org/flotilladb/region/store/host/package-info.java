/**
 * Creates and removes the peers of a Store: at its start, by messages, splits, merges and Raft snapshots. Start at
 * {@code PeerLifecycle}, which has the rules for Regions and the Placement Driver alike.
 *
 * <p>A Store may have very many idle Regions. Only the {@code ActivePeers} receive ticks, and {@code HibernationManager} wakes the others.
 *
 * <p>Every removal leaves a durable tombstone, so that a late message cannot create a removed peer again. Used by the
 * Store's loop; the rows of snapshots are read and written on background threads.
 */
@NullMarked
package org.flotilladb.region.store.host;

import org.jspecify.annotations.NullMarked;
