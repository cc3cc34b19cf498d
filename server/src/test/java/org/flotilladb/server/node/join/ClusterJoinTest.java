package org.flotilladb.server.node.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Failure.Kind;
import org.junit.jupiter.api.Test;

class ClusterJoinTest {
    private static final List<String> NODES = List.of("db2:7411");

    @Test
    void findsClusterAlthoughFirstAnswerIsLate() {
        assertTrue(ClusterJoin.findsCluster(new FailingNode(Kind.TIMED_OUT, 1), NODES));
    }

    @Test
    void givesUpOnNodeThatStaysSilent() {
        assertFalse(ClusterJoin.findsCluster(new FailingNode(Kind.TIMED_OUT, Integer.MAX_VALUE), NODES));
    }

    @Test
    void asksOnceIfNoNodeRuns() {
        FailingNode stopped = new FailingNode(Kind.NOT_SENT, Integer.MAX_VALUE);

        assertFalse(ClusterJoin.findsCluster(stopped, NODES));
        assertEquals(1, stopped.requests);
    }

    /** A member of a cluster, to which the first requests fail. */
    private static final class FailingNode implements MessageTransport {
        private final Kind kind;
        private final int failures;
        private int requests;

        FailingNode(Kind kind, int failures) {
            this.kind = kind;
            this.failures = failures;
        }

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            if (requests++ < failures) {
                handler.onFailure(new Failure(kind, "no answer"));
                return;
            }
            Envelope.Builder response = Envelope.newBuilder();
            response.getPlacementResponseBuilder()
                    .getClusterInfoBuilder()
                    .getInitBuilder()
                    .setClusterId(1);
            handler.onResponse(response.build());
        }

        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void close() {}
    }
}
