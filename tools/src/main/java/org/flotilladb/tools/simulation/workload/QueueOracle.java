package org.flotilladb.tools.simulation.workload;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/**
 * Checks a queue whose workers use SKIP LOCKED. Each acknowledged job is done exactly once. In a run without faults, no worker
 * passes a job that is free during its whole search.
 */
public final class QueueOracle {
    /** The prefix of a row for each committed attempt to do a job. */
    private static final String DONE = WorkloadKeys.branch(0) + "kd";

    /** @param ended when its search did, by {@link SimHistory#now} */
    private record Miss(long job, long ended) {}

    private final SimHistory history;
    private final FaultCounts counts;
    private final boolean hasFaults;
    private final TreeSet<Long> acknowledged = new TreeSet<>();
    /** When the first search that has got a job began. */
    private final TreeMap<Long, Long> firstTaken = new TreeMap<>();

    private final List<Miss> misses = new ArrayList<>();
    private long numbers;
    private boolean hasLostSearch;

    public QueueOracle(SimHistory history, FaultCounts counts, boolean hasFaults) {
        this.history = history;
        this.counts = counts;
        this.hasFaults = hasFaults;
    }

    long newJob() {
        return ++numbers;
    }

    void acknowledged(long job) {
        acknowledged.add(job);
    }

    /** One query for the first free jobs. */
    final class Search {
        private final long began = history.now();
        private final List<Long> free = acknowledged.stream()
                .filter(job -> !firstTaken.containsKey(job))
                .toList();

        /** @param isAtEnd whether it has wanted more jobs */
        void found(List<Long> jobs, boolean isAtEnd) {
            jobs.forEach(job -> firstTaken.merge(job, began, Math::min));
            long last = isAtEnd ? Long.MAX_VALUE : Collections.max(jobs);
            free.stream()
                    .filter(job -> job < last && !jobs.contains(job))
                    .forEach(job -> misses.add(new Miss(job, history.now())));
        }

        /** It may have locked any job. */
        void failed() {
            hasLostSearch = true;
        }
    }

    byte[] doneRow(long job) {
        return WorkloadKeys.bytes(DONE + job + "-" + ++numbers);
    }

    void committed() {
        counts.add("job done after SKIP LOCKED");
    }

    private static Stream<Long> doneJobs(Collection<String> committed) {
        return committed.stream().filter(key -> key.startsWith(DONE)).map(QueueOracle::jobOf);
    }

    private static long jobOf(String doneRow) {
        return Long.parseLong(doneRow.substring(DONE.length(), doneRow.indexOf('-')));
    }

    /**
     * A worker that dies in its commit can leave a lock on the row that records its job, and no other worker reads that row. This omits
     * the jobs whose own row is locked, because the workers must free those without help.
     */
    public static List<String> hiddenDoneRows(Collection<String> locked) {
        return locked.stream()
                .filter(key -> key.startsWith(DONE) && !locked.contains(QueueSession.row(jobOf(key))))
                .toList();
    }

    /** @param committed the keys of all rows */
    public boolean isEmpty(Collection<String> committed) {
        return doneJobs(committed).toList().containsAll(acknowledged);
    }

    public void check(Collection<String> committed) {
        TreeSet<Long> done = new TreeSet<>();
        doneJobs(committed)
                .filter(job -> !done.add(job))
                .forEach(job -> history.violated("job " + job + " was done twice"));
        for (Miss miss : hasFaults || hasLostSearch ? List.<Miss>of() : misses) {
            if (firstTaken.getOrDefault(miss.job, Long.MAX_VALUE) > miss.ended) {
                history.violated("a worker has passed a free job: " + miss);
            }
        }
    }
}
