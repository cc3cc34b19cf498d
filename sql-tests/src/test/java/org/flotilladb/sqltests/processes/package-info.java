/** Processes that tests start, control and kill, and a proxy for their connections. */
package org.flotilladb.sqltests.processes;
