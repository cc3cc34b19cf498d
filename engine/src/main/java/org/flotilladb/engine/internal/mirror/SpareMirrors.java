package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.statistics.BackgroundJob;

/**
 * The retired mirrors of a database. One that no statement or transaction needs takes the place of a new mirror, at the cost of the difference. The
 * newest one stays for this purpose, and the others give up their objects, whatever idle sessions they have. Thread-safe.
 */
final class SpareMirrors {
    /** While statements overlap the steps of a migration, several mirrors take turns. */
    private static final long KEEP_NS = 5_000_000_000L;

    private static final long SWEEP_NS = 1_000_000_000L;

    private record Spare(CatalogMirror mirror, long sinceNs) {}

    /** The newest first. */
    private final List<Spare> spares = new ArrayList<>();

    private final BackgroundJob job = new BackgroundJob("flotilla-mirrors", this::sweep);

    void add(CatalogMirror retired) {
        synchronized (this) {
            spares.addFirst(new Spare(retired, System.nanoTime()));
        }
        releaseUnwanted();
    }

    void releaseUnwanted() {
        if (sweep() != BackgroundJob.NEVER) {
            job.request(SWEEP_NS);
        }
    }

    private synchronized long sweep() {
        CatalogMirror kept = newest();
        long nowNs = System.nanoTime();
        spares.removeIf(each -> {
            boolean isWanted = each.mirror.isRenewable() && (each.mirror == kept || nowNs - each.sinceNs < KEEP_NS);
            return job.isClosed() ? each.mirror.release() : !isWanted && each.mirror.tryRelease();
        });
        return spares.stream().allMatch(each -> each.mirror == kept) ? BackgroundJob.NEVER : SWEEP_NS;
    }

    private synchronized CatalogMirror newest() {
        return spares.stream()
                .map(Spare::mirror)
                .filter(CatalogMirror::isRenewable)
                .findFirst()
                .orElse(null);
    }

    /** Returns a mirror whose gate is closed, or null if all are still in use after this time. */
    CatalogMirror take(long waitMs) {
        CatalogMirror free = takeFree();
        CatalogMirror awaited = free == null && waitMs > 0 ? newest() : null;
        return awaited != null && awaited.tryEnd(waitMs) ? takeFree() : free;
    }

    private synchronized CatalogMirror takeFree() {
        for (Spare each : spares) {
            if (each.mirror.isRenewable() && each.mirror.tryEnd(0)) {
                spares.remove(each);
                return each.mirror;
            }
        }
        return null;
    }

    void close() {
        job.close();
        sweep();
    }
}
