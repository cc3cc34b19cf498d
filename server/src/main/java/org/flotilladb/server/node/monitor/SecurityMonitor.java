package org.flotilladb.server.node.monitor;

import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.Scheduler;

/** Logs once a day what the operator must know about the protection of a node, for example that a certificate expires. */
public final class SecurityMonitor extends TimedMonitor {
    private static final long INTERVAL_NS = 24 * 3600 * 1_000_000_000L;

    private final Clock clock;
    private final Function<Instant, String> warning;
    private final Consumer<String> log;

    /** @param warning returns a message, or an empty text */
    public SecurityMonitor(Scheduler scheduler, Clock clock, Function<Instant, String> warning, Consumer<String> log) {
        super(scheduler);
        this.clock = clock;
        this.warning = warning;
        this.log = log;
    }

    /** Checks now, and then once a day until this monitor is closed. */
    public SecurityMonitor start() {
        String message = warning.apply(Instant.ofEpochMilli(clock.wallMs()));
        if (!message.isEmpty()) {
            log.accept(message);
        }
        later(INTERVAL_NS, this::start);
        return this;
    }
}
