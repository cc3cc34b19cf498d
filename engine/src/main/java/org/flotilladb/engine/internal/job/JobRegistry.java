package org.flotilladb.engine.internal.job;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.job.JobRecord.State;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** The jobs of one database, as this process sees them. It starts, lists, cancels and takes over jobs. Thread-safe. */
public final class JobRegistry {

    /** A job has no owner after its lease was not renewed for this time. It is longer than an election. */
    public static final long LEASE_NS = 10_000_000_000L;

    /** Also the delay of a cancellation, and of the progress that users see. */
    private static final long RENEW_NS = 1_000_000_000L;

    private static final long POLL_NS = 200_000_000L;
    private static final long MAX_CLOSE_NS = 5_000_000_000L;
    private static final int MAX_UNFINISHED = 100;

    /**
     * A row of {@code FLOTILLA.JOBS}.
     *
     * @param progress null if the job has no owner
     */
    public record Listed(JobRecord record, JobProgress progress) {}

    private final JobStore store;
    private final LongSupplier nanoTime;
    private final Map<Long, LeasedJob> owned = new ConcurrentHashMap<>();

    /** The leases of other processes that this one watches, by job. Guarded by itself. */
    private final Map<Long, Lease> watched = new HashMap<>();

    private final AtomicBoolean isWatching = new AtomicBoolean();

    /** Continues a schema change on another thread. Null: this process continues none. */
    private volatile Consumer<LeasedJob> continuation;

    private volatile Runnable lookForBatches = () -> {};

    /** Its thread exists only while this process owns or watches jobs. */
    private final Workers timer = new Workers("flotilla-job-leases", 1).endingAfter(POLL_NS);

    /** @param nanoTime measures how long the leases of other processes have not changed */
    public JobRegistry(AutonomousTransactions transactions, long databaseId, LongSupplier nanoTime) {
        this.store = new JobStore(transactions, databaseId);
        this.nanoTime = nanoTime;
    }

    /**
     * Returns what long reads without a job call between their steps. It pauses them as it would pause a job.
     *
     * @param checkRunning throws if the reads should end
     */
    public Runnable pausesForReads(Runnable checkRunning) {
        JobThrottle throttle = new JobThrottle(
                System::nanoTime, durationNs -> JobThrottle.sleep(durationNs, checkRunning), store::activity);
        AtomicLong steps = new AtomicLong();
        return () -> {
            checkRunning.run();
            if (throttle.isPauseDue()) {
                throttle.pause(steps.getAndSet(0), 0);
            }
            steps.incrementAndGet();
        };
    }

    public DatabaseJobs of(String user) {
        return new DatabaseJobs() {
            @Override
            public OwnedJob start(JobKind kind, String description) {
                return JobRegistry.this.start(kind, description, user);
            }

            @Override
            public OwnedJob resume(JobKind kind, String description) {
                return JobRegistry.this.resume(kind, description, user);
            }

            @Override
            public Map<String, byte[]> unfinished(JobKind kind) {
                Map<String, byte[]> checkpoints = new LinkedHashMap<>();
                JobRegistry.this.unfinished(kind).stream()
                        .filter(record -> record.user().equals(user))
                        .forEach(record -> checkpoints.putIfAbsent(record.description(), record.checkpoint()));
                return checkpoints;
            }
        };
    }

    private LeasedJob start(JobKind kind, String description, String user) {
        long id = reserveId(kind);
        LeasedJob[] recorded = new LeasedJob[1];
        store.write(transaction -> recorded[0] = record(transaction, id, kind, description, user, new byte[0]));
        return own(recorded[0]);
    }

    /** Returns the id of the next job, and shortens the history. */
    public long reserveId(JobKind kind) {
        long[] id = new long[1];
        store.write(transaction -> {
            obsolete(store.all(transaction), kind).forEach(record -> store.purge(transaction, record.id()));
            id[0] = store.nextId(transaction);
        });
        return id[0];
    }

    /** Adds a new job with its lease to a transaction. After the commit, the caller passes the result to {@link #own}. */
    public LeasedJob record(
            KeyTransaction transaction, long id, JobKind kind, String description, String user, byte[] checkpoint) {
        Lease lease = lease(id, newToken());
        long nowMs = System.currentTimeMillis();
        store.put(
                transaction,
                new JobRecord(
                        id, kind.name(), description, user, nowMs, State.RUNNING, lease.owner(), 0, "", checkpoint));
        lease.renew(transaction, new ProgressMeter(nanoTime).now().toBytes());
        return new LeasedJob(this, store, id, lease);
    }

    /** Returns the jobs that make room for a new one. */
    private static List<JobRecord> obsolete(List<JobRecord> all, JobKind next) {
        List<JobRecord> ended = all.stream().filter(JobRecord::hasEnded).toList();
        if (all.size() - ended.size() >= MAX_UNFINISHED && next != JobKind.STATISTICS) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    "The database has " + MAX_UNFINISHED + " unfinished jobs: look at FLOTILLA.JOBS, and end some"
                            + " with CALL FLOTILLA_CANCEL_JOB(id).");
        }
        List<JobRecord> obsolete = new ArrayList<>(ended.subList(0, Math.max(0, ended.size() - JobStore.MAX_ENDED)));
        if (next == JobKind.STATISTICS) {
            all.stream().filter(record -> record.is(JobKind.STATISTICS)).forEach(obsolete::add);
        }
        return obsolete;
    }

    private static long newToken() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    private Lease lease(long id, long token) {
        return new Lease(store.leaseKey(id), token, LEASE_NS, nanoTime);
    }

    /** Removes an ended job from the history. */
    public void purge(KeyTransaction transaction, long id) {
        store.purge(transaction, id);
    }

    /** Starts to renew the lease of a job. */
    public LeasedJob own(LeasedJob job) {
        if (timer.isClosed()) {
            throw new KeySpaceException(FailureKind.CLOSED, "The database is closed.");
        }
        job.setRenewals(timer.repeat(RENEW_NS, () -> {
            job.renew();
            return RENEW_NS;
        }));
        owned.put(job.id(), job);
        return job;
    }

    /** Called when a job is closed. Returns false if it was closed before. */
    boolean closed(LeasedJob job) {
        return owned.remove(job.id(), job);
    }

    // ---- jobs of other processes ------------------------------------------------------------------------------------

    public void continueSchemaChangesWith(Consumer<LeasedJob> starter) {
        continuation = starter;
    }

    /** Sets what {@link #lookForWork} runs for the jobs in batches and their schedules. */
    public void lookForBatchesWith(Runnable look) {
        lookForBatches = look;
    }

    /**
     * Runs a task on the timer of the leases, unless a planned one comes sooner.
     *
     * @param planned a result of this method, or null
     * @return the task that will run, and again after a failure, unless the database is closed
     */
    public Workers.Task runEarlier(Workers.Task planned, long delayMs, Runnable task) {
        long delayNs = TimeUnit.MILLISECONDS.toNanos(delayMs);
        if (planned != null && planned.delayNs() <= delayNs) {
            return planned;
        }
        Workers.Task next = timer.persist(delayNs, task);
        if (planned != null) {
            planned.cancel();
        }
        return next;
    }

    /**
     * Called when a mirror is opened. Each job that others may have to continue, and each schedule, begins with a new version of the
     * catalog. So every active process notices it here, and watches it until its end. Without such work no process polls.
     */
    public void lookForWork() {
        lookForBatches.run();
        if (continuation != null && !isWatching.get() && hasSchemaChanges()) {
            watchSchemaChanges();
        }
    }

    private boolean hasSchemaChanges() {
        try {
            return !unfinished(JobKind.SCHEMA_CHANGE).isEmpty();
        } catch (KeySpaceException e) {
            return e.kind() != FailureKind.CLOSED;
        }
    }

    /** Takes over the schema changes that lose their owner. */
    public void watchSchemaChanges() {
        synchronized (isWatching) {
            if (!isWatching.get()) {
                timer.persist(RENEW_NS, this::watch);
                isWatching.set(true);
            }
        }
    }

    /**
     * Continues the schema changes that have no owner. Tests call it directly.
     *
     * @return whether any schema change has not ended
     */
    public boolean continueAbandoned() {
        List<JobRecord> records = unfinished(JobKind.SCHEMA_CHANGE);
        records.stream()
                .map(record -> tryTakeOver(record.id()))
                .filter(Objects::nonNull)
                .forEach(continuation);
        return !records.isEmpty();
    }

    private void watch() {
        synchronized (isWatching) {
            isWatching.set(false);
        }
        boolean continues;
        try {
            continues = continueAbandoned();
        } catch (KeySpaceException e) {
            continues = e.kind() != FailureKind.CLOSED;
        }
        if (continues) {
            watchSchemaChanges();
        }
    }

    /** Returns the jobs of a kind that have not ended. */
    public List<JobRecord> unfinished(JobKind kind) {
        return store.read(reader -> unfinished(reader, kind));
    }

    public List<JobRecord> unfinished(KeyTransaction reader, JobKind kind) {
        return store.all(reader).stream()
                .filter(record -> record.is(kind) && !record.hasEnded())
                .toList();
    }

    /** For a database that need not be open. */
    public static long unfinishedCount(KeySpace keySpace, KeyTransaction reader, long databaseId) {
        return new JobStore(new AutonomousTransactions(keySpace), databaseId)
                .all(reader).stream().filter(record -> !record.hasEnded()).count();
    }

    /** Returns null if the job does not exist. */
    public JobRecord find(long id) {
        return store.read(reader -> store.get(reader, id));
    }

    /**
     * Takes over a job whose lease was released, or has not changed since a call {@link #LEASE_NS} ago.
     *
     * @return null if the job has ended or may have an owner
     */
    public LeasedJob tryTakeOver(long id) {
        if (owned.containsKey(id)) {
            return null;
        }
        synchronized (watched) {
            if (watched.size() > 2 * MAX_UNFINISHED) {
                watched.clear();
            }
            Lease lease = watched.computeIfAbsent(id, job -> lease(job, newToken()));
            JobRecord[] taken = new JobRecord[1];
            store.write(transaction -> {
                JobRecord record = store.get(transaction, id);
                taken[0] = record != null && !record.hasEnded() && lease.isAvailable(transaction) ? record : null;
                if (taken[0] != null) {
                    lease.renew(transaction, new ProgressMeter(nanoTime).now().toBytes());
                    store.put(transaction, record.withOwner(lease.owner()));
                }
            });
            if (taken[0] == null) {
                return null;
            }
            watched.remove(id);
            LeasedJob job = own(new LeasedJob(this, store, id, lease));
            if (taken[0].state() == State.CANCELLING) {
                job.cancel();
            }
            return job;
        }
    }

    private LeasedJob resume(JobKind kind, String description, String user) {
        JobRecord record = unfinished(kind).stream()
                .filter(each ->
                        each.description().equals(description) && each.user().equals(user))
                .findFirst()
                .orElse(null);
        if (record == null) {
            return null;
        }
        long id = record.id();
        byte[] first = store.read(reader -> reader.get(store.leaseKey(id)));
        while (true) {
            LeasedJob job = tryTakeOver(id);
            JobRecord now = job == null ? find(id) : null;
            if (now == null || now.hasEnded()) {
                return job;
            }
            byte[] lease = store.read(reader -> reader.get(store.leaseKey(id)));
            if (Thread.currentThread().isInterrupted() || (lease != null && !Arrays.equals(lease, first))) {
                throw new KeySpaceException(
                        FailureKind.REFUSED,
                        "Job " + id + " is doing the same (" + description + "): wait for it, or end it with CALL"
                                + " FLOTILLA_CANCEL_JOB(" + id + ").");
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    // ---- administration ---------------------------------------------------------------------------------------------

    /** Returns all jobs, the oldest first. */
    public List<Listed> list() {
        return store.read(reader -> store.all(reader).stream()
                .map(record -> {
                    byte[] lease = record.hasEnded() ? null : reader.get(store.leaseKey(record.id()));
                    return new Listed(record, lease == null ? null : JobProgress.of(Lease.note(lease)));
                })
                .toList());
    }

    /** Cancels a job. A schema change ends when its owner has removed what it has written. */
    public void cancel(long id) {
        JobRecord record = cancelUnlessEnded(id);
        if (record == null || record.hasEnded()) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    (record == null ? "There is no job " + id : "Job " + id + " has ended")
                            + ": FLOTILLA.JOBS lists the jobs and their states.");
        }
    }

    /** Returns the record before the cancellation, or null if the job does not exist. */
    public JobRecord cancelUnlessEnded(long id) {
        JobRecord[] before = new JobRecord[1];
        store.write(transaction -> {
            JobRecord record = store.get(transaction, id);
            before[0] = record;
            if (record != null && !record.hasEnded()) {
                store.put(
                        transaction,
                        record.is(JobKind.SCHEMA_CHANGE) ? record.cancelling() : record.ended(State.CANCELLED, ""));
            }
        });
        return before[0];
    }

    /** Stops the jobs of this process, and waits a few seconds for their threads to release them. */
    public void close() {
        timer.finish();
        owned.values().forEach(LeasedJob::databaseCloses);
        long endNs = System.nanoTime() + MAX_CLOSE_NS;
        while (!owned.isEmpty() && System.nanoTime() - endNs < 0) {
            LockSupport.parkNanos(1_000_000L);
        }
        owned.values().forEach(LeasedJob::close);
    }
}
