package org.flotilladb.server.node.http;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Limits the connections of an {@link HttpPort} and their memory. At a limit it closes an old connection instead of refusing the new one, so
 * that stalled clients cannot keep a probe out. Only the thread of the port uses it.
 */
final class OpenExchanges {
    static final int MAX_CONNECTIONS = 256;
    static final long MAX_HELD_BYTES = 16L << 20;

    /** The connections of probes are smaller, and are not closed for the sake of memory. */
    private static final long SMALL_BYTES = 32 << 10;

    /** The oldest first. */
    private final Set<HttpExchange> all = new LinkedHashSet<>();

    void add(HttpExchange added) {
        if (all.size() == MAX_CONNECTIONS && !closeOldest(exchange -> !exchange.awaitsResponse())) {
            closeOldest(exchange -> true);
        }
        all.add(added);
    }

    void remove(HttpExchange closed) {
        all.remove(closed);
    }

    /** Makes room for a connection that holds more bytes than before. One response may exceed the limit alone. */
    void hasGrown(HttpExchange grown) {
        boolean mayClose = grown.heldBytes() > SMALL_BYTES;
        while (mayClose && all.stream().mapToLong(HttpExchange::heldBytes).sum() > MAX_HELD_BYTES) {
            mayClose =
                    closeOldest(other -> other != grown && !other.awaitsResponse() && other.heldBytes() > SMALL_BYTES);
        }
    }

    private boolean closeOldest(Predicate<HttpExchange> fits) {
        HttpExchange oldest = all.stream().filter(fits).findFirst().orElse(null);
        if (oldest != null) {
            all.remove(oldest);
            oldest.abort();
        }
        return oldest != null;
    }
}
