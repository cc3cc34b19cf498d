package org.flotilladb.region.placement;

import org.flotilladb.region.runtime.StaleReads;

/** A session that allows old rows, with the same floor for all Regions. */
public record FixedStaleness(long maxAgeNs, long floorNs) implements StaleReads {
    @Override
    public long floorNs(long regionId) {
        return floorNs;
    }

    @Override
    public void readsNewest(long regionId) {}
}
