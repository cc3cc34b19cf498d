package org.flotilladb.tools.simulation;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.KeyChange;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.read.ChangeReader;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SessionReads;

/**
 * Keeps a copy of the workload's rows that only their changes feed. The old value of each change must be that of the copy, and after each
 * interval the copy must equal a snapshot at its end. The snapshot is read afterwards, so it cannot settle the interval.
 */
final class ChangeFollower {
    private static final int PAGE_ROWS = 200;
    private static final String START = "b";
    private static final String MIDDLE = WorkloadKeys.branch(WorkloadKeys.BRANCHES / 2);
    private static final String END = "c";

    private final SimWorld world;
    private final RandomSource random;

    /** Null before the first snapshot, and when the history no longer reaches it. */
    private Copy copy;

    /** A copy that is kept until the safe point has passed it, or null. */
    private Copy earlier;

    private record Copy(long timestamp, TreeMap<String, String> rows) {}

    ChangeFollower(SimWorld world, RandomSource random) {
        this.world = world;
        this.random = random;
    }

    /** A step does not wait for the one before it, whose client may have died. */
    void start() {
        world.whileWorking(world.time()::schedule, () -> 20 + random.nextInt(250), () -> {
            SimClient client = random.pick(world.clients());
            if (client.up()) {
                client.node().run(() -> step(client.client(), random.nextInt(6) == 0 ? earlier : copy));
            }
        });
    }

    private void step(TransactionClient client, Copy old) {
        var unused = client.placement()
                .timestamp()
                .thenCompose(nowTs -> old == null ? snapshot(client, nowTs) : follow(client, old, nowTs))
                .whenComplete((next, failure) -> {
                    if (failure == null && (copy == null || next.timestamp() > copy.timestamp())) {
                        copy = next;
                        earlier = earlier == null ? next : earlier;
                    } else if (DroppedTables.isTooOld(failure)) {
                        copy = Objects.equals(old, copy) ? null : copy;
                        earlier = null;
                    }
                });
    }

    private CompletableFuture<Copy> follow(TransactionClient client, Copy old, long upToTs) {
        ChangesRequest request = ChangesRequest.newBuilder()
                .addRanges(range(START, MIDDLE))
                .addRanges(range(MIDDLE, END))
                .setAfterTs(old.timestamp())
                .setReadTs(upToTs)
                .setWithOldValues(true)
                .setLimit(random.nextInt(4) == 0 ? 8 + random.nextInt(30) : 0)
                .build();
        List<KeyChange> changes = new ArrayList<>();
        return readAll(client.history().changes(request), changes)
                .thenCompose(done -> snapshot(client, upToTs))
                .thenApply(snapshot -> {
                    check(old, changes, snapshot);
                    return snapshot;
                });
    }

    private static ReadRange.Builder range(String start, String end) {
        return ReadRange.newBuilder().setStart(ByteString.copyFromUtf8(start)).setEnd(ByteString.copyFromUtf8(end));
    }

    private static CompletableFuture<Void> readAll(ChangeReader reader, List<KeyChange> changes) {
        return !reader.hasNext()
                ? CompletableFuture.completedFuture(null)
                : reader.next().thenCompose(page -> {
                    changes.addAll(page);
                    return readAll(reader, changes);
                });
    }

    private static CompletableFuture<Copy> snapshot(TransactionClient client, long timestamp) {
        TreeMap<String, String> rows = new TreeMap<>();
        byte[] start = WorkloadKeys.bytes(START);
        return SessionReads.scan(client.readAt(timestamp), start, WorkloadKeys.bytes(END), false, PAGE_ROWS, rows)
                .thenApply(done -> new Copy(timestamp, rows));
    }

    private void check(Copy old, List<KeyChange> changes, Copy snapshot) {
        String interval = "the changes from " + old.timestamp() + " to " + snapshot.timestamp();
        TreeMap<String, String> rows = new TreeMap<>(old.rows());
        changes.sort(Comparator.comparingLong(KeyChange::getCommitTs));
        for (KeyChange change : changes) {
            String key = change.getKey().toStringUtf8();
            String before = change.hasValue() ? rows.put(key, change.getValue().toStringUtf8()) : rows.remove(key);
            if (change.getCommitTs() <= old.timestamp()
                    || change.getCommitTs() > snapshot.timestamp()
                    || !Objects.equals(
                            before, change.hasOldValue() ? change.getOldValue().toStringUtf8() : null)) {
                world.history()
                        .violated(interval + " have one of " + key + " at " + change.getCommitTs()
                                + " that does not follow the value of the copy");
            }
        }
        if (!rows.equals(snapshot.rows())) {
            TreeMap<String, String> missing = new TreeMap<>(snapshot.rows());
            missing.entrySet().removeAll(rows.entrySet());
            rows.keySet().removeAll(snapshot.rows().keySet());
            world.history()
                    .violated(interval + " lack writes of " + missing.keySet() + " and deletions of " + rows.keySet());
        }
        world.faults().add("changes followed");
    }
}
