/** The locks of FOR UPDATE as a protection of the other transactions of their process. See docs/internals/transactions.md. */
@NullMarked
package org.flotilladb.region.client.guard;

import org.jspecify.annotations.NullMarked;
