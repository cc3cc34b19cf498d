package org.flotilladb.base.threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Daemon threads for tasks, timers and loops. They start on demand, and end when they are idle. Nothing that a task throws ends its
 * thread, and between two tasks a thread allocates nothing. The JDK's pools allocate while they wait, so a full heap ends their
 * threads and can damage their locks. The callers limit the number of waiting tasks. Safe for many threads.
 */
public final class Workers implements Executor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);

    /** A repeated task returns this instead of its next delay. */
    public static final long STOP = -1;

    private static final long MAX_DELAY_NS = Long.MAX_VALUE / 4;
    private static final long FIRST_RETRY_NS = 100_000_000L;
    private static final long MAX_RETRY_NS = 3_000_000_000L;

    /** Ten minutes of attempts to report a failure. */
    private static final int MAX_REPORTS = 6000;

    private final String name;
    private final int maxThreads;
    private volatile long idleNs = TimeUnit.SECONDS.toNanos(10);
    private volatile long stackBytes;
    private volatile boolean isShared;
    private volatile Consumer<Error> onError = error -> {};

    // Guarded by this.
    private final TaskQueue queue = new TaskQueue();
    private final List<Thread> threads = new ArrayList<>();

    /** The last one wakes first, so that the others can end. It has room for all threads. */
    private final ArrayList<Thread> idle = new ArrayList<>();

    private volatile boolean closed;

    public Workers(String name, int maxThreads) {
        this.name = name;
        this.maxThreads = maxThreads;
    }

    /** Runs work on a thread of its own. */
    public static <T> CompletableFuture<T> onOwnThread(String name, Callable<T> work) {
        return new Workers(name, 1).endingAfter(0).call(work);
    }

    /** Runs work on a thread of its own, and again after each failure, until it returns or the result is closed. */
    public static Workers loop(String name, Runnable work) {
        Workers own = new Workers(name, 1).endingAfter(0);
        own.persist(0, work);
        return own;
    }

    /** Sets how long a thread waits for a task before it ends. */
    public Workers endingAfter(long durationNs) {
        idleNs = durationNs;
        synchronized (this) {
            wakeAll();
        }
        return this;
    }

    public Workers withStack(long sizeBytes) {
        stackBytes = sizeBytes;
        return this;
    }

    /** For a static field: the threads keep no class loader of the application that has started them. */
    public Workers shared() {
        isShared = true;
        return this;
    }

    /** Sets the listener for an Error that has ended a task without a future. It is called again if it throws. */
    public void onError(Consumer<Error> listener) {
        onError = listener;
    }

    /** A task that waits or runs. */
    public final class Task {
        private final @Nullable Runnable once;
        private final @Nullable LongSupplier repeated;
        private final @Nullable CompletableFuture<?> result;
        private long retryNs;

        // Guarded by the workers.
        private boolean isCancelled;
        long dueNs;
        long number;
        int place = -1;

        private Task(@Nullable Runnable once, @Nullable LongSupplier repeated, @Nullable CompletableFuture<?> result) {
            this.once = once;
            this.repeated = repeated;
            this.result = result;
        }

        /** Prevents further runs. A run that has begun goes on. */
        public void cancel() {
            synchronized (Workers.this) {
                isCancelled = true;
                queue.remove(this);
                if (idleNs == 0) {
                    wakeAll();
                }
            }
        }

        /** Negative if its time has come. */
        public long delayNs() {
            synchronized (Workers.this) {
                return dueNs - System.nanoTime();
            }
        }

        /** Returns the next delay. */
        private long run() {
            if (once != null) {
                once.run();
            }
            long nextNs = repeated == null ? STOP : repeated.getAsLong();
            retryNs = 0;
            return nextNs;
        }
    }

    /** Runs a task soon. Like all others, it is dropped after {@link #close} or {@link #finish}. */
    @Override
    public void execute(Runnable work) {
        schedule(0, work);
    }

    public Task schedule(long delayNs, Runnable work) {
        return add(delayNs, new Task(work, null, null));
    }

    /** Runs work after a delay, and again after each delay that it returns, until that is {@link #STOP}. After a failure it runs again, too. */
    public Task repeat(long delayNs, LongSupplier work) {
        return add(delayNs, new Task(null, work, null));
    }

    /** Runs work after a delay, and again after each failure. */
    public Task persist(long delayNs, Runnable work) {
        return repeat(delayNs, () -> {
            work.run();
            return STOP;
        });
    }

    /** Runs work soon. The future completes in any case: with RejectedExecutionException if these workers end before the work begins. */
    public <T> CompletableFuture<T> call(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable completion = () -> {
            try {
                result.complete(work.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        };
        add(0, new Task(completion, null, result));
        return result;
    }

    private Task add(long delayNs, Task task) {
        FaultPoint.SCHEDULING.pass(name);
        Thread woken = null;
        boolean isAdded;
        synchronized (this) {
            isAdded = !closed;
            if (isAdded) {
                // All that may fail comes first. Each thread may put a repeated task back.
                queue.reserve(threads.size() + 2);
                if (idle.isEmpty() && threads.size() < maxThreads) {
                    startThread();
                }
                enqueue(delayNs, task);
                woken = delayNs <= 0 || task.place == 0 ? takeIdle() : null;
            }
        }
        LockSupport.unpark(woken);
        if (!isAdded) {
            reject(task);
        }
        return task;
    }

    private void enqueue(long delayNs, Task task) {
        task.dueNs = System.nanoTime() + Math.min(Math.max(0, delayNs), MAX_DELAY_NS);
        queue.add(task);
    }

    private void reject(Task task) {
        if (task.result != null) {
            task.result.completeExceptionally(new RejectedExecutionException("The threads " + name + " have ended."));
        }
    }

    private void startThread() {
        Thread thread = new Thread(null, this::work, name, stackBytes, false);
        thread.setDaemon(true);
        if (isShared) {
            thread.setContextClassLoader(Workers.class.getClassLoader());
        }
        idle.ensureCapacity(threads.size() + 1);
        threads.add(thread);
        try {
            thread.start();
        } catch (Error e) {
            threads.remove(thread);
            throw e;
        }
    }

    private @Nullable Thread takeIdle() {
        return idle.isEmpty() ? null : idle.remove(idle.size() - 1);
    }

    private void wakeAll() {
        while (!idle.isEmpty()) {
            LockSupport.unpark(takeIdle());
        }
    }

    // ---- the threads ------------------------------------------------------------------------------------------------

    private void work() {
        while (true) {
            try {
                if (!runNext()) {
                    return;
                }
            } catch (Error e) {
                // The JVM has lacked the memory to link this code at its first run.
                LockSupport.parkNanos(FIRST_RETRY_NS);
            }
        }
    }

    /** A method of its own, so that a waiting thread does not keep its last task. */
    private boolean runNext() {
        Task task = awaitTask();
        if (task == null) {
            return false;
        }
        long nextNs;
        try {
            HeapReserve.await();
            FaultPoint.TASK.pass(name);
            nextNs = task.run();
        } catch (Throwable e) {
            report(task, e);
            task.retryNs = task.retryNs == 0 ? FIRST_RETRY_NS : Math.min(2 * task.retryNs, MAX_RETRY_NS);
            nextNs = task.repeated == null ? STOP : task.retryNs;
        }
        if (nextNs != STOP) {
            synchronized (this) {
                if (!task.isCancelled && !closed) {
                    enqueue(nextNs, task);
                }
            }
        }
        return true;
    }

    private void report(Task task, Throwable failure) {
        for (int i = 0; i < MAX_REPORTS; i++) {
            try {
                FaultPoint.HANDLER.pass(name);
                boolean isNoted = Mishaps.note(failure);
                if (task.result != null) {
                    task.result.completeExceptionally(failure);
                } else if (failure instanceof Error error) {
                    onError.accept(error);
                }
                if (!isNoted) {
                    LOG.error("A task of {} has failed", name, failure);
                }
                return;
            } catch (Throwable again) {
                if (!(again instanceof VirtualMachineError)) {
                    return;
                }
                LockSupport.parkNanos(FIRST_RETRY_NS);
            }
        }
    }

    /** Returns null if this thread has ended. */
    private @Nullable Task awaitTask() {
        Thread self = Thread.currentThread();
        long idleSinceNs = System.nanoTime();
        while (true) {
            long waitNs;
            synchronized (this) {
                // An interrupt was meant for the last task.
                Thread.interrupted();
                idle.remove(self);
                long nowNs = System.nanoTime();
                Task first = queue.first();
                boolean isDue = first != null && first.dueNs - nowNs <= 0;
                long idleLeftNs = closed ? 0 : idleSinceNs + idleNs - nowNs;
                if (isDue || (idleLeftNs <= 0 && (first == null || !idle.isEmpty()))) {
                    if (first != null && isDue) {
                        queue.remove(first);
                    } else {
                        threads.remove(self);
                        notifyAll();
                    }
                    // Another thread must know the time of the next task.
                    LockSupport.unpark(queue.size() > 0 ? takeIdle() : null);
                    return isDue ? first : null;
                }
                waitNs = first == null ? idleLeftNs : first.dueNs - nowNs;
                // After a cancellation the thread must still end.
                waitNs = idleNs == 0 ? waitNs : Math.min(waitNs, idleLeftNs > 0 ? idleLeftNs : idleNs);
                idle.add(self);
            }
            LockSupport.parkNanos(this, waitNs);
        }
    }

    // ---- the end ----------------------------------------------------------------------------------------------------

    public boolean isClosed() {
        return closed;
    }

    /** The number of tasks that have not begun. */
    public synchronized int waiting() {
        return queue.size();
    }

    /** Drops the tasks that have not begun. The threads end after the others. */
    public void finish() {
        while (true) {
            Task dropped;
            synchronized (this) {
                closed = true;
                wakeAll();
                dropped = queue.first();
                if (dropped == null) {
                    return;
                }
                queue.remove(dropped);
            }
            reject(dropped);
        }
    }

    /** Like {@link #finish}, and interrupts the running tasks. */
    @Override
    public void close() {
        finish();
        synchronized (this) {
            for (int i = 0; i < threads.size(); i++) {
                threads.get(i).interrupt();
            }
        }
    }

    /** Waits until all threads have ended, unless the caller is one of them. An interrupt ends the wait, and stays set. */
    public synchronized void awaitEnd(long limitMs) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMs);
        try {
            while (!threads.isEmpty()
                    && !threads.contains(Thread.currentThread())
                    && deadlineNs - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadlineNs - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
