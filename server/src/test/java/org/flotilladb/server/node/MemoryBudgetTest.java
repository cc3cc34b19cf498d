package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {
    @ParameterizedTest
    @CsvSource({
        "65536, 16384, 4352, 256",
        "2048, 512, 384, 256",
        "2048, 1536, 158, 79",
        "582, 128, 100, 50",
        "256, 128, 30, 15",
        "0, 512, 384, 256"
    })
    void serverLeavesRoomForHeapAndJvm(long machineMb, long heapMb, long totalMb, long writeBuffersMb) {
        assertEquals(
                new DataMemory(totalMb << 20, writeBuffersMb << 20),
                MemoryBudget.serverData(machineMb << 20, heapMb << 20));
    }

    @ParameterizedTest
    @CsvSource({"64, 8", "256, 32", "512, 96", "1024, 224", "4096, 992"})
    void rowCacheTakesLessOfASmallHeap(long heapMb, long cacheMb) {
        assertEquals(cacheMb << 20, MemoryBudget.rowCacheBytes(heapMb << 20));
    }

    @Test
    void limitOfApplicationCoversLogAndData() {
        DataMemory data = NodeLimits.ofApplication(128 << 20, 0, 0, 1).data();
        assertEquals(128 << 20, data.totalBytes() + RocksLogStore.MEMORY_BYTES);
    }
}
