/** What the SQL engine and the Regions share. */
@NullMarked
package org.flotilladb.base;

import org.jspecify.annotations.NullMarked;
