package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.tools.simulation.check.ClusterInvariants;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * The observations of all clients: the outcome of each transaction, in the order in which the clients learned it, the
 * snapshots that they read, and their timestamps.
 */
public final class SimHistory {

    /** The outcome of a transaction as its client knows it. */
    enum State {
        /** The transaction is running, its client has died, or the client received an unknown outcome. */
        UNKNOWN,
        COMMITTED,
        REFUSED
    }

    /** One transaction of a client. */
    public static final class Op {
        public final long uid;
        final String kind;
        final long began;
        public final TreeMap<String, Long> deltas = new TreeMap<>();
        public final TreeSet<Integer> branches = new TreeSet<>();
        final TreeSet<Long> seen = new TreeSet<>();
        /** The lists that it appended to, and the unique rows and children that it inserted. */
        final List<String> rows = new ArrayList<>();

        /**
         * The fence that the transaction validated at its commit, and the version with which it was planned; null if it
         * used none.
         */
        String fence;

        long fenceVersion;

        State state = State.UNKNOWN;
        boolean over;
        long ended;
        public long startTs;

        /** Whether the start timestamp may be older than the transaction. */
        boolean startsEarly;

        String why = "";

        Op(long uid, String kind, long began) {
            this.uid = uid;
            this.kind = kind;
            this.began = began;
        }

        WorkloadKeys.Deed deed() {
            return new WorkloadKeys.Deed(uid, branches, deltas, seen, rows);
        }

        @Override
        public String toString() {
            return kind + " " + uid + " (start " + startTs + ", " + state + (why.isEmpty() ? "" : ": " + why) + ")";
        }
    }

    /** A complete snapshot that a session has read. */
    record Audit(long readTs, long began, int acknowledgedBefore, TreeSet<Long> visible) {}

    /** A raised fence. The session that raised it has read at this timestamp. */
    private record Raised(String fence, long version, long readTs) {}

    private record Sample(long began, long ended, long timestamp) {}

    private final List<Op> ops = new ArrayList<>();
    private final List<Op> acknowledged = new ArrayList<>();
    private final List<Audit> audits = new ArrayList<>();
    private final List<Sample> samples = new ArrayList<>();
    private final List<Raised> raised = new ArrayList<>();
    /** When a read without a timestamp first returned a history row. */
    private final TreeMap<String, Long> shown = new TreeMap<>();

    private final EventHash hash;
    private final ClusterInvariants invariants;
    /** Receives each transaction when its client knows that it is committed. */
    private Consumer<Op> acknowledgedTo = op -> {};

    private long sequence;
    private long refused;
    private String violation;

    public SimHistory(EventHash hash, ClusterInvariants invariants) {
        this.hash = hash;
        this.invariants = invariants;
    }

    Op begin(String kind) {
        Op op = new Op(ops.size() + 1L, kind, ++sequence);
        ops.add(op);
        return op;
    }

    /** The present position in the order of observations. */
    long now() {
        return ++sequence;
    }

    void committed(Op op) {
        end(op, State.COMMITTED, "");
        acknowledged.add(op);
        acknowledgedTo.accept(op);
        String wrong = op.branches.isEmpty() ? null : invariants.acknowledged(op.startTs);
        if (wrong != null) {
            violated(wrong + ": " + op);
        }
    }

    public void onAcknowledged(Consumer<Op> listener) {
        acknowledgedTo = listener;
    }

    void refused(Op op, String why) {
        end(op, State.REFUSED, why);
        refused++;
    }

    void unknown(Op op, String why) {
        end(op, State.UNKNOWN, why);
    }

    private void end(Op op, State state, String why) {
        op.state = state;
        op.over = true;
        op.why = why;
        op.ended = ++sequence;
        hash.event(5, op.uid, state.ordinal());
        if (op.startTs != 0 && !op.startsEarly) {
            sample(op.began, op.startTs);
        }
    }

    /** Records a timestamp that was requested after {@code began} and is known now. */
    void sample(long began, long timestamp) {
        samples.add(new Sample(began, ++sequence, timestamp));
    }

    void audited(Audit audit) {
        audits.add(audit);
    }

    /**
     * Records the history of a branch that was read without a timestamp. Such reads are linearizable, whichever
     * replicas serve them.
     *
     * @param acknowledgedBefore the number of transactions that were acknowledged when the read began
     */
    void newestRead(int branch, long began, int acknowledgedBefore, Set<String> rows) {
        for (Op op : acknowledged.subList(0, acknowledgedBefore)) {
            if (op.branches.contains(branch) && !rows.contains(WorkloadKeys.history(branch, op.uid))) {
                violated("a read of branch " + branch + " without a timestamp does not show " + op
                        + ", which was acknowledged before it began");
            }
        }
        String prefix = WorkloadKeys.branch(branch) + "h";
        for (var row : shown.subMap(prefix, prefix + Character.MAX_VALUE).entrySet()) {
            if (row.getValue() < began && !rows.contains(row.getKey())) {
                violated("a read of branch " + branch + " without a timestamp does not show " + row.getKey()
                        + ", which an earlier one has shown");
            }
        }
        long ended = ++sequence;
        rows.forEach(row -> shown.putIfAbsent(row, ended));
    }

    /** Records a successfully raised fence. The timestamp was requested afterwards. */
    void fenceRaised(String fence, long version, long readTs) {
        raised.add(new Raised(fence, version, readTs));
    }

    public int acknowledgedCount() {
        return acknowledged.size();
    }

    public long refusedCount() {
        return refused;
    }

    public int auditCount() {
        return audits.size();
    }

    public List<Op> ops() {
        return ops;
    }

    public List<Op> acknowledged() {
        return acknowledged;
    }

    Op op(long uid) {
        return ops.get((int) uid - 1);
    }

    /** The first violation, or null. */
    public String violation() {
        return violation;
    }

    /** Records a violation. The run stops after the present task. */
    public void violated(String what) {
        if (violation == null) {
            violation = what;
        }
    }

    /**
     * Checks timestamps. All start timestamps are different. A timestamp that was requested after another one was known
     * is higher, and one that was requested after a commit was acknowledged is at least as high as the commit
     * timestamp.
     *
     * @param commitTs the commit timestamp of each transaction with writes
     */
    public void checkTimestamps(TreeMap<Long, Long> commitTs) {
        TreeSet<Long> starts = new TreeSet<>();
        for (Op op : ops) {
            if (op.startTs != 0 && !starts.add(op.startTs)) {
                violated("two transactions have the start " + op.startTs + ", one is " + op);
            }
        }
        TreeMap<Long, Long> floor = new TreeMap<>();
        for (Sample sample : samples) {
            floor.merge(sample.ended, sample.timestamp, Math::max);
        }
        TreeMap<Long, Long> commits = new TreeMap<>();
        for (Op op : acknowledged) {
            Long ts = commitTs.get(op.uid);
            if (ts != null) {
                commits.put(op.ended, ts);
            }
        }
        raise(floor);
        raise(commits);
        for (Op op : acknowledged) {
            Long ts = commitTs.get(op.uid);
            var earlier = commits.lowerEntry(op.began);
            if (ts != null && earlier != null && earlier.getValue() >= ts) {
                violated(op + " has committed at " + ts + ", and began after a commit at " + earlier.getValue());
            }
        }
        for (Sample sample : samples) {
            var before = floor.lowerEntry(sample.began);
            if (before != null && before.getValue() >= sample.timestamp) {
                violated("timestamp " + sample.timestamp + " was requested after " + before.getValue()
                        + " had been allocated");
            }
            var commit = commits.lowerEntry(sample.began);
            if (commit != null && commit.getValue() > sample.timestamp) {
                violated("timestamp " + sample.timestamp + " was requested after a commit at " + commit.getValue()
                        + " had been acknowledged");
            }
        }
    }

    /**
     * Checks fences. The reads after a raised fence include all transactions that were planned before it and are ever
     * committed.
     *
     * @param commitTs the commit timestamp of each transaction with writes
     */
    public void checkFences(TreeMap<Long, Long> commitTs) {
        for (Op op : ops) {
            Long committed = op.fence == null ? null : commitTs.get(op.uid);
            for (Raised each : committed == null ? List.<Raised>of() : raised) {
                if (each.fence.equals(op.fence) && each.version > op.fenceVersion && committed > each.readTs) {
                    violated(op + " was planned when " + op.fence + " had version " + op.fenceVersion
                            + ", and is committed at " + committed + ": the session that raised it to " + each.version
                            + " has already read at " + each.readTs);
                }
            }
        }
    }

    private static void raise(TreeMap<Long, Long> values) {
        long highest = Long.MIN_VALUE;
        for (var entry : values.entrySet()) {
            highest = Math.max(highest, entry.getValue());
            entry.setValue(highest);
        }
    }

    /**
     * Checks that each snapshot contains exactly the transactions that were committed at or below its timestamp, and
     * that no failed transaction is committed.
     *
     * @param commitTs the commit timestamp of each transaction with writes
     */
    public void checkAudits(TreeMap<Long, Long> commitTs) {
        for (Audit audit : audits) {
            for (var entry : commitTs.entrySet()) {
                boolean visible = audit.visible.contains(entry.getKey());
                if (visible != entry.getValue() <= audit.readTs) {
                    violated("a snapshot at " + audit.readTs + (visible ? " shows " : " does not show ")
                            + op(entry.getKey()) + ", which is committed at " + entry.getValue());
                }
            }
            for (long uid : audit.visible) {
                if (!commitTs.containsKey(uid)) {
                    violated("a snapshot at " + audit.readTs + " has shown " + op(uid) + ", which is not committed");
                }
            }
        }
        for (Op op : ops) {
            boolean there = commitTs.containsKey(op.uid);
            if (there && op.state == State.REFUSED) {
                violated("reported as failed, but committed: " + op);
            }
            if (!there && op.state == State.COMMITTED && !op.branches.isEmpty()) {
                violated("acknowledged, but not committed: " + op);
            }
        }
    }
}
