package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys.Cell;
import org.flotilladb.tools.simulation.check.WorkloadKeys.Deed;

/** The invariants of the workload's rows. They must hold in every snapshot. */
final class SnapshotInvariants {
    private final TreeMap<String, String> rows;
    private final TreeMap<Long, Deed> deeds = new TreeMap<>();
    private final List<String> wrong = new ArrayList<>();

    private SnapshotInvariants(TreeMap<String, String> rows) {
        this.rows = rows;
    }

    /**
     * Checks one snapshot, and reports violations to the history.
     *
     * @param rows all rows of the snapshot
     * @param mustSee the number of transactions that were acknowledged before the snapshot's timestamp was requested
     * @return the transactions in the snapshot
     */
    static TreeSet<Long> check(TreeMap<String, String> rows, SimHistory history, int mustSee) {
        SnapshotInvariants snapshot = new SnapshotInvariants(rows);
        snapshot.readDeeds();
        snapshot.checkNumbers();
        snapshot.checkRows();
        SerializableWork.check(rows, snapshot.wrong);
        TreeSet<Long> visible = new TreeSet<>(snapshot.deeds.keySet());
        snapshot.checkSeen(visible);
        for (SimHistory.Op op : history.acknowledged().subList(0, mustSee)) {
            if (!op.branches.isEmpty() && !visible.contains(op.uid)) {
                snapshot.wrong.add("it does not show " + op + ", which was acknowledged before");
            }
        }
        if (!snapshot.wrong.isEmpty()) {
            history.violated("a snapshot is inconsistent: "
                    + String.join("; ", snapshot.wrong.subList(0, Math.min(4, snapshot.wrong.size()))));
        }
        return visible;
    }

    private void readDeeds() {
        TreeMap<Long, TreeSet<Integer>> found = new TreeMap<>();
        for (Map.Entry<String, String> row : rows.entrySet()) {
            if (WorkloadKeys.kind(row.getKey()) == 'h') {
                Deed deed = Deed.parse(WorkloadKeys.bytes(row.getValue()));
                deeds.put(deed.uid(), deed);
                found.computeIfAbsent(deed.uid(), uid -> new TreeSet<>()).add(WorkloadKeys.branchOf(row.getKey()));
            }
        }
        for (Deed deed : deeds.values()) {
            if (!found.get(deed.uid()).equals(deed.branches())) {
                wrong.add("transaction " + deed.uid() + " wrote to the branches " + deed.branches()
                        + ", but only these contain it: " + found.get(deed.uid()));
            }
        }
    }

    private void checkNumbers() {
        TreeMap<String, Long> expected = new TreeMap<>();
        for (Deed deed : deeds.values()) {
            deed.deltas().forEach((key, delta) -> expected.merge(key, delta, Long::sum));
        }
        long total = 0;
        for (int branch = 0; branch < WorkloadKeys.BRANCHES; branch++) {
            for (int i = 0; i < WorkloadKeys.ACCOUNTS; i++) {
                expected.putIfAbsent(WorkloadKeys.account(branch, i), 0L);
            }
        }
        for (Map.Entry<String, Long> each : expected.entrySet()) {
            String key = each.getKey();
            Cell cell = cell(key);
            total += WorkloadKeys.kind(key) == 'a' ? cell.number() : 0;
            long should = WorkloadKeys.opening(key) + each.getValue();
            if (cell.number() != should) {
                wrong.add(key + " is " + cell.number() + ", but the history results in " + should);
            }
        }
        long should = WorkloadKeys.OPENING_BALANCE * WorkloadKeys.BRANCHES * WorkloadKeys.ACCOUNTS;
        if (total != should) {
            wrong.add("the accounts hold " + total + " instead of " + should);
        }
    }

    private Cell cell(String key) {
        String value = rows.get(key);
        return value == null ? Cell.ABSENT : Cell.parse(WorkloadKeys.bytes(value));
    }

    private void checkRows() {
        TreeMap<String, TreeSet<Long>> expected = new TreeMap<>();
        for (Deed deed : deeds.values()) {
            for (String row : deed.rows()) {
                expected.computeIfAbsent(row, key -> new TreeSet<>()).add(deed.uid());
            }
        }
        for (Map.Entry<String, TreeSet<Long>> each : expected.entrySet()) {
            if (WorkloadKeys.kind(each.getKey()) == 'u' && each.getValue().size() > 1) {
                wrong.add(each.getKey() + " was inserted by each of " + each.getValue());
            }
        }
        for (Map.Entry<String, String> row : rows.entrySet()) {
            String key = row.getKey();
            char kind = WorkloadKeys.kind(key);
            switch (kind) {
                case 'l', 'u', 'c' -> {
                    TreeSet<Long> here = new TreeSet<>();
                    for (String uid : WorkloadKeys.split(row.getValue())) {
                        if (!here.add(Long.parseLong(uid))) {
                            wrong.add(key + " has " + uid + " twice");
                        }
                    }
                    TreeSet<Long> should = expected.remove(key);
                    if (!here.equals(should)) {
                        wrong.add(key + " holds " + here + ", but the history results in " + should);
                    }
                    if (kind == 'c' && !rows.containsKey(WorkloadKeys.parentOf(key))) {
                        wrong.add("child " + key + " has no parent");
                    }
                }
                case 'x' -> wrong.add("a write exists that was rolled back to a savepoint: " + key);
                default -> {}
            }
        }
        expected.keySet().removeIf(key -> WorkloadKeys.kind(key) == 'c');
        if (!expected.isEmpty()) {
            wrong.add("rows of the history are missing: " + expected);
        }
    }

    private void checkSeen(TreeSet<Long> visible) {
        for (Deed deed : deeds.values()) {
            for (long seen : deed.seen()) {
                if (!visible.contains(seen)) {
                    wrong.add("transaction " + deed.uid() + " had read " + seen + ", which is missing");
                }
            }
        }
        for (Map.Entry<String, String> row : rows.entrySet()) {
            if (WorkloadKeys.counts(WorkloadKeys.kind(row.getKey()))) {
                long uid = cell(row.getKey()).uid();
                if (uid != 0 && !visible.contains(uid)) {
                    wrong.add(row.getKey() + " was written by " + uid + ", which is missing");
                }
            }
        }
    }
}
