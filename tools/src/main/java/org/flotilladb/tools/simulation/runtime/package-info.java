/** Simulated clocks, network and disks, with faults. They implement the interfaces of org.flotilladb.region.runtime. */
package org.flotilladb.tools.simulation.runtime;
