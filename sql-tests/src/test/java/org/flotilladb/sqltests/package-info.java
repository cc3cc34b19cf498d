/**
 * Test suites over JDBC. The main sources contain the parts that can also be started by hand: the runner of H2's
 * scripts, the TPC-B load that records acknowledged commits, and the processes of a cluster.
 */
package org.flotilladb.sqltests;
