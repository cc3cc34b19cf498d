package org.flotilladb.driver.keyspace;

import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.InquiryRequest;
import org.flotilladb.proto.InquiryResponse;
import org.flotilladb.proto.ListenRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one request waiting at a node, whose response brings the next question: nothing can connect to a client. Its steps follow one
 * another on the scheduler of the client.
 */
final class InquiryListener implements Scheduler.Resumable {
    private static final Logger LOG = LoggerFactory.getLogger(InquiryListener.class);

    /** Longer than a node holds the request. */
    private static final long TIMEOUT_MS = 15_000;

    private static final long FIRST_PAUSE_NS = 20_000_000L;
    private static final long MAX_PAUSE_NS = 2_000_000_000L;

    private final TransactionClient client;
    private final MessageTransport transport;
    private final InquiryRequest identity;
    private final String name;
    private final UnaryOperator<byte[]> answers;
    private int turn;
    private long pauseNs = FIRST_PAUSE_NS;

    /** Null until the next node is chosen. */
    private volatile String node;

    private volatile boolean isStopped;

    /** Only the newest series of requests goes on. */
    private volatile int series;

    InquiryListener(
            TransactionClient client,
            MessageTransport transport,
            InquiryRequest identity,
            String name,
            UnaryOperator<byte[]> answers) {
        this.client = client;
        this.transport = transport;
        this.identity = identity;
        this.name = name;
        this.answers = answers;
    }

    /** Returns what stops it. */
    Runnable start() {
        client.environment().scheduler().afterMishaps(this);
        listen(ListenRequest.newBuilder(), series);
        return this::stop;
    }

    @Override
    public synchronized void resume() {
        int next = series + 1;
        series = next;
        listen(ListenRequest.newBuilder(), next);
    }

    private void listen(ListenRequest.Builder request, int ofSeries) {
        if (isStopped || ofSeries != series) {
            return;
        }
        String to = node != null ? node : nextNode();
        node = to;
        var unused = send(to, identity.toBuilder().setListen(request.setName(name)))
                .thenAccept(reply -> client.environment().scheduler().execute(() -> receive(reply, ofSeries)));
    }

    /** The leader of the Placement Driver comes first, because it has just answered. Another node may still be starting. */
    private String nextNode() {
        String known = client.hasLocalNode()
                ? client.localAddress()
                : turn++ == 0 ? client.placement().lateTimestampNode() : null;
        List<String> nodes = client.placement().nodes();
        return known != null ? known : nodes.get(Math.floorMod(turn, nodes.size()));
    }

    /** An answer leaves before the stop: FLOTILLA_TERMINATE may close the last connection, and with it the database. */
    private synchronized void receive(Reply reply, int ofSeries) {
        if (!reply.response().getPlacementResponse().hasInquiry()) {
            node = null;
            isStopped |= reply.failure() != null && reply.failure().kind() == MessageTransport.Failure.Kind.CLOSED;
            listenLater(ofSeries);
            return;
        }
        pauseNs = FIRST_PAUSE_NS;
        InquiryResponse response = reply.response().getPlacementResponse().getInquiry();
        ListenRequest.Builder next = ListenRequest.newBuilder().setAnswered(response.getQuestionNumber());
        try {
            if (response.getQuestionNumber() != 0) {
                next.setAnswer(UnsafeByteOperations.unsafeWrap(
                        answers.apply(response.getQuestion().toByteArray())));
            }
        } catch (RuntimeException e) {
            // The other instance reports this one as silent.
            LOG.debug("A question of another instance has no answer", e);
        }
        listen(next, ofSeries);
    }

    private void listenLater(int ofSeries) {
        client.environment().scheduler().schedule(pauseNs, () -> listen(ListenRequest.newBuilder(), ofSeries));
        pauseNs = Math.min(MAX_PAUSE_NS, 2 * pauseNs);
    }

    private synchronized void stop() {
        isStopped = true;
        String at = node;
        if (at != null) {
            var unused = send(at, identity.toBuilder().setStop(true));
        }
    }

    private CompletableFuture<Reply> send(String to, InquiryRequest.Builder request) {
        return transport.ask(
                to,
                Envelope.newBuilder()
                        .setPlacementRequest(PlacementRequest.newBuilder().setInquiry(request))
                        .build(),
                TIMEOUT_MS);
    }
}
