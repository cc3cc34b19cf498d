/**
 * Histories of what clients did to a database, and the checkers that decide whether a correct database can have produced them.
 *
 * <p>A {@link org.flotilladb.tools.history.ClientHistory} is a list of operations. Each one has its client, the times of its invocation and its
 * completion, its outcome, and its reads and writes as steps. {@link org.flotilladb.tools.history.check.HistoryCheckers} finds the anomalies. This module
 * uses no database, JDBC, clock or thread. So a history has the same verdict wherever it was recorded, on real servers or in a simulator.
 */
package org.flotilladb.tools.history;
