/** Invariants that hold in each run of the simulator. */
package org.flotilladb.tools.simulation.check;
