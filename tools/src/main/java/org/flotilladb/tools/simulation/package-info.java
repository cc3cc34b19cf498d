/**
 * A deterministic simulator. It runs the real Stores, Placement Driver and transaction clients in one thread, with
 * virtual time and with processes, networks and disks that fail as the seed determines.
 */
package org.flotilladb.tools.simulation;
