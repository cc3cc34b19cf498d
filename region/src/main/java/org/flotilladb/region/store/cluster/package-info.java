/**
 * Connects a Store with the Placement Driver.
 *
 * <p>Used by the Store's loop, except for the methods that say "any thread".
 */
package org.flotilladb.region.store.cluster;
