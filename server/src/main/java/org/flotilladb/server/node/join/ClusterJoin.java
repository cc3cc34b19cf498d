package org.flotilladb.server.node.join;

import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.ListStoresRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.region.runtime.Scheduler;

/**
 * Requests a Store of a running cluster for a node with an empty directory. It asks one node after the other until the
 * cluster responds.
 */
public final class ClusterJoin implements MessageTransport.ResponseHandler {
    private static final long REQUEST_TIMEOUT_MS = 5000;
    private static final int MAX_HOPS = 3;
    private static final int SEARCH_ATTEMPTS = 3;
    private static final long PAUSE_NS = 200_000_000L;
    private static final long FIRST_NOTICE_MS = 3000;
    private static final long NOTICE_EVERY_MS = 10_000;

    private final MessageTransport transport;
    private final Scheduler scheduler;
    private final List<String> seeds;
    private final List<String> placesOfCopies;
    private final Envelope request;
    /** The option with the nodes, for messages. */
    private final String option;

    private final CompletableFuture<JoinResponse> result = new CompletableFuture<>();
    /** The last error of each node that was asked. */
    private final TreeMap<String, String> errors = new TreeMap<>();

    private int next;
    private String asked;

    /** The time limit is over. The cluster may accept the node later. */
    public static final class NotAcceptedException extends NodeStartException {
        private static final long serialVersionUID = 1L;

        NotAcceptedException(String message) {
            super(message);
        }
    }

    private ClusterJoin(
            MessageTransport transport,
            Scheduler scheduler,
            String option,
            List<String> seeds,
            List<String> placesOfCopies,
            JoinRequest join) {
        this.transport = transport;
        this.scheduler = scheduler;
        this.seeds = seeds;
        this.placesOfCopies = placesOfCopies;
        this.option = option;
        request = Envelope.newBuilder()
                .setPlacementRequest(PlacementRequest.newBuilder()
                        .setJoin(join.toBuilder().setHighestVersion(ClusterVersion.HIGHEST)))
                .build();
    }

    /**
     * Whether one of these nodes belongs to a cluster. Takes 6 seconds at most. Silent nodes are asked again, because a
     * busy JVM can spend the time of the first request on loading classes.
     */
    public static boolean findsCluster(MessageTransport transport, List<String> nodes) {
        for (int attempt = 0; attempt < SEARCH_ATTEMPTS; attempt++) {
            Collection<Reply> replies =
                    NodeQuery.replies(transport, nodes, NodeQuery.CLUSTER_INFO).values();
            if (replies.stream()
                    .anyMatch(reply -> reply.response()
                            .getPlacementResponse()
                            .getClusterInfo()
                            .hasInit())) {
                return true;
            }
            if (replies.stream().noneMatch(NodeQuery::isLate)) {
                break;
            }
        }
        return false;
    }

    /** Whether the cluster of these nodes confirms that it has removed a Store. Takes a few seconds at most. */
    public static boolean hasRemoved(MessageTransport transport, List<String> nodes, long clusterId, long storeId) {
        Envelope list = Envelope.newBuilder()
                .setPlacementRequest(
                        PlacementRequest.newBuilder().setListStores(ListStoresRequest.getDefaultInstance()))
                .build();
        List<String> asked = nodes;
        for (int hops = 0; hops < MAX_HOPS && !asked.isEmpty(); hops++) {
            Collection<PlacementResponse> answers = NodeQuery.askAll(
                            transport, asked, list, Envelope::getPlacementResponse)
                    .values();
            for (PlacementResponse answer : answers) {
                if (answer.getListStores().getClusterId() == clusterId) {
                    return answer.getListStores().getStoresList().stream()
                            .map(StoreStatus::getStore)
                            .anyMatch(
                                    store -> store.getId() == storeId && store.getState() == StoreState.STORE_REMOVED);
                }
            }
            asked = answers.stream()
                    .map(answer -> answer.getError().getLeaderAddress())
                    .filter(leader -> !leader.isEmpty())
                    .distinct()
                    .toList();
        }
        return false;
    }

    /**
     * Repeats the request until the cluster has responded or the time limit is reached.
     *
     * @param option the option with the nodes, for messages
     * @param placesOfCopies a cluster that writes backups to one of these is the original, and is not joined
     * @param join the request with the token on disk; the cluster gives the same Store for the same token
     * @param notice receives a message every few seconds while no node has accepted this one
     * @throws NodeStartException with a message for the user
     */
    public static JoinResponse ask(
            MessageTransport transport,
            Scheduler scheduler,
            String option,
            List<String> seeds,
            List<String> placesOfCopies,
            JoinRequest join,
            long limitMs,
            Consumer<String> notice) {
        CopyIdentity.rejectOriginal(transport, seeds, placesOfCopies);
        ClusterJoin joining = new ClusterJoin(transport, scheduler, option, seeds, placesOfCopies, join);
        joining.send(seeds.get(0));
        joining.scheduleNotice(notice, FIRST_NOTICE_MS, limitMs);
        try {
            return joining.result.get(limitMs, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new NotAcceptedException("No node of " + joining.option
                    + " has accepted this one within " + limitMs / 1000 + " s (" + joining.why()
                    + "): check that the addresses are right and that most nodes of the cluster run.");
        } catch (ExecutionException e) {
            throw new NodeStartException(e.getCause().getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new NodeStartException("The start was interrupted.");
        } finally {
            joining.result.cancel(false);
        }
    }

    private void scheduleNotice(Consumer<String> notice, long pauseMs, long leftMs) {
        if (leftMs > pauseMs) {
            scheduler.schedule(pauseMs * 1_000_000L, () -> {
                if (!result.isDone()) {
                    long nowLeftMs = leftMs - pauseMs;
                    notice.accept("This node waits for the cluster of " + option + " (" + why() + "). It stops after "
                            + (nowLeftMs + 500) / 1000 + " s.");
                    scheduleNotice(notice, NOTICE_EVERY_MS, nowLeftMs);
                }
            });
        }
    }

    private synchronized void send(String address) {
        asked = address;
        if (placesOfCopies.isEmpty()) {
            transport.request(address, request, REQUEST_TIMEOUT_MS, this);
        } else {
            transport.request(
                    address,
                    MessageTransport.STATUS_REQUEST,
                    REQUEST_TIMEOUT_MS,
                    response -> sendUnlessOriginal(address, response.getStatusResponse()),
                    this::onFailure);
        }
    }

    /** A node that was silent at first may belong to the original, so each node is checked before it gets the request. */
    private void sendUnlessOriginal(String address, NodeStatusResponse status) {
        if (CopyIdentity.isOriginal(status, placesOfCopies)) {
            result.completeExceptionally(CopyIdentity.originalError(address));
        } else if (status.getStoreId() == 0) {
            retry("the node is still starting", "");
        } else {
            transport.request(address, request, REQUEST_TIMEOUT_MS, this);
        }
    }

    @Override
    public void onResponse(Envelope response) {
        PlacementResponse answer = response.getPlacementResponse();
        PlacementError error = answer.getError();
        if (answer.hasJoin()) {
            result.complete(answer.getJoin());
        } else if (error.getRefused()) {
            result.completeExceptionally(
                    new NodeStartException("The cluster rejects this node: " + error.getMessage() + "."));
        } else {
            retry(error.getMessage(), error.getLeaderAddress());
        }
    }

    @Override
    public void onFailure(MessageTransport.Failure failure) {
        if (failure.kind() == MessageTransport.Failure.Kind.REFUSED) {
            result.completeExceptionally(new NodeStartException(failure.message()));
        } else {
            retry(failure.message(), "");
        }
    }

    private synchronized void retry(String error, String leader) {
        errors.put(asked, error);
        String address = leader.isEmpty() ? seeds.get(++next % seeds.size()) : leader;
        if (!result.isDone()) {
            scheduler.schedule(PAUSE_NS, () -> send(address));
        }
    }

    private synchronized String why() {
        StringBuilder text = new StringBuilder();
        errors.forEach((address, error) -> text.append(text.isEmpty() ? "" : "; ")
                .append(error.contains(address) ? "" : address + ": ")
                .append(error));
        return text.isEmpty() ? "no answer" : text.toString();
    }
}
