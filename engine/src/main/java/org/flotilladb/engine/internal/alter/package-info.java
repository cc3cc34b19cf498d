/**
 * Online schema changes: DDL statements on large tables that run as jobs, while other sessions read and write.
 *
 * <p>{@link org.flotilladb.engine.internal.alter.OnlineChanges} is the entry point. H2 runs the statement on a copy of
 * the catalog whose tables are empty ({@code DryRun}), which gives the new definition ({@code ChangePlan}). {@code
 * SchemaJob} then writes the new rows or index entries in small transactions, and commits the new catalog.
 * docs/internals/online-schema-changes.md has the rules.
 */
package org.flotilladb.engine.internal.alter;
