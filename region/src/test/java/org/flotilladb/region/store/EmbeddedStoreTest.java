package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RemoveRangeRequest;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.HibernationSettings;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions and requests on one embedded Store, with memory and with RocksDB as storage. */
class EmbeddedStoreTest {
    private static final GroupSettings NEVER_TICKS =
            new GroupSettings(Long.MAX_VALUE / 4, 10, 2, 1_000_000_000L, 0.05, 10_000_000L, HibernationSettings.NEVER);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void commitIsVisibleToLaterTransactionsOnly(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction before = db.client.begin(false);
            assertNull(before.get(bytes("a")).join());
            Transaction writer = db.client.begin(false);
            writer.insert(bytes("a"), bytes("1"));
            writer.put(bytes("b"), bytes("2"));
            assertEquals("1", text(writer.get(bytes("a")).join()));
            writer.commit().join();
            assertEquals(1, db.client.onePhaseCommits());
            assertNull(before.get(bytes("a")).join());
            Transaction after = db.client.begin(false);
            assertEquals(List.of("a=1", "b=2"), scan(after, "", null, false));
            assertEquals(List.of("b=2", "a=1"), scan(after, "", null, true));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }

    private static List<String> scan(Transaction transaction, String start, String end, boolean reverse) {
        List<String> rows = new ArrayList<>();
        byte[] from = bytes(start);
        byte[] to = end == null ? null : bytes(end);
        while (true) {
            Page page = transaction.scan(from, to, reverse, 3, 1 << 20).join();
            for (Pair row : page.rows()) {
                rows.add(text(row.key()) + "=" + text(row.value()));
            }
            if (page.resumeKey() == null) {
                return rows;
            }
            if (reverse) {
                to = page.resumeKey();
            } else {
                from = page.resumeKey();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void commitFailsAfterConcurrentWriteOfSameKey(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction one = db.client.begin(false);
            Transaction two = db.client.begin(false);
            one.get(bytes("k")).join();
            two.get(bytes("k")).join();
            one.put(bytes("k"), bytes("one"));
            two.put(bytes("k"), bytes("two"));
            one.commit().join();
            CompletionException failure =
                    assertThrows(CompletionException.class, () -> two.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
            assertEquals("one", text(db.client.begin(false).get(bytes("k")).join()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void transactionOverSeveralRegionsCommitsByItsPrewrites(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction load = db.client.begin(false);
            for (int i = 0; i < 30; i++) {
                load.put(bytes(String.format("k%02d", i)), bytes("0"));
            }
            load.commit().join();
            db.client.split(bytes("k10")).join();
            db.client.split(bytes("k20")).join();
            assertEquals(3, db.client.regions(new byte[0], new byte[0]).join().size());
            Transaction over = db.client.begin(false);
            over.put(bytes("k05"), bytes("x"));
            over.put(bytes("k15"), bytes("y"));
            over.delete(bytes("k25"));
            over.commit().join();
            assertEquals(1, db.client.asyncCommits());
            Transaction reader = db.client.begin(false);
            List<String> rows = scan(reader, "k00", "k99", false);
            assertEquals(29, rows.size());
            assertTrue(rows.containsAll(List.of("k05=x", "k15=y", "k24=0")), rows.toString());
            List<String> backwards = scan(db.client.begin(false), "k00", "k99", true);
            java.util.Collections.reverse(backwards);
            assertEquals(rows, backwards);
            assertEquals(
                    List.of("x", "y"),
                    reader.getAll(List.of(bytes("k05"), bytes("k15"))).join().stream()
                            .map(EmbeddedStoreTest::text)
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void lockWaitsForHolderAndReturnsNewestValue(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction load = db.client.begin(true);
            load.put(bytes("k"), bytes("1"));
            load.commit().join();
            Transaction one = db.client.begin(true);
            Transaction two = db.client.begin(true);
            assertEquals("1", text(one.lock(bytes("k"), 1000).join()));
            var waiting = two.lock(bytes("k"), 60_000);
            one.put(bytes("k"), bytes("2"));
            assertTrue(!waiting.isDone());
            one.commit().join();
            assertEquals("2", text(waiting.join()));
            two.put(bytes("k"), bytes("3"));
            two.commit().join();
            Transaction three = db.client.begin(true);
            three.lock(bytes("k"), 1000).join();
            Transaction four = db.client.begin(true);
            CompletionException failure = assertThrows(
                    CompletionException.class, () -> four.lock(bytes("k"), 1).join());
            assertEquals(FailureKind.LOCK_TIMEOUT, ClientException.of(failure).kind());
            three.rollback();
            assertArrayEquals(bytes("3"), four.lock(bytes("k"), 1000).join());
            four.rollback();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void deadlockAbortsYoungestTransaction(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction one = db.client.begin(true);
            Transaction two = db.client.begin(true);
            one.lock(bytes("a"), 1000).join();
            two.lock(bytes("b"), 1000).join();
            var waiting = one.lock(bytes("b"), 60_000);
            CompletionException failure = assertThrows(
                    CompletionException.class,
                    () -> two.lock(bytes("a"), 60_000).join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
            two.rollback();
            waiting.join();
            one.rollback();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void insertFailsAfterConcurrentInsertOfSameKey(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction one = db.client.begin(false);
            Transaction two = db.client.begin(false);
            one.get(bytes("k")).join();
            two.get(bytes("k")).join();
            one.insert(bytes("k"), bytes("1"));
            one.commit().join();
            two.insert(bytes("k"), bytes("2"));
            CompletionException failure =
                    assertThrows(CompletionException.class, () -> two.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void sharedLocksConflictWithWritersOnly(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction one = db.client.begin(false);
            Transaction two = db.client.begin(false);
            Transaction writer = db.client.begin(false);
            for (Transaction each : List.of(one, two, writer)) {
                each.get(bytes("parent")).join();
            }
            one.lockShared(bytes("parent"));
            one.put(bytes("child1"), bytes("1"));
            two.lockShared(bytes("parent"));
            two.put(bytes("child2"), bytes("2"));
            one.commit().join();
            two.commit().join();
            writer.delete(bytes("parent"));
            CompletionException failure = assertThrows(
                    CompletionException.class, () -> writer.commit().join());
            assertEquals(FailureKind.CONFLICT, ClientException.of(failure).kind());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb"})
    void committedRowsSurviveRestart(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            for (int i = 0; i < 200; i++) {
                Transaction writer = db.client.begin(false);
                writer.put(bytes("k" + i), bytes("v" + i));
                writer.commit().join();
            }
            db.client.split(bytes("k5")).join();
        }
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            Transaction reader = db.client.begin(false);
            for (int i = 0; i < 200; i++) {
                assertEquals("v" + i, text(reader.get(bytes("k" + i)).join()));
            }
            assertEquals(2, db.client.regions(new byte[0], new byte[0]).join().size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void snapshotExcludesWritesThatDependOnLaterCommit(String kind) {
        try (EmbeddedStore embedded = EmbeddedStore.open(kind, directory)) {
            embedded.client.split(bytes("m")).join();
            Transaction writer = embedded.client.begin(true);
            writer.get(bytes("x")).join();
            writer.put(bytes("a"), bytes("after b"));
            Transaction snapshot = embedded.client.begin(false);
            snapshot.get(bytes("x")).join();
            Transaction other = embedded.client.begin(false);
            other.put(bytes("b2"), bytes("unrelated"));
            other.put(bytes("y"), bytes("b"));
            other.commit().join();
            writer.beginStatement();
            assertEquals("b", text(writer.get(bytes("y")).join()));
            writer.commit().join();

            assertNull(text(snapshot.get(bytes("y")).join()));
            assertNull(text(snapshot.get(bytes("a")).join()));
        }
    }

    @Test
    void writesCheckFreeSpaceBetweenTicks() {
        AtomicLong usable = new AtomicLong(Long.MAX_VALUE);
        long minUsable = 32_000;
        StoreSettings settings = StoreSettings.of(1, List.of(EmbeddedStore.ADDRESS), NEVER_TICKS, true)
                .withDisk(usable::get, minUsable);
        try (EmbeddedStore embedded = EmbeddedStore.open("memory", directory, settings)) {
            put(embedded, "a", 10);
            usable.set(minUsable - 1);
            long written = 0;
            ClientException full = null;
            while (full == null && written < minUsable) {
                try {
                    put(embedded, "a", 500);
                    written += 500;
                } catch (CompletionException e) {
                    full = (ClientException) e.getCause();
                }
            }
            assertTrue(full != null, written + " bytes were written to a full disk");
            assertEquals(FailureKind.FULL, full.kind(), full.toString());
            usable.set(Long.MAX_VALUE);
        }
    }

    @Test
    void errorOfBackgroundTaskStopsStore() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {

            put(db, "a", 10);
            db.store.taskFailed(new NoSuchMethodError("in a test"));
            while (db.store.failure() == null) {
                Thread.onSpinWait();
            }
            assertTrue(db.store.failure().getMessage().contains("NoSuchMethodError"));
        }
    }

    /** Connection pools interrupt threads, and such a thread may run the Store's loop. */
    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void interruptedThreadDoesNotStopStore(String kind) {
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory)) {
            put(db, "a", 10);
            Transaction transaction = db.client.begin(false);
            transaction.put(bytes("a"), bytes("1"));
            Thread.currentThread().interrupt();
            CompletableFuture<Void> commit = transaction.commit();
            assertTrue(Thread.interrupted());
            commit.join();
            assertNull(db.store.failure());
            put(db, "a", 10);
        }
    }

    /**
     * Reads must resolve the locks of transactions that ended when the disk became full, and deletes must free space.
     */
    @Test
    void fullDiskAllowsLockResolutionAndDeletes() {
        AtomicLong usable = new AtomicLong(Long.MAX_VALUE);
        StoreSettings settings = StoreSettings.of(1, List.of(EmbeddedStore.ADDRESS), NEVER_TICKS, true)
                .withDisk(usable::get, 32_000);
        try (EmbeddedStore embedded = EmbeddedStore.open("memory", directory, settings)) {
            put(embedded, "a", 10);
            Mutation write = Mutation.newBuilder()
                    .setKind(MutationKind.PUT)
                    .setKey(ByteString.copyFromUtf8("a"))
                    .setValue(ByteString.copyFromUtf8("of a client that died"))
                    .build();
            long startTs = embedded.client.begin(false).readTs().join();
            RegionResponse locked = ask(
                    embedded,
                    RegionRequest.newBuilder()
                            .setPrewrite(PrewriteRequest.newBuilder()
                                    .setPrimary(write.getKey())
                                    .setStartTs(startTs)
                                    .setTtlMs(1)
                                    .addMutations(write)));
            assertEquals(0, locked.getPrewrite().getErrorsCount(), locked::toString);
            long nowTs = startTs;
            while (TimestampFormat.physicalMs(nowTs) <= TimestampFormat.physicalMs(startTs) + 1) {
                // Waits until the lock has expired. A read before that would wait for the next tick, which never comes
                // here.
                nowTs = embedded.client.begin(false).readTs().join();
            }
            usable.set(31_000);
            assertThrows(CompletionException.class, () -> {
                for (int i = 0; i < 100; i++) {
                    put(embedded, "b", 500);
                }
            });
            assertEquals(10, embedded.client.begin(false).get(bytes("a")).join().length);
            Transaction deleting = embedded.client.begin(false);
            deleting.delete(bytes("a"));
            deleting.commit().join();
            assertNull(embedded.client.begin(false).get(bytes("a")).join());
            usable.set(Long.MAX_VALUE);
        }
    }

    @Test
    void deletionOutlastsACompactionThatTakesMostOfTheReserve() {
        assertDoesNotThrow(() -> deleteWhileSpaceIsShort(3));
    }

    @Test
    void deletionFailsIfMostOfTheReserveStaysUsed() {
        CompletionException failure =
                assertThrows(CompletionException.class, () -> deleteWhileSpaceIsShort(Long.MAX_VALUE));
        assertEquals(FailureKind.FULL, ClientException.of(failure).kind());
    }

    /** The key is so long that each attempt makes the Store measure its disk. */
    private void deleteWhileSpaceIsShort(long measurements) {
        AtomicLong left = new AtomicLong();
        StoreSettings settings = StoreSettings.of(1, List.of(EmbeddedStore.ADDRESS), NEVER_TICKS, true)
                .withDisk(() -> left.getAndDecrement() > 0 ? 1_000 : 32_000, 32_000);
        String key = "k".repeat(1000);
        try (EmbeddedStore embedded = EmbeddedStore.open("memory", directory, settings)) {
            put(embedded, key, 10);
            left.set(measurements);
            Transaction deleting = embedded.client.begin(false);
            deleting.delete(bytes(key));
            deleting.commit().join();
            assertNull(embedded.client.begin(false).get(bytes(key)).join());
        }
    }

    private static void put(EmbeddedStore embedded, String key, int bytes) {
        Transaction transaction = embedded.client.begin(false);
        transaction.put(bytes(key), new byte[bytes]);
        transaction.commit().join();
    }

    /** Sends a command to the first Region. */
    private static RegionResponse ask(EmbeddedStore embedded, RegionRequest.Builder request) {
        Region region =
                embedded.client.regions(new byte[0], new byte[0]).join().get(0).region();
        Context context = Context.newBuilder()
                .setRegionId(region.getId())
                .setEpoch(region.getEpoch())
                .setPeerId(region.getPeers(0).getId())
                .build();
        CompletableFuture<RegionResponse> answer = new CompletableFuture<>();
        embedded.store.region(request.setContext(context).build(), answer::complete);
        return answer.orTimeout(60, TimeUnit.SECONDS).join();
    }

    /** Commands that no Flotilla client sends. */
    private static Map<String, RegionRequest.Builder> invalidRequests() {
        Map<String, RegionRequest.Builder> odd = new LinkedHashMap<>();
        odd.put("no command", RegionRequest.newBuilder());
        odd.put("a split at no key", RegionRequest.newBuilder().setSplit(SplitRequest.getDefaultInstance()));
        for (long[] ids : new long[][] {{0, 200}, {1, 200}, {200, 0}, {200, 200}, {-1, 201}}) {
            odd.put(
                    "a split into Region " + ids[0] + " with peer " + ids[1],
                    RegionRequest.newBuilder()
                            .setSplit(SplitRequest.newBuilder()
                                    .addKeys(ByteString.copyFromUtf8("m"))
                                    .addNewRegionIds(ids[0])
                                    .addNewPeerIds(ids[1])));
        }
        Mutation write = Mutation.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFromUtf8("odd"))
                .build();
        PrewriteRequest.Builder prewrite = PrewriteRequest.newBuilder()
                .setPrimary(write.getKey())
                .setStartTs(5)
                .setOnePhase(true);
        odd.put(
                "a key twice",
                RegionRequest.newBuilder()
                        .setPrewrite(prewrite.clone()
                                .addMutations(write)
                                .addMutations(write.toBuilder().setKind(MutationKind.SHARED_LOCK))));
        String backward = "what was read ends before it starts";
        odd.put(
                backward,
                RegionRequest.newBuilder()
                        .setPrewrite(prewrite.clone()
                                .addMutations(write.toBuilder().setKey(ByteString.copyFromUtf8(backward)))
                                .addReads(ReadRange.newBuilder()
                                        .setStart(ByteString.copyFromUtf8("z"))
                                        .setEnd(ByteString.copyFromUtf8("a")))));
        odd.put(
                "an unknown kind of write",
                RegionRequest.newBuilder()
                        .setPrewrite(
                                prewrite.clone().addMutations(write.toBuilder().setKindValue(77))));
        odd.put(
                "a range dropped that has no end",
                RegionRequest.newBuilder()
                        .setPrewrite(prewrite.clone()
                                .addMutations(write.toBuilder()
                                        .setKind(MutationKind.DROP_RANGE)
                                        .clearValue())));
        odd.put(
                "the removal of a range that was not dropped",
                RegionRequest.newBuilder().setRemoveRange(RemoveRangeRequest.getDefaultInstance()));
        odd.put(
                "a range that ends before it starts",
                RegionRequest.newBuilder()
                        .setScan(ScanRequest.newBuilder()
                                .setStart(ByteString.copyFromUtf8("z"))
                                .setEnd(ByteString.copyFromUtf8("a"))
                                .setReadTs(1)));
        return odd;
    }

    @Test
    void storeContinuesAfterInvalidRequests() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            put(db, "k", 3);
            invalidRequests().forEach((what, request) -> {
                RegionResponse response = ask(db, request);
                boolean refused = response.hasError() || response.getPrewrite().getErrorsCount() > 0;
                assertTrue(refused || response.hasScan(), what + ": " + response);
                put(db, "k", 3);
                put(db, what, 3);
            });
            assertNull(db.store.failure());
            assertEquals(1, db.client.regions(new byte[0], new byte[0]).join().size());
        }
    }

    @ParameterizedTest
    @CsvSource({
        // The differences to the correct Region, peer, term and range version. A lower term stands for an unknown one.
        "0, 0, 0, 0, ANSWER",
        "1, 0, 0, 0, REGION_NOT_FOUND",
        "0, 1, 0, 0, PEER_MISMATCH",
        "0, 0, 1, 0, STALE_TERM",
        "0, 0, -1, 0, ANSWER",
        "0, 0, 0, 1, EPOCH_NOT_MATCH",
        "0, 0, 0, -1, EPOCH_NOT_MATCH",
        "0, 1, 1, 1, PEER_MISMATCH",
    })
    void storeRejectsRequestsWithOutdatedContext(
            long regionOff, long peerOff, long termOff, long versionOff, String expected) {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            put(db, "k", 3);
            Region region =
                    db.client.regions(new byte[0], new byte[0]).join().get(0).region();
            long term = db.store.peers().get(1).term();

            RegionRequest request = RegionRequest.newBuilder()
                    .setContext(Context.newBuilder()
                            .setRegionId(region.getId() + regionOff)
                            .setPeerId(region.getPeers(0).getId() + peerOff)
                            .setTerm(termOff < 0 ? 0 : term + termOff)
                            .setEpoch(region.getEpoch().toBuilder()
                                    .setRangeVersion(region.getEpoch().getRangeVersion() + versionOff)))
                    .setPrewrite(PrewriteRequest.newBuilder()
                            .setPrimary(ByteString.copyFromUtf8("p"))
                            .setStartTs(5)
                            .setOnePhase(true)
                            .addMutations(Mutation.newBuilder().setKey(ByteString.copyFromUtf8("p"))))
                    .build();
            CompletableFuture<RegionResponse> answer = new CompletableFuture<>();
            db.store.region(request, answer::complete);
            RegionResponse response = answer.orTimeout(60, TimeUnit.SECONDS).join();
            String kind =
                    response.hasError() ? response.getError().getKindCase().name() : "ANSWER";
            assertEquals(expected, kind, response.toString());
            assertEquals(expected.equals("ANSWER"), response.getPrewrite().getOnePhaseCommitTs() > 0);
        }
    }

    @Test
    void storeRespondsToUnknownRequestTypes() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            CompletableFuture<Envelope> answer = new CompletableFuture<>();
            db.store.onRequest(Envelope.getDefaultInstance(), answer::complete);
            RegionResponse response =
                    answer.orTimeout(60, TimeUnit.SECONDS).join().getRegionResponse();
            assertEquals(
                    RegionError.KindCase.UNKNOWN_REQUEST, response.getError().getKindCase());
        }
    }

    @Test
    void storeDropsRaftMessagesFromUnknownPeers() {
        try (EmbeddedStore db = EmbeddedStore.open("memory", directory)) {
            put(db, "k", 3);
            for (long group : new long[] {0, 1}) {
                for (long from : new long[] {-1, 0, 99}) {
                    for (int type = 0; type < 20; type++) {
                        db.store.onMessage(Envelope.newBuilder()
                                .setRaft(RaftBatch.newBuilder()
                                        .addMessages(GroupMessage.newBuilder()
                                                .setGroupId(group)
                                                .setToStore(db.store.storeId())
                                                .setMessage(RaftMessage.newBuilder()
                                                        .setType(type)
                                                        .setFrom(from)
                                                        .setTo(1)
                                                        .setTerm(1000))))
                                .build());
                    }
                }
            }
            put(db, "k", 3);
            assertNull(db.store.failure());
        }
    }

    /** The number of log entries of all Regions. */
    private static long logEntries(LogStore logs) {
        return logs.groups().stream()
                .filter(group -> group > 0)
                .map(logs::load)
                .mapToLong(state -> state.lastIndex() - state.truncatedIndex())
                .sum();
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void hibernatedGroupTruncatesLogAfterBulkLoad(String kind) {
        GroupSettings fast =
                new GroupSettings(10_000_000L, 10, 2, 100_000_000L, 0.05, 1_000_000L, new HibernationSettings(5, 100));
        StoreSettings settings = StoreSettings.of(1, List.of(EmbeddedStore.ADDRESS), fast, true);
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory, settings)) {
            for (int i = 0; i < 40; i++) {
                put(db, "k" + i, 100_000);
            }
            // A hibernated group keeps 1 MB of the 4 MB, and up to twice as much if it has also hibernated during the
            // load.
            long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
            while (logEntries(db.logs) > 25) {
                assertTrue(System.nanoTime() < deadlineNs, logEntries(db.logs) + " entries");
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void growingRegionSplitsAutomaticallyWithoutRowLoss(String kind) {
        StoreSettings settings = EmbeddedStore.SETTINGS.withSplits(SplitSettings.DEFAULT.withMaxBytes(64 << 10));
        int rows = 3000;
        try (EmbeddedStore db = EmbeddedStore.open(kind, directory, settings)) {
            for (int i = 0; i < rows; i += 100) {
                Transaction write = db.client.begin(false);
                for (int row = i; row < i + 100; row++) {
                    write.put(bytes(String.format("k%05d", row)), new byte[100]);
                }
                write.commit().join();
            }
            // At least 3000 rows of 116 bytes, in pieces of 32 to 64 KB.
            long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
            while (db.store.regionsAndLeaders()[0] < 6) {
                assertTrue(System.nanoTime() < deadlineNs, db.store.regionsAndLeaders()[0] + " Regions");
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
            List<String> found = scan(db.client.begin(false), "k", "l", false);
            assertEquals(rows, found.size());
            assertTrue(found.get(rows - 1).startsWith("k02999="), found.get(rows - 1));
            assertTrue(db.store.counters().get(StoreCounter.AUTOMATIC_SPLITS) > 0);
            assertTrue(db.store.regionsAndLeaders()[0] <= 12, db.store.regionsAndLeaders()[0] + " Regions");
        }
    }
}
