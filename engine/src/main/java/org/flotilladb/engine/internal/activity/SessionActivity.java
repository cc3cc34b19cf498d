package org.flotilladb.engine.internal.activity;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.SessionControl;
import org.flotilladb.engine.SqlCounters;
import org.flotilladb.engine.SqlCounters.CounterStripe;
import org.flotilladb.engine.SqlCounters.SqlEvent;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.internal.activity.InstanceReport.SessionLine;
import org.flotilladb.engine.internal.activity.StatementUsage.UsageKey;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.StatementWaits;
import org.flotilladb.engine.keyspace.TransactionObserver;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.jdbc.JdbcResultSet;
import org.h2.util.HasSQL;
import org.jspecify.annotations.Nullable;

/**
 * Measures the statements of one session. Its thread writes the fields without synchronization, which a point read could not afford. Other
 * threads read them only to show them, and may see parts of two moments.
 */
public final class SessionActivity implements TransactionObserver {
    private static final boolean HAS_RECORDER =
            ModuleLayer.boot().findModule("jdk.jfr").isPresent();

    private final DatabaseActivity database;
    private final long id;
    final String user;
    private final SlowStatementLog slowLog;
    private final CounterStripe stripe = SqlCounters.nextStripe();
    private final StatementWaits waits;
    private final StatementUsage commits;
    private final Runnable cancel;

    /** Null for the session of a job. */
    private volatile @Nullable SessionControl control;

    private volatile SessionLine identity;
    private volatile boolean isAbandoned;
    private @Nullable StatementUsage statement;
    private boolean isRunning;
    private long beganNs;
    private boolean inTransaction;
    private long transactionBeganNs;
    private @Nullable StatementTransaction transaction;

    private long rows;
    private int retries;
    private boolean isLocal;
    private @Nullable RemoteReadReason whyRemote;

    /** A {@link StatementEvent} while a recorder runs. Its class must not be loaded without one. */
    private @Nullable Object event;

    SessionActivity(DatabaseActivity database, long id, String user, SlowStatementLog slowLog, Runnable cancel) {
        this.database = database;
        this.id = id;
        this.waits = new StatementWaits(id, RunningCommand::checkCanceled);
        this.user = user;
        this.slowLog = slowLog;
        this.cancel = cancel;
        this.commits = new StatementUsage(new UsageKey(user, StatementKind.COMMIT, "COMMIT"), true);
        this.identity = new SessionLine(id, database.processName(), user, "", -1, -1, 0, 0, List.of());
    }

    public void supervise(SessionControl owner) {
        control = owner;
        if (!owner.client().isEmpty()) {
            identity = new SessionLine(id, owner.client(), user, "", -1, -1, 0, 0, List.of());
        }
    }

    // ---- the thread of the session ----------------------------------------------------------------------------------

    /** The caller keeps the result as long as it knows the text. */
    public StatementUsage usage(StatementKind kind, String shape, boolean isCounted) {
        return new StatementUsage(new UsageKey(user, kind, shape), isCounted);
    }

    /** {@link #statementEnded} must follow. */
    public void statementBegins(StatementUsage next, long nowNs) {
        statement = next;
        beganNs = nowNs;
        isRunning = true;
        rows = 0;
        retries = 0;
        isLocal = false;
        whyRemote = null;
        waits.clear();
        event = HAS_RECORDER ? StatementEvent.beginIfRecorded() : null;
    }

    public void statementIs(StatementUsage corrected) {
        statement = corrected;
    }

    public void commitBegins() {
        statementBegins(commits, System.nanoTime());
    }

    /** @param refusal null if the query has read the newest rows without a timestamp */
    public void queried(@Nullable RemoteReadReason refusal) {
        isLocal = refusal == null;
        whyRemote = refusal;
    }

    /** @param isConflict false if only a shortcut or the catalog has not fit */
    public void runsAgain(boolean isConflict) {
        rows = 0;
        if (isConflict) {
            retries++;
            SqlEvent.RETRY.count();
        }
    }

    public void noteResult(@Nullable ResultSet produced) {
        if (statement != null
                && statement.key.kind() == StatementKind.QUERY
                && produced instanceof JdbcResultSet result) {
            rows = result.getResult().isLazy() ? 0 : result.getResult().getRowCount();
        }
    }

    /**
     * @param executed null if H2 has run no query and changed no rows
     * @param failure null after a success
     */
    public void statementEnded(@Nullable String sql, @Nullable Prepared executed, @Nullable SQLException failure) {
        long durationNs = System.nanoTime() - beganNs;
        isRunning = false;
        StatementUsage own = Objects.requireNonNull(statement);
        if (!own.isCounted || !database.isCounted) {
            return;
        }
        rows = failure == null ? rows : 0;
        StatementUsage usage = database.statistics.list(own);
        isLocal &= waits.requests() == 0;
        count(usage, durationNs, failure);
        boolean isSlow = slowLog.isSlow(durationNs) && usage.key.kind() != StatementKind.OTHER;
        if (executed != null && (isSlow || usage.plan == null)) {
            usage.plan = plan(executed);
        }
        if (isSlow || event != null) {
            StatementRun run = new StatementRun(
                    id,
                    usage,
                    durationNs,
                    rows,
                    waits,
                    retries,
                    whyRemote,
                    failure == null ? "" : String.valueOf(failure.getSQLState()));
            if (isSlow) {
                slowLog.write(run, sql, executed);
            }
            if (event != null) {
                StatementEvent.end(event, run);
            }
        }
    }

    private void count(StatementUsage usage, long durationNs, @Nullable SQLException failure) {
        boolean isConflict = failure != null && countFailure(failure);
        synchronized (stripe) {
            stripe.add(usage.key.kind(), durationNs, isLocal);
            StatementUsage.Cell cell = usage.cell(stripe);
            cell.calls++;
            cell.totalNs += durationNs;
            cell.maxNs = Math.max(cell.maxNs, durationNs);
            cell.rows += rows;
            cell.requests += waits.requests();
            cell.localCalls += isLocal ? 1 : 0;
            cell.errors += failure == null ? 0 : 1;
            cell.conflicts += retries + (isConflict ? 1 : 0);
        }
    }

    /** Returns whether another transaction is the cause. */
    private static boolean countFailure(SQLException failure) {
        SqlEvent kind = switch (failure.getErrorCode()) {
            case ErrorCode.DEADLOCK_1 -> SqlEvent.CONFLICT;
            case ErrorCode.LOCK_TIMEOUT_1 -> SqlEvent.LOCK_TIMEOUT;
            default -> SqlEvent.ERROR;
        };
        kind.count();
        return kind != SqlEvent.ERROR;
    }

    private static String plan(Prepared executed) {
        try {
            return StatementShapes.ofPlan(executed.getPlanSQL(HasSQL.ADD_PLAN_INFORMATION | HasSQL.TRACE_SQL_FLAGS));
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError e) {
            // The statement has left the gate, so a DDL statement may be removing its objects.
            return "";
        }
    }

    /** Called after each call that may begin or end a transaction. */
    public void setInTransaction(boolean isOpen) {
        if (isOpen && !inTransaction) {
            transactionBeganNs = isRunning ? beganNs : System.nanoTime();
        }
        inTransaction = isOpen;
    }

    @Override
    public long sessionId() {
        return id;
    }

    @Override
    public void begins(StatementTransaction begun) {
        if (isAbandoned) {
            throw new KeySpaceException(FailureKind.CANCELLED, "The statement was cancelled.");
        }
        transaction = begun;
        begun.measureWith(waits);
    }

    @Override
    public void wroteRows(long count) {
        // DDL statements write the rows of the catalog.
        rows += statement != null && statement.key.kind() != StatementKind.OTHER ? count : 0;
    }

    @Override
    public void ended(StatementTransaction ended) {
        if (ended.commitTs() != 0 && database.isCounted) {
            SqlEvent.COMMIT.count();
            database.committed(ended, identity);
        }
        transaction = null;
    }

    @Override
    public void droppedUser(String name) {
        database.userDropped(name, this);
    }

    public void close() {
        database.closed(this);
    }

    // ---- any thread -------------------------------------------------------------------------------------------------

    /** The session keeps the ended transaction, so that its statement cannot commit the rest of its writes. */
    public void abandon() {
        isAbandoned = true;
        StatementTransaction open = transaction;
        if (open != null) {
            open.rollback();
        }
    }

    SessionLine identity() {
        return identity;
    }

    long startTs() {
        StatementTransaction open = transaction;
        return open == null ? 0 : open.startTs();
    }

    SessionLine line(boolean withLocks, int maxLocks) {
        StatementTransaction open = transaction;
        List<byte[]> locks = withLocks && open != null ? open.lockedKeys() : List.of();
        StatementUsage last = statement;
        long statementMs = isRunning ? sinceMs(beganNs) : -1;
        int percent = open == null ? -1 : open.commitPercent();
        return new SessionLine(
                id,
                identity.client(),
                user,
                (percent < 0 ? "" : "/* committing, " + percent + " % */ ") + (last == null ? "" : last.key.text()),
                statementMs,
                inTransaction ? sinceMs(transactionBeganNs) : statementMs,
                open == null ? 0 : open.startTs(),
                locks.size(),
                List.copyOf(locks.subList(0, Math.min(maxLocks, locks.size()))));
    }

    private static long sinceMs(long atNs) {
        return Math.max(0, (System.nanoTime() - atNs) / 1_000_000);
    }

    boolean isSubjectOf(ActivityQuestion command) {
        return command.followsDrop() ? inTransaction || isRunning : command.subject() == id;
    }

    /** Returns false if that is impossible for this session. */
    boolean obey(ActivityQuestion command) {
        SessionControl owner = control;
        if (command.topic() == ActivityQuestion.Topic.CANCEL) {
            (owner == null ? cancel : owner.cancel()).run();
        } else if (owner != null && command.followsDrop()) {
            owner.terminate().accept("The user " + user + " was dropped");
        } else if (owner != null) {
            owner.terminate()
                    .accept("FLOTILLA_TERMINATE has ended the session " + id
                            + (command.user().isEmpty() ? "" : " for the user " + command.user()));
        }
        return owner != null || command.topic() == ActivityQuestion.Topic.CANCEL;
    }
}
