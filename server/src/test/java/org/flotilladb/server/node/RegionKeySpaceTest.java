package org.flotilladb.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** The real key space keeps the contract against which the engine is tested. */
class RegionKeySpaceTest {
    @Test
    void threeNewStoresInMemoryHaveALeaderWhenTheyOpen() {
        try (KeySpace keySpace = new EmbeddedNodes().openMemory("elected", 3, 0)) {
            assertTrue(keySpace.status().stream()
                    .anyMatch(line ->
                            line.name().equals("leaders") && !line.value().equals("0")));
        }
    }

    @Nested
    class InOneRegion extends KeySpaceContract {
        @Override
        protected KeySpace open() {
            return new EmbeddedNodes().openMemory("contract", 1, 0);
        }
    }

    @Nested
    class InThreeRegions extends KeySpaceContract {
        @Override
        protected KeySpace open() {
            KeySpace keySpace = new EmbeddedNodes().openMemory("contract", 1, 0);
            keySpace.split("tb".getBytes(UTF_8));
            keySpace.split("u".getBytes(UTF_8));
            return keySpace;
        }
    }
}
