package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.ReadConflictCheck.Finding;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether the reads of a transaction at its start timestamp are still valid at its commit timestamp. */
class ReadConflictCheckTest {
    private static final long START = 100;
    private static final long COMMIT = 200;

    private final KvStore store = new MemoryKvStore();

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private ReadConflictCheck check(int maxSteps) {
        return new ReadConflictCheck(store, START, COMMIT, new long[] {77}, maxSteps);
    }

    private static String found(Finding finding) {
        if (finding.locked() != null) {
            return "locked by " + finding.locked().getStartTs();
        }
        if (finding.conflictKey() != null) {
            return text(finding.conflictKey()) + "@" + finding.conflictTs();
        }
        return finding.resumeKey() == null ? "same" : "from " + text(finding.resumeKey());
    }

    @ParameterizedTest
    @CsvSource({
        // no versions, versions up to the start, and versions above the commit
        "'', same",
        "k:put@100/5=a, same",
        "k:put@201/150=b k:put@90/5=a, same",
        // versions between the two, also below a newer one and for keys without an earlier one
        "k:put@101/5=a, k@101",
        "k:put@200/150=a, k@200",
        "k:put@250/240=c k:put@150/140=b k:put@90/5=a, k@150",
        "k:del@150/140 k:put@90/5=a, k@150",
        "k:put@90/5=a l:put@90/5=a m:put@150/140=b, m@150",
        // versions outside of the range
        "j:put@150/140=a n:put@150/140=a, same",
        // versions that only locked the key, and the transaction's own ones, are ignored
        "k:lockrec@150/140 k:put@90/5=a, same",
        "k:put@150/100=own k:put@90/5=a, same",
        "k:lockrec@160/155 k:put@150/140=b, k@150",
        // locks of other transactions that may commit in between
        "k!put/150>151, locked by 150",
        "k!del/50>51, locked by 50",
        "k:put@150/140=b l!insert/120>121, locked by 120",
        // locks that will commit later, began later, change no value or belong to the transaction
        "k!put/150>201, same",
        "k!put/77>78, same",
        "k!put/220>221, same",
        "k!lock/150>151, same",
        "k!shared/150>151, same",
        "k!put/100>101, same"
    })
    void rangeIsValidWithoutChangesAndBlockingLocks(String things, String expected) {
        MvccReaderTest.write(store, things);
        assertEquals(expected, found(check(100).look(bytes("k"), bytes("n"), 0)));
    }

    @Test
    void longRangeIsCheckedInSteps() {
        StringBuilder things = new StringBuilder();
        for (int i = 0; i < 50; i++) {
            things.append(String.format("k%02d:put@90/5=a ", i));
            things.append(String.format("k%02d!lock/60>61 ", i));
        }
        MvccReaderTest.write(store, things + "k49:put@150/140=b");
        byte[] from = bytes("k");
        int steps = 0;
        Finding finding = check(7).look(from, bytes("l"), 0);
        while (finding.resumeKey() != null) {
            assertNull(finding.conflictKey());
            assertTrue(text(finding.resumeKey()).compareTo(text(from)) > 0, "it goes on");
            from = finding.resumeKey();
            finding = check(7).look(from, bytes("l"), 0);
            steps++;
        }
        assertEquals("k49@150", found(finding));
        assertTrue(steps >= 7, steps + " steps");
    }

    /** Each key costs a step here. In RocksDB, so does each marker that garbage collection has left. */
    @ParameterizedTest
    @CsvSource({"150, m@150", "250, same"})
    void recentVersionsSpareEvenTheFirstUnchangedKeys(long changedTs, String expected) {
        MvccReaderTest.write(store, "k:del@90/5 l:del@90/5 m:put@" + changedTs + "/140=b");
        RecentVersions recent = new RecentVersions(START, (from, to) -> true, FailPoints.OFF);
        recent.want(START);
        recent.add(MvccKeys.write(bytes("m"), changedTs), WriteRecord.put(140, bytes("b")));
        assertEquals(expected, found(check(1).using(recent).look(bytes("k"), bytes("n"), 0)));
    }

    @Test
    void emptyEndMeansNoUpperBound() {
        MvccReaderTest.write(store, "z:put@150/140=b");
        assertNotNull(check(10).look(bytes("k"), new byte[0], 0).conflictKey());
    }
}
