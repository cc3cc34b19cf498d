/** PostgreSQL's types, and their values as text, in binary form and in JDBC. */
@NullMarked
package org.flotilladb.postgres.value;

import org.jspecify.annotations.NullMarked;
