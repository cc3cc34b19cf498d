/** The SQL functions for JSON. Indexes store their results, so a result must never change. */
@NullMarked
package org.flotilladb.engine.internal.json;

import org.jspecify.annotations.NullMarked;
