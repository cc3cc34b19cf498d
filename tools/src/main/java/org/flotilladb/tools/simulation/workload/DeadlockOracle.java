package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * Records the lock requests of the {@link LockSession}s and checks the responses. If a transaction fails because of a
 * deadlock, it must have been the youngest one in an existing cycle. Without faults, each cycle must end soon.
 * Increments under a lock must not be lost. In a run without faults, no lock may end before its transaction.
 */
public final class DeadlockOracle {
    /**
     * How long a deadlock cycle may exist without faults, while Regions are split, merged and moved: half of the lock
     * timeout.
     */
    private static final long MAX_CYCLE_NS = LockSession.LOCK_WAIT_MS * 1_000_000L / 2;

    private static final Pattern STARTS = Pattern.compile("with the starts ([0-9, ]+) wait");

    /**
     * One wait for a lock, as the client sees it. Without a row it is a commit, which may wait for a row whose lock was
     * lost.
     */
    private static final class Wait {
        private final String row;
        private final long sinceNs;
        private long untilNs = Long.MAX_VALUE;

        private Wait(String row, long sinceNs) {
            this.row = row;
            this.sinceNs = sinceNs;
        }

        @Override
        public String toString() {
            String until = untilNs == Long.MAX_VALUE ? "" : String.valueOf(untilNs / 1000);
            return (row == null ? "commit" : row) + " " + sinceNs / 1000 + "-" + until;
        }
    }

    /** One transaction. */
    public static final class Locker {
        private final Transaction transaction;
        private final SimNode node;
        private final List<Wait> waits = new ArrayList<>();
        private final List<String> locked = new ArrayList<>();
        private boolean over;
        private boolean keepsLocks;

        private Locker(Transaction transaction, SimNode node) {
            this.transaction = transaction;
            this.node = node;
        }

        Transaction transaction() {
            return transaction;
        }

        private Wait last() {
            return waits.get(waits.size() - 1);
        }

        /**
         * If the client has died, its waits and locks end when their time to live expires. The client receives no more
         * responses.
         */
        private boolean isOpen() {
            return !over && !node.dead();
        }

        private boolean isWaiting() {
            return isOpen() && !waits.isEmpty() && last().row != null && last().untilNs == Long.MAX_VALUE;
        }

        @Override
        public String toString() {
            String state = over ? ", over," : node.dead() ? ", dead," : "";
            return transaction.startTs() + state + " with " + locked + " after " + waits;
        }
    }

    private final SimTime time;
    private final SimHistory history;
    private final FaultCounts counts;
    /** Whether a transaction that begins now must keep its locks until it ends. */
    private final BooleanSupplier locksLast;

    private final List<Locker> lockers = new ArrayList<>();
    private final TreeMap<String, Long> added = new TreeMap<>();
    private final TreeMap<String, Long> maybeAdded = new TreeMap<>();
    /** The end of the last fault; {@link Long#MAX_VALUE} during faults. */
    private long noFaultsSinceNs = Long.MAX_VALUE;

    public DeadlockOracle(SimTime time, SimHistory history, FaultCounts counts, BooleanSupplier locksLast) {
        this.locksLast = locksLast;
        this.time = time;
        this.history = history;
        this.counts = counts;
    }

    /** Two rows in each half of the key space. */
    public List<String> rows() {
        return List.of(
                WorkloadKeys.branch(0) + "k0",
                WorkloadKeys.branch(1) + "k0",
                WorkloadKeys.branch(WorkloadKeys.BRANCHES / 2) + "k0",
                WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "k0");
    }

    /** Called when there are no more faults. */
    public void faultsHaveEnded() {
        noFaultsSinceNs = Math.min(noFaultsSinceNs, time.nowNs());
    }

    /** @param node the process of the client; the transaction ends with it */
    public Locker begins(Transaction transaction, SimNode node) {
        Locker locker = new Locker(transaction, node);
        locker.keepsLocks = locksLast.getAsBoolean();
        lockers.add(locker);
        return locker;
    }

    public void asks(Locker locker, String row) {
        locker.waits.add(new Wait(row, time.nowNs()));
    }

    void commits(Locker locker) {
        locker.waits.add(new Wait(null, time.nowNs()));
    }

    /** @param failure null if the lock was granted */
    public void responded(Locker locker, ClientException failure) {
        Wait wait = locker.last();
        wait.untilNs = time.nowNs();
        if (failure == null) {
            Locker other = holder(wait.row);
            if (other != null && other.keepsLocks && !other.transaction.isOver()) {
                history.violated(locker + " has got the lock of " + other + " in a run without faults");
            }
            locker.locked.add(wait.row);
            return;
        }
        Matcher starts = STARTS.matcher(failure.getMessage());
        if (starts.find()) {
            counts.add("deadlock");
            List<Locker> cycle = new ArrayList<>();
            for (String start : starts.group(1).split(", ")) {
                cycle.add(find(Long.parseLong(start)));
            }
            String wrong = wrongWith(cycle, locker);
            if (wrong != null) {
                history.violated("reported a deadlock, although " + wrong + ": " + failure.getMessage()
                        + " Their states: " + cycle);
            }
        }
    }

    private Locker find(long startTs) {
        return lockers.stream()
                .filter(each -> each.transaction.startTs() == startTs)
                .findFirst()
                .orElse(null);
    }

    private String wrongWith(List<Locker> cycle, Locker victim) {
        if (cycle.contains(null) || !cycle.contains(victim)) {
            return "other transactions are in the cycle";
        }
        long youngest = cycle.stream()
                .mapToLong(each -> each.transaction.startTs())
                .max()
                .orElseThrow();
        if (victim.transaction.startTs() != youngest) {
            return "another one is younger";
        }
        long fromNs = Long.MIN_VALUE;
        long untilNs = Long.MAX_VALUE;
        for (int i = 0; i < cycle.size(); i++) {
            Locker holder = cycle.get((i + 1) % cycle.size());
            Wait wait = null;
            for (Wait each : cycle.get(i).waits) {
                wait = each.row == null || mayHold(holder, each.row) ? each : wait;
            }
            if (wait == null) {
                return cycle.get(i).transaction.startTs() + " does not wait for the next one";
            }
            fromNs = Math.max(fromNs, wait.sinceNs);
            untilNs = Math.min(untilNs, wait.untilNs);
        }
        // During faults, a late or repeated request can recreate a wait that the client has given up.
        return noFaultsSinceNs <= fromNs && fromNs > untilNs ? "they never waited at the same time" : null;
    }

    /** During faults, a leader may have granted a lock whose response has not arrived. */
    private boolean mayHold(Locker locker, String row) {
        return locker.locked.contains(row)
                || (locker.isWaiting() && locker.last().row.equals(row) && locker.last().sinceNs < noFaultsSinceNs);
    }

    /** @param failure null if the transaction is committed */
    void ends(Locker locker, ClientException failure) {
        locker.over = true;
        if (!locker.waits.isEmpty()) {
            locker.last().untilNs = Math.min(locker.last().untilNs, time.nowNs());
        }
        boolean unknown = failure != null && failure.kind() == FailureKind.UNKNOWN_OUTCOME;
        if (failure == null || unknown) {
            locker.locked.forEach(row -> (unknown ? maybeAdded : added).merge(row, 1L, Long::sum));
        }
        if (failure != null && failure.kind() == FailureKind.INTERNAL) {
            history.violated("a session with locks failed with " + failure.getMessage());
        }
    }

    /** Checks that no deadlock cycle exists for too long. */
    public void look() {
        for (Locker locker : lockers) {
            long sinceNs = noFaultsSinceNs;
            Locker at = locker;
            for (int steps = 0; at != null && at.isWaiting() && steps <= lockers.size(); steps++) {
                sinceNs = Math.max(sinceNs, at.last().sinceNs);
                at = holder(at.last().row);
                if (at == locker && time.nowNs() - MAX_CYCLE_NS > sinceNs) {
                    history.violated("a deadlock was not found within " + MAX_CYCLE_NS / 1_000_000 + " ms: "
                            + locker.transaction.startTs() + " waits in a cycle for " + locker.last().row);
                    return;
                }
            }
        }
    }

    /**
     * The transaction that holds the lock on the row, as far as the clients know. Returns null if there is none, or if
     * several clients believe to hold it because one has lost its lock.
     */
    private Locker holder(String row) {
        List<Locker> holders = lockers.stream()
                .filter(each -> each.isOpen() && each.locked.contains(row))
                .toList();
        return holders.size() == 1 ? holders.get(0) : null;
    }

    /** Checks the final value of a row: an overwritten increment would be missing. */
    public void isRead(String row, byte[] value) {
        long count = value == null ? 0 : Long.parseLong(WorkloadKeys.text(value));
        long least = added.getOrDefault(row, 0L);
        // The outcome of a dead client's transaction is unknown.
        long most = least
                + maybeAdded.getOrDefault(row, 0L)
                + lockers.stream()
                        .filter(each -> !each.over && each.locked.contains(row))
                        .count();
        if (count < least || count > most) {
            history.violated(row + " was incremented at least " + least + " and at most " + most
                    + " times, but its value is " + count);
        }
    }
}
