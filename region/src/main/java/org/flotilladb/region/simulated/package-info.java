/**
 * Simulated clocks, network and disks, with faults, for the tests of this module and for the simulator. They implement the interfaces of
 * {@code region.runtime}. The one jar omits this package.
 */
@NullMarked
package org.flotilladb.region.simulated;

import org.jspecify.annotations.NullMarked;
