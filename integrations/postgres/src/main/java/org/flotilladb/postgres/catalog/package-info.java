/** The tables of {@code pg_catalog}, in a private database of H2. */
@NullMarked
package org.flotilladb.postgres.catalog;

import org.jspecify.annotations.NullMarked;
