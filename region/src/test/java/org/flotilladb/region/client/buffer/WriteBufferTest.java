package org.flotilladb.region.client.buffer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.LateTimestamps;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WriteBufferTest {
    private final TransactionMemory memory = new TransactionMemory();
    private final TemporarySpace space = TemporarySpace.unlimited();
    private final WriteBuffer buffer = new WriteBuffer(memory);

    @ParameterizedTest
    @CsvSource({
        "put@0, PUT, 0",
        "insert@0, INSERT, 0",
        "delete@0, DELETE, 0",
        "lock@150, LOCK, 150",
        "shared@150, SHARED_LOCK, 150",
        "insert@0 put@0, INSERT, 0",
        "delete@0 insert@0, PUT, 0",
        "insert@0 delete@0, LOCK, 0",
        "insert@0 delete@0 delete@0, LOCK, 0",
        "insert@0 delete@0 insert@0, INSERT, 0",
        "lock@150 delete@150, DELETE, 150",
        "put@0 delete@0, DELETE, 0",
        "lock@150 put@150, PUT, 150",
        "put@0 shared@0, PUT, 0",
        "shared@0 lock@200, LOCK, 0",
        // A later write derives from the version read first: a version between the two is a conflict.
        "put@0 put@200, PUT, 0",
        "put@0 delete@200, DELETE, 0",
        "put@0 lock@200, PUT, 0",
        "lock@150 put@200, PUT, 150",
        "lock@150 lock@200, LOCK, 150",
        "shared@0 put@200, PUT, 0",
    })
    void mutationCombinesChangesOfKeyAndKeepsFirstTimestamp(String steps, MutationKind kind, long forUpdateTs) {
        apply(steps);
        Mutation mutation = buffer.mutations(true).next();
        assertEquals(kind, mutation.getKind());
        assertEquals(forUpdateTs, mutation.getForUpdateTs());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletedInsertReadsAsDeletedAlthoughItsCommitOnlyLocks(boolean spills) {
        memory.spillTo(spills ? space : null);
        buffer.lock(bytes("a"), 0);
        buffer.lockShared(bytes("b"), 0);
        buffer.insert(bytes("k"), bytes("1"), 0);
        long inserted = buffer.mark();
        buffer.delete(bytes("k"), 0);
        buffer.spill();

        assertTrue(buffer.isWritten(bytes("k")) && buffer.get(bytes("k")).isWritten());
        assertFalse(buffer.changesAtCommit(bytes("k")));
        assertFalse(buffer.get(bytes("a")).isWritten() || buffer.get(bytes("b")).isWritten());
        assertEquals("[k=null]", at(buffer.mark()));
        buffer.rollbackTo(inserted);
        assertEquals("[k=1]", at(buffer.mark()));
        buffer.giveBack();
    }

    @Test
    void scanReadsStateAtSavepointPosition() {
        buffer.put(bytes("a"), bytes("1"), 0);
        final long first = buffer.mark();
        buffer.put(bytes("b"), bytes("1"), 0);
        long mark = buffer.mark();
        assertEquals("[a=1, b=1]", at(mark));
        buffer.put(bytes("a"), bytes("2"), 0);
        buffer.delete(bytes("b"), 0);
        buffer.insert(bytes("c"), bytes("3"), 0);
        assertEquals("[a=1, b=1]", at(mark));
        long later = buffer.mark();
        buffer.insert(bytes("d"), bytes("4"), 0);
        assertEquals("[a=2, b=null, c=3]", at(later));
        assertEquals("[a=1, b=1]", at(mark));
        buffer.rollbackTo(later);
        buffer.insert(bytes("e"), bytes("5"), 0);
        assertEquals("[a=1, b=1]", at(mark));
        assertTrue(buffer.changedSince(bytes("e"), mark));
        assertFalse(buffer.changedSince(bytes("a"), later));
        buffer.rollbackTo(mark);
        buffer.rollbackTo(first);
        buffer.put(bytes("f"), bytes("6"), 0);
        assertEquals("[a=1, f=6]", at(buffer.mark()));
    }

    private String at(long mark) {
        List<String> result = new ArrayList<>();
        BufferCursor cursor = buffer.scan(bytes("a"), bytes("z"), false, mark);
        while (cursor.next()) {
            result.add(text(cursor.key()) + "=" + (cursor.value() == null ? null : text(cursor.value())));
        }
        return result.toString();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Test
    void rollbackUndoesOnlyWritesAfterSavepoint() {
        buffer.put(bytes("a"), bytes("1"), 0);
        long mark = buffer.mark();
        buffer.put(bytes("a"), bytes("2"), 0);
        buffer.delete(bytes("b"), 0);
        buffer.insert(bytes("c"), bytes("3"), 0);
        buffer.rollbackTo(mark);
        assertArrayEquals(bytes("1"), buffer.get(bytes("a")).value());
        assertNull(buffer.get(bytes("b")));
        assertNull(buffer.get(bytes("c")));
        assertTrue(buffer.hasWrites());
        buffer.rollbackTo(0);
        assertFalse(buffer.hasWrites());
        assertTrue(buffer.isEmpty());
    }

    @Test
    void rollbackSupportsNestedSavepoints() {
        List<Long> marks = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            marks.add(buffer.mark());
            buffer.put(bytes("k"), bytes("v" + i), 0);
        }
        for (int i = 4; i > 0; i--) {
            buffer.rollbackTo(marks.get(i));
            assertArrayEquals(bytes("v" + (i - 1)), buffer.get(bytes("k")).value());
        }
    }

    @ParameterizedTest
    @CsvSource({"0", "150"})
    void rollbackKeepsLocksTakenAfterSavepoint(long forUpdateTs) {
        long mark = buffer.mark();
        buffer.lock(bytes("k"), forUpdateTs);
        buffer.put(bytes("k"), bytes("1"), forUpdateTs);
        buffer.rollbackTo(mark);
        assertEquals(MutationKind.LOCK, buffer.get(bytes("k")).kind());
        assertFalse(buffer.hasWrites());
    }

    @Test
    void rollbackRemovesLockOfDeletedInsert() {
        long mark = buffer.mark();
        buffer.insert(bytes("k"), bytes("1"), 0);
        buffer.delete(bytes("k"), 0);
        buffer.rollbackTo(mark);
        assertTrue(buffer.isEmpty());
    }

    @Test
    void scanReturnsRangeInBothDirections() {
        for (String key : List.of("c", "a", "d", "b")) {
            buffer.put(bytes(key), bytes(key), 0);
        }
        assertEquals("bc", keys(buffer.scan(bytes("b"), bytes("d"), false)));
        assertEquals("bcd", keys(buffer.scan(bytes("b"), null, false)));
        assertEquals("", keys(buffer.scan(bytes("d"), bytes("b"), false)));
        assertEquals("cb", keys(buffer.scan(bytes("b"), bytes("d"), true)));
        assertEquals("dcba", keys(buffer.scan(new byte[0], null, true)));
        assertEquals("", keys(buffer.scan(bytes("e"), null, true)));
    }

    private static String keys(BufferCursor cursor) {
        StringBuilder keys = new StringBuilder();
        while (cursor.next()) {
            keys.append(text(cursor.key()));
        }
        return keys.toString();
    }

    @Test
    void scanIgnoresConcurrentWrites() {
        for (String key : List.of("b", "d", "f")) {
            buffer.put(bytes(key), bytes(key), 0);
        }
        BufferCursor up = buffer.scan(bytes("a"), null, false);
        BufferCursor down = buffer.scan(bytes("a"), null, true);
        StringBuilder seen = new StringBuilder();
        for (String key : List.of("a", "c", "e")) {
            assertTrue(up.next() && down.next());
            seen.append(text(up.key())).append(text(down.key()));
            buffer.put(bytes(key), bytes(key), 0);
            buffer.put(bytes("d"), bytes("new"), 0);
        }
        assertEquals("bfddfb", seen.toString());
        assertFalse(up.next() || down.next());
    }

    /** Applies random writes and rollbacks, and compares the buffer with a map that is copied at each savepoint. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bufferMatchesReferenceMapForRandomChanges(boolean spills) {
        memory.spillTo(space);
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        TreeMap<Integer, String> plain = new TreeMap<>();
        Deque<Map.Entry<Long, TreeMap<Integer, String>>> marks = new ArrayDeque<>();
        for (int step = 0; step < 60_000; step++) {
            int key = random.nextInt(random.nextInt(20) == 0 ? 3 : 20_000);
            WriteBuffer.Change known = buffer.get(number(key));
            assertEquals(plain.get(key), known == null ? null : valueText(known.value()), "seed " + seed);
            if (spills && random.nextInt(200) == 0) {
                buffer.spill();
            } else if (random.nextInt(500) == 0) {
                assertEquals(
                        List.copyOf(plain.subMap(key, true, key + 300, false)
                                .descendingMap()
                                .values()),
                        values(buffer.scan(number(key), number(key + 300), true)),
                        "seed " + seed);
            } else if (random.nextInt(2000) == 0) {
                marks.push(Map.entry(buffer.mark(), new TreeMap<>(plain)));
            } else if (random.nextInt(4000) == 0 && !marks.isEmpty()) {
                assertEquals(marks.peek().getValue(), rows(marks.peek().getKey()), "seed " + seed);
                buffer.rollbackTo(marks.peek().getKey());
                plain = marks.pop().getValue();
            } else if (random.nextInt(5) == 0) {
                buffer.delete(number(key), 0);
                plain.put(key, "deleted");
            } else {
                // Some values are larger than a block of the log.
                String value = String.valueOf(step).repeat(random.nextInt(5000) == 0 ? 100_000 : 1 + random.nextInt(9));
                buffer.put(number(key), bytes(value), 0);
                plain.put(key, value);
            }
        }
        assertEquals(plain, rows(buffer.mark()), "seed " + seed);
        assertTrue(spills ? buffer.size() > plain.size() : buffer.size() == plain.size(), "seed " + seed);
        Iterator<Mutation> mutations = buffer.mutations(false);
        for (int key : plain.keySet()) {
            assertArrayEquals(number(key), mutations.next().getKey().toByteArray(), "seed " + seed);
        }
        assertFalse(mutations.hasNext());
        buffer.giveBack();
        assertEquals(0, space.usedBytes());
    }

    private static List<String> values(BufferCursor cursor) {
        List<String> values = new ArrayList<>();
        while (cursor.next()) {
            values.add(valueText(cursor.value()));
        }
        return values;
    }

    private static String valueText(byte[] value) {
        return value == null ? "deleted" : text(value);
    }

    @ParameterizedTest
    @CsvSource({"false, 1 2 3 4", "true, 4 3 2 1"})
    void cursorContinuesWhileItsRowsMoveToFiles(boolean reverse, String expected) {
        memory.spillTo(space);
        for (int key = 1; key <= 4; key++) {
            buffer.put(number(key), bytes(String.valueOf(key)), 0);
        }
        List<String> seen = new ArrayList<>();
        for (BufferCursor cursor = buffer.scan(number(0), null, reverse); cursor.next(); ) {
            seen.add(text(cursor.value()));
            for (int key = 0; key <= 5; key++) {
                buffer.put(number(key), bytes("later"), 0);
                buffer.spill();
            }
        }
        assertEquals(expected, String.join(" ", seen));
    }

    @Test
    void lateTimestampReachesOnlyTheWritesOfItsStatementInFiles() {
        memory.spillTo(space);
        for (int statement = 1; statement <= 3; statement++) {
            long mark = buffer.mark();
            for (int row = 0; row < 5; row++) {
                buffer.put(number(10 * statement + row), bytes("v"), LateTimestamps.PENDING);
                buffer.spill();
            }
            assertEquals(
                    LateTimestamps.PENDING, buffer.get(number(10 * statement)).forUpdateTs());
            buffer.confirm(mark, 100L * statement);
        }
        List<Long> timestamps = new ArrayList<>();
        buffer.mutations(false).forEachRemaining(each -> timestamps.add(each.getForUpdateTs()));
        assertEquals(
                LongStream.range(0, 15).map(row -> 100 * (row / 5 + 1)).boxed().toList(), timestamps);
    }

    @Test
    void rollbackIntoFileReleasesOnlyTheLocksOfUndoneInserts() {
        memory.spillTo(space);
        buffer.insert(bytes("kept"), bytes("1"), 0);
        buffer.lockInserted(bytes("kept"), 0, false);
        long mark = buffer.mark();
        buffer.insert(bytes("undone"), bytes("1"), 0);
        buffer.lockInserted(bytes("undone"), 0, false);
        buffer.spill();
        buffer.put(bytes("other"), bytes("1"), 0);
        long inLog = buffer.mark();
        buffer.put(bytes("kept"), bytes("2"), 0);

        assertEquals(List.of(), buffer.rollbackTo(inLog));
        assertEquals(
                List.of("undone"),
                buffer.rollbackTo(mark).stream().map(key -> text(key)).toList());
        assertEquals(mark, buffer.mark());
        buffer.rollbackTo(0);
        assertTrue(buffer.isEmpty());
        assertEquals(0, space.usedBytes());
    }

    @Test
    void writeAboveTemporaryLimitFailsWithoutChange() {
        memory.limit(1 << 20, 8 << 20);
        memory.spillTo(new TemporarySpace(3 << 20, "THE_SETTING"));
        byte[] large = new byte[900 << 10];
        for (int i = 0; i < 4; i++) {
            buffer.put(number(i), large, 0);
        }
        ClientException failure = assertThrows(ClientException.class, () -> buffer.put(number(4), large, 0));
        assertEquals(FailureKind.TOO_LARGE, failure.kind());
        assertTrue(failure.getMessage().contains("raise THE_SETTING"), failure.getMessage());
        assertEquals(Set.of(0, 1, 2, 3), rows(buffer.mark()).keySet());
    }

    @Test
    void keysInFilesAreFoundDuringTheCommit() {
        memory.spillTo(space);
        buffer.put(number(1), number(7), 0);
        buffer.spill();
        buffer.beginCommit();
        assertEquals(
                List.of(false, true, false),
                List.of(buffer.isWritten(number(0)), buffer.isWritten(number(1)), buffer.isWritten(number(2))));
    }

    private static byte[] number(int key) {
        return ByteBuffer.allocate(4).putInt(key).array();
    }

    private TreeMap<Integer, String> rows(long mark) {
        TreeMap<Integer, String> rows = new TreeMap<>();
        BufferCursor cursor = buffer.scan(new byte[0], null, false, mark);
        while (cursor.next()) {
            rows.put(ByteBuffer.wrap(cursor.key()).getInt(), valueText(cursor.value()));
        }
        return rows;
    }

    @Test
    void mutationsMergeWritesAndLocksInKeyOrder() {
        buffer.put(bytes("b"), bytes("1"), 0);
        buffer.lock(bytes("a"), 150);
        buffer.lock(bytes("b"), 150);
        buffer.lock(bytes("c"), 150);
        buffer.lockShared(bytes("d"), 0);
        List<String> all = new ArrayList<>();
        buffer.mutations(true).forEachRemaining(each -> all.add(each.getKey().toStringUtf8() + " " + each.getKind()));
        assertEquals(List.of("a LOCK", "b PUT", "c LOCK", "d SHARED_LOCK"), all);
    }

    @Test
    void writeAboveTransactionLimitFailsWithoutChange() {
        memory.limit(1 << 20, 8 << 20);
        byte[] large = new byte[300 << 10];
        for (int i = 0; i < 3; i++) {
            buffer.put(bytes("k" + i), large, 0);
        }
        long mark = buffer.mark();
        ClientException failure = assertThrows(ClientException.class, () -> buffer.put(bytes("k3"), large, 0));
        assertEquals(FailureKind.TOO_LARGE, failure.kind());
        assertTrue(failure.getMessage().contains("would hold 1.1 MB, and the limit is 1.0 MB"), failure.getMessage());
        assertTrue(failure.getMessage().contains("MAX_TRANSACTION_BYTES"), failure.getMessage());
        assertEquals(mark, buffer.mark());
        assertFalse(buffer.isWritten(bytes("k3")));
        buffer.rollbackTo(0);
        buffer.put(bytes("k3"), large, 0);
    }

    @Test
    void writeAboveTotalLimitFailsUntilMemoryIsReleased() {
        memory.limit(8 << 20, 8 << 20);
        byte[] large = new byte[5 << 20];
        buffer.put(bytes("k"), large, 0);
        WriteBuffer other = new WriteBuffer(memory);
        ClientException failure = assertThrows(ClientException.class, () -> other.put(bytes("k"), large, 0));
        assertTrue(failure.getMessage().contains("the limit is 8.0 MB"), failure.getMessage());
        other.put(bytes("small"), bytes("1"), 0);
        buffer.giveBack();
        other.put(bytes("k"), large, 0);
        other.giveBack();
        assertEquals(0, memory.takenBytes());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Applies changes to one key, such as {@code put@0 lock@200}, each with its timestamp. */
    private void apply(String steps) {
        for (String step : steps.split(" ")) {
            String[] parts = step.split("@");
            long ts = parts.length > 1 ? Long.parseLong(parts[1]) : 0;
            switch (parts[0]) {
                case "put" -> buffer.put(bytes("k"), bytes("v" + ts), ts);
                case "insert" -> buffer.insert(bytes("k"), bytes("v" + ts), ts);
                case "delete" -> buffer.delete(bytes("k"), ts);
                case "lock" -> buffer.lock(bytes("k"), ts);
                case "shared" -> buffer.lockShared(bytes("k"), ts);
                default -> throw new IllegalArgumentException(step);
            }
        }
    }
}
