package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys.Cell;
import org.flotilladb.tools.simulation.workload.SimHistory.Op;

/**
 * Transactions that are correct only at the level SERIALIZABLE, because each one decides on the basis of rows that it
 * does not write. In a pair of persons, at least one must be on duty (write skew on rows). Of a group of reservations
 * only one may exist, under any key (write skew on phantoms).
 */
final class SerializableWork {
    private static final int PAGE_ROWS = 50;

    private final RandomSource random;
    private final SimHistory history;

    SerializableWork(RandomSource random, SimHistory history) {
        this.random = random;
        this.history = history;
    }

    /** Takes one person off duty if both are on duty, or else puts the other one on duty. */
    CompletableFuture<Void> changeDuty(Transaction t, Op op) {
        List<String> pair = WorkloadKeys.dutyPairs()
                .get(random.nextInt(WorkloadKeys.dutyPairs().size()));
        int mine = random.nextInt(2);
        return SimSession.read(t, op, pair.get(0))
                .thenCompose(first -> SimSession.read(t, op, pair.get(1)).thenCompose(second -> {
                    if (first.number() + second.number() < 1) {
                        history.violated("write skew: " + op + " finds no person on duty in " + pair);
                    }
                    Cell[] cells = {first, second};
                    if (first.number() + second.number() > 1) {
                        SimSession.change(t, op, pair.get(mine), cells[mine], -1);
                    } else {
                        int off = first.number() == 0 ? 0 : 1;
                        SimSession.change(t, op, pair.get(off), cells[off], 1);
                    }
                    return think(t, op);
                }));
    }

    /** Reads other rows before the commit, so that more transactions overlap. */
    private CompletableFuture<Void> think(Transaction t, Op op) {
        int branch = random.nextInt(WorkloadKeys.BRANCHES);
        if (random.nextInt(2) == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return SimSession.read(t, op, WorkloadKeys.counter(branch, 0))
                .thenCompose(cell -> SimSession.read(t, op, WorkloadKeys.counter(branch, 1)))
                .thenAccept(cell -> {});
    }

    /** Creates a reservation under any key if there is none; otherwise deletes or moves the existing one. */
    CompletableFuture<Void> reserve(Transaction t, Op op) {
        List<Integer> branches = WorkloadKeys.reservedTogether()
                .get(random.nextInt(WorkloadKeys.reservedTogether().size()));
        boolean reverse = random.nextInt(2) == 0;
        boolean moves = random.nextInt(3) == 0;
        String key = WorkloadKeys.reservation(random.pick(branches), random.nextInt(WorkloadKeys.RESERVATION_KEYS));
        TreeMap<String, String> found = new TreeMap<>();
        CompletableFuture<Void> scanned = CompletableFuture.completedFuture(null);
        for (int branch : branches) {
            byte[] start = WorkloadKeys.bytes(WorkloadKeys.branch(branch) + "q");
            byte[] end = WorkloadKeys.bytes(WorkloadKeys.branch(branch) + "r");
            scanned = scanned.thenCompose(done -> SessionReads.scan(t, start, end, reverse, PAGE_ROWS, found));
        }
        return scanned.thenCompose(done -> {
            if (found.size() > 1) {
                history.violated("write skew over phantoms: " + op + " finds several reservations: " + found.keySet());
            }
            for (String there : new ArrayList<>(found.keySet())) {
                SimSession.seen(op, WorkloadKeys.bytes(found.get(there)));
                op.branches.add(WorkloadKeys.branchOf(there));
                op.deltas.put(there, -1L);
                t.delete(WorkloadKeys.bytes(there));
            }
            if (found.isEmpty() || (moves && !found.containsKey(key))) {
                op.branches.add(WorkloadKeys.branchOf(key));
                op.deltas.put(key, 1L);
                t.insert(WorkloadKeys.bytes(key), new Cell(1, op.uid).encode());
            }
            return think(t, op);
        });
    }

    /** Checks these invariants in a snapshot. */
    static void check(TreeMap<String, String> rows, List<String> wrong) {
        for (List<String> pair : WorkloadKeys.dutyPairs()) {
            long onDuty = 0;
            for (String key : pair) {
                onDuty += rows.containsKey(key)
                        ? Cell.parse(WorkloadKeys.bytes(rows.get(key))).number()
                        : 0;
            }
            if (onDuty < 1) {
                wrong.add("write skew: no person is on duty in " + pair);
            }
        }
        for (List<Integer> branches : WorkloadKeys.reservedTogether()) {
            List<String> reserved = new ArrayList<>();
            for (int each : branches) {
                reserved.addAll(rows.subMap(WorkloadKeys.branch(each) + "q", WorkloadKeys.branch(each) + "r")
                        .keySet());
            }
            if (reserved.size() > 1) {
                wrong.add("write skew over phantoms: several reservations exist: " + reserved);
            }
        }
    }
}
