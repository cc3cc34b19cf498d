package org.flotilladb.server.node.monitor;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.flotilladb.region.runtime.Scheduler;

/**
 * Reads once a second how busy the processors are: those of the machine, or the quota of a container. So nodes that share
 * their processors are never idle while one of them is saturated. The JVM reads files for this, which the loop must not wait for.
 */
public final class ProcessorMonitor extends TimedMonitor {
    private static final long INTERVAL_NS = 1_000_000_000L;

    private volatile int percent = -1;

    public ProcessorMonitor(Scheduler scheduler) {
        super(scheduler);
        later(INTERVAL_NS, this::read);
    }

    private void read() {
        if (ModuleLayer.boot().findModule("jdk.management").isPresent()
                && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            later(INTERVAL_NS, this::read);
            double load = system.getCpuLoad();
            percent = load >= 0 ? (int) (100 * load) : -1;
        }
    }

    /** Negative if the JVM does not know it. Any thread. */
    public int percent() {
        return percent;
    }
}
