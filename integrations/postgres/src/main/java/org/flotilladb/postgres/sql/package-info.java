/** Turns the tokens of a client's statement into Flotilla's SQL. */
@NullMarked
package org.flotilladb.postgres.sql;

import org.jspecify.annotations.NullMarked;
