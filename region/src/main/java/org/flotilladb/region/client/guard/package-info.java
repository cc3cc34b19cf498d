/** The locks of FOR UPDATE as a protection of the other transactions of their process. See docs/internals/row-locks.md. */
@NullMarked
package org.flotilladb.region.client.guard;

import org.jspecify.annotations.NullMarked;
