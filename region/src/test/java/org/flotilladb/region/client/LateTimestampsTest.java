package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements whose leader takes their timestamp, or that lock their rows after they have read them. */
class LateTimestampsTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");
    private static final byte[] Z = bytes("z");
    private static final byte[] MINE = bytes("mine");

    private VirtualStore store = new VirtualStore();
    private TransactionClient client = store.client();

    @BeforeEach
    void load() {
        write(A, "old");
        write(Z, "old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "z"})
    void commitIsRejectedIfAnEarlyReadHasChanged(String written) {
        Transaction late = begin();
        store.done(late.get(A));
        write(A, "new");
        late.put(B, MINE);
        late.put(bytes(written), MINE);
        assertFails(FailureKind.UNCONFIRMED, late.commit());
        assertNull(read(B));
    }

    @Test
    void commitIsRejectedIfARowHasEnteredAnEarlyScan() {
        Transaction late = begin();
        assertEquals(
                1, store.done(late.scan(A, bytes("c"), false, 10, 1000)).rows().size());
        write(B, "new");
        late.put(A, MINE);
        assertFails(FailureKind.UNCONFIRMED, late.commit());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "z"})
    void commitIsRejectedAfterAChangeOfTheCatalog(String written) {
        Transaction late = begin();
        store.done(store.client().placement().raiseCatalogEpoch());
        late.put(B, MINE);
        late.put(bytes(written), MINE);
        assertFails(FailureKind.UNCONFIRMED, late.commit());
    }

    @ParameterizedTest
    @ValueSource(strings = {"b", "z"})
    void versionsAndFencesBeforeTheTimestampAreNoConflict(String written) {
        Transaction late = begin();
        write(A, "new");
        store.done(client.raiseFence(A, 100));
        assertArrayEquals(bytes("new"), store.done(late.get(A)));
        late.plans(A);
        late.put(A, MINE);
        late.put(bytes(written), MINE);
        store.done(late.commit());
        assertArrayEquals(MINE, read(A));
    }

    @Test
    void commitIsAboveASnapshotThatBeganAfterItsStart() {
        Transaction late = begin();
        Transaction snapshot = client.begin(false);
        store.done(snapshot.readTs());
        late.put(B, MINE);
        store.done(late.commit());
        assertNull(store.done(snapshot.get(B)));
    }

    @Test
    void repeatedCommitThatMeetsItsOwnRowReportsSuccess() {
        Transaction late = begin();
        store.done(late.get(A));
        late.put(A, MINE);
        AtomicBoolean isFirst = new AtomicBoolean(true);
        store.losesResponse = request -> request.hasPrewrite() && isFirst.getAndSet(false);
        store.done(late.commit());
        assertFalse(late.isUnconfirmed());
        assertArrayEquals(MINE, read(A));
    }

    @Test
    void lockReturnsTheRowThatHasChangedSinceItsEarlyRead() {
        Transaction late = begin();
        store.done(late.get(A));
        write(A, "new");
        assertArrayEquals(bytes("new"), store.done(late.lock(A, 100)));
        assertFalse(late.isUnconfirmed());
    }

    @Test
    void statementThatEndsWithoutItsTimestampLeavesNoWriteAndNoPlan() {
        store.done(client.raiseFence(B, 100));
        Transaction late = begin();
        late.plans(B);
        late.put(B, MINE);
        late.beginStatement();
        store.done(late.lock(A, 100));
        store.done(late.commit());
        assertNull(read(B));
    }

    @Test
    void startComesFromTheLastResponseUnlessThatIsOld() {
        for (long pauseMs : new long[] {0, 2000}) {
            Transaction first = begin();
            first.put(A, MINE);
            store.done(first.commit());
            long between = store.done(client.placement().timestamp());
            store.run(pauseMs);
            assertEquals(pauseMs == 0, begin().startTs() < between);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void groupWithAChangedOrLockedRowKeepsNoLock(boolean isChanged) {
        Transaction transaction = client.begin(true);
        store.done(transaction.getAll(List.of(A, Z)));
        if (isChanged) {
            write(Z, "new");
        } else {
            store.done(client.begin(true).lock(Z, 0));
        }
        assertFails(FailureKind.UNCONFIRMED, transaction.lockUnchanged(List.of(A, Z)));
        assertFalse(transaction.hasWrites());
        assertArrayEquals(bytes("old"), store.done(client.begin(true).lock(A, 0)));
    }

    @Test
    void groupKeepsOthersFromItsRows() {
        store.done(client.begin(true).lockUnchanged(List.of(A, Z)));
        assertFails(FailureKind.LOCK_TIMEOUT, client.begin(true).lock(Z, 0));
    }

    private Transaction begin() {
        Transaction transaction = client.begin(true);
        store.done(transaction.deferTimestamp(true));
        assertTrue(transaction.isUnconfirmed());
        return transaction;
    }

    private void write(byte[] key, String value) {
        Transaction transaction = client.begin(true);
        transaction.put(key, bytes(value));
        store.done(transaction.commit());
    }

    private byte[] read(byte[] key) {
        return store.done(client.begin(true).get(key));
    }

    private void assertFails(FailureKind kind, CompletableFuture<?> call) {
        assertEquals(
                kind,
                ClientException.of(assertThrows(CompletionException.class, () -> store.done(call)))
                        .kind());
    }
}
