/**
 * The SQL function {@code FLOTILLA_CHECK()}. It compares the rows of tables with their indexes and foreign keys, and
 * finds orphaned locks and keys. {@code CheckReport} collects the findings.
 */
package org.flotilladb.engine.internal.feature.check;
