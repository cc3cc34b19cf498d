/** A client after its login: statements, portals, transactions and settings. */
@NullMarked
package org.flotilladb.postgres.session;

import org.jspecify.annotations.NullMarked;
