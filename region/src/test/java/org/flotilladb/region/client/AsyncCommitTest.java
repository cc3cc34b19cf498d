package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The client of an async commit: when it uses the protocol, and what it reports after failures. */
@Isolated
class AsyncCommitTest {
    private VirtualStore cluster = new VirtualStore();
    private TransactionClient client = cluster.client();

    static Stream<Named<Consumer<Transaction>>> reasonsForTwoPhases() {
        return Stream.of(
                Named.of("too many keys", transaction -> {
                    for (int i = 0; i < AsyncCommitLimits.MAX_KEYS - 1; i++) {
                        transaction.put(bytes("k" + i), bytes("1"));
                    }
                }),
                Named.of(
                        "long keys",
                        transaction -> transaction.put(new byte[AsyncCommitLimits.MAX_KEY_BYTES], bytes("1"))),
                Named.of("a read to validate", transaction -> transaction.dependOn(bytes("k"))),
                Named.of("a dropped range", transaction -> transaction.dropRange(bytes("k"), bytes("l"))),
                Named.of("a DDL statement", transaction -> transaction.buffer().markCatalogChange()));
    }

    @ParameterizedTest
    @MethodSource("reasonsForTwoPhases")
    void transactionKeepsTwoPhases(Consumer<Transaction> reason) {
        Transaction transaction = writeBoth(client.begin(IsolationLevel.SERIALIZABLE));
        reason.accept(transaction);
        cluster.done(transaction.commit());
        assertEquals(1, client.twoPhaseCommits());
        assertEquals(0, client.asyncCommits());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keyThatIsOnlyLockedTakesPart(boolean shared) {
        Transaction transaction = writeBoth(client.begin(false));
        if (shared) {
            transaction.lockShared(bytes("k"));
        } else {
            cluster.done(transaction.lock(bytes("k"), 1000));
        }
        cluster.done(transaction.commit());
        assertEquals(1, client.asyncCommits());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @ParameterizedTest
    @CsvSource({"false, PREWRITE PREWRITE COMMIT COMMIT", "true, PREWRITE COMMIT"})
    void commitSendsTwoRequestsToEachRegionOrStore(boolean spansRegions, String kinds) {
        Optimization.SPANNING_REQUESTS.setOff(!spansRegions);
        Transaction transaction = writeBoth(client.begin(false));
        transaction.delete(bytes("b"));
        cluster.requests.clear();
        cluster.done(transaction.commit());
        assertEquals(kinds, String.join(" ", kindsOfRequests()));
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void keyThatMeetsAnAbandonedLockIsSentAgainAlone() {
        TransactionClient dying = cluster.twoPhaseClient(RegionRequest::hasCommit);
        Transaction abandoned = dying.begin(false);
        abandoned.put(bytes("b"), bytes("never"));
        abandoned.put(bytes("z"), bytes("never"));
        abandoned.commit();
        cluster.run(10_000);
        Transaction transaction = writeBoth(client.begin(false));
        cluster.requests.clear();
        cluster.done(transaction.commit());
        assertEquals(
                List.of(2, 1),
                cluster.requests.stream()
                        .filter(RegionRequest::hasPrewrite)
                        .map(request -> request.getPrewrite().getMutationsCount())
                        .toList());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @Test
    void nextTransactionOfTheClientNeedsNoStatusCheck() {
        Transaction transaction = writeBoth(client.begin(false));
        cluster.requests.clear();
        byte[] value = cluster.done(
                transaction.commit().thenCompose(done -> client.begin(true).lock(bytes("z"), 1000)));
        assertEquals("new", new String(value, StandardCharsets.UTF_8));
        assertEquals(List.of("PREWRITE", "COMMIT", "LOCK_KEYS"), kindsOfRequests());
    }

    @Test
    void commitSurvivesClientThatEndsAfterTheResponse() {
        cluster.losesRequest = RegionRequest::hasCommit;
        cluster.done(writeBoth(client.begin(false)).commit());
        assertEquals(List.of("a", "z"), cluster.lockedKeys());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @Test
    void conflictInOneRegionRemovesAllLocks() {
        Transaction transaction = writeBoth(client.begin(false));
        Transaction newer = client.begin(false);
        newer.put(bytes("z"), bytes("newer"));
        cluster.done(newer.commit());
        assertEquals(FailureKind.CONFLICT, failureOf(transaction.commit()));
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(List.of("none", "newer"), readBoth());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientCommitsIfOnlyTheResponsesOfPrewriteWereLost(boolean spansRegions) {
        Optimization.SPANNING_REQUESTS.setOff(!spansRegions);
        cluster.losesResponse = AsyncCommitTest::prewritesSecondary;
        cluster.done(writeBoth(client.begin(false)).commit());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientPreventsLostPrewriteBeforeItReportsFailure(boolean spansRegions) {
        Optimization.SPANNING_REQUESTS.setOff(!spansRegions);
        cluster.losesRequest = AsyncCommitTest::prewritesSecondary;
        assertEquals(
                FailureKind.CONFLICT, failureOf(writeBoth(client.begin(false)).commit()));
        RegionRequest late = cluster.requests.stream()
                .filter(AsyncCommitTest::prewritesSecondary)
                .findFirst()
                .orElseThrow();
        assertTrue(cluster.send("z", late.toBuilder()).getPrewrite().getErrorsCount() > 0);
        assertEquals(List.of(), cluster.lockedKeys());
        assertEquals(List.of("none", "none"), readBoth());
    }

    @Test
    void clientLeavesTheLocksIfTheOutcomeIsUnknown() {
        cluster.losesResponse = request -> prewritesSecondary(request) || request.hasCheckStatus();
        assertEquals(
                FailureKind.UNKNOWN_OUTCOME,
                failureOf(writeBoth(client.begin(false)).commit()));
        assertTrue(cluster.requests.stream().noneMatch(RegionRequest::hasRollback));
        cluster.losesResponse = request -> false;
        assertEquals(List.of("new", "new"), readBoth());
    }

    @Test
    void rollbackAfterUnknownOutcomeIsDetected() {
        cluster.clientBug = "async-unknown-rolled-back";
        assertThrows(AssertionError.class, this::clientLeavesTheLocksIfTheOutcomeIsUnknown);
    }

    @Test
    void embeddedCommitsNeedOneLogWriteEach() {
        useEmbeddedClient();
        long rounds = cluster.store.counters().get(StoreCounter.ROUNDS);
        for (int i = 0; i < 10; i++) {
            commitAtOnce("b" + i, "y" + i);
        }
        assertEquals(10, cluster.store.counters().get(StoreCounter.ROUNDS) - rounds);
        cluster.run(100);
        assertEquals(List.of(), cluster.lockedKeys());
    }

    /** No simulated time passes in this test, so no request waits for a timer. */
    @Test
    void embeddedClientSendsDeferredCommitWhenItNeedsTheKeys() {
        useEmbeddedClient();
        assertTrue(writeBoth(client.begin(false)).commit().isDone());
        Transaction locking = client.begin(true);
        assertTrue(locking.lock(bytes("z"), 1000).isDone());
        assertTrue(writeBoth(locking).commit().isDone());
        assertTrue(client.begin(false).get(bytes("a")).isDone());
        assertTrue(
                cluster.requests.stream().noneMatch(request -> request.hasCheckStatus() || request.hasResolveLock()));
    }

    @Test
    void clientOfAClusterDefersOnlyCommitsThatFollowEachOtherClosely() {
        useRemoteClient();
        commitAtOnce("b", "y");
        assertEquals(List.of("PREWRITE", "COMMIT"), kindsOfRequests());
        commitAtOnce("c", "x");
        assertEquals(List.of("PREWRITE"), kindsOfRequests());

        long rounds = cluster.store.counters().get(StoreCounter.ROUNDS);
        commitAtOnce("d", "w");
        assertEquals(List.of("COMMIT", "PREWRITE"), kindsOfRequests());
        assertEquals(1, cluster.store.counters().get(StoreCounter.ROUNDS) - rounds);
        cluster.run(10);
        assertEquals(List.of(), cluster.lockedKeys());
    }

    @Test
    void clientOfAClusterSendsItsDeferredCommitBeforeItReadsTheKeys() {
        useRemoteClient();
        commitAtOnce("b", "y");
        commitAtOnce("c", "x");
        Transaction query = client.begin(true);
        assertTrue(query.newest().beginRemotely(bytes("k")));
        assertEquals("1", new String(query.get(bytes("x")).getNow(null), StandardCharsets.UTF_8));
        assertEquals(List.of("PREWRITE", "COMMIT", "READ_NEWEST"), kindsOfRequests());
    }

    private void commitAtOnce(String first, String second) {
        Transaction transaction = client.begin(false);
        transaction.put(bytes(first), bytes("1"));
        transaction.put(bytes(second), bytes("1"));
        cluster.requests.clear();
        assertTrue(transaction.commit().isDone());
    }

    @AfterEach
    void spanRegionsAgain() {
        Optimization.SPANNING_REQUESTS.setOff(false);
    }

    private void useRemoteClient() {
        useEmbeddedClient();
        client = cluster.client();
        cluster.done(writeBoth(client.begin(false)).commit());
        cluster.run(100);
    }

    private void useEmbeddedClient() {
        cluster = new VirtualStore(true);
        client = cluster.embeddedClient();
        // Loads both routes, and ends the hibernation of both Regions.
        cluster.done(writeBoth(client.begin(false)).commit());
        cluster.run(100);
    }

    private static boolean prewritesSecondary(RegionRequest request) {
        return request.getPrewrite().getMutationsList().stream()
                .anyMatch(mutation -> mutation.getKey().toStringUtf8().equals("z"));
    }

    private List<String> kindsOfRequests() {
        return cluster.requests.stream()
                .map(request -> request.getCommandCase().name())
                .toList();
    }

    private Transaction writeBoth(Transaction transaction) {
        cluster.done(transaction.readTs());
        transaction.put(bytes("a"), bytes("new"));
        transaction.put(bytes("z"), bytes("new"));
        return transaction;
    }

    private List<String> readBoth() {
        return cluster.done(cluster.client().begin(false).getAll(List.of(bytes("a"), bytes("z")))).stream()
                .map(value -> value == null ? "none" : new String(value, StandardCharsets.UTF_8))
                .toList();
    }

    private FailureKind failureOf(CompletableFuture<Void> commit) {
        return ClientException.of(assertThrows(CompletionException.class, () -> cluster.done(commit)))
                .kind();
    }
}
