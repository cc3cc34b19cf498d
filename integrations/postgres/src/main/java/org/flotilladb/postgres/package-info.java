/** The port for PostgreSQL's clients: its socket, TLS and logins. It is a client of JDBC. */
@NullMarked
package org.flotilladb.postgres;

import org.jspecify.annotations.NullMarked;
