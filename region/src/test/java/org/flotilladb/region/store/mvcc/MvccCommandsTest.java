package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.MvccCommands.Writes;
import org.flotilladb.region.store.mvcc.MvccReader.PageLimits;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of transactions, as scripts. Each step is evaluated on the state after the previous ones. */
class MvccCommandsTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] END = {'l'};
    private static final byte[] PRIMARY = {'k'};
    private static final long TTL_MS = 100;

    private final KvStore store = new MemoryKvStore();

    private void write(Writes writes) {
        KvBatch batch = store.batch();
        for (KeyWrite write : writes.list()) {
            if (write.getDelete()) {
                batch.delete(
                        MvccCommands.family(write.getFamily()), write.getKey().toByteArray());
            } else {
                batch.put(
                        MvccCommands.family(write.getFamily()),
                        write.getKey().toByteArray(),
                        write.getValue().toByteArray());
            }
        }
        store.write(batch);
    }

    private static long ts(String number) {
        return TimestampFormat.of(Long.parseLong(number), 0);
    }

    private static String name(KeyError error) {
        if (error == null) {
            return "ok";
        }
        if (error.hasLocked()) {
            return "locked";
        } else if (error.hasConflict()) {
            return "conflict";
        } else if (!error.getAlreadyExists().isEmpty()) {
            return "exists";
        } else if (!error.getAborted().isEmpty()) {
            return "aborted";
        }
        return "too-low";
    }

    /**
     * One step, {@code what/start} with further numbers (all in milliseconds, made timestamps); what it answers:
     * {@code put}, {@code insert}, {@code del}, {@code lock}, {@code shared}, {@code check} prewrite (second number: for_update_ts);
     * {@code one-...} the same in one phase, committing at the second number; {@code commit/start/c};
     * {@code rollback/start}; {@code status/start/caller/now} with {@code status!} to roll back what is missing;
     * {@code outcome/start}; {@code beat/start/ttl}.
     */
    private String step(String step) {
        String[] parts = step.split("/");
        long start = ts(parts[1]);
        Writes writes = new Writes();
        String answer;
        switch (parts[0]) {
            case "commit" -> answer = name(MvccCommands.commit(store, KEY, start, ts(parts[2]), writes));
            case "rollback" -> {
                long committed = MvccCommands.rollback(store, KEY, start, writes);
                answer = committed == 0 ? "ok" : "committed@" + TimestampFormat.physicalMs(committed);
            }
            case "status", "status!" -> {
                CheckStatusResponse status = MvccCommands.checkStatus(
                        store, PRIMARY, start, ts(parts[2]), ts(parts[3]), parts[0].endsWith("!"), writes);
                answer = status.getState().name().toLowerCase(java.util.Locale.ROOT)
                        + (status.getCommitTs() > 0 ? "@" + TimestampFormat.physicalMs(status.getCommitTs()) : "");
            }
            case "outcome" -> {
                MvccCommands.Outcome outcome = MvccCommands.outcome(store, KEY, start);
                answer = outcome.committed()
                        ? "committed@" + TimestampFormat.physicalMs(outcome.commitTs())
                        : outcome.rolledBack() ? "rolled-back" : "none";
            }
            case "beat" ->
                answer =
                        String.valueOf(MvccCommands.heartbeat(store, PRIMARY, start, Long.parseLong(parts[2]), writes));
            default -> {
                boolean onePhase = parts[0].startsWith("one-");
                MutationKind kind = switch (parts[0].replace("one-", "")) {
                    case "put" -> MutationKind.PUT;
                    case "insert" -> MutationKind.INSERT;
                    case "del" -> MutationKind.DELETE;
                    case "lock" -> MutationKind.LOCK;
                    case "shared" -> MutationKind.SHARED_LOCK;
                    default -> throw new IllegalArgumentException(step);
                };
                Mutation mutation = Mutation.newBuilder()
                        .setKind(kind)
                        .setKey(ByteString.copyFrom(KEY))
                        .setValue(ByteString.copyFromUtf8("v" + parts[1]))
                        .setForUpdateTs(!onePhase && parts.length > 2 ? ts(parts[2]) : 0)
                        .build();
                byte[] key = mutation.getKey().toByteArray();
                KeyError error = MvccCommands.check(store, mutation, key, start, MvccCommands.newest(store, key), true);
                answer = name(error);
                if (error == null && onePhase) {
                    MvccCommands.onePhase(store, mutation, start, ts(parts[2]), writes);
                } else if (error == null) {
                    MvccCommands.prewrite(mutation, PRIMARY, start, TTL_MS, start + 1, null, null, writes);
                }
            }
        }
        write(writes);
        return answer;
    }

    @ParameterizedTest
    @CsvSource({
        // prewrite and commit
        "put/10 commit/10/20 outcome/10, ok ok committed@20",
        "put/10 put/10, ok ok",
        "commit/10/20, aborted",
        // a newer version is a conflict, an older or equal one is not
        "one-put/10/20 put/15, ok conflict",
        "one-put/10/20 put/20, ok ok",
        "one-put/10/20 put/25, ok ok",
        "one-del/10/20 put/15, ok conflict",
        // a key that the transaction has locked before is checked from the timestamp of this lock
        "one-put/10/20 put/15/25, ok ok",
        "one-put/10/20 put/15/18, ok conflict",
        // locks of other transactions
        "put/10 put/30, ok locked",
        "lock/10 put/30, ok locked",
        "shared/10 put/30, ok locked",
        "put/10 shared/30, ok locked",
        "shared/10 shared/30, ok ok",
        "shared/10 commit/10/20 shared/30 commit/30/40 outcome/10, ok ok ok ok committed@20",
        // a committed lock rejects older writers; a committed shared lock rejects only exclusive ones
        "one-lock/10/20 put/15, ok conflict",
        "one-shared/10/20 put/15, ok conflict",
        "one-shared/10/20 shared/15, ok ok",
        "one-lock/10/20 shared/15, ok ok",
        "one-put/10/20 shared/15, ok conflict",
        "one-put/10/20 one-shared/21/30 shared/15, ok ok conflict",
        // an inserted key must not exist
        "insert/10 commit/10/20 insert/30, ok ok exists",
        "one-put/10/20 one-del/25/30 insert/35, ok ok ok",
        "one-put/10/20 one-lock/25/30 insert/35, ok ok exists",
        "one-put/10/20 insert/15, ok conflict",
        // a commit below the minimum commit timestamp
        "put/10 status/10/30/20 commit/10/25 commit/10/40, ok alive too-low ok",
        "put/10 commit/10/20 commit/10/20, ok ok ok",
        // a rollback prevents later commits
        "put/10 rollback/10 commit/10/20 outcome/10, ok ok aborted rolled-back",
        "rollback/10 outcome/10, ok rolled-back",
        "put/10 commit/10/20 rollback/10, ok ok committed@20",
        "put/10 rollback/10 put/30 commit/30/40, ok ok ok ok",
        // a rollback record next to a commit of another transaction at the same timestamp
        "one-put/5/10 rollback/10 outcome/5 outcome/10, ok ok committed@10 rolled-back",
        // below newer versions
        "one-put/10/20 one-put/30/40 one-put/50/60 outcome/10 outcome/30, ok ok ok committed@20 committed@40",
        // the status of the primary
        "put/10 commit/10/20 status/10/0/30, ok ok committed@20",
        "put/10 rollback/10 status/10/0/30, ok ok rolled_back",
        "status/10/0/30 outcome/10, not_found none",
        "status!/10/0/30 outcome/10 put/10, rolled_back rolled-back ok",
        "put/10 status/10/0/110 outcome/10, ok alive none",
        "put/10 status/10/0/111 outcome/10, ok rolled_back rolled-back",
        // heartbeats extend the time to live
        "put/10 beat/10/300 status/10/0/250, ok 300 alive",
        "put/10 beat/10/50 status/10/0/105, ok 100 alive",
        "beat/10/300, -1"
    })
    void commandsReturnExpectedResponses(String steps, String answers) {
        StringBuilder given = new StringBuilder();
        for (String each : steps.split(" ")) {
            given.append(step(each)).append(' ');
        }
        assertEquals(answers, given.toString().trim());
    }

    @ParameterizedTest
    @CsvSource({"10, true", "5000, false"})
    void largeValueIsStoredSeparatelyAndRolledBackWithLock(int bytes, boolean inline) {
        Mutation mutation = Mutation.newBuilder()
                .setKind(MutationKind.PUT)
                .setKey(ByteString.copyFrom(KEY))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        long start = TimestampFormat.of(10, 0);
        Writes writes = new Writes();
        MvccCommands.prewrite(mutation, PRIMARY, start, TTL_MS, start + 1, null, null, writes);
        write(writes);
        byte[] large = MvccKeys.large(KEY, start);
        assertEquals(inline, store.get(KvStore.Family.DEFAULT, large) == null);
        Writes back = new Writes();
        MvccCommands.rollback(store, KEY, start, back);
        write(back);
        assertNull(store.get(KvStore.Family.DEFAULT, large));
        Writes again = new Writes();
        MvccCommands.onePhase(store, mutation, start, TimestampFormat.of(20, 0), again);
        write(again);
        assertEquals(
                bytes,
                MvccReader.get(store, KEY, TimestampFormat.of(30, 0), MvccReader.NO_BYPASS)
                        .value()
                        .length);
        assertTrue(MvccReader.get(store, KEY, TimestampFormat.of(19, 0), MvccReader.NO_BYPASS)
                        .value()
                == null);
    }

    /** A row that is locked a hundred times a second and never changed has tens of thousands of versions. */
    @ParameterizedTest
    @ValueSource(strings = {"one-lock/%d/%d", "one-shared/%d/%d", "lock/%d commit/%1$d/%d", "shared/%d commit/%1$d/%d"})
    void readSkipsLockVersionsAtOnce(String locking) {
        step("one-put/1/2");
        for (int at = 10; at < 4010; at += 2) {
            for (String each : String.format(locking, at, at + 1).split(" ")) {
                assertEquals("ok", step(each));
            }
        }
        AtomicInteger looks = new AtomicInteger();
        KvReader counting = counting(looks);
        long now = ts("5000");
        assertEquals(
                "v1",
                text(MvccReader.get(counting, KEY, now, MvccReader.NO_BYPASS).value()));
        assertEquals(ts("2"), MvccCommands.changedTs(counting, KEY, MvccCommands.newest(counting, KEY)));
        for (boolean reverse : new boolean[] {false, true}) {
            Page page = MvccReader.scan(
                    counting, KeySpan.of(KEY, null), reverse, new PageLimits(10, 1000), now, MvccReader.NO_BYPASS);
            assertEquals("v1", text(page.rows().get(0).value()));
        }
        assertEquals(
                ReadConflictCheck.Finding.SAME,
                new ReadConflictCheck(counting, ts("5"), now, new long[0], 10).look(KEY, END, 0));
        assertEquals("exists", step("insert/5001"));
        assertTrue(looks.get() < 60, looks + " looks at versions");
    }

    private static String text(byte[] value) {
        return new String(value, StandardCharsets.UTF_8);
    }

    private KvReader counting(AtomicInteger looks) {
        return new KvReader() {
            @Override
            public byte[] get(KvStore.Family family, byte[] key) {
                return store.get(family, key);
            }

            @Override
            public Pair first(KvStore.Family family, byte[] key, byte[] end) {
                looks.incrementAndGet();
                return store.first(family, key, end);
            }

            @Override
            public KvCursor cursor(KvStore.Family family, byte[] from, byte[] end) {
                KvCursor cursor = store.cursor(family, from, end);
                return (KvCursor) Proxy.newProxyInstance(
                        KvCursor.class.getClassLoader(),
                        new Class<?>[] {KvCursor.class},
                        (proxy, method, arguments) -> {
                            looks.incrementAndGet();
                            return method.invoke(cursor, arguments);
                        });
            }
        };
    }

    /** Random changes and locks, in one phase or two: a read at any time returns the last change before it. */
    @Test
    void readsReturnLastChangeAmongLockVersions() {
        long seed = Long.getLong("flotilla.seed", 7);
        RandomSource random = new SeededRandom(seed);
        List<String> kinds = List.of("put", "del", "lock", "lock", "shared", "shared");
        TreeMap<Integer, String> changes = new TreeMap<>(Map.of(0, "none"));
        int last = 1;
        for (int start = 1; start < 400; start = last) {
            last = start + 1 + random.nextInt(3);
            String kind = kinds.get(random.nextInt(kinds.size()));
            if (random.nextInt(2) == 0) {
                assertEquals("ok", step("one-" + kind + "/" + start + "/" + last), "seed " + seed);
            } else {
                assertEquals("ok", step(kind + "/" + start), "seed " + seed);
                assertEquals("ok", step("commit/" + start + "/" + last), "seed " + seed);
            }
            if (kind.equals("put") || kind.equals("del")) {
                changes.put(last, kind.equals("put") ? "v" + start : "none");
            }
        }
        for (int at = 1; at <= last; at++) {
            String expected = changes.floorEntry(at).getValue();
            byte[] value = MvccReader.get(store, KEY, ts(String.valueOf(at)), MvccReader.NO_BYPASS)
                    .value();
            assertEquals(expected, value == null ? "none" : text(value), "at " + at + ", seed " + seed);
            for (boolean reverse : new boolean[] {false, true}) {
                Page page = MvccReader.scan(
                        store,
                        KeySpan.of(KEY, null),
                        reverse,
                        new PageLimits(10, 1000),
                        ts(String.valueOf(at)),
                        MvccReader.NO_BYPASS);
                String seen =
                        page.rows().isEmpty() ? "none" : text(page.rows().get(0).value());
                assertEquals(expected, seen, "scan at " + at + ", reverse " + reverse + ", seed " + seed);
            }
        }
    }
}
