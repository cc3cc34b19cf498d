package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.IsolationLevel;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Transactions of a client that is embedded in a follower's node. After the first read, their other reads stay in the
 * process.
 */
class ClosedTimestampScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final byte[] FIRST = WorkloadKeys.bytes(WorkloadKeys.junk(0));
    private static final byte[] SECOND = WorkloadKeys.bytes(WorkloadKeys.junk(0) + "1");
    private static final byte[] AFTER = WorkloadKeys.bytes(WorkloadKeys.junk(0) + "2");

    private SimWorld world;
    private SimServer follower;
    private TransactionClient writer;
    /** The client in the process of the follower. */
    private TransactionClient reader;

    @BeforeEach
    void form() {
        world = new SimWorld(
                SimulationSettings.of(1).withFaults(Set.of()).withMoving(false).withDirected(false));
        world.form();
        writer = world.clients().get(0).client();
        write(FIRST, "1");
        write(SECOND, "1");
        follower = world.servers().stream()
                .filter(server -> server.peers().stream()
                        .noneMatch(peer -> peer.region() != null
                                && peer.region().getStart().isEmpty()
                                && peer.serves()))
                .findFirst()
                .orElseThrow();
        reader = new TransactionClient(
                ClientSettings.of(world.addresses()),
                new ClientEnvironment(
                        follower.node(),
                        follower.node(),
                        new SeededRandom(7),
                        world.network().transport(follower.address(), follower.node()),
                        follower.store()));
    }

    private <T> T await(CompletableFuture<T> future) {
        world.await("the operation is complete", LIMIT_MS, future);
        return future.join();
    }

    private void write(byte[] key, String value) {
        Transaction transaction = writer.begin(false);
        transaction.put(key, WorkloadKeys.bytes(value));
        await(transaction.commit());
    }

    private String read(Transaction transaction, byte[] key) {
        return WorkloadKeys.text(await(transaction.get(key)));
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private void cutOff() {
        for (SimServer other : world.servers()) {
            world.network().cut(follower.address(), other.address());
            world.network().cut(other.address(), follower.address());
        }
    }

    @Test
    void replicaServesSnapshotWithoutMessagesAfterFirstLeaderRead() {
        Transaction transaction = reader.begin(IsolationLevel.SNAPSHOT);
        assertFalse(transaction.get(FIRST).isDone());
        assertEquals("1", read(transaction, FIRST));
        write(SECOND, "2");
        pass(1000);
        cutOff();
        assertEquals("1", WorkloadKeys.text(transaction.get(SECOND).getNow(null)));
        Page page = transaction.tryScan(FIRST, AFTER, false, 10, 10_000, transaction.startTs());
        assertEquals(
                List.of("1", "1"),
                page.rows().stream().map(row -> WorkloadKeys.text(row.value())).toList());
        assertTrue(follower.store().counters().get(StoreCounter.CLOSED_READS) >= 2);
    }

    @Test
    void nextReadCommittedStatementReadsFromLeaderAgain() {
        Transaction transaction = reader.begin(IsolationLevel.READ_COMMITTED);
        assertEquals("1", read(transaction, FIRST));
        write(SECOND, "2");
        pass(1000);
        assertEquals("1", WorkloadKeys.text(transaction.get(SECOND).getNow(null)), "the same statement");
        transaction.beginStatement();
        await(transaction.readTs());
        assertFalse(transaction.get(SECOND).isDone());
        assertEquals("2", read(transaction, SECOND));
    }

    @Test
    void splitInvalidatesClosedTimestampOfRegion() {
        Transaction transaction = reader.begin(IsolationLevel.SNAPSHOT);
        assertEquals("1", read(transaction, FIRST));
        await(writer.split(SECOND));
        pass(1000);
        assertFalse(transaction.get(FIRST).isDone());
        assertEquals("1", read(transaction, FIRST));
        assertEquals("1", read(transaction, SECOND));
    }
}
