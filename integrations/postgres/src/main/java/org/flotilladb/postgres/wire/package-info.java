/** The messages of PostgreSQL's protocol 3.0, and the limits of their memory. */
@NullMarked
package org.flotilladb.postgres.wire;

import org.jspecify.annotations.NullMarked;
