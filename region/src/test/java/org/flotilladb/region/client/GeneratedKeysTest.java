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
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.SequenceValuesRequest;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An INSERT at an application that leads nothing, whose timestamp arrives with the value of its sequence. */
class GeneratedKeysTest {
    private static final byte[] PARENT = bytes("a");
    private static final byte[] KEY = bytes("b");
    private static final byte[] MINE = bytes("mine");
    private static final byte[] OTHER = bytes("other");

    private final VirtualStore store = new VirtualStore();
    private final TransactionClient client = store.followerClient();
    private Transaction insert;

    @BeforeEach
    void begin() {
        // The client learns the leaders from this commit.
        write(client, PARENT);
        insert = client.begin(true);
        store.done(insert.deferTimestamp(true));
        assertTrue(insert.isUnconfirmed());
    }

    @Test
    void insertSendsOnlyItsCommitToTheRegion() {
        store.requests.clear();
        assertTrue(generate());
        assertFalse(insert.isUnconfirmed());
        insert.beginStatement();
        assertArrayEquals(MINE, insert.lock(KEY, 0).getNow(null));
        store.done(insert.commit());

        assertEquals(
                List.of(RegionRequest.CommandCase.PREWRITE),
                store.requests.stream().map(RegionRequest::getCommandCase).toList());
        assertArrayEquals(MINE, store.done(store.client().begin(true).get(KEY)));
    }

    @Test
    void openTransactionGetsItsLockByAHeartbeatAndReleasesItWithTheInsert() {
        assertTrue(generate());
        store.run(1000);
        assertFails(FailureKind.LOCK_TIMEOUT, store.client().begin(true).lock(KEY, 0));

        insert.rollbackTo(0);
        store.run(1000);
        assertNull(store.done(store.client().begin(true).lock(KEY, 0)));
    }

    @Test
    void lockFollowsItsKeyThroughASplitBeforeTheHeartbeat() {
        assertTrue(generate());
        store.done(store.client().split(KEY));
        store.run(1000);

        assertFails(FailureKind.LOCK_TIMEOUT, store.client().begin(true).lock(KEY, 0));
        store.done(insert.commit());
        assertArrayEquals(MINE, store.done(store.client().begin(true).get(KEY)));
    }

    @Test
    void commitSucceedsAlthoughNoHeartbeatHasArrived() {
        assertTrue(generate());
        store.losesRequest = request -> request.getLockKeys().getKeep();
        store.run(20_000);
        store.done(insert.commit());

        assertArrayEquals(MINE, store.done(store.client().begin(true).get(KEY)));
    }

    @Test
    void existingKeyNeedsTheUsualRequest() {
        write(store.client(), KEY);
        assertFalse(generate());
        assertArrayEquals(
                OTHER, store.done(insert.lockNew(List.of(KEY), 0)).existing().get(KEY));
    }

    @Test
    void commitFailsIfAnotherTransactionHasInsertedTheKeyBeforeItsLock() {
        assertTrue(generate());
        write(store.client(), KEY);
        store.run(1000);

        assertFails(FailureKind.CONFLICT, insert.commit());
        assertArrayEquals(OTHER, store.done(store.client().begin(true).get(KEY)));
    }

    @Test
    void commitFailsAfterAFenceThatHasMetNoLock() {
        insert.plans(KEY);
        assertTrue(generate());
        store.done(store.client().raiseFence(KEY, 0));

        assertFails(FailureKind.CONFLICT, insert.commit());
    }

    @Test
    void timestampOfAnEarlierStatementIsNotUsed() {
        CompletableFuture<?> earlier = requestValue();
        insert.beginStatement();
        store.done(insert.deferTimestamp(true));
        store.done(earlier);
        insert.insert(KEY, MINE);

        assertFalse(insert.lockNewLater(List.of(KEY)));
    }

    @Test
    void changeOfTheCatalogIsNoticed() {
        store.done(store.client().placement().raiseCatalogEpoch());
        assertFalse(generate());
        assertFails(FailureKind.UNCONFIRMED, insert.lockNew(List.of(KEY), 0));
    }

    @Test
    void parentWithoutALockNeedsTheCheckOfItsLeader() {
        store.done(insert.getAllCommitted(List.of(PARENT)));
        assertFalse(generate());
    }

    @Test
    void lockedParentNeedsNoRequest() {
        store.done(insert.lock(PARENT, 0));
        insert.beginStatement();
        store.done(insert.deferTimestamp(true));
        assertArrayEquals(
                OTHER, store.done(insert.getAllCommitted(List.of(PARENT))).get(0));

        assertTrue(generate());
    }

    @Test
    void heartbeatThatReturnsDuringTheCommitReleasesNoLock() {
        store.done(insert.lock(PARENT, 0));
        insert.beginStatement();
        store.done(insert.deferTimestamp(true));
        assertTrue(generate());
        CompletableFuture<CompletableFuture<Void>> commit = new CompletableFuture<>();
        store.losesRequest = request -> {
            if (request.getLockKeys().getKeep() && request.getLockKeys().getKeysCount() > 0 && !commit.isDone()) {
                commit.complete(insert.commit());
            }
            return request.hasPrewrite();
        };
        store.done(commit);
        store.run(50);

        assertFails(FailureKind.LOCK_TIMEOUT, store.client().begin(true).lock(PARENT, 0));
        store.losesRequest = request -> false;
        store.done(commit.join());
        assertArrayEquals(MINE, store.done(store.client().begin(true).lock(KEY, 0)));
    }

    @Test
    void heartbeatThatArrivesAfterTheRollbackLeavesNoLock() {
        assertTrue(generate());
        CompletableFuture<Void> rollback = new CompletableFuture<>();
        store.losesRequest = request -> {
            if (request.getLockKeys().getKeep() && request.getLockKeys().getKeysCount() > 0) {
                insert.rollback();
                rollback.complete(null);
            }
            return false;
        };
        store.done(rollback);
        store.run(50);

        assertNull(store.done(store.client().begin(true).lock(KEY, 0)));
    }

    private boolean generate() {
        store.done(requestValue());
        insert.insert(KEY, MINE);
        return insert.lockNewLater(List.of(KEY));
    }

    private CompletableFuture<?> requestValue() {
        return client.placement().sequenceValues(SequenceValuesRequest.getDefaultInstance());
    }

    private void write(TransactionClient by, byte[] key) {
        Transaction transaction = by.begin(true);
        transaction.insert(key, OTHER);
        store.done(transaction.commit());
    }

    private void assertFails(FailureKind kind, CompletableFuture<?> call) {
        CompletionException failure = assertThrows(CompletionException.class, () -> store.done(call));
        assertEquals(kind, ClientException.of(failure).kind());
    }
}
