package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.store.host.StoreFailureDetector;
import org.junit.jupiter.api.Test;

class StoreWatchTest {
    private static final long OTHER = 7;
    private static final long INCARNATION = 1;

    private final List<String> events = new ArrayList<>();
    private final StoreFailureDetector watch = new StoreFailureDetector(3, new StoreFailureDetector.Listener() {
        @Override
        public void leadsNoMore(long storeId) {
            events.add("leads no more: " + storeId);
        }

        @Override
        public void back(long storeId) {
            events.add("back: " + storeId);
        }
    });

    @Test
    void storeWithHeartbeatsIsResponsive() {
        for (int i = 0; i < 10; i++) {
            watch.heard(OTHER, INCARNATION);
            ticks(3);
        }
        assertFalse(watch.isSilent(OTHER));
        assertEquals(List.of(), events);
    }

    private void ticks(int count) {
        for (int i = 0; i < count; i++) {
            watch.tick(List.of(OTHER));
        }
    }

    @Test
    void listenerIsNotifiedOnceOfTimeoutAndRecovery() {
        watch.heard(OTHER, INCARNATION);
        ticks(20);
        assertTrue(watch.isSilent(OTHER));
        assertEquals(List.of("leads no more: 7"), events);
        watch.heard(OTHER, INCARNATION);
        watch.heard(OTHER, INCARNATION);
        assertFalse(watch.isSilent(OTHER));
        assertEquals(List.of("leads no more: 7", "back: 7"), events);
    }

    @Test
    void storeWithoutHeartbeatBecomesUnresponsive() {
        ticks(3);
        assertFalse(watch.isSilent(OTHER));
        ticks(2);
        assertTrue(watch.isSilent(OTHER));
    }

    @Test
    void restartEndsLeadershipWithoutTimeout() {
        watch.heard(OTHER, INCARNATION);
        ticks(1);
        watch.heard(OTHER, INCARNATION + 1);
        assertEquals(List.of("back: 7", "leads no more: 7"), events);
    }

    @Test
    void unknownStoreIsNotUnresponsive() {
        ticks(20);
        assertFalse(watch.isSilent(OTHER + 1));
    }
}
