/** The database beside the mishaps of the application that hosts it. */
@NullMarked
package org.flotilladb.sqltests.host;

import org.jspecify.annotations.NullMarked;
