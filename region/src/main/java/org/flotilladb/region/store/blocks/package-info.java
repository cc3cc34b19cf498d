/**
 * Keeps the newest rows of key ranges in memory, in front of the data store.
 *
 * <p>{@link org.flotilladb.region.store.blocks.BlockStore} sees each write of the Store, so the blocks do not depend on
 * leaders, terms or the ranges of Regions. A {@link org.flotilladb.region.store.blocks.RowSnapshot} returns exactly what
 * its storage snapshot contains, and uses the blocks for the rows that have not changed since. docs/internals/reads.md
 * has the rules.
 */
@NullMarked
package org.flotilladb.region.store.blocks;

import org.jspecify.annotations.NullMarked;
