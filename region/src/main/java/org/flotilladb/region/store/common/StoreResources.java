package org.flotilladb.region.store.common;

import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.store.blocks.BlockStore;

/** What all parts of one Store share. The parts close none of it. */
public record StoreResources(
        StoreSettings settings,
        Clock clock,
        LeaseClock leases,
        LogStore logs,
        BlockStore data,
        StoreCounters counters,
        WriteGate gate) {
    public FailPoints failPoints() {
        return settings.failPoints();
    }
}
