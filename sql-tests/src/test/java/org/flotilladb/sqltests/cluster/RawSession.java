package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.ExecuteStatement;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;

/** A session at a node without the driver, which would always take a whole result. */
record RawSession(ClusterNetwork client, String address, long id) {

    static RawSession open(ClusterNetwork client, String address, long id) {
        RawSession session = new RawSession(client, address, id);
        OpenSession.Builder open = OpenSession.newBuilder()
                .setDatabase("main")
                .setPasswordHash(ByteString.copyFrom(DatabaseUsers.passwordHash("", "")));
        SessionResponse opened =
                session.send(SessionRequest.newBuilder().setOpen(open)).join();
        assertTrue(opened.hasOpened(), opened.toString());
        return session;
    }

    CompletableFuture<SessionResponse> query(String sql) {
        return send(SessionRequest.newBuilder()
                .setExecute(ExecuteStatement.newBuilder().setSql(sql)));
    }

    CompletableFuture<SessionResponse> send(SessionRequest.Builder request) {
        Envelope envelope =
                Envelope.newBuilder().setSessionRequest(request.setSession(id)).build();
        return client.transport().ask(address, envelope, 600_000).thenApply(reply -> {
            assertNull(reply.failure());
            return reply.response().getSessionResponse();
        });
    }
}
