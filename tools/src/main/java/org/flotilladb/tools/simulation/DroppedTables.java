package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SessionReads;

/**
 * Key ranges that one transaction fills and another one drops while the other work continues. All of them are before
 * the branches in key order, and each is used once. A snapshot from before the drop must contain all rows or be
 * rejected as too old. At the end, no node may have any data in the ranges.
 */
final class DroppedTables {
    private static final long MS = 1_000_000L;
    private static final int PAGE_ROWS = 5;

    private final SimWorld world;
    private final RandomSource random;
    /** The tables whose drop was acknowledged. */
    private final List<Table> dropped = new ArrayList<>();

    private int made;

    /** The rows {@code a0001/00} and so on, in the range from {@code a0001/} to {@code a00010}. */
    private record Table(int number, int rows) {
        byte[] start() {
            return WorkloadKeys.bytes(String.format("a%04d/", number));
        }

        byte[] end() {
            return WorkloadKeys.bytes(String.format("a%04d0", number));
        }

        byte[] row(int row) {
            return WorkloadKeys.bytes(String.format("a%04d/%02d", number, row));
        }
    }

    DroppedTables(SimWorld world, RandomSource random) {
        this.world = world;
        this.random = random;
    }

    void start() {
        world.time().schedule((100 + random.nextInt(500)) * MS, () -> {
            SimClient client = random.pick(world.clients());
            if (world.isWorking() && client.up()) {
                client.node()
                        .run(() -> live(client.client(), client.node(), new Table(++made, 4 + random.nextInt(12))));
            }
            if (world.isWorking()) {
                start();
            }
        });
    }

    /**
     * If the client fails or dies, the table remains. It must not be dropped, because one of its writes may still be
     * committed.
     */
    private void live(TransactionClient client, SimNode node, Table table) {
        Transaction fill = client.begin(false);
        for (int i = 0; i < table.rows; i++) {
            fill.put(table.row(i), WorkloadKeys.bytes("row " + i));
        }
        boolean splits = random.nextInt(2) == 0;
        long lastsNs = random.nextInt(600) * MS;
        fill.commit()
                .thenCompose(done -> splits
                        ? client.split(table.row(table.rows / 2)).handle((split, failure) -> null)
                        : CompletableFuture.completedFuture(null))
                .thenCompose(done -> node.sleep(lastsNs))
                .thenCompose(done -> look(client, table))
                .thenCompose(readTs -> {
                    Transaction drop = client.begin(false);
                    drop.dropRange(table.start(), table.end());
                    return drop.commit().thenRun(() -> {
                        dropped.add(table);
                        world.faults().add("range dropped");
                        lookAgain(client, node, table, readTs);
                    });
                })
                .exceptionally(failure -> null);
    }

    /** Reads the table and returns the timestamp of the read. */
    private CompletableFuture<Long> look(TransactionClient client, Table table) {
        Transaction reader = client.begin(false);
        return rows(reader, table)
                .whenComplete((rows, failure) -> reader.rollback())
                .thenApply(rows -> {
                    check(table, rows, reader.startTs());
                    return reader.startTs();
                });
    }

    private void lookAgain(TransactionClient client, SimNode node, Table table, long readTs) {
        node.schedule(
                random.nextInt(1500) * MS,
                () -> rows(client.readAt(readTs), table).whenComplete((rows, failure) -> {
                    if (failure == null) {
                        check(table, rows, readTs);
                        lookAgain(client, node, table, readTs);
                    } else if (!isTooOld(failure)) {
                        lookAgain(client, node, table, readTs);
                    }
                }));
    }

    static boolean isTooOld(Throwable failure) {
        return ClientException.of(failure).kind() == FailureKind.TOO_OLD;
    }

    private CompletableFuture<Integer> rows(Transaction reader, Table table) {
        TreeMap<String, String> rows = new TreeMap<>();
        return SessionReads.scan(reader, table.row(0), table.end(), false, PAGE_ROWS, rows)
                .thenApply(done -> rows.size());
    }

    private void check(Table table, int rows, long readTs) {
        if (rows != table.rows) {
            world.history()
                    .violated("a snapshot at " + readTs + ", from before the drop, shows " + rows + " of the "
                            + table.rows + " rows of table " + table.number);
        }
    }

    /** Describes the first remaining key of a dropped table, or null if there is none. */
    String left() {
        for (Table table : dropped) {
            for (SimServer server : world.servers()) {
                String left = left(server, table);
                if (left != null) {
                    return left;
                }
            }
        }
        return null;
    }

    private static String left(SimServer server, Table table) {
        byte[] lower = MvccKeys.prefix(table.start());
        for (KvStore.Family family : KvStore.Family.values()) {
            try (KvCursor cursor = server.data().written().cursor(family, lower, MvccKeys.prefix(table.end()))) {
                if (family != KvStore.Family.META && cursor.seek(lower)) {
                    return "of " + WorkloadKeys.text(table.start()) + " a record of the family " + family + " for "
                            + WorkloadKeys.text(MvccKeys.userKey(cursor.key())) + " on " + server;
                }
            }
        }
        return null;
    }
}
