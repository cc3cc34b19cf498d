/**
 * Evaluates filters, projections and aggregates next to the rows. The client compiles a query of H2 to a
 * {@link org.flotilladb.engine.internal.pushdown.ScanProgram}, a Store or the client itself runs it, and H2 receives the rows that remain.
 * docs/internals/pushdown.md has the rules.
 */
package org.flotilladb.engine.internal.pushdown;
