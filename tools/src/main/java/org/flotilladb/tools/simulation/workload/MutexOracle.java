package org.flotilladb.tools.simulation.workload;

import java.util.Collection;
import java.util.TreeMap;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * Checks mutual exclusion. The holders of one lock of FOR UPDATE count in other transactions, so no number may be committed
 * twice. In a run without faults, no lock may end before its transaction either.
 */
public final class MutexOracle {
    /** The prefix of a row for each committed number. */
    private static final String COUNTED = WorkloadKeys.branch(2) + "kn";

    private final SimHistory history;
    private final FaultCounts counts;
    private final boolean hasFaults;

    /** The holder that has not begun to end its transaction; null if there is none. */
    private Transaction holder;

    private long attempts;

    /** Stands for the catalog: the number of the table with the locked row. */
    private int table;

    /** The client that has announced a change of this table, or null. */
    private SimNode definer;

    public MutexOracle(SimHistory history, FaultCounts counts, boolean hasFaults) {
        this.history = history;
        this.counts = counts;
        this.hasFaults = hasFaults;
    }

    /** The key prefix of the table with the locked row. */
    String table() {
        return WorkloadKeys.branch(WorkloadKeys.BRANCHES - 2) + "km" + table + "/";
    }

    boolean isAnnounced() {
        return definer != null && !definer.dead();
    }

    /** Returns false if another change of the table runs. */
    boolean announce(SimNode client) {
        if (isAnnounced()) {
            return false;
        }
        definer = client;
        return true;
    }

    void altered(boolean isFenced) {
        definer = null;
        table += isFenced ? 1 : 0;
    }

    void locked(Transaction transaction) {
        if (!hasFaults && holder != null && !holder.isOver()) {
            history.violated(
                    transaction.startTs() + " has got the lock of " + holder.startTs() + " in a run without faults");
        }
        holder = transaction;
    }

    /** The key of the row that records one attempt to commit a number. */
    byte[] row(long number) {
        return WorkloadKeys.bytes(COUNTED + number + "-" + ++attempts);
    }

    /** @param failure null after a commit */
    void ended(ClientException failure) {
        if (failure == null) {
            counts.add("counted under a lock");
        } else if (failure.kind() == FailureKind.LOCK_LOST) {
            counts.add("commit refused after a lost lock");
        }
        boolean isWrong = failure != null
                && (failure.kind() == FailureKind.INTERNAL || (failure.kind() == FailureKind.LOCK_LOST && !hasFaults));
        if (isWrong) {
            history.violated("the work under a lock failed with " + failure.getMessage());
        }
    }

    /** @param committed the keys of all rows at the end, also of commits whose client has died */
    public void check(Collection<String> committed) {
        TreeMap<String, String> byNumber = new TreeMap<>();
        for (String key : committed) {
            String other = key.startsWith(COUNTED) ? byNumber.put(key.substring(0, key.indexOf('-')), key) : null;
            if (other != null) {
                history.violated("two holders of one lock have committed the same number: " + other + " and " + key);
            }
        }
    }
}
