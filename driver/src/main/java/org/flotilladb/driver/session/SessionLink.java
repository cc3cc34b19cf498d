package org.flotilladb.driver.session;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.ExecuteStatement;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.proto.OpenedSession;
import org.flotilladb.proto.ReadLob;
import org.flotilladb.proto.RefusedRows;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.proto.SessionSnapshot;
import org.flotilladb.proto.StatementResult;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/**
 * Carries the operations of one session to a node. It opens the session again when a node has dropped it, has ended or has failed, and
 * repeats an operation that has certainly had no effect. Operations of several threads run one after the other.
 */
final class SessionLink {

    /** A statement that makes nodes fail must not reach all of them for ever. */
    private static final int MAX_LOSSES = 5;

    private static final long FIRST_PAUSE_MS = 20;
    private static final long MAX_PAUSE_MS = 500;
    private static final String UNAVAILABLE = "08006";
    private static final String UNKNOWN_OUTCOME = "08007";

    private static final StatementResult ONE_ROW =
            StatementResult.newBuilder().addCounts(1).build();

    /** The large parts of an operation, which take further messages. */
    interface Transfers {
        Transfers NONE = new Transfers() {};

        default void attemptBegins() {}

        default void page(ByteString rows) throws IOException {}

        default ByteString lobPart(ReadLob wanted) throws IOException {
            return ByteString.EMPTY;
        }

        default ByteString checkpoint(RefusedRows refused) {
            return ByteString.EMPTY;
        }
    }

    /** The session at one node. */
    private record Place(String address, long id) {}

    private final SessionCluster cluster;
    private final SessionGuard guard;
    private final long timeoutMs;
    private final ReentrantLock lock = new ReentrantLock();
    private OpenSession login;

    /** Null while no node has the session. */
    private volatile @Nullable Place place;

    private long operations;
    private String whyLost = "";
    private String betterNode = "";
    private long catalogVersion;
    private volatile OpenedSession opened = OpenedSession.getDefaultInstance();
    private volatile SessionSnapshot snapshot = SessionSnapshot.getDefaultInstance();
    private boolean inTransaction;
    private ByteString marker = ByteString.EMPTY;
    private ByteString ticket = ByteString.EMPTY;

    /** What the application has set, until the node has it. */
    private volatile @Nullable Boolean newAutoCommit;

    private volatile @Nullable Integer newIsolation;

    /** BEGIN switches autocommit off only until the end of its transaction. */
    private boolean autoCommitBetweenTransactions;

    private volatile boolean closed;

    /** @param timeoutMs how long an operation looks for a node */
    SessionLink(SessionCluster cluster, OpenSession login, long firstTimeoutMs, long timeoutMs) throws SQLException {
        this.cluster = cluster;
        this.guard = new SessionGuard(cluster.guards());
        this.login = login;
        this.timeoutMs = timeoutMs;
        try {
            openAnywhere(deadlineNs(firstTimeoutMs));
        } catch (SQLException e) {
            throw UNAVAILABLE.equals(e.getSQLState())
                    ? new SQLException(e.getMessage(), "08001", ErrorCode.CONNECTION_BROKEN_1, e)
                    : e;
        }
    }

    OpenedSession opened() {
        return opened;
    }

    SessionSnapshot snapshot() {
        return snapshot;
    }

    boolean autoCommit() {
        Boolean set = newAutoCommit;
        return set != null ? set : snapshot.getAutoCommit();
    }

    void setAutoCommit(boolean autoCommit) {
        newAutoCommit = autoCommit;
    }

    int isolation() {
        Integer set = newIsolation;
        return set != null ? set : snapshot.getIsolation();
    }

    void setIsolation(int level) {
        newIsolation = level;
    }

    boolean isClosed() {
        return closed;
    }

    // ---- operations ------------------------------------------------------------------------------------------------

    /** Needs no request if no transaction is open. */
    void endTransaction(SessionAction action) throws SQLException {
        lock.lock();
        try {
            if (inTransaction) {
                call(SessionRequest.newBuilder().setAction(action), Transfers.NONE);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns the final response, which is no failure. */
    SessionResponse call(SessionRequest.Builder request, Transfers transfers) throws SQLException {
        lock.lock();
        try {
            return run(request, transfers);
        } catch (IOException e) {
            leave("a stream of the statement has failed");
            throw new SQLException(
                    "A large value or result cannot be transferred: " + e.getMessage() + ".",
                    "90028",
                    ErrorCode.IO_EXCEPTION_1,
                    e);
        } finally {
            if (closed) {
                guard.close();
            }
            lock.unlock();
        }
    }

    private SessionResponse run(SessionRequest.Builder request, Transfers transfers) throws SQLException, IOException {
        long deadlineNs = 0;
        for (int losses = 0; ; ) {
            if (closed) {
                throw new SQLException("The connection is closed.", "08003", ErrorCode.OBJECT_CLOSED);
            }
            if (place == null && inTransaction && !request.hasReadLob()) {
                return reportLostTransaction(request);
            }
            if (place == null) {
                deadlineNs = deadlineNs == 0 ? deadlineNs(timeoutMs) : deadlineNs;
                openAnywhere(deadlineNs);
            } else if (!betterNode.isEmpty() && !inTransaction) {
                moveToBetterNode();
            }
            Attempt attempt = new Attempt(request, transfers);
            SessionResponse response = attempt.run();
            if (response != null) {
                return response;
            }
            String why = whyLost;
            if (attempt.wasReceived) {
                deadlineNs = 0;
                if (attempt.hasCommitted()) {
                    closed |= attempt.isTerminated;
                    return SessionResponse.newBuilder()
                            .setResult(attempt.result)
                            .build();
                }
            }
            if (attempt.isTerminated) {
                leave(why);
                closed = true;
                throw unavailable(why + ": open another connection.");
            }
            if (attempt.isCancelled && !inTransaction) {
                throw DbException.getJdbcSQLException(ErrorCode.STATEMENT_WAS_CANCELED);
            }
            if ((attempt.wasReceived && ++losses == MAX_LOSSES)
                    || (deadlineNs != 0 && System.nanoTime() - deadlineNs > 0)) {
                throw unavailable("The statement was not run, because " + whyLost + ".");
            }
        }
    }

    private SessionResponse reportLostTransaction(SessionRequest.Builder request) throws SQLException {
        if (request.hasAction() && request.getAction() == SessionAction.SESSION_VALIDATE) {
            // The next statement must still learn of the loss.
            throw unavailable("The transaction was rolled back, because " + whyLost + ".");
        }
        transactionEnded();
        if (request.hasAction() && request.getAction() == SessionAction.SESSION_ROLLBACK) {
            return SessionResponse.getDefaultInstance();
        }
        throw new SQLException(
                "The transaction was rolled back, because " + whyLost + ": run it again.",
                "40001",
                ErrorCode.DEADLOCK_1);
    }

    /** Called for a transaction whose node is no longer available. */
    private void transactionEnded() {
        if (inTransaction && newAutoCommit == null) {
            newAutoCommit = autoCommitBetweenTransactions;
        }
        inTransaction = false;
        guard.close();
    }

    /** One attempt to run an operation at the present node. */
    private final class Attempt {
        private final Place at = Objects.requireNonNull(place);
        private final long number = ++operations;
        private final SessionRequest.Builder request;
        private final Transfers transfers;

        /** Whether the node may have received the request. */
        private boolean wasReceived;

        private boolean isCancelled;
        private boolean isTerminated;

        /** What the node may commit: a transaction with a marker and a result, or anything. */
        private ByteString mayCommit = ByteString.EMPTY;

        private StatementResult result = StatementResult.getDefaultInstance();
        private boolean mayHaveOtherEffects;

        Attempt(SessionRequest.Builder request, Transfers transfers) {
            this.request = request;
            this.transfers = transfers;
            if (request.getAction() == SessionAction.SESSION_COMMIT) {
                mayCommit = marker;
            } else if (request.hasExecute()
                    && request.getExecute().getKind() == ExecuteStatement.Kind.UPDATE
                    && autoCommit()) {
                mayCommit = ticket;
                result = ONE_ROW;
            }
        }

        /** Returns null if the session has left its node without a final response. */
        @Nullable
        SessionResponse run() throws SQLException, IOException {
            Boolean sentAutoCommit = newAutoCommit;
            Integer sentIsolation = newIsolation;
            if (sentAutoCommit != null) {
                request.setAutoCommit(sentAutoCommit);
            }
            if (sentIsolation != null) {
                request.setIsolation(sentIsolation);
            }
            if (!inTransaction) {
                autoCommitBetweenTransactions = autoCommit();
            }
            guard.protect(request, inTransaction);
            transfers.attemptBegins();
            SessionResponse response = exchange(request);
            while (response != null && isQuestion(response)) {
                response = exchange(SessionRequest.newBuilder().setAnswer(answer(response)));
            }
            if (response == null) {
                return null;
            }
            learn(response, at);
            newAutoCommit = null;
            newIsolation = null;
            String state = response.getFailure().getState();
            if (state.equals(UNKNOWN_OUTCOME) || (state.equals(UNAVAILABLE) && !inTransaction)) {
                // Another node may reach the majority.
                cluster.avoid(at.address);
                leave(response.getFailure().getMessage());
                if (state.equals(UNKNOWN_OUTCOME) && !mayCommit.isEmpty() && !mayHaveOtherEffects) {
                    inTransaction = request.hasAction();
                    return null;
                }
            }
            return succeeded(response);
        }

        private static boolean isQuestion(SessionResponse response) {
            return switch (response.getAnswerCase()) {
                case ANNOUNCED_COMMIT, ANNOUNCED_EFFECTS, PAGE, WANTED_LOB, REFUSED_ROWS -> true;
                default -> false;
            };
        }

        private ByteString answer(SessionResponse question) throws IOException {
            switch (question.getAnswerCase()) {
                case ANNOUNCED_COMMIT -> {
                    mayCommit = question.getMarker();
                    result = question.getAnnouncedCommit();
                }
                case ANNOUNCED_EFFECTS -> mayHaveOtherEffects = true;
                case PAGE -> transfers.page(question.getPage());
                case REFUSED_ROWS -> {
                    return transfers.checkpoint(question.getRefusedRows());
                }
                default -> {
                    return transfers.lobPart(question.getWantedLob());
                }
            }
            return ByteString.EMPTY;
        }

        private @Nullable SessionResponse exchange(SessionRequest.Builder message) throws SQLException {
            Reply reply =
                    await(cluster.request(at.address, message.setSession(at.id).setOperation(number)));
            Failure failure = reply.failure();
            SessionResponse response = reply.response().getSessionResponse();
            if (failure == null && !response.hasGone() && !response.hasInterrupted()) {
                wasReceived = true;
                return response;
            }
            place = null;
            guard.lose();
            isTerminated = response.getIsTerminated();
            whyLost = failure == null ? response.getGone() + response.getInterrupted() : failure.message();
            wasReceived |= failure == null
                    ? response.hasInterrupted()
                    : failure.kind() == Failure.Kind.LOST || failure.kind() == Failure.Kind.TIMED_OUT;
            if (failure != null && failure.kind() == Failure.Kind.CLOSED) {
                throw loginEnded(failure);
            }
            return null;
        }

        /** A cancelled operation ends when the node says so, because it may be committing. */
        private Reply await(CompletableFuture<Reply> reply) throws SQLException {
            try {
                try {
                    return isCancelled ? BlockingCalls.awaitOutcome(reply) : BlockingCalls.await(reply);
                } catch (DbException | KeySpaceException e) {
                    if (Mishaps.errorOf(e) != null) {
                        // The reply may be lost.
                        throw e;
                    }
                    isCancelled = true;
                    var unused = send(at, SessionAction.SESSION_CANCEL, number);
                    return BlockingCalls.awaitOutcome(reply);
                }
            } catch (KeySpaceException broken) {
                leave(String.valueOf(broken.getMessage()));
                throw mayCommit.isEmpty() && !mayHaveOtherEffects
                        ? unavailable(whyLost)
                        : new SQLException(whyLost, UNKNOWN_OUTCOME, 0, broken);
            }
        }

        /** Asks any node whether this attempt has committed. It cannot afterwards. */
        boolean hasCommitted() throws SQLException {
            String why = whyLost;
            boolean wasInTransaction = inTransaction;
            if (!mayHaveOtherEffects && mayCommit.isEmpty()) {
                return false;
            }
            transactionEnded();
            if (mayHaveOtherEffects) {
                throw unknownOutcome(why, null);
            }
            try {
                SessionRequest.Builder find = SessionRequest.newBuilder().setFindOutcome(mayCommit);
                if (SessionLink.this.run(find, Transfers.NONE).getIsCommitted()) {
                    // The statement may have taken values of sequences, so the last ones are unknown.
                    snapshot = snapshot.toBuilder().clearCounters().build();
                    leave(why);
                    return true;
                }
            } catch (SQLException | IOException e) {
                throw unknownOutcome(why, e);
            }
            if (wasInTransaction) {
                leave(why);
                inTransaction = true;
            }
            return false;
        }
    }

    private static SQLException unknownOutcome(String why, @Nullable Exception cause) {
        return new SQLException(
                "The outcome of the statement is unknown, because " + why
                        + ": check whether its changes exist before you run it again.",
                UNKNOWN_OUTCOME,
                0,
                cause);
    }

    private static SQLException unavailable(String message) {
        return new SQLException(message, UNAVAILABLE, ErrorCode.CONNECTION_BROKEN_1);
    }

    private static SQLException loginEnded(Failure failure) {
        return new SQLException(failure.message(), "08003", ErrorCode.DATABASE_IS_CLOSED);
    }

    private static SessionResponse succeeded(SessionResponse response) throws SQLException {
        if (response.hasFailure()) {
            throw SqlFailures.decode(response.getFailure());
        }
        return response;
    }

    long catalogVersion() {
        return catalogVersion;
    }

    private void learn(SessionResponse response, Place at) {
        snapshot = response.hasSnapshot() ? response.getSnapshot() : snapshot;
        marker = response.hasMarker() ? response.getMarker() : marker;
        ticket = response.hasTicket() ? response.getTicket() : ticket;
        inTransaction = response.getInTransaction();
        betterNode = response.getBetterNode();
        catalogVersion = response.getCatalogVersion();

        guard.learn(response, startTs -> send(at, SessionAction.SESSION_COPY_LOCKS, startTs));
    }

    // ---- nodes -----------------------------------------------------------------------------------------------------

    private static long deadlineNs(long afterMs) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(afterMs);
    }

    private void openAnywhere(long deadlineNs) throws SQLException {
        if (!snapshot.getPinnedBy().isEmpty()) {
            closed = true;
            throw unavailable("The connection is broken, because " + whyLost + ". A session with "
                    + snapshot.getPinnedBy() + " cannot move to another node: open another connection.");
        }
        Map<String, String> reasons = new LinkedHashMap<>();
        for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs)) {
            boolean mayOpenLater = !login.getLogin().isEmpty();
            for (String address : cluster.candidates()) {
                Reply reply = cluster.serves(address) ? null : awaitOpen(cluster.probe(address), deadlineNs);
                if (reply == null || cluster.serves(address)) {
                    reply = open(address, deadlineNs);
                }
                if (place != null) {
                    return;
                }
                Failure failure = reply.failure();
                mayOpenLater |= !reply.response().hasStatusResponse();
                String reason = failure != null ? failure.message() : whyNoSession(address, reply);
                if (System.nanoTime() - deadlineNs < 0 || !reasons.containsKey(address)) {
                    reasons.put(address, reason);
                }
            }
            if (!mayOpenLater || System.nanoTime() - deadlineNs > 0) {
                throw unavailable(
                        "No node opens a session: " + String.join("; ", new LinkedHashSet<>(reasons.values())) + ".");
            }
            BlockingCalls.awaitSql(new CompletableFuture<>(), deadlineNs(pauseMs), true);
        }
    }

    private static String whyNoSession(String address, Reply reply) {
        return reply.response().hasSessionResponse()
                ? reply.response().getSessionResponse().getGone()
                : address + " is shutting down, or is part of an application without SERVE_SESSIONS=TRUE";
    }

    /** Throws if the nodes do not accept the user, or if the caller is cancelled. */
    private Reply awaitOpen(CompletableFuture<Reply> response, long deadlineNs) throws SQLException {
        Reply late = new Reply(
                Envelope.getDefaultInstance(),
                new Failure(Failure.Kind.TIMED_OUT, "no answer in time; a login needs a majority of the nodes"));
        Reply reply = BlockingCalls.awaitSql(response, deadlineNs, late);
        Failure failure = reply.failure();
        if (failure != null && failure.kind() == Failure.Kind.CLOSED) {
            throw loginEnded(failure);
        }
        if (failure != null && failure.kind() == Failure.Kind.NOT_AUTHENTICATED) {
            throw login.getLogin().isEmpty()
                    ? new SQLInvalidAuthorizationSpecException(failure.message(), "28000", 28000)
                    : loginEnded(failure);
        }
        return reply;
    }

    /** Sets the place if the node opens the session. */
    private Reply open(String address, long deadlineNs) throws SQLException {
        Place next = new Place(address, cluster.nextSessionId());
        OpenSession.Builder open = login.toBuilder();
        if (!login.getLogin().isEmpty()) {
            open.setSnapshot(snapshot);
        }
        Reply reply = awaitOpen(
                cluster.request(
                        address, SessionRequest.newBuilder().setSession(next.id).setOpen(open)),
                deadlineNs);
        SessionResponse response = reply.response().getSessionResponse();
        if (!succeeded(response).hasOpened()) {
            cluster.avoid(address);
            return reply;
        }
        leave("");
        place = next;
        opened = response.getOpened();
        login = login.toBuilder()
                .clearPasswordHash()
                .setLogin(opened.getLogin())
                .build();
        marker = ByteString.EMPTY;
        ticket = ByteString.EMPTY;
        learn(response, next);
        cluster.opened(address, opened);
        return reply;
    }

    /** The session stays where it is if that fails. It does not wait for a connection, which the client may be unable to make. */
    private void moveToBetterNode() {
        String address = betterNode;
        try {
            if (cluster.servesSoon(address)) {
                open(address, deadlineNs(timeoutMs));
            }
        } catch (SQLException e) {
            cluster.avoid(address);
        }
    }

    /** Ends the session at its node, without a wait. */
    private void leave(String why) {
        Place former = place;
        place = null;
        whyLost = why;
        guard.lose();
        if (former != null) {
            var unused = send(former, SessionAction.SESSION_CLOSE, 0);
        }
    }

    private CompletableFuture<Reply> send(Place at, SessionAction action, long operation) {
        return cluster.request(
                at.address,
                SessionRequest.newBuilder()
                        .setSession(at.id)
                        .setOperation(operation)
                        .setAction(action));
    }

    /** Waits briefly for the node, so that the locks of an open transaction are free on return. */
    void close() {
        closed = true;
        guard.close();
        Place former = place;
        place = null;
        if (former != null) {
            Waits.hasEnded(send(former, SessionAction.SESSION_CLOSE, 0), inTransaction ? MAX_PAUSE_MS : 0);
        }
    }
}
