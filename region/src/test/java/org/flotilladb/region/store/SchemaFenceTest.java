package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fence rejects writes of transactions that planned them before the fence was raised. */
class SchemaFenceTest {
    @TempDir
    Path directory;

    /** The rows of one table are in two Regions. One row of another table is not affected. */
    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void fenceRejectsCommitsPlannedBefore(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            db.client.split(bytes("t/m")).join();
            for (String row : List.of("t/a", "t/x")) {
                Transaction late = planned(db, "t/", row);
                Transaction early = planned(db, "t/", row + " early");
                Transaction other = planned(db, "u/", "u/" + row);
                early.commit().join();
                db.client.raiseFence(bytes("t/"), 0).join();
                CompletionException failure = assertThrows(
                        CompletionException.class, () -> late.commit().join());
                assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
                other.commit().join();
                planned(db, "t/", row).commit().join();
            }
            assertEquals(0, db.client.twoPhaseCommits() + db.client.asyncCommits());
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static Transaction planned(EmbeddedStore db, String prefix, String row) {
        Transaction transaction = db.client.begin(false);
        transaction.readTs().join();
        transaction.plans(bytes(prefix));
        transaction.put(bytes(row), bytes("1"));
        return transaction;
    }

    @Test
    void splitKeepsFenceAndRollbackRemovesPlan() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            Transaction late = planned(db, "t/", "t/x");
            Transaction undone = db.client.begin(false);
            undone.readTs().join();
            undone.put(bytes("u"), bytes("1"));
            long mark = undone.mark();
            undone.plans(bytes("t/"));
            undone.put(bytes("t/x"), bytes("1"));
            undone.rollbackTo(mark);
            db.client.raiseFence(bytes("t/"), 0).join();
            db.client.split(bytes("t/m")).join();
            CompletionException failure =
                    assertThrows(CompletionException.class, () -> late.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
            undone.commit().join();
        }
    }

    @Test
    void fenceRejectsLockHolderAfterPartialRollback() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            Transaction locker = db.client.begin(true);
            locker.readTs().join();
            locker.plans(bytes("t/"));
            locker.lock(bytes("t/x"), 0).join();
            long mark = locker.mark();
            locker.put(bytes("u"), bytes("1"));
            locker.rollbackTo(mark);
            db.client.raiseFence(bytes("t/"), 0).join();
            locker.put(bytes("u"), bytes("2"));
            CompletionException failure = assertThrows(
                    CompletionException.class, () -> locker.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
        }
    }

    @Test
    void manyFencesRejectOnlyTheirOwnPrefixes() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            Transaction other = planned(db, "a/", "a/1");
            Transaction fenced = planned(db, "t0/", "t0/1");
            for (int i = 0; i < 1000; i++) {
                db.client.raiseFence(bytes("t" + i + "/"), 0).join();
            }
            db.client.split(bytes("t5")).join();

            other.commit().join();
            CompletionException failure = assertThrows(
                    CompletionException.class, () -> fenced.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
        }
    }

    @Test
    void fenceIsNotRaisedWhileRowsAreLocked() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            db.client.split(bytes("t/m")).join();
            Transaction locker = db.client.begin(true);
            locker.readTs().join();
            locker.plans(bytes("t/"));
            locker.lock(bytes("t/x"), 0).join();
            assertArrayEquals(
                    bytes("t/x"),
                    db.client.raiseFenceUnlessLocked(bytes("t/"), 0).join());
            assertNull(db.client.raiseFenceUnlessLocked(bytes("u/"), 0).join());
            locker.put(bytes("t/x"), bytes("1"));
            // The Region before that of the lock has no fence either.
            locker.put(bytes("t/a"), bytes("1"));
            locker.commit().join();
            assertNull(db.client.raiseFenceUnlessLocked(bytes("t/"), 0).join());
        }
    }

    /** A DDL statement that has found no lock relies on this. */
    @Test
    void fenceRejectsLocksPlannedBefore() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            Transaction late = planned(db, "t/", "t/a");
            assertNull(db.client.raiseFenceUnlessLocked(bytes("t/"), 0).join());
            CompletionException failure = assertThrows(
                    CompletionException.class, () -> late.lock(bytes("t/x"), 0).join());
            assertEquals(FailureKind.STALE_SCHEMA, ClientException.of(failure).kind());
        }
    }
}
