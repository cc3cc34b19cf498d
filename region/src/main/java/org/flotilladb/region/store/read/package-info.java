/**
 * Reads the newest versions without a timestamp, on the caller's thread, from any number of Regions of one Store.
 *
 * <p>{@link org.flotilladb.region.store.read.ReadMoment} holds the safety rules. {@link
 * org.flotilladb.region.store.read.NewestStatement} waits when they refuse a read, and continues at a later moment.
 * docs/internals/reads.md has the argument.
 */
@NullMarked
package org.flotilladb.region.store.read;

import org.jspecify.annotations.NullMarked;
