/** What the key space stores of a statement in batches. The tables of the schema FLOTILLA read it, too. */
@NullMarked
package org.flotilladb.engine.internal.feature.batch.stored;

import org.jspecify.annotations.NullMarked;
