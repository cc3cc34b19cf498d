package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.LockedRow;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;

/** The rules of "Writes of selected rows" in docs/internals/transactions.md. */
class SelectedRowScenarioTest extends ReadScenario {
    private static final byte[] OTHER = WorkloadKeys.bytes(WorkloadKeys.junk(1));

    private Transaction worker;

    /** Locks {@link #KEY}, and begins the next statement without its timestamp. */
    private void select(String... bugs) {
        form(bugs);
        lead(
                world.servers().stream()
                        .filter(server -> server.store().tryTimestamp() > 0)
                        .findFirst()
                        .orElseThrow(),
                KEY);
        put(OTHER, "old");
        worker = client.begin(true);
        assertNull(outcome(worker.readTs()));
        worker.plans(KEY);
        assertNull(outcome(worker.lockForUpdate(KEY, 0, this)));
        nextStatement();
    }

    private void nextStatement() {
        worker.beginStatement();
        assertNull(outcome(worker.deferTimestamp(true)));
        assertTrue(worker.isUnconfirmed());
    }

    private void put(byte[] key, String value) {
        Transaction other = client.begin(true);
        other.put(key, WorkloadKeys.bytes(value));
        assertNull(outcome(other.commit()));
    }

    private void append() {
        CompletableFuture<LockedRow> row = worker.lockIfPresent(KEY, 0);
        assertTrue(row.isDone(), "the row needs no request");
        worker.put(KEY, WorkloadKeys.bytes(WorkloadKeys.text(row.join().value()) + "+"));
    }

    private String committed(byte[] key) {
        CompletableFuture<byte[]> value = client.begin(true).get(key);
        assertNull(outcome(value));
        return WorkloadKeys.text(value.join());
    }

    @Test
    void writeOfASelectedRowNeedsOnlyItsCommit() {
        select();
        append();
        assertTrue(worker.confirmBySelectedRow(() -> true));
        assertNull(outcome(worker.commit()));
        assertEquals("0+", committed(KEY));
    }

    @Test
    void otherWritesOfTheStatementAreCheckedFromTheLockOn() {
        select();
        put(OTHER, "new");
        append();
        worker.delete(OTHER);
        assertTrue(worker.confirmBySelectedRow(() -> true));
        assertEquals(FailureKind.CONFLICT, outcome(worker.commit()));
    }

    private boolean acceptsOutdatedRead(String... bugs) {
        select(bugs);
        assertNull(outcome(worker.get(OTHER)));
        append();
        put(OTHER, "new");
        return worker.confirmBySelectedRow(() -> true) || outcome(worker.readTs()) != FailureKind.UNCONFIRMED;
    }

    @Test
    void readOfAnotherRowNeedsTheTimestamp() {
        assertFalse(acceptsOutdatedRead());
        assertTrue(acceptsOutdatedRead("selected-row-confirms-other-reads"));
    }

    @Test
    void newerCatalogOrAnotherTableNeedsTheTimestamp() {
        select();
        append();
        assertFalse(worker.confirmBySelectedRow(() -> false));
        worker.plans(OTHER);
        assertFalse(worker.confirmBySelectedRow(() -> true));
    }

    @Test
    void undoneWriteIsNotTakenForTheRow() {
        select();
        long savepoint = worker.mark();
        append();
        assertNull(outcome(worker.lockForUpdate(KEY, 0, this)));
        worker.rollbackTo(savepoint);
        nextStatement();
        CompletableFuture<LockedRow> row = worker.lockIfPresent(KEY, 0);
        assertNull(outcome(row));
        assertEquals("0", WorkloadKeys.text(row.join().value()));
    }

    @Test
    void commitFailsIfTheLockWasLostAndTheRowChanged() {
        select();
        world.addresses()
                .forEach(node -> world.network().cut(world.clients().get(0).name(), node));
        pass(60_000);
        Transaction rival = world.clients().get(1).client().begin(true);
        rival.put(KEY, WorkloadKeys.bytes("rival"));
        assertNull(outcome(rival.commit()));
        world.network().healCuts();

        append();
        assertTrue(worker.confirmBySelectedRow(() -> true));
        assertTrue(outcome(worker.commit()) != null);
        assertEquals("rival", committed(KEY));
    }

    @Test
    void commitSucceedsAfterTheLeaderThatGrantedTheLockHasCrashed() {
        select();
        leaderOf(region(KEY)).node().crash();
        append();
        assertTrue(worker.confirmBySelectedRow(() -> true));
        assertNull(outcome(worker.commit()));
        assertEquals("0+", committed(KEY));
    }
}
