/**
 * Translates the forms of PostgreSQL that H2 rejects. {@code Translator} applies the rules, each of which rewrites tokens and may read the
 * catalog.
 */
@NullMarked
package org.flotilladb.engine.internal.translation;

import org.jspecify.annotations.NullMarked;
