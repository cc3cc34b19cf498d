package org.flotilladb.driver;

import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs one task as a shutdown hook, and two others after all shutdown hooks, which may still need their databases.
 *
 * <p>Hooks run at the same time, and no interface tells when they have ended. But the JVM then deletes the files of {@link
 * java.io.File#deleteOnExit}, for which it locks a class. A thread holds this lock until the exiting thread waits for it, and then runs the
 * task. If that does not work, the JVM ends without the task, and committed data remain in the directories. Safe for use by many threads.
 */
final class ProcessEnd {
    private static final String LAST_STEP = "java.io.DeleteOnExitHook";
    private static final long POLL_NS = 2_000_000;

    /** A hook that calls {@code deleteOnExit} needs the lock too, and gets it after so many polls. */
    private static final int POLLS_WITH_LOCK = 500;

    private static final long MAX_LAST_TASK_MS = 10_000;

    /** A little longer than an ephemeral node may take for its last backup. */
    private static final long MAX_NODES_MS = 320_000;

    private final Runnable atBeginning;
    private final Runnable afterHooks;
    private final Runnable stopNodes;

    /** Null while no task is needed, because the hook would prevent the garbage collection of an application's classes. */
    private Thread hook;

    ProcessEnd(Runnable atBeginning, Runnable afterHooks, Runnable stopNodes) {
        this.atBeginning = atBeginning;
        this.afterHooks = afterHooks;
        this.stopNodes = stopNodes;
    }

    synchronized void watch() {
        if (hook == null) {
            hook = new Hook();
            try {
                Runtime.getRuntime().addShutdownHook(hook);
            } catch (IllegalStateException e) {
                // A hook of the application opens the first database.
                findExitingThread().ifPresent(this::delayExit);
            }
        }
    }

    synchronized void unwatch() {
        try {
            if (hook != null) {
                Runtime.getRuntime().removeShutdownHook(hook);
                hook = null;
            }
        } catch (IllegalStateException e) {
            // The process is ending, and the hook runs.
        }
    }

    /** The exiting thread starts each hook. That identifies it also if it is virtual, and so in no list of threads. */
    private final class Hook extends Thread {
        private Thread exiting;

        Hook() {
            super("flotilla-shutdown");
        }

        @Override
        public synchronized void start() {
            exiting = Thread.currentThread();
            super.start();
        }

        @Override
        public void run() {
            delayExit(exiting);
            atBeginning.run();
        }
    }

    private static Optional<Thread> findExitingThread() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(each -> Arrays.stream(each.getValue())
                        .anyMatch(frame -> frame.getClassName().equals("java.lang.ApplicationShutdownHooks")
                                && frame.getMethodName().equals("runHooks")))
                .map(each -> each.getKey())
                .findAny();
    }

    /** Returns when the JVM can no longer end before the last task. */
    private void delayExit(Thread exiting) {
        CompletableFuture<Void> locked = new CompletableFuture<>();
        startDaemon(() -> runAfterHooks(exiting, locked));
        locked.join();
    }

    private void runAfterHooks(Thread exiting, CompletableFuture<Void> locked) {
        try {
            Class<?> lock = Class.forName(LAST_STEP);
            synchronized (lock) {
                locked.complete(null);
                for (int polls = 1; !isAtLastStep(exiting); polls++) {
                    if (polls % POLLS_WITH_LOCK == 0) {
                        lock.wait(1);
                    } else {
                        LockSupport.parkNanos(POLL_NS);
                    }
                }
                TimeUnit.MILLISECONDS.timedJoin(startDaemon(afterHooks), MAX_LAST_TASK_MS);
                TimeUnit.MILLISECONDS.timedJoin(startDaemon(stopNodes), MAX_NODES_MS);
            }
        } catch (ClassNotFoundException | InterruptedException e) {
            // The JVM ends without the task.
        } finally {
            locked.complete(null);
        }
    }

    private static boolean isAtLastStep(Thread exiting) {
        return exiting.getState() == Thread.State.BLOCKED
                && Arrays.stream(exiting.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(LAST_STEP));
    }

    private static Thread startDaemon(Runnable task) {
        Thread thread = new Thread(task, "flotilla-shutdown");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
