package org.flotilladb.server.node.session;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.jdbc.HostedSession;
import org.flotilladb.driver.session.SqlFailures;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One session of a client: hands its operations to a thread, carries the questions of that thread and their answers, and ends the session.
 * Thread-safe. No method blocks, except on that thread.
 */
final class ServedSession {

    private static final Logger LOG = LoggerFactory.getLogger(ServedSession.class);

    /** What a session needs from its node. */
    interface SessionOwner extends Executor {
        /** Opens the session, and returns the response. */
        SessionResponse.Builder open(SessionRequest request, ServedSession session) throws SQLException;

        /** Throws if no further transaction may begin. */
        void admitTransaction() throws SQLException;

        void heldChanged(boolean isHeld);

        void closed(ServedSession session);
    }

    /** A running operation. */
    static final class Operation {
        final long number;
        volatile @Nullable Thread thread;

        /** Why it must end, or null. */
        private volatile @Nullable SQLException abort;

        private volatile boolean waitsForClient;
        private volatile boolean isCancelledByClient;
        private volatile boolean isCancelledByOther;
        private volatile boolean isAbandoned;

        Operation(long number) {
            this.number = number;
        }

        boolean isAborted() {
            return abort != null;
        }

        boolean mustEnd() {
            return abort != null || isCancelledByOther;
        }

        boolean isAbandoned() {
            return isAbandoned;
        }

        boolean waitsForClient() {
            return waitsForClient;
        }
    }

    private final SessionOwner owner;
    private final long answerTimeoutMs;
    /** Exists beforehand, so that a full heap cannot keep an ended session open. */
    private final Runnable closing = this::closeEngine;

    private volatile @Nullable SessionOperations operations;
    private volatile @Nullable Operation running;

    /** Null while the client owes an answer, and between operations. Guarded by this, like the following fields. */
    private @Nullable Responder responder;

    private ByteString answer = ByteString.EMPTY;
    private boolean inTransaction;

    /** Whether the client would lose something with this session. */
    private boolean isHeld;

    private long idleSinceNs = System.nanoTime();

    /** Null until the session ends. */
    private @Nullable String whyEnded;

    private volatile boolean isTerminated;
    private volatile boolean isClosedByClient;
    private Runnable afterClose = () -> {};

    ServedSession(SessionOwner owner, long answerTimeoutMs) {
        this.answerTimeoutMs = answerTimeoutMs;
        this.owner = owner;
    }

    static void respond(Responder to, SessionResponse.Builder response) {
        to.respond(Envelope.newBuilder().setSessionResponse(response).build());
    }

    void use(SessionOperations opened) {
        operations = opened;
    }

    /** Takes the request of an operation, or an answer. */
    void receive(SessionRequest request, Responder from) {
        String gone;
        Runnable task = null;
        synchronized (this) {
            if (whyEnded == null && request.hasAnswer() && running != null && responder == null) {
                responder = from;
                answer = request.getAnswer();
                notifyAll();
                return;
            }
            gone = whyEnded == null && (running != null || request.hasAnswer())
                    ? "the request is out of turn"
                    : whyEnded;
            if (gone == null) {
                // What needs memory comes first: an operation that is noted must also run.
                Operation begun = new Operation(request.getOperation());
                task = () -> run(request, begun);
                responder = from;
                running = begun;
            }
        }
        if (task == null) {
            end(String.valueOf(gone));
            respond(from, SessionResponse.newBuilder().setGone(gone).setIsTerminated(isTerminated));
            return;
        }
        owner.execute(task);
    }

    private void run(SessionRequest request, Operation operation) {
        operation.thread = Thread.currentThread();
        SessionResponse.Builder response = null;
        try {
            response = respondTo(request, operation);
        } catch (SQLException | RuntimeException | Error e) {
            // Without a response, the client finds out the outcome as after a failure of this node.
            LOG.debug("A session ends after an error", e);
            end("the node could not continue the session: " + e);
        } finally {
            operation.thread = null;
            finish(response);
        }
    }

    private SessionResponse.Builder respondTo(SessionRequest request, Operation operation) throws SQLException {
        SessionOperations known = operations;
        SessionResponse.Builder response;
        try {
            if (known == null) {
                response = owner.open(request, this);
            } else {
                known.throttle(0);
                known.applySettings(request);
                if (request.hasExecute() && !known.getAutoCommit() && !isHeld()) {
                    owner.admitTransaction();
                }
                checkNotAborted(operation);
                response = known.run(request);
            }
        } catch (SQLException | IOException | RuntimeException | Error e) {
            response = SessionResponse.newBuilder().setFailure(SqlFailures.encode(forClient(e, operation)));
            if (known == null) {
                end("it was not opened");
                return response;
            }
        }
        Objects.requireNonNull(operations).complete(response);
        return response;
    }

    private static SQLException forClient(Throwable failure, Operation operation) {
        SQLException error = HostedSession.toSqlException(failure);
        SQLException abort = operation.abort;
        if (abort != null && "57014".equals(error.getSQLState())) {
            return abort;
        }
        return Causes.find(failure, StackOverflowError.class) == null ? error : StatementSize.tooDeep();
    }

    private static void checkNotAborted(Operation operation) {
        if (operation.abort != null) {
            throw new KeySpaceException(FailureKind.CANCELLED, "The statement was cancelled.");
        }
    }

    private void finish(SessionResponse.@Nullable Builder response) {
        SessionOperations known = operations;
        Responder to;
        String ended;
        synchronized (this) {
            to = responder;
            responder = null;
            running = null;
            idleSinceNs = System.nanoTime();
            ended = whyEnded;
            inTransaction = response != null && response.getInTransaction();
            hold(ended == null && known != null && (inTransaction || known.isPinned()));
        }
        if (ended != null) {
            closeEngine();
        }
        if (to != null) {
            // An error of an interrupted operation says nothing about its effects.
            boolean isValid = response != null && (ended == null || known == null || !response.hasFailure());
            respond(
                    to,
                    isValid && response != null
                            ? response
                            : SessionResponse.newBuilder()
                                    .setInterrupted(String.valueOf(ended))
                                    .setIsTerminated(isTerminated));
        }
    }

    private void hold(boolean holds) {
        if (isHeld != holds) {
            isHeld = holds;
            owner.heldChanged(holds);
        }
    }

    /** Called by the thread of the operation. Throws if the operation must end. */
    ByteString ask(SessionResponse.Builder question) {
        Operation operation = Objects.requireNonNull(running);
        checkNotAborted(operation);
        Responder to;
        synchronized (this) {
            to = responder;
            responder = null;
        }
        if (to != null) {
            respond(to, question);
        }
        operation.waitsForClient = true;
        ByteString received = awaitAnswer();
        operation.waitsForClient = false;
        if (received == null) {
            end("its client has not answered the node in time");
        }
        checkNotAborted(operation);
        return Objects.requireNonNull(received);
    }

    private synchronized @Nullable ByteString awaitAnswer() {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(answerTimeoutMs);
        try {
            while (responder == null && whyEnded == null && deadlineNs - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadlineNs - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        ByteString received = responder == null ? null : answer;
        answer = ByteString.EMPTY;
        return received;
    }

    // ---- ends ------------------------------------------------------------------------------------------------------

    @Nullable
    Operation running() {
        return running;
    }

    /** Ends an operation with this error, unless it is committing. A later call repeats the signal, which H2 may miss between two steps. */
    synchronized void abort(Operation operation, SQLException why) {
        SessionOperations known = operations;
        if (running == operation) {
            operation.abort = operation.abort == null ? why : operation.abort;
            if (known != null) {
                known.cancel();
            }
        }
    }

    void cancel(long number) {
        Operation operation = running;
        if (operation != null && operation.number == number) {
            operation.isCancelledByClient = true;
            abort(operation, HostedSession.cancellation());
        }
    }

    /** Responds with `gone` unless the locks of FOR UPDATE have their copies, or the client has ended their transaction. */
    void copyLocks(long startTs, Responder to) {
        SessionOperations known = operations;
        CompletableFuture<?> copied = known == null
                ? CompletableFuture.completedFuture(null)
                : known.guards().copy(startTs);
        var unused = copied.whenComplete((done, failure) -> {
            String why = failure != null ? String.valueOf(failure.getMessage()) : whyEnded();
            respond(
                    to,
                    why == null
                            ? SessionResponse.newBuilder()
                            : SessionResponse.newBuilder().setGone(why));
        });
    }

    private synchronized @Nullable String whyEnded() {
        return whyEnded;
    }

    /** Called when another session cancels the statement. */
    void noteCancellation() {
        Operation operation = running;
        if (operation != null) {
            operation.isCancelledByOther = true;
        }
    }

    /**
     * Ends the session without the thread of its operation, which H2 cannot interrupt. The client finds out the outcome as after a failure
     * of this node.
     */
    void abandon(Operation operation) {
        Responder to;
        String why;
        Runnable action;
        synchronized (this) {
            if (running != operation || operation.isAbandoned) {
                return;
            }
            operation.isAbandoned = true;
            // A client that keeps its connection would repeat a transaction, or a statement that it has not cancelled
            // itself.
            isTerminated |= whyEnded == null && (isHeld || !operation.isCancelledByClient);
            end("The statement was cancelled and could not be interrupted, so its session has ended");
            hold(false);
            why = String.valueOf(whyEnded);
            to = responder;
            responder = null;
            action = afterClose;
            afterClose = () -> {};
        }
        LOG.warn("A cancelled statement still computes, and keeps its thread: {}", why);
        SessionOperations known = operations;
        if (known != null) {
            owner.execute(known::abandon);
        }
        if (to != null) {
            respond(to, SessionResponse.newBuilder().setInterrupted(why).setIsTerminated(isTerminated));
        }
        action.run();
    }

    void throttle(int pauseMs) {
        SessionOperations known = operations;
        if (known != null) {
            known.throttle(pauseMs);
        }
    }

    synchronized boolean isHeld() {
        return isHeld;
    }

    synchronized boolean inTransaction() {
        return inTransaction;
    }

    /** 0 during an operation. */
    synchronized long idleNs() {
        return running == null ? System.nanoTime() - idleSinceNs : 0;
    }

    /** Whether the client would not notice the end. */
    synchronized boolean isDispensable() {
        SessionOperations known = operations;
        return whyEnded == null && running == null && !isHeld && known != null && !known.isInUse();
    }

    synchronized boolean endIfDispensable(String why) {
        boolean ends = isDispensable();
        if (ends) {
            end(why);
        }
        return ends;
    }

    synchronized void endIfTransactionIdles(long limitNs, String why) {
        if (inTransaction && idleNs() > limitNs) {
            end(why);
        }
    }

    /** Ends the session, and lets its client close the connection instead of moving it. */
    synchronized void terminate(String why) {
        isTerminated |= whyEnded == null;
        end(why);
    }

    boolean isTerminated() {
        return isTerminated;
    }

    /** Rolls back and closes, after the running operation has ended. The action runs then, or now if that has happened. */
    synchronized void end(String why, Runnable action) {
        if (whyEnded == null) {
            afterClose = action;
            isClosedByClient = true;
            end(why);
        } else {
            action.run();
        }
    }

    synchronized void end(String why) {
        if (whyEnded != null) {
            return;
        }
        whyEnded = why;
        notifyAll();
        Operation operation = running;
        if (operation != null) {
            abort(operation, HostedSession.cancellation());
        } else {
            hold(false);
            owner.execute(closing);
        }
    }

    private void closeEngine() {
        SessionOperations known = operations;
        operations = null;
        try {
            if (known != null && !isClosedByClient) {
                known.guards().abandon();
            }
            if (known != null) {
                known.close();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.warn("A session has not closed cleanly", e);
        } finally {
            owner.closed(this);
            Runnable action;
            synchronized (this) {
                action = afterClose;
            }
            action.run();
        }
    }
}
