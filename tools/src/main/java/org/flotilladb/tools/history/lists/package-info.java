/**
 * The checker of list-append histories. A list shows the order of its versions, so that the checker knows the dependencies between
 * transactions exactly (Kingsbury and Alvaro, Elle, VLDB 2020). Isolation levels forbid certain cycles of these dependencies (Adya, 1999).
 *
 * <p>The steps, in order:
 *
 * <ol>
 *   <li>{@code AppendIndex} finds the operation that has appended an element.
 *   <li>{@code VersionOrders} determines the order of each list.
 *   <li>{@code DirectAnomalies} finds the anomalies that need no graph.
 *   <li>{@code GraphBuilder} builds the {@code DependencyGraph}.
 *   <li>{@code CycleSearch} finds its cycles.
 * </ol>
 */
package org.flotilladb.tools.history.lists;
