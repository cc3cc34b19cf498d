/**
 * Workloads over plain JDBC that record the operations of clients. The checkers of the histories are in a module of
 * their own.
 */
package org.flotilladb.tools.workload;
