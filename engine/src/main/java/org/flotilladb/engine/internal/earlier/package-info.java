/**
 * Reads what earlier commits have stored and this one would not write: definitions that the present H2 rejects, objects with one name, and
 * indexes whose settings were not recorded. A mirror applies these rules each time it loads, because restores and reads of the past bring
 * such data back. See "Stored data" in {@code docs/internals/compatibility.md}.
 */
@NullMarked
package org.flotilladb.engine.internal.earlier;

import org.jspecify.annotations.NullMarked;
