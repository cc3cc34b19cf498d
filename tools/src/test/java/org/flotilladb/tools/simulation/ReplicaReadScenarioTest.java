package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads of the newest versions at the replicas of three simulated nodes. */
class ReplicaReadScenarioTest extends ReadScenario {
    private SimServer cutOffLeaseHolder() {
        SimServer holder = followers().get(0);
        for (SimServer other : world.servers()) {
            world.network().cut(holder.address(), other.address());
            world.network().cut(other.address(), holder.address());
        }
        return holder;
    }

    @Test
    void replicaReadsIncludeAcknowledgedWrites() {
        form();
        awaitLeases();
        for (int i = 1; i <= 50; i++) {
            write(i);
            for (SimServer server : world.servers()) {
                try (NewestRows rows = server.store().newest(KEY, false)) {
                    assertEquals(String.valueOf(i), awaitRead(rows, KEY), "node " + server.id());
                }
            }
        }
    }

    @Test
    void disconnectedLeaseHolderDelaysWriteUntilLeaseExpires() {
        form();
        awaitLeases();
        SimServer holder = cutOffLeaseHolder();
        CompletableFuture<Void> written = begin(1);
        world.runUntil(world.time().nowNs() + LIMIT_MS * MS, () -> {
            // During the write, both values are correct. Afterwards, the old value is wrong.
            assertTrue(!written.isDone() || read(holder) == null, "the old value is served after the write");
            return written.isDone();
        });
        written.join();
        assertNull(read(holder));
    }

    @Test
    void openReadKeepsItsMoment() {
        form();
        awaitLeases();
        for (SimServer server : world.servers()) {
            try (NewestRows few = server.store().newest(KEY, false);
                    NewestRows steady = server.store().newest(KEY, true)) {
                String before = text(steady.get(KEY));
                assertEquals(before, text(few.get(KEY)));
                write(Integer.parseInt(before) + 1);
                pass(100);
                assertEquals(before, WorkloadKeys.text(steady.get(KEY).value()));
                assertEquals(before, text(few.get(KEY)));
            }
        }
    }

    @Test
    void closedReadRejectsFurtherRows() {
        form();
        awaitLeases();
        NewestRows rows = world.servers().get(0).store().newest(KEY, true);
        assertEquals("0", WorkloadKeys.text(rows.get(KEY).value()));
        rows.close();
        assertEquals(Read.NOT_SERVED, rows.get(KEY));
        assertEquals(Page.NOT_SERVED, rows.scan(KEY, null, false, 1, 1000));
    }

    @Test
    void replicaWithoutLeaseServesBoundedStalenessReads() {
        form();
        awaitLeases();
        SimServer holder = cutOffLeaseHolder();
        write(1);
        long nowNs = holder.node().nanoTime();
        assertNull(read(holder), "the newest versions");
        assertEquals("0", stale(holder, 10_000, Long.MIN_VALUE));
        assertNull(stale(holder, 10_000, nowNs), "a version that was read before is missing");
        pass(20_000);
        assertNull(stale(holder, 10_000, Long.MIN_VALUE), "the rows are too old");
    }

    private static String stale(SimServer server, long maxAgeMs, long floorNs) {
        try (NewestRows rows = server.store().newest(KEY, false, new FixedStaleness(maxAgeMs * MS, floorNs))) {
            return text(rows.get(KEY));
        }
    }

    /** A client may learn of an entry as soon as the replica has sent the message that lets the leader commit it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replicaPublishesEntryBeforeAcknowledgment(boolean published) {
        form(published ? new String[0] : new String[] {"sent-before-published"});
        awaitLeases();
        SimServer holder = followers().get(0);
        List<String> stale = new ArrayList<>();
        int[] writing = {0};
        world.network().listen((from, message) -> {
            if (from.equals(holder.address()) && acknowledges(message)) {
                String read = read(holder);
                if (read != null && !read.equals(String.valueOf(writing[0]))) {
                    stale.add(read);
                }
            }
        });
        for (int i = 1; i <= 10; i++) {
            writing[0] = i;
            write(i);
            // Otherwise a late acknowledgment of this write could be counted for the next one.
            pass(50);
        }
        assertEquals(published, stale.isEmpty(), () -> "read when the next value was acknowledged: " + stale);
    }

    /**
     * A process is paused, its lease expires, the others commit without it, and a reading thread resumes before the
     * event loop.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newLeaseDoesNotServeOlderStorageSnapshot(boolean checked) {
        form(checked ? new String[0] : new String[] {"states-after-snapshot"});
        awaitLeases();
        SimServer holder = cutOffLeaseHolder();
        holder.node().pause(20_000 * MS);
        write(1);
        holder.data().afterNextSnapshot(() -> {
            world.network().heal();
            assertTrue(world.runUntil(world.time().nowNs() + LIMIT_MS * MS, () -> "1".equals(read(holder))));
        });
        try (NewestRows rows = holder.store().newest(KEY, true)) {
            assertEquals(checked ? "1" : "0", text(rows.get(KEY)));
        }
    }

    @Test
    void sessionThatAllowsOldRowsReadsThemWhenAnEntryIsNotAppliedInTime() {
        form();
        awaitLeases();
        SimServer holder = followers().get(0);
        world.network().listen((from, message) -> {
            if (from.equals(holder.address()) && acknowledges(message)) {
                world.servers().forEach(other -> world.network().cut(other.address(), holder.address()));
            }
        });
        begin(1);
        await("the entry is in the log", () -> read(holder) == null);
        try (NewestRows rows = holder.store().newest(KEY, false, new FixedStaleness(10_000 * MS, Long.MIN_VALUE))) {
            assertEquals("0", awaitRead(rows, KEY));
        }
    }
}
