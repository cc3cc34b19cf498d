package org.flotilladb.server.node.session;

import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.session.SqlFailures;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.server.node.access.UserRights;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The sessions that a node runs for clients, with their threads and their limits. Thread-safe. */
public final class SessionHost implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SessionHost.class);

    private static final long TICK_NS = 50_000_000L;
    private static final long IDLE_SESSION_NS = TimeUnit.SECONDS.toNanos(60);

    /** How long a node that ends waits for open transactions and running statements. */
    private static final long DRAIN_NS = TimeUnit.SECONDS.toNanos(5);

    /** Only the pages that a deep statement touches take memory. */
    private static final long STACK_BYTES = 4 << 20;

    /** With so many threads of abandoned statements, the node opens no sessions. */
    private static final int MAX_ABANDONED =
            Math.max(16, 2 * Runtime.getRuntime().availableProcessors());

    private final SessionLimits limits;
    private final String address;
    private final Supplier<List<String>> nodes;
    private final HostedDatabases databases;
    private final Set<ServedSession> sessions = ConcurrentHashMap.newKeySet();

    /** The sessions that cannot be dropped for others. */
    private final AtomicInteger held = new AtomicInteger();

    /** A session has one task at a time, so their number limits that of the threads. */
    private final Workers threads = new Workers("flotilla-session", Integer.MAX_VALUE)
            .withStack(STACK_BYTES)
            .endingAfter(IDLE_SESSION_NS);

    /** Null until it runs. */
    private volatile @Nullable Thread timer;

    private final LongAdder requests = new LongAdder();
    private volatile long abandoned;
    private volatile boolean isLeaving;
    private volatile boolean closed;
    private volatile Consumer<Error> onError = error -> {};

    /**
     * @param address of this node
     * @param nodes returns the addresses of all nodes; may block
     */
    public SessionHost(SessionLimits limits, Supplier<KeySpace> cluster, String address, Supplier<List<String>> nodes) {
        this.limits = limits;
        this.address = address;
        this.nodes = nodes;
        this.databases = new HostedDatabases(cluster, limits.usableTemporaryBytes());
        if (limits.maxSessions() > 0) {
            Workers.loop("flotilla-session-limits", this::keepLimits);
        }
    }

    /** Sets the listener for an Error that has left a session without an answer or an end. */
    public void onError(Consumer<Error> listener) {
        onError = listener;
        threads.onError(listener);
    }

    /** @param rights see {@link #connect} */
    public boolean serves(@Nullable UserRights rights) {
        boolean isOtherAccount = rights != null && rights.identity().isOnLoopback();
        return limits.maxSessions() > 0 && !isLeaving && (isOtherAccount || !limits.isOnlyForOtherAccounts());
    }

    public int sessionCount() {
        return sessions.size();
    }

    public long requestCount() {
        return requests.sum();
    }

    /** @param rights null unless a user has logged in */
    public ClientSessions connect(@Nullable UserRights rights) {
        return new ClientSessions(rights);
    }

    /** The sessions of one network connection. Its methods do not block. */
    public final class ClientSessions {
        private final @Nullable UserRights rights;
        private final Map<Long, ServedSession> own = new ConcurrentHashMap<>();
        private volatile boolean isOpen = true;

        private ClientSessions(@Nullable UserRights rights) {
            this.rights = rights;
        }

        public void receive(SessionRequest request, Responder responder) {
            requests.increment();
            ServedSession session = own.get(request.getSession());
            if (request.hasOpen() && session == null) {
                open(request, responder);
            } else if (session == null) {
                gone(responder, "the node at " + address + " no longer has the session");
            } else if (request.getAction() == SessionAction.SESSION_CANCEL) {
                session.cancel(request.getOperation());
                ServedSession.respond(responder, SessionResponse.newBuilder());
            } else if (request.getAction() == SessionAction.SESSION_COPY_LOCKS) {
                session.copyLocks(request.getOperation(), responder);
            } else if (request.getAction() == SessionAction.SESSION_CLOSE) {
                own.remove(request.getSession());
                session.end("it was closed", () -> ServedSession.respond(responder, SessionResponse.newBuilder()));
            } else {
                if (isLeaving) {
                    session.endIfDispensable(leaving());
                }
                session.receive(request, responder);
            }
        }

        private void open(SessionRequest request, Responder responder) {
            if (!serves(rights) || !isOpen) {
                gone(responder, isLeaving ? leaving() : "the node at " + address + " runs no sessions");
            } else if (abandoned >= MAX_ABANDONED) {
                gone(
                        responder,
                        "the node at " + address + " still computes " + abandoned
                                + " cancelled statements, and needs a restart");
            } else if (sessions.size() >= limits.maxSessions() && !dropIdlest()) {
                ServedSession.respond(
                        responder, SessionResponse.newBuilder().setFailure(SqlFailures.encode(tooMany())));
            } else {
                ServedSession session =
                        new ServedSession(new OwnerOfSession(request.getSession()), limits.answerTimeoutMs());
                own.put(request.getSession(), session);
                sessions.add(session);
                LockSupport.unpark(timer);
                session.receive(request, responder);
            }
        }

        public void close() {
            isOpen = false;
            own.values().forEach(session -> session.end("its connection is closed"));
        }

        private final class OwnerOfSession implements ServedSession.SessionOwner {
            private final long id;

            OwnerOfSession(long id) {
                this.id = id;
            }

            @Override
            public SessionResponse.Builder open(SessionRequest request, ServedSession session) throws SQLException {
                SessionOperations operations =
                        new SessionOperations(databases.admit(request.getOpen(), rights), session::ask);
                session.use(operations);
                operations.supervise(request.getOpen().getClient(), session::noteCancellation, session::terminate);
                return operations.open(request.getOpen(), nodes.get());
            }

            /** A tenth of the sessions remains for statements in autocommit mode. */
            @Override
            public void admitTransaction() throws SQLException {
                if (held.get() >= limits.maxSessions() - limits.maxSessions() / 10) {
                    throw tooMany();
                }
            }

            @Override
            public void heldChanged(boolean isHeld) {
                held.addAndGet(isHeld ? 1 : -1);
            }

            @Override
            public void closed(ServedSession session) {
                sessions.remove(session);
                // The next request of a session that has lost its transaction, or was terminated, gets the reason.
                if (!session.inTransaction() && !session.isTerminated()) {
                    own.remove(id, session);
                }
            }

            @Override
            public void execute(Runnable task) {
                try {
                    threads.execute(task);
                } catch (Error e) {
                    // The session already counts on the task, so nothing else would end it or release its locks.
                    onError.accept(e);
                    throw e;
                }
            }
        }
    }

    private static void gone(Responder responder, String why) {
        ServedSession.respond(responder, SessionResponse.newBuilder().setGone(why));
    }

    private String leaving() {
        return "the node at " + address + " is shutting down";
    }

    private SQLException tooMany() {
        return new SQLException(
                "The node at " + address
                        + " has too many sessions with open transactions or running statements for its limit of "
                        + limits.maxSessions() + ": end transactions sooner, or raise --max-sessions.",
                "53300");
    }

    private boolean dropIdlest() {
        record Idle(ServedSession session, long forNs) {}
        Idle idlest = sessions.stream()
                .filter(ServedSession::isDispensable)
                .map(session -> new Idle(session, session.idleNs()))
                .max(Comparator.comparingLong(Idle::forNs))
                .orElse(null);
        boolean drops = idlest != null && idlest.session.endIfDispensable("it was idle");
        if (idlest != null && drops) {
            // It closes on another thread, and the next request must not count on its place again.
            sessions.remove(idlest.session);
        }
        return drops;
    }

    private void keepLimits() {
        timer = Thread.currentThread();
        StatementWatch watch = null;
        String idleTransaction = "it was idle at the node " + address + " for more than " + limits.idleTransactionMs()
                + " ms (--idle-transaction-ms)";
        while (!closed) {
            if (sessions.isEmpty() && databases.isEmpty()) {
                LockSupport.park();
                continue;
            }
            LockSupport.parkNanos(sessions.isEmpty() ? IDLE_SESSION_NS : TICK_NS);
            try {
                watch = watch != null ? watch : new StatementWatch(limits);
                boolean lacksHeap = watch.check(sessions);
                abandoned = watch.abandonedCount();
                for (ServedSession session : sessions) {
                    session.endIfTransactionIdles(
                            TimeUnit.MILLISECONDS.toNanos(limits.idleTransactionMs()), idleTransaction);
                    if (session.idleNs() > (lacksHeap ? TICK_NS : IDLE_SESSION_NS)) {
                        session.endIfDispensable("it was idle");
                    }
                }
                databases.closeIdle();
            } catch (RuntimeException | OutOfMemoryError e) {
                LOG.warn("The limits of sessions were not checked this time: {}", e.toString());
            }
        }
    }

    /** From now on each session moves to another node with its next transaction. */
    public void beginToLeave() {
        isLeaving = true;
    }

    /** Waits a few seconds at most until the sessions have ended their transactions and statements. */
    public void awaitIdle() {
        await(() -> sessions.stream().noneMatch(session -> session.running() != null || session.inTransaction()));
    }

    private static void await(BooleanSupplier condition) {
        long deadlineNs = System.nanoTime() + DRAIN_NS;
        while (!condition.getAsBoolean()
                && deadlineNs - System.nanoTime() > 0
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(TICK_NS / 10);
        }
    }

    @Override
    public void close() {
        isLeaving = true;
        sessions.forEach(session -> session.end("the node at " + address + " has ended"));
        await(sessions::isEmpty);
        closed = true;
        LockSupport.unpark(timer);
        threads.close();
        databases.close();
    }
}
