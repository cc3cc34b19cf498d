package org.flotilladb.server.node.monitor;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.region.store.Store;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands over the votes and the leaders of a node before it stops, so that its groups keep their majorities and clients do not wait for
 * elections. See docs/internals/membership.md. Safe for use by many threads.
 */
public final class NodeDeparture {
    private static final Logger LOG = LoggerFactory.getLogger(NodeDeparture.class);

    /** For leaders, and for a response. After this time the node stops, and the other nodes elect leaders. */
    private static final long STEP_MS = 1500;

    /** A node with a permanent directory only exchanges roles, and returns with its votes if this fails. */
    private static final Limits PERMANENT = new Limits(10_000, 3000);

    /** An ephemeral node may have to copy its Regions, or to wait until a killed node is replaced. */
    private static final Limits EPHEMERAL = new Limits(300_000, 15_000);

    private static final long POLL_INTERVAL_MS = 10;

    /** @param silentMs without a response of the Placement Driver */
    private record Limits(long totalMs, long silentMs) {}

    /** Saves the data of ephemeral nodes that have no successor. */
    public interface DataRescue {
        /** Called when the node begins to end. Completes with whether there is a way to save any data. */
        CompletableFuture<Boolean> prepare();

        /** Called after the last statement of this process. Returns false if it has stopped because it was no longer wanted. */
        boolean run(BooleanSupplier isWanted, long deadlineNs);

        /** Empty if the data are saved. */
        Optional<String> failure();
    }

    private final Store store;
    private final DataRescue rescue;
    private final MissingNodes others;
    private final boolean ephemeral;
    private volatile boolean begun;
    private boolean over;
    private long deadlineNs;
    private boolean rescues;

    public NodeDeparture(Store store, MissingNodes others, boolean ephemeral, DataRescue rescue) {
        this.rescue = rescue;
        this.store = store;
        this.others = others;
        this.ephemeral = ephemeral;
    }

    public boolean hasBegun() {
        return begun;
    }

    /** Whether {@link #leave} will end all writes, and save the data. */
    public synchronized boolean rescues() {
        return rescues;
    }

    /** Returns when the node has nothing that another node could take over, or when the time for this is over. It continues to serve. */
    public synchronized void handOver() {
        if (over) {
            return;
        }
        boolean isFirst = !begun;
        begun = true;
        boolean interrupted = Thread.interrupted();
        try {
            boolean hasCompany = anyAnswers();
            if (isFirst && store.storeId() != 0) {
                deadlineNs =
                        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos((ephemeral ? EPHEMERAL : PERMANENT).totalMs);
                CompletableFuture<Boolean> hasRescue = CompletableFuture.completedFuture(false);
                if (ephemeral && (hasCompany || await(STEP_MS, () -> store.tryTimestamp() >= 0))) {
                    // Before the announcement, because the other nodes may stop after it.
                    hasRescue = rescue.prepare();
                    await(STEP_MS, hasRescue::isDone);
                }
                HandOverState state = hasCompany ? moveVotes() : HandOverState.HAND_OVER_NO_SUCCESSOR;
                // Without an answer, the attempt is the smaller risk.
                rescues = state == HandOverState.HAND_OVER_NO_SUCCESSOR && Waits.resultOr(hasRescue, STEP_MS, true);
                if (!rescues) {
                    warnOfLoss(state);
                }
            }
            if (hasCompany && !rescues) {
                await(STEP_MS, () -> leadersLeft() == 0);
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Hands over, and has an ephemeral Store removed from the cluster. The node must stop afterwards. */
    public synchronized void leave() {
        handOver();
        if (rescues && !over) {
            boolean interrupted = Thread.interrupted();
            rescueData();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        over = true;
        if (ephemeral && store.handOverState() == HandOverState.HAND_OVER_DONE) {
            store.enter(StorePhase.PHASE_STOPPING);
            await(2 * STEP_MS, store::hasLeft);
        }
    }

    /** A node that joins meanwhile gets the data instead, unless it ends too. */
    private void rescueData() {
        BooleanSupplier isWanted = () -> mayWait(deadlineNs)
                && store.placementSilentMs() < EPHEMERAL.silentMs
                && store.handOverState() == HandOverState.HAND_OVER_NO_SUCCESSOR;
        HandOverState state;
        do {
            state = moveVotes();
        } while (state != HandOverState.HAND_OVER_DONE
                && !rescue.run(isWanted, deadlineNs)
                && mayWait(deadlineNs)
                && store.placementSilentMs() < EPHEMERAL.silentMs);
        if (state == HandOverState.HAND_OVER_DONE) {
            return;
        }
        rescue.failure()
                .ifPresentOrElse(
                        why -> {
                            String message =
                                    "THE DATA ARE LOST WHEN THIS NODE STOPS, AND THE LAST BACKUP IS NOT STORED. Start the nodes that stopped last with their directories, and mend this: "
                                            + why;
                            LOG.error("{}", message);
                            // A shutdown hook may have closed the log.
                            System.err.println("Flotilla: " + message);
                        },
                        () -> LOG.warn(
                                "The cluster ends with this node. The last backup of each database with a schedule is stored; other databases end here. Start all nodes with empty directories and BACKUPS or RESTORE_FROM, or most of them with these directories"));
    }

    /** True also if a node is only slow: an address that is no longer in use may swallow the request. */
    private boolean anyAnswers() {
        return Waits.resultOr(others.find().thenApply(MissingNodes.Found::anyAnswers), STEP_MS / 5, true);
    }

    private HandOverState moveVotes() {
        Limits limits = ephemeral ? EPHEMERAL : PERMANENT;
        store.enter(StorePhase.PHASE_ENDING);
        if (await(ephemeral ? limits.silentMs : STEP_MS, () -> store.handOverState() != HandOverState.HAND_OVER_NONE)) {
            await(
                    TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()),
                    () -> store.handOverState() != HandOverState.HAND_OVER_RUNNING
                            || store.placementSilentMs() >= limits.silentMs);
        }
        return store.handOverState();
    }

    private void warnOfLoss(HandOverState state) {
        if (!ephemeral || state == HandOverState.HAND_OVER_DONE || store.hasLeft()) {
            return;
        }
        if (state == HandOverState.HAND_OVER_NO_SUCCESSOR) {
            LOG.error(
                    "THE DATA ARE LOST WHEN THIS NODE STOPS: no other node stays to take them over, and its directory is ephemeral. It takes no last backup, which needs a schedule and a majority of the nodes. Only an earlier backup, or the directories of the nodes that stopped last, can bring them back");
        } else {
            LOG.error(
                    "This node stops with its votes, although its directory is ephemeral: the other nodes have not taken them over in time. The cluster stops if it loses its majority, and then takes no last backup");
        }
    }

    private int leadersLeft() {
        CompletableFuture<Integer> left = new CompletableFuture<>();
        store.handOver(left::complete);
        return Waits.resultOr(left, STEP_MS, 0);
    }

    private boolean mayWait(long endNs) {
        return System.nanoTime() - endNs < 0
                && !Thread.currentThread().isInterrupted()
                && store.failure() == null
                && !store.hasLeft();
    }

    /** Returns whether the condition holds. An interrupt, a failure and the removal of the Store end the wait. */
    private boolean await(long limitMs, BooleanSupplier condition) {
        long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMs);
        while (!condition.getAsBoolean()) {
            if (!mayWait(endNs)) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MS));
        }
        return true;
    }
}
