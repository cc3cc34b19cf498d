package org.flotilladb.region.storage.rocksdb;

import java.util.Arrays;
import org.flotilladb.base.Optimization;
import org.rocksdb.ColumnFamilyOptions;

/**
 * Bloom filters of the first bytes of the versions, in write buffers and files. They let the seek for a row pass over those that lack it.
 * A filter of whole keys could not do that, because the reader does not know the timestamp with which the key ends.
 *
 * <p>An iterator that uses them is right only for keys with the prefix of its seek. All others must ask for the total order. RocksDB
 * records in each file how its filter was built, and ignores a filter of another kind.
 */
final class PrefixFilters {
    /**
     * Java offers only prefixes of a fixed length. This one ends with the number of a row that has three or four bytes, as in a table that
     * outgrows the memory. Longer keys share their prefix with their neighbors, and shorter ones use no filter.
     */
    static final int PREFIX_BYTES = 11;

    /** About 10 bits for each row of a full buffer. */
    static final double SHARE_OF_WRITE_BUFFER = 0.01;

    private PrefixFilters() {}

    static void addTo(ColumnFamilyOptions versions) {
        versions.useCappedPrefixExtractor(PREFIX_BYTES)
                .setMemtablePrefixBloomSizeRatio(SHARE_OF_WRITE_BUFFER)
                // The last level has most rows, so its filters would take the most memory and spare the fewest reads.
                .setOptimizeFiltersForHits(true);
    }

    /** Whether all keys in {@code [key, upper)} have the same whole prefix. */
    static boolean cover(byte[] key, byte[] upper) {
        return upper != null && Arrays.mismatch(key, upper) >= PREFIX_BYTES && !Optimization.PREFIX_FILTERS.isOff();
    }
}
