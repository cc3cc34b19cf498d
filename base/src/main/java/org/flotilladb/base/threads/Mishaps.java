package org.flotilladb.base.threads;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Errors and full heaps of this process. After one, any task, callback or response may be lost. They are noted without an
 * allocation, and logged when the heap allows it. Safe for many threads.
 */
public final class Mishaps {
    private static final Logger LOG = LoggerFactory.getLogger(Mishaps.class);

    /** After an Error, a response that has not come within this time counts as lost. */
    private static final long AFTER_ERROR_NS = 3_000_000_000L;

    /** Longer, because some collectors free the reserve without need, and a wait for a lock should outlast that. */
    private static final long AFTER_SUSPICION_NS = 20_000_000_000L;

    private static final long BEFORE_WAIT_NS = 1_000_000_000L;
    private static final String INTERRUPTED =
            "{} Error(s) have interrupted Flotilla's work, which it now repairs. The first was in the thread {}";
    private static final int MAX_CAUSES = 20;
    private static final OutOfMemoryError FULL_HEAP = new OutOfMemoryError("The Java heap was full");

    /** How the JVM begins its message at each use of a class whose initializer has failed. */
    private static final String NOT_INITIALIZED = "Could not initialize class ";

    private static final String[] OWN_CLASSES = {
        "org.flotilladb.", "org.h2.", "io.netty.", "com.google.protobuf.", "org.rocksdb."
    };
    private static final String[] ALL_CLASSES = {""};
    private static final String[] JDK_CLASSES = {"java.", "javax.", "jdk.", "sun.", "com.sun."};

    // All are written under the lock of the class.
    private static volatile long epoch;
    private static volatile @Nullable Error lastError;
    private static volatile long lastErrorNs;
    private static volatile boolean isSuspected;
    private static volatile long suspectedNs;
    private static volatile @Nullable Error brokenClass;
    private static volatile long errors;
    private static volatile long fullHeaps;
    private static volatile long restarts;
    private static volatile boolean isHeapFull;
    private static @Nullable Throwable firstUnlogged;
    private static String itsThread = "";
    private static long loggedErrors;
    private static long loggedFullHeaps;
    private static boolean hasLoggedClass;

    private Mishaps() {}

    /** Returns the Error that has caused a failure, or null. */
    public static @Nullable Error errorOf(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof Error error) {
                return error;
            }
        }
        return null;
    }

    /** Notes that a failure has interrupted a change of shared state. Returns false, and does nothing, if no Error has caused it. */
    public static boolean note(Throwable failure) {
        Error error = errorOf(failure);
        if (error == null) {
            return false;
        }
        synchronized (Mishaps.class) {
            confirm(error);
            errors++;
            if (firstUnlogged == null) {
                firstUnlogged = failure;
                itsThread = Thread.currentThread().getName();
            }
        }
        // Whichever class it is, such as one of the logger: Flotilla's work has needed it.
        checkClass(error, ALL_CLASSES);
        Supervisor.ensureRunning();
        return true;
    }

    private static synchronized void confirm(Error error) {
        lastErrorNs = System.nanoTime();
        lastError = error;
        epoch++;
    }

    /** Called when the reserve is gone. Futures and Netty swallow Errors, so one may have passed unnoticed. */
    static synchronized void suspect() {
        suspectedNs = System.nanoTime();
        isSuspected = true;
        epoch++;
    }

    static synchronized void heapIsFull() {
        fullHeaps += isHeapFull ? 0 : 1;
        isHeapFull = true;
        confirm(FULL_HEAP);
    }

    static synchronized void heapIsFree() {
        isHeapFull = false;
    }

    /** Notes an error that says that a class which Flotilla needs can never be used in this JVM. Ignores any other. */
    public static void checkClass(Error error) {
        checkClass(error, JDK_CLASSES);
    }

    private static void checkClass(Error error, String[] afterFullHeap) {
        String message = error instanceof NoClassDefFoundError ? error.getMessage() : null;
        // Without a full heap, a class of others fails for a reason that a new JVM would have, too.
        if (message != null && (names(message, OWN_CLASSES) || (isSuspected && names(message, afterFullHeap)))) {
            brokenClass = error;
            Supervisor.ensureRunning();
        }
    }

    private static boolean names(String message, String[] packages) {
        for (String prefix : packages) {
            if (message.startsWith(NOT_INITIALIZED) && message.startsWith(prefix, NOT_INITIALIZED.length())) {
                return true;
            }
        }
        return false;
    }

    /** Returns why only a new JVM helps, or null. */
    public static @Nullable String needOfNewJvm() {
        Error error = brokenClass;
        return error == null
                ? null
                : error.getMessage()
                        + ", probably because the heap was full. Java never tries that again: restart the process.";
    }

    /** Changes with each mishap. Work that has begun in an earlier epoch may never end. */
    public static long epoch() {
        return epoch;
    }

    /** Returns the Error that may have lost the response for which a thread has waited since this time, or null if it should wait on. */
    public static @Nullable Error lossSince(long beganNs) {
        return lossSince(beganNs, beganNs);
    }

    /** The same for work with many responses, of which the last has come at {@code advancedNs}. */
    public static @Nullable Error lossSince(long beganNs, long advancedNs) {
        long waitedNs = System.nanoTime() - advancedNs;
        Error error = lastError;
        // The request has left before the wait has begun.
        long sentNs = beganNs - BEFORE_WAIT_NS;
        if (error != null && waitedNs >= AFTER_ERROR_NS && lastErrorNs - sentNs >= 0) {
            return error;
        }
        return isSuspected && waitedNs >= AFTER_SUSPICION_NS && suspectedNs - sentNs >= 0 ? FULL_HEAP : null;
    }

    /** Called when a node or database serves again, after an Error has stopped it. */
    public static void restarted(String what) {
        synchronized (Mishaps.class) {
            restarts++;
        }
        LOG.warn("{} runs again after an Error", what);
    }

    public static long errors() {
        return errors;
    }

    public static long fullHeaps() {
        return fullHeaps;
    }

    public static long restarts() {
        return restarts;
    }

    /** Keeps the Errors of one test from the next. */
    static synchronized void forget() {
        lastError = null;
        isSuspected = false;
        brokenClass = null;
    }

    static synchronized boolean hasUnlogged() {
        return firstUnlogged != null || fullHeaps > loggedFullHeaps || (brokenClass != null && !hasLoggedClass);
    }

    /** Only the supervisor calls this. A message counts as logged when the logger has returned. */
    static void log() {
        long heaps = fullHeaps;
        if (heaps > loggedFullHeaps) {
            LOG.warn(
                    "The Java heap was full, and has room again. Look for the request or the leak that has filled it, or increase -Xmx");
        }
        long count;
        Throwable first;
        String thread;
        synchronized (Mishaps.class) {
            loggedFullHeaps = heaps;
            count = errors - loggedErrors;
            first = firstUnlogged;
            thread = itsThread;
        }
        if (first != null) {
            // A failure that cannot be printed must not be tried for ever.
            synchronized (Mishaps.class) {
                firstUnlogged = FULL_HEAP;
            }
            try {
                LOG.error(INTERRUPTED, count, thread, first);
            } catch (LinkageError e) {
                // The logger's classes for exceptions have failed to initialize.
                checkClass(e, ALL_CLASSES);
                LOG.error(INTERRUPTED + ": {}", count, thread, first.toString());
            }
        }
        String need = hasLoggedClass ? null : needOfNewJvm();
        if (need != null) {
            LOG.error("{}", need);
        }
        synchronized (Mishaps.class) {
            hasLoggedClass |= need != null;
            loggedErrors += count;
            firstUnlogged = errors > loggedErrors ? lastError : null;
        }
    }
}
