package org.flotilladb.engine.internal.job;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.internal.job.JobRecord.State;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** A job whose lease this process holds. {@link JobRegistry} creates it. Thread-safe. */
public final class LeasedJob implements OwnedJob {

    private static final int MAX_ERROR_LENGTH = 2000;

    private final JobRegistry registry;
    private final JobStore store;
    private final long id;
    private final Lease lease;
    private final ProgressMeter meter = new ProgressMeter(System::nanoTime);
    private final JobThrottle throttle;

    /** Steps share the read lock. A pause holds the write lock, so that it measures only other clients. */
    private final ReadWriteLock turns = new ReentrantReadWriteLock();

    private final AtomicLong steps = new AtomicLong();

    /** Each transaction of the job that writes also saves a checkpoint, or confirms its owner. */
    private final AtomicLong commits = new AtomicLong();

    private volatile Workers.Task renewals;

    /** Why the job must not continue, or null. */
    private volatile KeySpaceException stop;

    private volatile Runnable interruption = () -> {};

    /** Null unless the job has a thread of its own. */
    private volatile CompletableFuture<?> worker;

    LeasedJob(JobRegistry registry, JobStore store, long id, Lease lease) {
        this.registry = registry;
        this.store = store;
        this.id = id;
        this.lease = lease;
        this.throttle = new JobThrottle(System::nanoTime, this::sleep, store::activity);
    }

    void setRenewals(Workers.Task timer) {
        renewals = timer;
    }

    /** Runs the work that closes this job. If its thread cannot begin, or ends without that, the lease is not renewed. */
    public <T> CompletableFuture<T> runOnOwnThread(String prefix, Callable<T> work) {
        try {
            CompletableFuture<T> end = Workers.onOwnThread(prefix + id, work);
            worker = end;
            return end;
        } catch (Error e) {
            close();
            throw e;
        }
    }

    /** Cancels the job in this process, without a request. */
    public void cancel() {
        stopWith(cancelled());
    }

    /** Sets what ends work that does not call {@link #checkRunning}. Other threads may run it, also repeatedly. */
    public void interruptWith(Runnable action) {
        interruption = action;
        if (stop != null) {
            action.run();
        }
    }

    private void stopWith(KeySpaceException reason) {
        stop = reason;
        interruption.run();
    }

    public JobProgress progressNow() {
        return meter.now();
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public byte[] checkpoint() {
        return store.read(this::owned).checkpoint();
    }

    /** Reads it in a transaction that will also save it. */
    public byte[] checkpoint(KeyTransaction transaction) {
        return running(transaction).checkpoint();
    }

    /** Whether {@link #checkRunning} throws. */
    public boolean isStopped() {
        return stop != null;
    }

    // ---- work -------------------------------------------------------------------------------------------------------

    @Override
    public Step step() {
        checkRunning();
        if (throttle.isPauseDue()) {
            turns.writeLock().lock();
            try {
                if (throttle.isPauseDue()) {
                    throttle.pause(steps.getAndSet(0), commits.getAndSet(0));
                }
            } finally {
                turns.writeLock().unlock();
            }
        }
        steps.incrementAndGet();
        turns.readLock().lock();
        return turns.readLock()::unlock;
    }

    /** Throws if the job was cancelled or taken over, or if the database is closing. Makes no request. */
    public void checkRunning() {
        KeySpaceException reason = stop;
        if (reason != null) {
            throw new KeySpaceException(reason.kind(), reason.getMessage());
        }
    }

    /** Waits, and ends early with the error of {@link #checkRunning}. */
    private void sleep(long durationNs) {
        JobThrottle.sleep(durationNs, () -> {
            checkRunning();
            if (Thread.currentThread().isInterrupted()) {
                throw new KeySpaceException(FailureKind.CANCELLED, "The thread of job " + id + " was interrupted.");
            }
        });
    }

    @Override
    public void progress(String phase, long done, long total) {
        meter.set(phase, done, total);
    }

    @Override
    public void save(KeyTransaction transaction, byte[] checkpoint) {
        store.put(transaction, running(transaction).withCheckpoint(checkpoint));
        commits.incrementAndGet();
    }

    @Override
    public void save(byte[] checkpoint) {
        store.write(transaction -> save(transaction, checkpoint));
    }

    /** Lets a transaction without a checkpoint commit only while this process owns the job. Several of them do not conflict. */
    public void confirmOwner(KeyTransaction transaction) {
        running(transaction);
        store.lockShared(transaction, id);
        commits.incrementAndGet();
    }

    public long startedMs(KeyTransaction transaction) {
        return owned(transaction).startedMs();
    }

    private JobRecord owned(KeyTransaction transaction) {
        JobRecord record = store.get(transaction, id);
        if (record != null && record.state() == State.CANCELLED) {
            throw cancelled();
        }
        if (record == null || record.hasEnded() || record.owner() != lease.owner()) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    "Another process has taken over job " + id + ": FLOTILLA.JOBS shows its state.");
        }
        return record;
    }

    private JobRecord running(KeyTransaction transaction) {
        JobRecord record = owned(transaction);
        if (record.state() == State.CANCELLING) {
            throw cancelled();
        }
        return record;
    }

    private KeySpaceException cancelled() {
        return new KeySpaceException(FailureKind.CANCELLED, "Job " + id + " was cancelled.");
    }

    // ---- the lease --------------------------------------------------------------------------------------------------

    /** Called by the timer. */
    void renew() {
        if (worker != null && worker.isDone()) {
            close();
            return;
        }
        try {
            store.write(transaction -> {
                if (owned(transaction).state() == State.CANCELLING) {
                    stopWith(cancelled());
                }
                lease.renew(transaction, meter.now().toBytes());
            });
        } catch (KeySpaceException e) {
            // After other errors, the next renewal may succeed.
            if (e.kind() == FailureKind.REFUSED || e.kind() == FailureKind.CANCELLED) {
                stopWith(e);
            }
        }
    }

    /** Makes the next step fail, because the database is closing. */
    void databaseCloses() {
        stopWith(new KeySpaceException(FailureKind.CLOSED, "The database was closed before job " + id + " had ended."));
    }

    // ---- the end ----------------------------------------------------------------------------------------------------

    @Override
    public void finish() {
        store.write(this::finish);
        close();
    }

    /** Records the success in the job's last transaction. */
    public void finish(KeyTransaction transaction) {
        end(transaction, running(transaction), State.DONE, "");
    }

    @Override
    public void fail(String message) {
        try {
            store.write(transaction -> fail(transaction, message, false));
        } catch (KeySpaceException e) {
            // The job has ended or has another owner. Without a response, it will appear as interrupted.
        }
        close();
    }

    /**
     * Records the failure in the job's last transaction.
     *
     * @param isCancelled whether the cause is a cancellation that the record may not show
     */
    public void fail(KeyTransaction transaction, String message, boolean isCancelled) {
        JobRecord record = owned(transaction);
        if (isCancelled || record.state() == State.CANCELLING) {
            end(transaction, record, State.CANCELLED, "");
        } else {
            String text = String.valueOf(message);
            end(transaction, record, State.FAILED, text.substring(0, Math.min(text.length(), MAX_ERROR_LENGTH)));
        }
    }

    /** Does not write the lease, so a renewal cannot make the transaction fail. {@link #close} removes it. */
    private void end(KeyTransaction transaction, JobRecord record, State outcome, String message) {
        if (record.is(JobKind.STATISTICS)) {
            // Analyses are frequent, and would displace all other jobs from the history.
            store.delete(transaction, id);
        } else {
            store.put(transaction, record.ended(outcome, message));
        }
    }

    @Override
    public void close() {
        // First, because it needs no memory.
        if (renewals != null) {
            renewals.cancel();
        }
        if (!registry.closed(this)) {
            return;
        }
        try {
            store.write(lease::release);
        } catch (KeySpaceException e) {
            // The lease ends without renewals.
        }
    }
}
