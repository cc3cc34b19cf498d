package org.flotilladb.proto.netty;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.proto.MessageTransport.Failure;

/**
 * Remembers that the node at one address is silent, until it is heard again. Meanwhile requests fail at once, so that the node costs one
 * wait, and not one for each request. The connections of sibling transports share an instance. Safe for use by many threads.
 */
final class NodeSilence {
    /** A node that has sent bytes on another connection within this time runs. On a slow link, one connection can starve another. */
    private static final long RECENT_MS = 2000;

    /** A node for which no request has come for this time may have left the cluster. */
    private static final long FORGET_AFTER_MS = 600_000;

    private final Set<NodeConnection> connections = ConcurrentHashMap.newKeySet();
    private final LastProgress heard = new LastProgress();
    private final LastProgress wanted = new LastProgress();

    /** Null unless the node is silent. */
    private volatile Failure reason;

    private volatile long noticedEpoch;

    void add(NodeConnection connection) {
        connections.add(connection);
    }

    void remove(NodeConnection connection) {
        connections.remove(connection);
        // This may have been the connection that tries to reach the node.
        forget();
    }

    /** Why a request must not be sent, or null. */
    Failure refusal() {
        if (reason != null && noticedEpoch != Mishaps.epoch()) {
            // The attempts that would hear the node again may be lost.
            forget();
        }
        Failure known = reason;
        if (known != null) {
            wanted.record();
        }
        return known;
    }

    void heard() {
        heard.record();
        forget();
    }

    void forget() {
        reason = null;
    }

    /** Called by a connection that has waited in vain. It must then try to reach the node for as long as {@link #lasts}. */
    void noticed(Failure why) {
        if (reason == null && heard.ageMs() > RECENT_MS) {
            wanted.record();
            noticedEpoch = Mishaps.epoch();
            reason = why;
            connections.forEach(connection -> connection.failAll(why));
        }
    }

    /** Whether the node is still taken for silent. */
    boolean lasts() {
        if (wanted.ageMs() > FORGET_AFTER_MS) {
            forget();
        }
        return reason != null;
    }
}
