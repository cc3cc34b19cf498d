/** What simulated clients do, and the history that they record. */
package org.flotilladb.tools.simulation.workload;
