package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.junit.jupiter.api.Test;

class VersionCacheTest {
    @Test
    void cacheKeepsOnlyLastLargeVersions() {
        VersionCache cache = new VersionCache(1 << 16);
        List<byte[]> keys = IntStream.range(0, 100)
                .mapToObj(number -> new byte[] {(byte) number})
                .toList();
        keys.forEach(key -> cache.found(cache.at(key, 1), this, key, 1, new Pair(key, new byte[1000])));

        assertEquals(
                keys.subList(36, 100),
                keys.stream()
                        .filter(key -> VersionCache.tells(cache.at(key, 1), this, key, 1))
                        .toList());
    }
}
