package org.flotilladb.region.runtime.system;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Repair;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.region.runtime.Scheduler;

/** Runs tasks on {@link Workers}. Thread-safe. */
public final class ThreadScheduler implements Scheduler, AutoCloseable {
    private final Workers workers;

    /** Guarded by itself. */
    private final Set<Resumable> parts = Collections.newSetFromMap(new WeakHashMap<>());

    private final Repair resumption = new Repair("resume the timers of a client", this::resumeAll);
    private volatile long resumedEpoch = Mishaps.epoch();

    public ThreadScheduler(String name, int threads) {
        workers = new Workers(name, threads);
    }

    /** Sets the listener for an Error that has ended a task. */
    public void onError(Consumer<Error> listener) {
        workers.onError(listener);
    }

    @Override
    public void execute(Runnable task) {
        workers.execute(task);
    }

    @Override
    public Cancellable schedule(long delayNs, Runnable task) {
        return workers.schedule(delayNs, task)::cancel;
    }

    @Override
    public void repeat(long periodNs, BooleanSupplier task) {
        workers.repeat(periodNs, () -> task.getAsBoolean() ? periodNs : Workers.STOP);
    }

    @Override
    public void afterMishaps(Resumable part) {
        synchronized (parts) {
            if (!workers.isClosed() && parts.add(part)) {
                resumption.when(() -> resumedEpoch != Mishaps.epoch());
            }
        }
    }

    private void resumeAll() {
        long epoch = Mishaps.epoch();
        List<Resumable> all;
        synchronized (parts) {
            all = List.copyOf(parts);
        }
        all.forEach(Resumable::resume);
        resumedEpoch = epoch;
    }

    @Override
    public void close() {
        synchronized (parts) {
            workers.close();
            resumption.close();
        }
    }
}
