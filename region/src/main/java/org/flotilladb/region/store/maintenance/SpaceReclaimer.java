package org.flotilladb.region.store.maintenance;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.CompactStoreRequest;
import org.flotilladb.proto.CompactStoreResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.DataCompactor;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns the disk space of removed rows and of truncated log entries to the operating system. The loop starts one pass
 * at a time. Each step of it is a task of its own, so that the Stores of a process take turns.
 */
public final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);
    private static final int CHECK_EVERY_TICKS = 50;
    /** Under a steady load, RocksDB's own compactions free most of the log. */
    private static final int LOG_EVERY_TICKS = 3000;
    /** The log is truncated some time after the rows are removed, when its groups hibernate. */
    private static final int LOG_FOLLOWS_TICKS = 300;
    /** After a pass the disk rests so many times as long, up to a limit. */
    private static final int REST_FACTOR = 10;

    private static final int MAX_REST_TICKS = 150;

    private final DataCompactor rows;
    private final LogStore logs;
    private final Scheduler background;
    private final Consumer<Runnable> loop;
    private final SafePointPropagator safePoints;
    private final ReplicaRegistry regions;
    private long ticks;
    private boolean running;
    private long restsUntilTick;
    private long logFollowsUntilTick;
    private boolean isLogDue;
    /** The timestamp of the last request of an administrator whose pass has ended. */
    private long compactedAt;
    /** Why the last pass has failed, or empty. */
    private String failure = "";

    public SpaceReclaimer(
            StoreResources resources,
            Scheduler background,
            Consumer<Runnable> loop,
            SafePointPropagator safePoints,
            ReplicaRegistry regions) {
        this.rows = resources.data().compactor();
        this.logs = resources.logs();
        this.background = background;
        this.loop = loop;
        this.safePoints = safePoints;
        this.regions = regions;
    }

    public void tick() {
        isLogDue |= ++ticks % LOG_EVERY_TICKS == 0;
        if (running || ticks % CHECK_EVERY_TICKS != 0 || ticks < restsUntilTick) {
            return;
        }
        boolean wantsLog = ticks < logFollowsUntilTick || regions.disk().isFull();
        if (rows.hasGarbage() || wantsLog || isLogDue) {
            new Pass(0, wantsLog, isLogDue).start();
            isLogDue = false;
        }
    }

    /** Starts or continues a step that an administrator has requested. */
    public RegionResponse compact(CompactStoreRequest request) {
        CompactStoreResponse.Builder response = CompactStoreResponse.newBuilder();
        if (!request.getFiles()) {
            response.setDone(safePoints.collectNow(request.getTimestamp()));
            if (!response.getDone() && safePoints.isStalled()) {
                response.setFailure("its garbage collection does not advance: look at safe_point_held_back_by in"
                        + " FLOTILLA.PLACEMENT, and at the free space of its disk");
            }
        } else if (request.getTimestamp() <= compactedAt) {
            response.setDone(true).setFailure(failure);
        } else if (!running) {
            new Pass(request.getTimestamp(), true, true).start();
        }
        return RegionResponse.newBuilder().setCompactStore(response).build();
    }

    private final class Pass {
        /** The timestamp of the request of an administrator, or 0. */
        private final long requestedAt;

        private final boolean wantsLog;
        private final boolean checksLog;
        private final long startTick = ticks;
        private boolean hasRows;

        Pass(long requestedAt, boolean wantsLog, boolean checksLog) {
            this.requestedAt = requestedAt;
            this.wantsLog = wantsLog;
            this.checksLog = checksLog;
        }

        void start() {
            running = true;
            // The log comes first: it needs the least space to free some.
            repeat(
                    this::plan,
                    () -> repeat(this::compactLog, () -> repeat(() -> hasRows && rows.compactPart(), () -> end(""))));
        }

        private boolean plan() {
            hasRows = rows.plan(requestedAt != 0);
            return false;
        }

        private boolean compactLog() {
            return wantsLog || hasRows ? logs.giveAllRoomBack() : checksLog && logs.giveRoomBack();
        }

        private void repeat(BooleanSupplier step, Runnable next) {
            background.execute(() -> {
                try {
                    if (step.getAsBoolean()) {
                        repeat(step, next);
                    } else {
                        next.run();
                    }
                } catch (StorageException e) {
                    // The Store was closed, or the disk is full or has failed. The next write reports a failure.
                    end(e.getMessage());
                }
            });
        }

        private void end(String why) {
            loop.accept(() -> {
                if (!why.isEmpty() && failure.isEmpty()) {
                    LOG.info("Disk space was not freed: {}", why);
                }
                failure = why;
                running = false;
                restsUntilTick = ticks + Math.min((ticks - startTick) * REST_FACTOR, MAX_REST_TICKS);
                if (hasRows && why.isEmpty()) {
                    logFollowsUntilTick = ticks + LOG_FOLLOWS_TICKS;
                    regions.disk().check();
                }
                // A range that was removed during this pass is still in the files.
                if (why.isEmpty() && !rows.hasGarbage()) {
                    regions.all().forEach(peer -> peer.load().filesCompacted());
                }
                compactedAt = Math.max(compactedAt, requestedAt);
            });
        }
    }
}
