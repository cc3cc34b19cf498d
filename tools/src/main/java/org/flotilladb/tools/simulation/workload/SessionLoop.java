package org.flotilladb.tools.simulation.workload;

import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler.Cancellable;
import org.flotilladb.region.simulated.SimNode;

/** Runs the transactions of a simulated session one after the other, with a pause before each. */
public abstract class SessionLoop {
    static final long MS = 1_000_000L;

    final TransactionClient client;
    final SimNode node;
    final RandomSource random;

    private Cancellable timer;
    private boolean stopped;
    private boolean busy;

    SessionLoop(TransactionClient client, SimNode node, RandomSource random) {
        this.client = client;
        this.node = node;
        this.random = random;
    }

    abstract long drawPauseNs();

    abstract CompletableFuture<?> next();

    public void start() {
        stopped = false;
        pause(drawPauseNs());
    }

    public void stop() {
        stopped = true;
    }

    /** Whether a transaction is running. */
    public boolean busy() {
        return busy && !node.dead();
    }

    /** An idle session starts its next transaction within this time. */
    public void hurry(int withinNs) {
        if (!busy && timer != null) {
            pause(random.nextInt(withinNs));
        }
    }

    private void pause(long forNs) {
        if (timer != null) {
            timer.cancel();
        }
        timer = node.schedule(forNs, () -> {
            if (!stopped) {
                busy = true;
                var unused = next().whenComplete((done, failure) -> {
                    busy = false;
                    pause(drawPauseNs());
                });
            }
        });
    }
}
