/**
 * The SQL engine: H2 on top of the key space.
 *
 * <p>{@link org.flotilladb.engine.internal.session.FlotillaSession} is a user's session. It runs on a session of H2 in a {@link
 * org.flotilladb.engine.internal.mirror.CatalogMirror}, an in-memory database that H2 has built from the catalog's rows in the key
 * space. When the catalog has changed, the session moves to a newer mirror between two transactions.
 *
 * <p>H2's tables are {@link org.flotilladb.engine.internal.table.KeySpaceTable}s, which pass each read and write to a
 * transaction on the key space. {@link org.flotilladb.engine.internal.txn.SessionTransaction} synchronizes this transaction with
 * H2's own. {@link org.flotilladb.engine.internal.catalog.SchemaChange} separates changes of the catalog from writers. DESIGN.md
 * of this module states the reasons, and the behavior of H2 on which the engine relies.
 */
package org.flotilladb.engine.internal;
