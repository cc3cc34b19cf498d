package org.flotilladb.engine.keyspace;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.engine.keyspace.TransactionMode.Isolation.READ_COMMITTED;
import static org.flotilladb.engine.keyspace.TransactionMode.Isolation.SERIALIZABLE;
import static org.flotilladb.engine.keyspace.TransactionMode.Isolation.SNAPSHOT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.engine.keyspace.TransactionMode.Isolation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * What the engine expects of a {@link KeySpace}: isolation, locks, savepoints and fences. It runs on the fake with which the engine is
 * tested, and on Regions. Each test begins with the rows ta=1 and tb=2.
 */
public abstract class KeySpaceContract {
    private static final byte[] TABLE = bytes("t");
    private static final byte[] A = bytes("ta");
    private static final byte[] B = bytes("tb");
    private static final byte[] NEW = bytes("tc");

    /** A lock that the test expects to be free may still be on its way back. */
    private static final long FREE_WAIT_MS = 30_000;

    private KeySpace keySpace;

    /** Opens an empty key space. */
    protected abstract KeySpace open();

    @BeforeEach
    public void openWithTwoRows() {
        keySpace = open();
        write(A, "1");
        write(B, "2");
    }

    @AfterEach
    public void close() {
        keySpace.close();
    }

    // ---- isolation

    @Test
    public void writesAreVisibleToTheirTransactionAndAfterTheCommit() {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.delete(A);
        writer.insert(NEW, bytes("3"));
        assertEquals("tb=2 tc=3", rows(writer));
        assertEquals("tc=3 tb=2", rows(writer.scan(TABLE, KeyBytes.after(TABLE), true, 0)));
        assertTrue(writer.buffers(A) && !writer.buffers(B));
        assertEquals("1", text(writer.getAllCommitted(List.of(A)).get(0)));
        assertEquals("ta=1 tb=2", committedRows());

        writer.commit();
        assertEquals("tb=2 tc=3", committedRows());
    }

    @Test
    public void bulkScanReturnsItsSnapshotAndItsOwnWritesInOrder() {
        StatementTransaction writer = begin(READ_COMMITTED);
        for (int number = 10_000; number < 19_000; number++) {
            writer.put(bytes("u" + number), bytes("old"));
        }
        writer.commit();
        StatementTransaction reader = begin(SNAPSHOT);
        reader.put(bytes("u15000"), bytes("own"));
        KeyCursor rows = reader.scan(bytes("u"), bytes("v"), false, KeyTransaction.BULK);
        write(bytes("u18000"), "later");
        for (int number = 10_000; number < 19_000; number++) {
            assertTrue(rows.next());
            assertEquals("u" + number, text(rows.key()));
            assertEquals(number == 15_000 ? "own" : "old", text(rows.value()));
        }
        assertFalse(rows.next());
    }

    @Test
    public void sortedRunIsCommittedOnlyIntoAnUnusedSpan() {
        commitRun("tc", "te");
        assertEquals(
                FailureKind.UNCONFIRMED,
                assertThrows(KeySpaceException.class, () -> commitRun("td", "tf"))
                        .kind());
        assertEquals("ta=1 tb=2 tc=run te=run", committedRows());
    }

    private void commitRun(String first, String last) {
        KeyRun run = new KeyRun(0);
        run.add(bytes(first), bytes("run"));
        run.add(bytes(last), bytes("run"));
        StatementTransaction writer = begin(SNAPSHOT);
        try {
            writer.insertRun(run);
            writer.commit();
        } finally {
            writer.rollback();
        }
    }

    @Test
    public void rollbackLeavesNothing() {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.put(A, bytes("9"));
        assertTrue(writer.hasWrites());
        writer.rollback();
        assertEquals("ta=1 tb=2", committedRows());
    }

    @Test
    public void readCommittedSeesOtherCommitsFromItsNextStatementOn() {
        StatementTransaction reader = begin(READ_COMMITTED);
        write(A, "9");
        assertEquals("1", text(reader.get(A)));
        reader.beginStatement();
        assertEquals("9", text(reader.get(A)));
    }

    @Test
    public void snapshotSeesNoLaterCommit() {
        StatementTransaction reader = begin(SNAPSHOT);
        write(NEW, "3");
        reader.beginStatement();
        assertEquals("ta=1 tb=2", rows(reader));
    }

    @Test
    public void secondOfTwoWritersOfAKeyFails() {
        for (Isolation isolation : Isolation.values()) {
            StatementTransaction second = begin(isolation);
            second.put(A, bytes("lost"));
            write(A, "9");
            assertFails(FailureKind.CONFLICT, second::commit);
        }
        assertEquals("ta=9 tb=2", committedRows());
    }

    @Test
    public void insertOfAnExistingKeyFails() {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.insert(A, bytes("9"));
        assertFails(FailureKind.CONFLICT, writer::commit);
    }

    @Test
    public void onlySerializableFailsIfARangeThatItHasReadGainsARow() {
        StatementTransaction snapshot = begin(SNAPSHOT);
        StatementTransaction serializable = begin(SERIALIZABLE);
        assertEquals(rows(snapshot), rows(serializable));
        write(NEW, "3");
        // Until a reader has seen the row, a key space may order the commits below before its write.
        assertEquals("ta=1 tb=2 tc=3", committedRows());
        snapshot.put(bytes("u1"), bytes("1"));
        serializable.put(bytes("u2"), bytes("1"));

        snapshot.commit();
        assertFails(FailureKind.CONFLICT, serializable::commit);
    }

    @Test
    public void serializableDependsOnDeclaredKeysButNotOnPeekedOnes() {
        StatementTransaction peeks = begin(SERIALIZABLE);
        StatementTransaction depends = begin(SERIALIZABLE);
        peeks.peekAll(List.of(A));
        depends.dependOn(A);
        write(A, "9");
        assertEquals("ta=9 tb=2", committedRows());
        peeks.put(bytes("u1"), bytes("1"));
        depends.put(bytes("u2"), bytes("1"));

        peeks.commit();
        assertFails(FailureKind.CONFLICT, depends::commit);
    }

    // ---- locks

    @Test
    public void lockExcludesOthersUntilItsTransactionEnds() {
        StatementTransaction holder = begin(READ_COMMITTED);
        assertEquals("1", text(holder.lock(A)));
        assertLocked(A);
        assertFree(B);

        holder.rollback();
        assertFree(A);
    }

    @Test
    public void lockUnderReadCommittedReturnsANewerRowAndAllowsItsWrite() {
        StatementTransaction writer = begin(READ_COMMITTED);
        write(A, "9");
        assertEquals("9", text(writer.lock(A)));
        writer.put(A, bytes("10"));
        writer.commit();
        assertEquals("ta=10 tb=2", committedRows());
    }

    @Test
    public void lockUnderSnapshotFailsOnANewerRow() {
        StatementTransaction writer = begin(SNAPSHOT);
        write(A, "9");
        assertFails(FailureKind.CONFLICT, () -> writer.lock(A));
    }

    @Test
    public void lockNewLocksOnlyMissingKeysAndReturnsTheOthers() {
        StatementTransaction writer = begin(READ_COMMITTED);
        StatementTransaction.NewKeys found = writer.lockNew(List.of(A, NEW), 0);
        assertEquals(1, found.existing().size());
        assertEquals("1", text(found.existing().get(A)));
        assertFalse(found.foundNewer());
        assertLocked(NEW);
        assertFree(A);
    }

    @Test
    public void lockUnchangedLocksAllKeysOrNone() {
        StatementTransaction late = begin(READ_COMMITTED);
        write(B, "9");
        assertFails(FailureKind.UNCONFIRMED, () -> late.lockUnchanged(List.of(A, B)));
        assertFree(A);

        late.beginStatement();
        late.lockUnchanged(List.of(B));
        assertLocked(B);
    }

    @Test
    public void sharedLocksConflictWithAWriteButNotWithEachOther() {
        List<StatementTransaction> children = List.of(begin(SNAPSHOT), begin(SNAPSHOT), begin(SNAPSHOT));
        for (int i = 0; i < children.size(); i++) {
            children.get(i).lockShared(A);
            children.get(i).put(bytes("u" + i), bytes("1"));
        }
        children.get(0).commit();
        children.get(1).commit();
        write(A, "9");
        assertFails(FailureKind.CONFLICT, children.get(2)::commit);
    }

    @Test
    public void writerFailsIfASharedLockHasCommittedSinceItsRead() {
        StatementTransaction parent = begin(SNAPSHOT);
        StatementTransaction child = begin(SNAPSHOT);
        child.lockShared(A);
        child.put(NEW, bytes("3"));
        child.commit();
        parent.delete(A);
        assertFails(FailureKind.CONFLICT, parent::commit);
    }

    // ---- savepoints

    @Test
    public void rollbackToAMarkUndoesOnlyTheLaterWrites() {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.put(A, bytes("kept"));
        long mark = writer.mark();
        writer.put(A, bytes("undone"));
        writer.delete(B);
        writer.insert(NEW, bytes("undone"));

        writer.rollbackTo(mark);
        assertEquals("ta=kept tb=2", rows(writer));
        writer.commit();
        assertEquals("ta=kept tb=2", committedRows());
    }

    @Test
    public void readAtAMarkOmitsTheLaterWrites() {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.put(A, bytes("earlier"));
        long mark = writer.mark();
        writer.put(A, bytes("later"));
        writer.insert(NEW, bytes("later"));

        assertEquals("ta=earlier tb=2", rows(writer.scan(TABLE, KeyBytes.after(TABLE), false, 0, mark)));
        assertNull(writer.getAll(List.of(NEW), mark).get(0));
    }

    @Test
    public void rollbackToAMarkKeepsTheLocksOfRowsAndReleasesThoseOfInserts() {
        StatementTransaction writer = begin(READ_COMMITTED);
        long mark = writer.mark();
        writer.lock(A);
        writer.insert(NEW, bytes("3"));
        writer.lockNew(List.of(NEW), 0);

        writer.rollbackTo(mark);
        assertLocked(A);
        assertFree(NEW);
    }

    // ---- fences

    @Test
    public void fenceRejectsOnlyTheWritesThatWerePlannedBeforeItForItsPrefix() {
        StatementTransaction before = planned(TABLE, A);
        StatementTransaction elsewhere = planned(bytes("u"), bytes("u1"));
        keySpace.raiseFence(TABLE, FREE_WAIT_MS);

        assertFails(FailureKind.CONFLICT, before::commit);
        elsewhere.commit();
        planned(TABLE, B).commit();
        assertEquals("ta=1 tb=planned", committedRows());
    }

    @Test
    public void undoneWriteIsNotFenced() {
        StatementTransaction writer = planned(bytes("u"), bytes("u1"));
        long mark = writer.mark();
        writer.plans(TABLE);
        writer.put(A, bytes("undone"));
        writer.rollbackTo(mark);
        keySpace.raiseFence(TABLE, FREE_WAIT_MS);

        writer.commit();
        assertEquals("ta=1 tb=2", committedRows());
    }

    private StatementTransaction planned(byte[] prefix, byte[] key) {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.plans(prefix);
        writer.put(key, bytes("planned"));
        return writer;
    }

    /** Returns a transaction whose first statement has its timestamp. */
    private StatementTransaction begin(Isolation isolation) {
        StatementTransaction transaction = keySpace.begin(new TransactionMode(isolation, true, FREE_WAIT_MS));
        transaction.beginStatement();
        transaction.start();
        return transaction;
    }

    private void write(byte[] key, String value) {
        StatementTransaction writer = begin(READ_COMMITTED);
        writer.put(key, bytes(value));
        writer.commit();
    }

    private void assertLocked(byte[] key) {
        StatementTransaction other = begin(READ_COMMITTED);
        assertFails(FailureKind.LOCK_TIMEOUT, () -> other.lock(key, 0));
        other.rollback();
    }

    private void assertFree(byte[] key) {
        StatementTransaction other = begin(READ_COMMITTED);
        other.lock(key);
        other.rollback();
    }

    private static void assertFails(FailureKind kind, Executable call) {
        assertEquals(kind, assertThrows(KeySpaceException.class, call).kind());
    }

    private String committedRows() {
        StatementTransaction reader = begin(READ_COMMITTED);
        String rows = rows(reader);
        reader.rollback();
        return rows;
    }

    private static String rows(KeyTransaction reader) {
        return rows(reader.scan(TABLE, KeyBytes.after(TABLE), false, 0));
    }

    private static String rows(KeyCursor cursor) {
        List<String> rows = new ArrayList<>();
        while (cursor.next()) {
            rows.add(text(cursor.key()) + "=" + text(cursor.value()));
        }
        return String.join(" ", rows);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
