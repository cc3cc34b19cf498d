/** The SQL functions that read the past of a database and its changes, and the subscriptions. See docs/internals/history.md. */
@NullMarked
package org.flotilladb.engine.internal.feature.history;

import org.jspecify.annotations.NullMarked;
