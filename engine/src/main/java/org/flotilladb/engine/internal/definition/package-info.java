/**
 * The rows of the catalog as definitions with names and dependencies. {@code DefinitionLoader} creates their objects in a
 * database of H2, {@code StandIns} takes the place of those that do not load, and {@code CatalogChange} tries the result of a
 * DDL statement before its commit. See {@code docs/internals/catalog-mirrors.md}.
 */
@NullMarked
package org.flotilladb.engine.internal.definition;

import org.jspecify.annotations.NullMarked;
