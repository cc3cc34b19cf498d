package org.flotilladb.server.node.monitor;

import java.util.Collection;
import java.util.function.Supplier;
import org.flotilladb.base.threads.Workers;

/**
 * Connects to the nodes that the name server lists. The handshake tells a member the new address of this node, which no leader can
 * distribute after all addresses have changed. It tells an empty node that there is a cluster, and reveals a copy of this node.
 */
public final class DiscoveryMonitor implements AutoCloseable {
    private static final long INTERVAL_NS = 1_000_000_000L;

    /** A thread of its own, because a name server may be silent. */
    private final Workers thread = new Workers("flotilla-discovery", 1);

    private final Supplier<Collection<String>> strangers;
    private final MissingNodes nodes;

    /** @param strangers returns the listed addresses at which this node knows no Store; may block */
    public DiscoveryMonitor(Supplier<Collection<String>> strangers, MissingNodes nodes) {
        this.strangers = strangers;
        this.nodes = nodes;
        thread.repeat(0, this::greet);
    }

    private long greet() {
        var unused = nodes.find(strangers.get());
        return INTERVAL_NS;
    }

    @Override
    public void close() {
        thread.close();
    }
}
