package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SessionReads;

/**
 * Loads that insert overlapping keys into a new range at about the same time, so that sorted runs meet versions, locks, latches and reads.
 * Each row names its load. A snapshot must have all rows of a load or none, must not change, and must have each acknowledged load.
 */
final class RacingLoads {
    private static final long MS = 1_000_000L;
    private static final int KEYS = 8;
    private static final int LOADS = 3;
    private static final int READERS = 3;
    private static final int SPREAD_MS = 12;

    private final SimWorld world;
    private final RandomSource random;
    private int races;

    RacingLoads(SimWorld world, RandomSource random) {
        this.world = world;
        this.random = random;
    }

    void start() {
        world.whileWorking(world.time()::schedule, () -> 20 + random.nextInt(100), () -> new Race(++races).start());
    }

    private void soon(int withinMs, Consumer<SimClient> work) {
        world.time().schedule(random.nextInt(withinMs * 1000) * 1000L, () -> {
            SimClient client = random.pick(world.clients());
            if (client.up()) {
                client.node().run(() -> work.accept(client));
            }
        });
    }

    private final class Race {
        /** The rows are in the last Region, whose changes are followed. The checkpoints of the loads are in the first one. */
        private final String rows;

        private final String checkpoints;
        private final List<TreeSet<String>> keysOfLoads = new ArrayList<>();
        private final TreeSet<Integer> acknowledged = new TreeSet<>();

        Race(int number) {
            rows = String.format("bz%04d/", number);
            checkpoints = String.format("az%04d/", number);
        }

        void start() {
            for (int i = 0; i < LOADS; i++) {
                soon(SPREAD_MS, this::load);
            }
            for (int i = 0; i < READERS; i++) {
                soon(2 * SPREAD_MS, this::read);
            }
        }

        private void load(SimClient client) {
            int load = keysOfLoads.size();
            TreeSet<String> keys = new TreeSet<>();
            for (int left = 1 + random.nextInt(KEYS); left > 0; left--) {
                keys.add(rows + random.nextInt(KEYS));
            }
            // With more of them the primary is there, and the rows get locks.
            for (int left = random.pick(List.of(0, 0, 1, 1, 2 * KEYS)); left > 0; left--) {
                keys.add(checkpoints + load + "-" + left);
            }
            keysOfLoads.add(keys);
            Transaction transaction = client.client().begin(false);
            byte[] value = WorkloadKeys.bytes(Integer.toString(load));
            boolean sendsRun =
                    random.nextInt(2) == 0 && client.client().placement().clusterVersion() >= ClusterVersion.SENT_RUNS;
            KeyRun run = new KeyRun(0);
            for (String key : keys) {
                if (sendsRun && key.startsWith(rows)) {
                    run.add(WorkloadKeys.bytes(key), value);
                } else {
                    transaction.insert(WorkloadKeys.bytes(key), value);
                }
            }
            if (sendsRun) {
                transaction.insertRun(run);
            }
            var unused = transaction.commit().whenComplete((done, failure) -> {
                if (failure == null) {
                    acknowledged.add(load);
                }
                soon(SPREAD_MS, this::read);
            });
        }

        private void read(SimClient client) {
            TreeSet<Integer> expected = new TreeSet<>(acknowledged);
            var unused = client.client()
                    .placement()
                    .timestamp()
                    .thenCompose(readTs -> snapshot(client, readTs)
                            .thenCompose(first -> client.node()
                                    .sleep(random.nextInt(2 * SPREAD_MS) * MS)
                                    .thenCompose(done -> snapshot(client, readTs))
                                    .thenAccept(second -> check(expected, first, second))));
        }

        private CompletableFuture<TreeMap<String, String>> snapshot(SimClient client, long readTs) {
            TreeMap<String, String> found = new TreeMap<>();
            Transaction reader = client.client().readAt(readTs);
            // A read beside the rows may close the timestamp, after which a replica serves the scan.
            return reader.get(WorkloadKeys.bytes(rows + "z"))
                    .thenCompose(none -> scan(reader, rows, found))
                    .thenCompose(done -> scan(reader, checkpoints, found))
                    .thenApply(done -> found);
        }

        private static CompletableFuture<Void> scan(Transaction reader, String prefix, TreeMap<String, String> found) {
            return SessionReads.scan(
                    reader, WorkloadKeys.bytes(prefix), WorkloadKeys.bytes(prefix + "z"), false, 100, found);
        }

        private void check(TreeSet<Integer> expected, TreeMap<String, String> first, TreeMap<String, String> second) {
            if (!first.equals(second)) {
                world.history().violated("one snapshot shows " + first + ", and then " + second);
            }
            for (int load = 0; load < keysOfLoads.size(); load++) {
                String value = Integer.toString(load);
                long count = first.values().stream().filter(value::equals).count();
                if (count != keysOfLoads.get(load).size() && (count > 0 || expected.contains(load))) {
                    world.history()
                            .violated("a snapshot " + first + " lacks rows of load " + load + ": "
                                    + keysOfLoads.get(load));
                }
            }
        }
    }
}
