package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.CatalogUsers;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** The past states of a database that this process has open. Each is a read-only database with a mirror of its own. Thread-safe. */
public final class PastDatabases {
    private static final int MAX_OPEN = 64;

    /** Listeners that are behind take turns with their moments, one page at a time. */
    private static final int FEW_OPEN = 8;

    /** H2 calls a function for its columns and again for its rows, and in a join many times. */
    private static final long IDLE_MS = 2000;

    private final FlotillaDatabase present;
    private final Map<Long, PastState> open = new HashMap<>();

    private final KnownCatalog knownCatalog = new KnownCatalog();

    /** Null unless a state has no visitors. */
    private Workers.Task cleanup;

    PastDatabases(FlotillaDatabase present) {
        this.present = present;
    }

    public KnownCatalog knownCatalog() {
        return knownCatalog;
    }

    private static final class PastState {
        private final FlotillaDatabase database;
        private final CatalogUsers users;
        private int visitors;
        private long leftNs;

        PastState(FlotillaDatabase database, CatalogUsers users) {
            this.database = database;
            this.users = users;
        }

        void close() {
            try (KeySpace view = database.keySpace()) {
                database.close();
            }
        }
    }

    /** Keeps a past state open. */
    public final class Visit implements AutoCloseable {
        private final PastState state;
        private final AtomicBoolean closed = new AtomicBoolean();

        private Visit(PastState state) {
            this.state = state;
        }

        public FlotillaDatabase database() {
            return state.database;
        }

        /** The account in the past for a present administrator, whose own may be newer. */
        public SessionUser accountFor(String name) {
            String account = state.users.admitsAdministrator(name, null) ? name : state.users.anyAdministrator();
            return new SessionUser(name, account, state.users.drops(account), "");
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                leave(state);
            }
        }
    }

    /** The caller has checked the rights of its user, and that the timestamp is not in the future. */
    public synchronized Visit visit(long timestamp) throws SQLException {
        PastState state = open.get(timestamp);
        if (state == null) {
            if (open.size() >= FEW_OPEN) {
                closeIdle();
            }
            if (open.size() >= MAX_OPEN) {
                throw new SQLException(
                        "This process reads " + MAX_OPEN + " moments of the past, which is its limit: close some of"
                                + " these connections, or give them the same time or position.",
                        "53300");
            }
            state = load(timestamp);
            open.put(timestamp, state);
        }
        state.visitors++;
        return new Visit(state);
    }

    private PastState load(long timestamp) throws SQLException {
        KeySpace view = present.keySpace().history().at(timestamp);
        boolean isOpen = false;
        try {
            CatalogUsers users = usersIn(view);
            if (users == null) {
                throw notCreated(timestamp);
            }
            PastState state = new PastState(present.openPast(view, timestamp), users);
            isOpen = true;
            return state;
        } finally {
            if (!isOpen) {
                view.close();
            }
        }
    }

    /** Null if the database did not exist yet. */
    private CatalogUsers usersIn(KeySpace view) {
        CatalogUsers users = new AutonomousTransactions(view)
                .read(reader -> CatalogUsers.read(reader, present.name(), CatalogUsers.NONE));
        return users.database() == present.id() && users.anyAdministrator() != null ? users : null;
    }

    /** Searches the creation of the database, which is the oldest readable moment. */
    private KeySpaceException notCreated(long timestamp) {
        KeyHistory history = present.keySpace().history();
        long missingMs = KeyHistory.timeMs(Math.max(timestamp, history.limits().oldestTs()));
        long existingMs = KeyHistory.timeMs(history.now());
        while (existingMs - missingMs > 1) {
            long middleMs = missingMs + (existingMs - missingMs) / 2;
            try (KeySpace view = history.at(KeyHistory.lastOf(middleMs))) {
                boolean exists = usersIn(view) != null;
                missingMs = exists ? missingMs : middleMs;
                existingMs = exists ? middleMs : existingMs;
            }
        }
        return new KeySpaceException(
                FailureKind.NO_HISTORY,
                "The database " + present.name() + " was created or restored after "
                        + Instant.ofEpochMilli(history.limits().wallMs(timestamp)) + ": the oldest readable moment is "
                        + Instant.ofEpochMilli(history.limits().wallMs(KeyHistory.lastOf(existingMs))) + ".");
    }

    private synchronized void leave(PastState state) {
        state.leftNs = System.nanoTime();
        if (--state.visitors == 0 && cleanup == null) {
            cleanup = present.jobs().runEarlier(null, IDLE_MS, this::cleanUp);
        }
    }

    private synchronized void cleanUp() {
        closeIdle(TimeUnit.MILLISECONDS.toNanos(IDLE_MS) / 2);
        boolean hasIdle = open.values().stream().anyMatch(state -> state.visitors == 0);
        cleanup = hasIdle ? present.jobs().runEarlier(null, IDLE_MS / 2, this::cleanUp) : null;
    }

    /** An open state holds the safe point. */
    public void closeIdle() {
        closeIdle(0);
    }

    private synchronized void closeIdle(long minIdleNs) {
        long nowNs = System.nanoTime();
        List<PastState> idle = new ArrayList<>();
        open.values().removeIf(state -> state.visitors == 0 && nowNs - state.leftNs >= minIdleNs && idle.add(state));
        idle.forEach(PastState::close);
    }

    synchronized void close() {
        open.values().forEach(PastState::close);
        open.clear();
    }
}
