package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.MvccReader.PageLimits;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads at a timestamp, of single keys and in pages. */
class MvccReaderTest {
    private final KvStore store = new MemoryKvStore();

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void given(String things) {
        write(store, things);
    }

    /**
     * Writes entries in a short form. {@code k:put@10/5=v} is a version of key k that the transaction with start
     * timestamp 5 committed at 10; {@code k:del@..} and {@code k:lockrec@..} are similar. {@code k!put/5>7} is a lock
     * of the transaction with start timestamp 5 and minimum commit timestamp 7 ({@code !del}, {@code !lock}, {@code
     * !shared}).
     */
    static void write(KvStore store, String things) {
        KvBatch batch = store.batch();
        for (String thing : things.split(" ")) {
            int at = thing.indexOf(':');
            if (at > 0) {
                byte[] key = bytes(thing.substring(0, at));
                String[] parts = thing.substring(at + 1).split("[@/=]");
                long commitTs = Long.parseLong(parts[1]);
                long startTs = Long.parseLong(parts[2]);
                byte[] record = switch (parts[0]) {
                    case "put" -> WriteRecord.put(startTs, bytes(parts[3]));
                    case "large" -> {
                        batch.put(Family.DEFAULT, MvccKeys.large(key, startTs), bytes(parts[3]));
                        yield WriteRecord.largePut(startTs);
                    }
                    case "del" -> WriteRecord.delete(startTs);
                    default -> WriteRecord.lock(startTs);
                };
                batch.put(Family.WRITE, MvccKeys.write(key, commitTs), record);
            } else if (thing.indexOf('!') > 0) {
                String[] parts = thing.split("[!/>]");
                byte[] key = bytes(parts[0]);
                long startTs = Long.parseLong(parts[2]);
                MutationKind kind = switch (parts[1]) {
                    case "put" -> MutationKind.PUT;
                    case "insert" -> MutationKind.INSERT;
                    case "del" -> MutationKind.DELETE;
                    case "shared" -> MutationKind.SHARED_LOCK;
                    default -> MutationKind.LOCK;
                };
                LockRecord lock = new LockRecord(
                        kind, bytes("p"), startTs, 100, 0, Long.parseLong(parts[3]), bytes("locked"), null, null);
                batch.put(
                        Family.LOCK,
                        kind == MutationKind.SHARED_LOCK ? MvccKeys.sharedLock(key, startTs) : MvccKeys.prefix(key),
                        lock.encode());
            }
        }
        store.write(batch);
    }

    private static String text(Read read) {
        if (read.locked() != null) {
            return "locked by " + read.locked().getStartTs();
        }
        return read.value() == null ? "none" : new String(read.value(), StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        // no version, and the newest one at or below the timestamp
        "'', 10, none",
        "k:put@10/5=a, 9, none",
        "k:put@10/5=a, 10, a",
        "k:put@10/5=a, 11, a",
        "k:put@10/5=a k:put@20/15=b, 19, a",
        "k:put@10/5=a k:put@20/15=b, 20, b",
        "k:put@10/5=a k:del@20/15, 20, none",
        "k:put@10/5=a k:del@20/15, 19, a",
        "k:large@10/5=big, 10, big",
        // versions that only locked the key are skipped
        "k:put@10/5=a k:lockrec@20/15 k:lockrec@30/25, 40, a",
        "k:lockrec@20/15, 40, none",
        "k:del@10/5 k:lockrec@20/15, 40, none",
        // other keys are ignored
        "k0:put@10/5=a j:put@10/5=b, 20, none",
        // only locks that may commit a change at or below the timestamp block the read
        "k:put@10/5=a k!put/15>16, 14, a",
        "k:put@10/5=a k!put/15>16, 15, a",
        "k:put@10/5=a k!put/15>15, 15, locked by 15",
        "k:put@10/5=a k!put/15>16, 16, locked by 15",
        "k:put@10/5=a k!del/15>16, 20, locked by 15",
        "k!insert/15>16, 20, locked by 15",
        "k:put@10/5=a k!put/15>31, 30, a",
        "k:put@10/5=a k!put/15>31, 31, locked by 15",
        "k:put@10/5=a k!lock/15>16, 20, a",
        "k:put@10/5=a k!shared/15>16, 20, a",
    })
    void pointReadReturnsNewestVersionOrBlockingLock(String given, long readTs, String seen) {
        given(given);
        assertEquals(seen, text(MvccReader.get(store, bytes("k"), readTs, MvccReader.NO_BYPASS)));
    }

    @Test
    void readIgnoresLockWithLaterCommit() {
        given("k:put@10/5=a k!put/15>16");
        assertEquals("a", text(MvccReader.get(store, bytes("k"), 20, new long[] {15})));
        assertEquals("locked by 15", text(MvccReader.get(store, bytes("k"), 20, new long[] {14, 16})));
    }

    /** All pages of a scan with this page size: the rows, and the lock that ended the scan, if any. */
    private String scan(String start, String end, boolean reverse, int limit, long readTs) {
        StringBuilder seen = new StringBuilder();
        byte[] from = bytes(start);
        byte[] to = end == null ? null : bytes(end);
        while (true) {
            Page page = MvccReader.scan(
                    store, KeySpan.of(from, to), reverse, new PageLimits(limit, 1 << 20), readTs, MvccReader.NO_BYPASS);
            for (Pair row : page.rows()) {
                seen.append(new String(row.key(), StandardCharsets.UTF_8))
                        .append('=')
                        .append(new String(row.value(), StandardCharsets.UTF_8))
                        .append(' ');
            }
            if (page.locked() != null) {
                return seen.append('!')
                        .append(page.locked().getKey().toStringUtf8())
                        .toString();
            }
            if (page.resumeKey() == null) {
                return seen.toString().trim();
            }
            if (reverse) {
                to = page.resumeKey();
            } else {
                from = page.resumeKey();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "a:put@10/5=1 b:put@10/5=2 c:put@10/5=3, a=1 b=2 c=3, c=3 b=2 a=1",
        "a:put@10/5=1 b:del@10/5 b:put@8/3=x c:put@90/85=3, a=1, a=1",
        "a:put@10/5=1 a:put@12/11=2 a:put@14/13=3 a:put@16/15=4 a:put@18/17=5 a:put@60/59=6 b:put@10/5=7,"
                + " a=5 b=7, b=7 a=5",
        // a lock on a key without a version, between two rows
        "a:put@10/5=1 b!insert/15>16 c:put@10/5=3, a=1 !b, c=3 !b",
        "a:put@10/5=1 b:put@10/5=2 b!put/15>16 c:put@10/5=3, a=1 !b, c=3 !b",
        "a!insert/15>16 b:put@10/5=2, !a, b=2 !a",
        "b:put@10/5=2 c!insert/15>16, b=2 !c, !c",
        "b:put@10/5=2 c!lock/15>16 c!shared/16>17, b=2, b=2",
    })
    void scanStopsAtFirstBlockingLock(String given, String forward, String backward) {
        given(given);
        for (int limit = 1; limit <= 4; limit++) {
            assertEquals(forward, scan("a", "z", false, limit, 50), "forward, pages of " + limit);
            assertEquals(backward, scan("a", null, true, limit, 50), "backward, pages of " + limit);
        }
    }

    /** Released locks leave tombstones. A search for locks in the whole range would read all of them. */
    @ParameterizedTest
    @CsvSource({"false, a, c", "true, d, z"})
    void scanSearchesLocksOnlyInRangeOfPage(boolean reverse, String from, String to) {
        given("a:put@10/5=1 b:put@10/5=2 c:put@10/5=3 d:put@10/5=4 e:put@10/5=5");
        List<String> looked = new ArrayList<>();
        KvReader watched = new KvReader() {
            @Override
            public byte[] get(Family family, byte[] key) {
                return store.get(family, key);
            }

            @Override
            public Pair first(Family family, byte[] key, byte[] upper) {
                return store.first(family, key, upper);
            }

            @Override
            public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
                if (family == Family.LOCK) {
                    looked.add(text(lower) + " " + text(upper));
                }
                return store.cursor(family, lower, upper);
            }
        };
        Page page = MvccReader.scan(
                watched,
                KeySpan.of(bytes("a"), bytes("z")),
                reverse,
                new PageLimits(2, 1 << 20),
                50,
                MvccReader.NO_BYPASS);
        assertEquals(2, page.rows().size());
        assertEquals(List.of(from + " " + to), looked);
    }

    private static String text(byte[] bound) {
        return new String(MvccKeys.userKey(bound), StandardCharsets.UTF_8);
    }

    /** The size of a page limits the examined versions, not only the returned rows. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nextPageContinuesAfterManyDeletedRows(boolean reverse) {
        StringBuilder things = new StringBuilder("a:put@10/5=1 z:put@10/5=2");
        for (int i = 0; i < 20_000; i++) {
            things.append(" k").append(i).append(":del@10/5");
        }
        given(things.toString());
        Page page = MvccReader.scan(
                store, KeySpan.of(bytes("a"), null), reverse, new PageLimits(100, 1 << 20), 50, MvccReader.NO_BYPASS);
        assertEquals(1, page.rows().size());
        assertNotNull(page.resumeKey());
        assertEquals(reverse ? "z=2 a=1" : "a=1 z=2", scan("a", null, reverse, 100, 50));
    }

    @Test
    void pagesEndBySize() {
        given("a:put@10/5=1 b:put@10/5=2 c:put@10/5=3");
        Page page = MvccReader.scan(
                store, KeySpan.of(bytes("a"), null), false, new PageLimits(100, 3), 50, MvccReader.NO_BYPASS);
        assertEquals(2, page.rows().size());
        assertEquals("c", new String(page.resumeKey(), StandardCharsets.UTF_8));
    }

    /** With random versions, a scan in either direction and with any page size equals reads of all keys. */
    @Test
    void scanEqualsPointReads() {
        long seed = Long.getLong("flotilla.seed", 5);
        RandomSource random = new SeededRandom(seed);
        TreeMap<String, Boolean> keys = new TreeMap<>();
        List<String> things = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            String key = "k" + (char) ('a' + random.nextInt(26)) + (random.nextInt(3) == 0 ? "\0x" : "");
            keys.put(key, true);
            int commit = 2 + random.nextInt(200);
            String kind = List.of("put", "put", "large", "del", "lockrec").get(random.nextInt(5));
            things.add(key + ":" + kind + "@" + commit + "/" + (commit - 1) + "=v" + i);
        }
        given(String.join(" ", things));
        for (int round = 0; round < 100; round++) {
            long readTs = random.nextInt(210);
            List<String> expected = new ArrayList<>();
            for (String key : keys.keySet()) {
                Read read = MvccReader.get(store, bytes(key), readTs, MvccReader.NO_BYPASS);
                if (read.value() != null) {
                    expected.add(key + "=" + text(read));
                }
            }
            int limit = 1 + random.nextInt(30);
            assertEquals(String.join(" ", expected), scan("k", null, false, limit, readTs), "seed " + seed);
            Collections.reverse(expected);
            assertEquals(String.join(" ", expected), scan("k", null, true, limit, readTs), "seed " + seed);
        }
    }

    @Test
    void escapedKeysKeepOrder() {
        byte[][] keys = {{}, {0}, {0, 0}, {0, 1}, {0, (byte) 0xff}, {1}, {1, 0}, {1, 1}, {(byte) 0xff}, {(byte) 0xff, 0}
        };
        for (int i = 0; i < keys.length; i++) {
            for (int j = 0; j < keys.length; j++) {
                int stored = Arrays.compareUnsigned(MvccKeys.write(keys[i], 5), MvccKeys.write(keys[j], 3));
                assertEquals(Integer.signum(i == j ? -1 : Integer.compare(i, j)), Integer.signum(stored), i + ", " + j);
            }
            assertEquals(0, Arrays.compareUnsigned(keys[i], MvccKeys.userKey(MvccKeys.write(keys[i], 77))));
            assertEquals(77, MvccKeys.commitTs(MvccKeys.write(keys[i], 77)));
            assertEquals(MvccKeys.prefix(keys[i]).length, MvccKeys.prefixLength(MvccKeys.sharedLock(keys[i], 9)));
        }
    }
}
