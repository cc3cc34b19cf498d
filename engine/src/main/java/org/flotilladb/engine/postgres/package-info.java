/** PostgreSQL's values as text, and its functions. The port for its clients reads and writes the former, and calls the latter in SQL. */
@NullMarked
package org.flotilladb.engine.postgres;

import org.jspecify.annotations.NullMarked;
