/**
 * Keeps large results of queries in temporary files. H2 does this only for its own file databases, and a mirror is a database in memory.
 * docs/internals/large-results.md has the rules.
 */
@NullMarked
package org.flotilladb.engine.internal.result;

import org.jspecify.annotations.NullMarked;
