/**
 * Improves the plans of H2: it estimates rows, chooses indexes and the order of joins, and keeps in hash tables what a statement would
 * read again and again. docs/internals/plans.md has the rules.
 */
@NullMarked
package org.flotilladb.engine.internal.plan;

import org.jspecify.annotations.NullMarked;
