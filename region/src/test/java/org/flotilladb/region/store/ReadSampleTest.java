package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadSampleTest {
    @Test
    void sampleHasFirstKeysAfterEachTick() {
        ReadSample sample = new ReadSample();
        for (int key = 0; key < 100; key++) {
            if (key == 20 || key == 50) {
                sample.tick();
            }
            sample.record(new byte[] {(byte) key});
        }

        List<ByteString> keys = sample.take();
        assertEquals(16, keys.size());
        assertEquals(20, keys.get(0).byteAt(0));
        assertEquals(57, keys.get(15).byteAt(0));
        assertEquals(List.of(), sample.take());
    }
}
