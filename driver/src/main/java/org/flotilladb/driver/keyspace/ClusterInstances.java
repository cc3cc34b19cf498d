package org.flotilladb.driver.keyspace;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.engine.keyspace.InstanceChannel;
import org.flotilladb.engine.keyspace.InstanceChannel.LockWaiter;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.InquiryRequest;
import org.flotilladb.proto.InstanceAnswer;
import org.flotilladb.proto.ListWaitsRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.client.TransactionClient;

/** Reaches the other instances of a database through the nodes at which they listen. See docs/internals/monitoring.md. Thread-safe. */
public final class ClusterInstances implements InstanceChannel {
    private final TransactionClient client;

    /** Null for an embedded database, which has no other instances. */
    private final MessageTransport forListening;

    /** @param forListening has connections of its own, because a request that always waits would take the others off their fast path */
    public ClusterInstances(TransactionClient client, MessageTransport forListening) {
        this.client = client;
        this.forListening = forListening;
    }

    @Override
    public String processName() {
        return ClusterKeySpaces.thisProcess();
    }

    @Override
    public String node() {
        return forListening == null ? "" : client.localAddress();
    }

    @Override
    public Runnable listen(byte[] database, long instance, UnaryOperator<byte[]> answers) {
        return forListening == null
                ? () -> {}
                : new InquiryListener(
                                client,
                                forListening,
                                inquiry(database, instance).build(),
                                processName(),
                                answers)
                        .start();
    }

    private static InquiryRequest.Builder inquiry(byte[] database, long instance) {
        return InquiryRequest.newBuilder()
                .setDatabase(ByteString.copyFrom(database))
                .setInstance(instance);
    }

    @Override
    public List<InstanceReply> ask(byte[] database, long instance, byte[] question, long timeoutMs) {
        if (forListening == null) {
            return List.of();
        }
        PlacementRequest.Builder request = PlacementRequest.newBuilder()
                .setInquiry(inquiry(database, instance).setQuestion(ByteString.copyFrom(question)));
        List<InstanceReply> silentNodes = new ArrayList<>();
        // An instance that has just moved may still be known at its former node.
        Map<Long, InstanceAnswer> answers = new LinkedHashMap<>();
        askAllNodes(request, timeoutMs).forEach((node, reply) -> {
            if (reply.failure() != null) {
                silentNodes.add(new InstanceReply("the instances at the node " + node, new byte[0]));
            }
            for (InstanceAnswer answer :
                    reply.response().getPlacementResponse().getInquiry().getAnswersList()) {
                answers.merge(
                        answer.getInstance(),
                        answer,
                        (one, other) -> one.getAnswer().isEmpty() ? other : one);
            }
        });
        return Stream.concat(
                        answers.values().stream()
                                .map(each -> new InstanceReply(
                                        each.getName(), each.getAnswer().toByteArray())),
                        silentNodes.stream())
                .toList();
    }

    @Override
    public List<LockWaiter> lockWaits(List<byte[]> prefixes, long timeoutMs) {
        ListWaitsRequest.Builder list = ListWaitsRequest.newBuilder()
                .addAllPrefixes(prefixes.stream().map(ByteString::copyFrom).toList());
        return askAllNodes(PlacementRequest.newBuilder().setListWaits(list), timeoutMs).values().stream()
                .flatMap(reply -> reply.response().getPlacementResponse().getListWaits().getWaitsList().stream())
                .map(wait ->
                        new LockWaiter(wait.getKey().toByteArray(), wait.getWaiterStartTs(), wait.getHolderStartTs()))
                .toList();
    }

    private Map<String, Reply> askAllNodes(PlacementRequest.Builder request, long timeoutMs) {
        Envelope envelope = Envelope.newBuilder().setPlacementRequest(request).build();
        Map<String, CompletableFuture<Reply>> asked = new LinkedHashMap<>();
        members(timeoutMs / 2)
                .forEach(
                        node -> asked.put(node, client.environment().transport().ask(node, envelope, 3000)));
        return NodeReports.await(asked, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }

    /** The list of the client may lack a node that has just joined. */
    private List<String> members(long timeoutMs) {
        List<String> known = client.placement().nodes();
        if (forListening == null) {
            return known;
        }
        CompletableFuture<List<String>> members =
                ClusterKeySpaces.members(client.placement()).exceptionally(failure -> known);
        return NodeReports.awaitOr(members, known, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }
}
