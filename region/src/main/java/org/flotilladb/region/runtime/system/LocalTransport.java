package org.flotilladb.region.runtime.system;

import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.region.runtime.LocalCall;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers messages to nodes in this process with a method call on the caller's thread, without serialization. Other
 * addresses use the remote transport. A request to a local node has no timeout, because a node responds to every
 * request, also while it stops. Exceptions of a node are caught, because the caller may be the event loop of another
 * node. Thread-safe.
 */
public final class LocalTransport implements MessageTransport {
    private static final Logger LOG = LoggerFactory.getLogger(LocalTransport.class);

    private final ConcurrentHashMap<String, MessageHandler> nodes = new ConcurrentHashMap<>();
    private final MessageTransport remote;
    /** Null while requests are delivered. */
    private volatile String whyEnded;

    /** @param remote the transport for other addresses, or null */
    public LocalTransport(MessageTransport remote) {
        this.remote = remote;
    }

    public void register(String address, MessageHandler node) {
        nodes.put(address, node);
    }

    public void unregister(String address) {
        nodes.remove(address);
    }

    /** Fails all further requests at once. Their senders would otherwise repeat them until their timeouts. */
    public void end(String reason) {
        whyEnded = reason;
    }

    @Override
    public void send(String address, Envelope message) {
        MessageHandler node = nodes.get(address);
        if (node != null) {
            try {
                node.onMessage(message);
            } catch (RuntimeException e) {
                LOG.error("Node {} failed to process a message", address, e);
            }
        } else if (remote != null) {
            remote.send(address, message);
        }
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        MessageHandler node = nodes.get(address);
        if (whyEnded != null) {
            handler.onFailure(new Failure(Failure.Kind.CLOSED, whyEnded));
        } else if (node != null) {
            LocalCall.<Envelope>run(
                    address,
                    answer -> node.onRequest(request, () -> true, answer::accept),
                    handler::onResponse,
                    handler::onFailure);
        } else if (remote != null) {
            remote.request(address, request, timeoutMs, handler);
        } else {
            handler.onFailure(new Failure(Failure.Kind.NOT_SENT, "no node " + address + " in this process"));
        }
    }

    @Override
    public void close() {
        if (remote != null) {
            remote.close();
        }
    }
}
