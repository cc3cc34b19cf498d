package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction that is too large for one request. Its primary is in the first Region, and its new keys are in the second. */
class TwoPhaseRunsTest {
    private static final int KEYS = 5000;

    private final VirtualStore cluster = new VirtualStore(new SimKvStore(MemoryKvStore::new, new FaultCounts()), null);
    private final TransactionClient client = cluster.client();

    private static byte[] key(int number) {
        return bytes("z" + (10_000 + number));
    }

    /** Each 500th value is too large for its lock. */
    private static byte[] value(int number) {
        return bytes(("v" + number).repeat(number % 500 == 1 ? 600 : 5));
    }

    private Transaction load(TransactionClient from) {
        Transaction load = from.begin(false);
        cluster.done(load.readTs());
        load.put(bytes("a"), bytes("primary"));
        for (int i = 0; i < KEYS; i++) {
            load.insert(key(i), value(i));
        }
        return load;
    }

    private List<byte[]> values(Transaction reader) {
        return cluster.done(reader.getAll(
                IntStream.range(0, KEYS).mapToObj(TwoPhaseRunsTest::key).toList()));
    }

    private void assertWhole() {
        List<byte[]> values = values(client.begin(false));
        for (int i = 0; i < KEYS; i++) {
            assertArrayEquals(value(i), values.get(i));
        }
        assertEquals(List.of(), cluster.lockedKeys());
    }

    private static boolean locksRun(RegionRequest request) {
        return request.getPrewrite().getMutationsList().stream().anyMatch(key -> key.getKind() == MutationKind.RUN);
    }

    private static boolean commitsRun(RegionRequest request) {
        return request.getCommit().getIsRun();
    }

    private int singleKeysSent() {
        return cluster.requests.stream()
                .filter(request -> !locksRun(request) && !commitsRun(request))
                .mapToInt(request -> request.getPrewrite().getMutationsCount()
                        + request.getCommit().getKeysCount())
                .sum();
    }

    private void put(byte[] key) {
        Transaction other = cluster.client().begin(false);
        other.put(key, bytes("other"));
        cluster.done(other.commit());
    }

    /** Runs an action before the first request of a kind. */
    private void before(Predicate<RegionRequest> kind, CompletableFuture<Void> commit, Runnable action) {
        cluster.losesRequest = kind;
        cluster.run(200);
        assertTrue(cluster.requests.stream().anyMatch(kind), commit::toString);
        action.run();
        cluster.losesRequest = request -> false;
    }

    @Test
    void bothPhasesSendOnlyThePrimaryAsASingleKey() {
        Transaction earlier = client.begin(false);
        cluster.done(earlier.get(key(7)));

        cluster.done(load(client).commit());

        assertEquals(2, singleKeysSent());
        assertWhole();
        assertTrue(values(earlier).stream().allMatch(Objects::isNull));
    }

    @Test
    void keysBeforeAUsedOneAreStillARun() {
        put(bytes("z140005"));
        cluster.requests.clear();

        cluster.done(load(client).commit());

        assertEquals(2 + 2 * (KEYS - 4001), singleKeysSent());
        assertWhole();
    }

    @Test
    void existingKeyFailsTheCommitWithoutATrace() {
        put(key(4000));

        assertThrows(CompletionException.class, () -> cluster.done(load(client).commit()));

        cluster.run(1000);
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(
                1, values(client.begin(false)).stream().filter(Objects::nonNull).count());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lostResponseChangesNothing(boolean ofFirstPhase) {
        AtomicBoolean isLost = new AtomicBoolean();
        cluster.losesResponse =
                request -> (ofFirstPhase ? locksRun(request) : commitsRun(request)) && !isLost.getAndSet(true);

        cluster.done(load(client).commit());

        assertTrue(isLost.get());
        assertWhole();
    }

    @Test
    void readersCommitTheLocksOfAFailedClient() {
        var unused = load(cluster.client(TwoPhaseRunsTest::commitsRun)).commit();
        cluster.run(200);
        assertFalse(cluster.lockedKeys().isEmpty());

        assertWhole();
    }

    @Test
    void readersRollBackTheLocksOfAClientThatHasNotCommitted() {
        var unused = load(cluster.client(RegionRequest::hasCommit)).commit();
        cluster.run(120_000);

        assertTrue(values(client.begin(false)).stream().allMatch(Objects::isNull));
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void splitBetweenThePhasesGivesTwoRuns() {
        CompletableFuture<Void> commit = load(client).commit();
        before(
                TwoPhaseRunsTest::commitsRun,
                commit,
                () -> cluster.done(cluster.client().split(key(2500))));

        cluster.done(commit);

        assertEquals(2, singleKeysSent());
        assertWhole();
    }

    @Test
    void lockOfAnotherTransactionInTheSpanStays() {
        CompletableFuture<Void> commit = load(client).commit();
        before(TwoPhaseRunsTest::commitsRun, commit, () -> {
            Transaction other = cluster.twoPhaseClient(RegionRequest::hasCommit).begin(false);
            other.put(bytes("b"), bytes("other"));
            other.put(bytes("z120005"), bytes("other"));
            var unused = other.commit();
            cluster.run(100);
        });

        cluster.done(commit);

        assertEquals(List.of("b", "z120005"), cluster.lockedKeys());
    }

    @Test
    void deletionOfTheOtherLockIsDetected() {
        cluster.storeBug = "parts-end-other-locks";
        assertThrows(AssertionError.class, this::lockOfAnotherTransactionInTheSpanStays);
    }

    @Test
    void rowLockInTheSpanLetsTheKeysCommitOneByOne() {
        CompletableFuture<Void> commit = load(client).commit();
        before(
                TwoPhaseRunsTest::commitsRun,
                commit,
                () -> cluster.done(cluster.client().begin(true).lock(bytes("z120005"), 1000)));

        cluster.done(commit);

        assertEquals(2 + KEYS, singleKeysSent());
    }

    @Test
    void runThatArrivesAfterTheCommitIsRefused() {
        cluster.done(load(client).commit());
        RegionRequest late = cluster.requests.stream()
                .filter(TwoPhaseRunsTest::locksRun)
                .findFirst()
                .orElseThrow();

        cluster.send("z", late.toBuilder());

        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void storeInMemoryGetsTheSingleKeys() {
        VirtualStore inMemory = new VirtualStore();
        Transaction load = inMemory.client().begin(false);
        IntStream.range(0, KEYS).forEach(i -> load.insert(key(i), value(i)));

        inMemory.done(load.commit());

        assertArrayEquals(
                value(4501), inMemory.done(inMemory.client().begin(false).get(key(4501))));
    }
}
