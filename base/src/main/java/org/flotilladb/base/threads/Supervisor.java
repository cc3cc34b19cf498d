package org.flotilladb.base.threads;

import org.jspecify.annotations.Nullable;

/**
 * The one thread that looks after all others. Twice a second it checks the heap, logs the {@link Mishaps}, and starts each
 * {@link Repair} that is due. It exists while anything is open. The lock of the class guards its list.
 */
final class Supervisor {
    static final long POLL_NS = 500_000_000L;

    /** While the heap stays full, repairs begin only at each such poll: a failed node should at least stop. */
    private static final int POLLS_WITHOUT_HEAP = 10;

    private static final Workers THREAD =
            new Workers("flotilla-supervisor", 1).shared().endingAfter(0);

    /** The repairs are their own list, so that adding one needs no memory. */
    private static @Nullable Repair first;

    private static Workers.@Nullable Task polls;
    private static int pollsWithoutHeap;

    private Supervisor() {}

    static synchronized void add(Repair repair) {
        if (!repair.isListed) {
            repair.isListed = true;
            repair.next = first;
            first = repair;
        }
        ensureRunning();
    }

    static synchronized void remove(Repair repair) {
        for (Repair before = null, each = first; repair.isListed && each != null; before = each, each = each.next) {
            if (each == repair) {
                if (before == null) {
                    first = repair.next;
                } else {
                    before.next = repair.next;
                }
                repair.isListed = false;
                repair.next = null;
            }
        }
        endIfUnused();
    }

    static synchronized void ensureRunning() {
        try {
            if (polls == null) {
                polls = THREAD.repeat(POLL_NS, Supervisor::poll);
            }
        } catch (Error e) {
            // Nothing is open, or the thread would run. The next call tries again.
        }
    }

    /** A thread would keep the classes of a stopped application. */
    private static synchronized void endIfUnused() {
        if (polls != null && first == null && !Mishaps.hasUnlogged()) {
            polls.cancel();
            polls = null;
        }
    }

    private static long poll() {
        boolean hasHeap = HeapReserve.isAvailable();
        pollsWithoutHeap = hasHeap ? 0 : pollsWithoutHeap + 1;
        if (pollsWithoutHeap % POLLS_WITHOUT_HEAP == 0) {
            for (Repair each = after(null); each != null; each = after(each)) {
                try {
                    each.poll();
                } catch (RuntimeException | Error e) {
                    Mishaps.note(e);
                }
            }
        }
        if (hasHeap) {
            Mishaps.log();
            endIfUnused();
        }
        return POLL_NS;
    }

    /** If a repair has left the list meanwhile, the next poll finds those after it. */
    private static synchronized @Nullable Repair after(@Nullable Repair repair) {
        return repair == null ? first : repair.next;
    }
}
