package org.flotilladb.region.store.maintenance;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.jspecify.annotations.Nullable;

/**
 * Finds split keys by the sizes that the data store estimates, with about a hundred seeks for each. To count the rows of a Region of some GB takes
 * longer than a load needs to write them. It chooses like {@link SplitKeyFinder}. Stateless.
 */
public final class SplitKeyEstimate {
    /** Each step decides at least one bit of the key. A result that is not exact only gives pieces of other sizes. */
    private static final int MAX_STEPS = 256;

    private SplitKeyEstimate() {}

    /**
     * Returns the ends of the first pieces. The versions may show none: the Region may have one large key, or only locks.
     *
     * @param limitShare the limit of a Region, as a share of the size of this one
     */
    public static List<ByteString> find(KvStore data, Region region, double limitShare) {
        byte[] lower = RegionData.lower(region);
        byte[] upper = RegionData.upper(region);
        double limitBytes = limitShare * data.approximateSizeBytes(lower, upper);
        List<ByteString> borders = new ArrayList<>();
        try (KvCursor versions = data.cursor(Family.WRITE, lower, upper)) {
            byte[] highest = versions.seekBefore(null) ? versions.key() : lower;
            byte[] start = versions.seek(lower) ? versions.key() : null;
            while (start != null
                    && borders.size() < SplitKeyFinder.MAX_BORDERS
                    && data.approximateSizeBytes(start, upper) > limitBytes) {
                start = nextStart(limitBytes, data, versions, start, highest);
                if (start != null) {
                    borders.add(ByteString.copyFrom(MvccKeys.userKey(start)));
                }
            }
        }
        return borders;
    }

    private static byte @Nullable [] nextStart(
            double limitBytes, KvStore data, KvCursor versions, byte[] lowest, byte[] highest) {
        byte[] first = keyAfter(limitBytes / 4, data, versions, lowest, highest);
        byte[] last = keyAfter(limitBytes * 3 / 4, data, versions, lowest, highest);
        byte[] middle = keyAfter(limitBytes / 2, data, versions, lowest, highest);
        if (Arrays.compareUnsigned(first, middle) > 0
                || Arrays.compareUnsigned(middle, last) > 0
                || MvccKeys.sameKey(first, MvccKeys.prefixLength(first), last)) {
            return null;
        }
        // No two adjacent keys between the first and the last one differ before this byte.
        int differs = Arrays.mismatch(first, last);
        byte[] border = Arrays.copyOf(middle, differs + 1);
        if (border[differs] == first[differs]) {
            border[differs]++;
        }
        return versions.seek(border) ? versions.key() : null;
    }

    /** Bisects the keys. No stored key is the prefix of another. */
    private static byte[] keyAfter(double sizeBytes, KvStore data, KvCursor versions, byte[] lowest, byte[] highest) {
        byte[] low = lowest;
        byte[] high = highest;
        for (int step = 0; step < MAX_STEPS && Arrays.compareUnsigned(low, high) < 0; step++) {
            int differs = Arrays.mismatch(low, high);
            byte[] between = Arrays.copyOf(high, differs + 1);
            between[differs] = (byte) ((Byte.toUnsignedInt(low[differs]) + Byte.toUnsignedInt(high[differs]) + 1) / 2);
            if (data.approximateSizeBytes(lowest, between) < sizeBytes) {
                low = versions.seek(between) ? versions.key() : high;
            } else {
                high = versions.seekBefore(between) ? versions.key() : low;
            }
        }
        return low;
    }
}
