package org.flotilladb.base.threads;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** Throws OutOfMemoryErrors at the {@link FaultPoint}s of this JVM, until it is closed. It then forgets all mishaps. Thread-safe. */
public final class ThreadFaults implements AutoCloseable {
    private record Target(FaultPoint point, String threads) {}

    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final Set<String> hit = ConcurrentHashMap.newKeySet();
    private final Map<Target, Integer> armed = new ConcurrentHashMap<>();

    public ThreadFaults() {
        FaultPoint.injector = this::pass;
    }

    private synchronized void pass(FaultPoint point, String name) {
        String threads = name.replaceAll("-(\\d+|\\[.*)$", "");
        seen.add(threads);
        Target target = new Target(point, threads);
        Integer left = armed.remove(target);
        if (left != null) {
            if (left > 1) {
                armed.put(target, left - 1);
            }
            hit.add(point + " " + threads);
            throw new OutOfMemoryError("of a test, at " + point + " in " + threads);
        }
    }

    /** Lets the next passes fail. */
    public void arm(FaultPoint point, String threads, int times) {
        armed.put(new Target(point, threads), times);
    }

    public boolean isArmed() {
        return !armed.isEmpty();
    }

    public synchronized void disarm() {
        armed.clear();
    }

    /** The names of the threads that have had tasks, without their numbers. */
    public Set<String> seen() {
        return new TreeSet<>(seen);
    }

    /** Each point that has failed, with the name of its threads. */
    public Set<String> hit() {
        return new TreeSet<>(hit);
    }

    @Override
    public void close() {
        FaultPoint.injector = null;
        Mishaps.forget();
    }
}
