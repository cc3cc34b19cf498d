package org.flotilladb.proto;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Sends messages and requests to other nodes, by address ({@code host:port}). Its methods do not block, and any thread may call
 * them. A handler runs on a thread of the transport, or on the caller's thread if the result is known immediately. Handlers must
 * not block.
 */
public interface MessageTransport extends AutoCloseable {
    /** Each node answers this request at once, to each user. The content of the response means nothing. */
    Envelope PRESENCE_REQUEST = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.newBuilder().setOnlyPresence(true))
            .build();

    /** Asks a node for its whole status. */
    Envelope STATUS_REQUEST = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
            .build();

    /** Sends a message without a response. It may be lost, duplicated or reordered. It is dropped if the queue is full. */
    void send(String address, Envelope message);

    /**
     * Sends a request. The transport calls the handler exactly once, with the response or with a failure.
     *
     * @param timeoutMs after this time, the request fails with {@link Failure.Kind#TIMED_OUT}. It starts again whenever a slow
     *     transfer makes progress for which the request or its response may wait
     */
    void request(String address, Envelope request, long timeoutMs, ResponseHandler handler);

    /** Like {@link #request}, with a function for each outcome. */
    default void request(
            String address, Envelope request, long timeoutMs, Consumer<Envelope> answered, Consumer<Failure> failed) {
        request(address, request, timeoutMs, new ResponseHandler() {
            @Override
            public void onResponse(Envelope response) {
                answered.accept(response);
            }

            @Override
            public void onFailure(Failure failure) {
                failed.accept(failure);
            }
        });
    }

    /** Like {@link #request}. The future never fails, and completes on the thread that would run the handler. */
    default CompletableFuture<Reply> ask(String address, Envelope request, long timeoutMs) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        request(
                address,
                request,
                timeoutMs,
                response -> reply.complete(new Reply(response, null)),
                failure -> reply.complete(new Reply(Envelope.getDefaultInstance(), failure)));
        return reply;
    }

    @Override
    void close();

    /**
     * The outcome of a request.
     *
     * @param response empty after a failure
     * @param failure null after a response
     */
    record Reply(Envelope response, Failure failure) {}

    /** Receives the outcome of one request. */
    interface ResponseHandler {
        void onResponse(Envelope response);

        void onFailure(Failure failure);

        /** The timeout has started again, because a slow transfer makes progress. */
        default void onProgress() {}
    }

    /**
     * Why a request has no response. Only {@code NOT_SENT}, {@code OTHER_CLUSTER}, {@code NOT_AUTHENTICATED} and {@code
     * LOGIN_UNAVAILABLE} prove that the node has not executed it.
     */
    record Failure(Kind kind, String message) {
        /** Kinds of failure. */
        public enum Kind {
            /** The request has not left this process, for example because there is no connection. */
            NOT_SENT,
            /** The connection broke after the request was written to it. The node may have executed the request. */
            LOST,
            /** No response within the timeout. The node may have executed the request. */
            TIMED_OUT,
            /** One side has rejected the handshake of the other. The message states the reason. */
            REFUSED,
            /** The node belongs to another cluster than this process. The request has not left this process. */
            OTHER_CLUSTER,
            /** One side does not accept the certificate, the user or the password of the other. The request has not left this process. */
            NOT_AUTHENTICATED,
            /** The node cannot check the login at the moment. The request has not left this process. */
            LOGIN_UNAVAILABLE,
            /** This transport is closed. */
            CLOSED
        }
    }
}
