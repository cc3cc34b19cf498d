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
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The client of an async commit: when it uses the protocol, and what it reports after failures. */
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
    @CsvSource({"true, 7, 0", "false, 7, 0", "true, 8, 1", "false, 8, 1"})
    void keyThatIsOnlyLockedNeedsItsClusterVersion(boolean shared, int clusterVersion, int asyncCommits) {
        useVersion(clusterVersion);
        Transaction transaction = writeBoth(client.begin(false));
        if (shared) {
            transaction.lockShared(bytes("k"));
        } else {
            cluster.done(transaction.lock(bytes("k"), 1000));
        }
        cluster.done(transaction.commit());
        assertEquals(asyncCommits, client.asyncCommits());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @Test
    void clientSendsNoNewFieldsBelowTheClusterVersion() {
        useVersion(ClusterVersion.ASYNC_COMMIT - 1);
        cluster.done(writeBoth(client.begin(false)).commit());
        assertEquals(1, client.twoPhaseCommits());
        assertTrue(cluster.requests.stream()
                .noneMatch(request -> request.getPrewrite().getAsyncCommit()));
    }

    @ParameterizedTest
    @CsvSource({"7, PREWRITE PREWRITE COMMIT COMMIT", "8, PREWRITE COMMIT"})
    void commitSendsTwoRequestsToEachRegionOrStore(int clusterVersion, String kinds) {
        useVersion(clusterVersion);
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
    @ValueSource(ints = {7, 8})
    void clientCommitsIfOnlyTheResponsesOfPrewriteWereLost(int clusterVersion) {
        useVersion(clusterVersion);
        cluster.losesResponse = AsyncCommitTest::prewritesSecondary;
        cluster.done(writeBoth(client.begin(false)).commit());
        assertEquals(List.of("new", "new"), readBoth());
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 8})
    void clientPreventsLostPrewriteBeforeItReportsFailure(int clusterVersion) {
        useVersion(clusterVersion);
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

    /** Below version 8, each Region gets a request of its own. */
    private void useVersion(int clusterVersion) {
        cluster = new VirtualStore(false, clusterVersion);
        client = cluster.client();
    }

    private void useRemoteClient() {
        useEmbeddedClient();
        client = cluster.client();
        cluster.done(writeBoth(client.begin(false)).commit());
        cluster.run(100);
    }

    private void useEmbeddedClient() {
        cluster = new VirtualStore(true, ClusterVersion.HIGHEST);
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
