package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.command.Command;
import org.h2.command.Prepared;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.ExecuteProcedure;
import org.h2.command.dml.Explain;
import org.h2.command.dml.Merge;
import org.h2.command.dml.MergeUsing;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.mvstore.tx.Transaction;
import org.h2.result.Row;
import org.h2.table.Table;
import org.h2.table.TableFilter;

/**
 * A statement that H2 runs now. The statements of triggers, functions and scripts form a stack above the one that has caused them. The
 * stack belongs to the thread, because H2 passes no session to some of the methods that need it. {@link CommandListener} maintains it.
 */
public final class RunningCommand {
    /** The modification number that makes H2 run a subquery again. */
    private static final long NEVER = Long.MAX_VALUE;

    private static final VarHandle STATEMENT_DATA_ID = H2Fields.STATEMENT_DATA_ID.handle(SessionLocal.class);
    private static final VarHandle SNAPSHOT_DATA_ID = H2Fields.SNAPSHOT_DATA_ID.handle(SessionLocal.class);

    /** One element: the innermost statement, or null. It is no array of this class, so that an idle thread keeps no class loader. */
    private static final ThreadLocal<Object[]> TOP = ThreadLocal.withInitial(() -> new Object[1]);

    /** That of the thread, so that the stack changes without a lookup. */
    private final Object[] top;

    /** Null for the bottom of a stack, which stands for the call of the driver and has no statement. */
    private final SessionLocal session;

    private final RunningCommand outer;
    private final Prepared statement;
    /** Null if H2 runs the statement without a command of its own. */
    final Command command;

    final String sql;

    /** Where {@link RepeatedRun} returns to. */
    final Transaction h2Transaction;

    final long undoPosition;
    /** Null unless the statement may be a MERGE, or contain one. */
    SessionValues valuesBefore;
    /** Null before the first call of {@link #changes}. */
    private List<DataChangeStatement> changes;

    /** Undoes what {@link CommandListener} has changed for this execution, or null. */
    private Runnable onEnd;

    private Set<Runnable> cleanups;

    /** Whether the engine, not the user, has switched on lazy execution for this statement. */
    boolean streams;

    /** H2 switches the setting of the session off within each eager subquery. */
    private final boolean beganLazily;
    /** H2 reuses the results that the session has computed since it got this modification number. */
    private long dataId;

    boolean hasSucceeded;

    private boolean hasRead;
    private List<Table> written = List.of();
    /** Its queries that read a table which its functions or triggers have written, and see these writes. */
    private List<Query> readers = List.of();

    /** Whether it has a locking query, and a part that H2 plans only when it runs. */
    boolean locksLate;

    /** Whether H2 plans queries for it while it runs. */
    boolean plansLate;

    /** Whether the queries that H2 plans while it runs may need the check of {@link TextFiles}. */
    boolean readsFilesLate;
    /** Whether a part that H2 plans late may need {@link PlanCorrections}. */
    boolean correctsLate;

    /** Whether its plan may still have a function for the past that {@link CommandListener} has not passed on. */
    boolean readsHistory;

    /** Null before the first call of {@link #once}. */
    private Map<Object, Kept> kept;

    private final StatementWork work = new StatementWork();
    /** Null before the first call of {@link #runsCode}. */
    private Boolean runsCode;
    /** Null, or what EXPLAIN adds to the text of H2. */
    Supplier<String> explanation;
    /** Null before the first call of {@link #locksRows}. */
    private Boolean locksRows;
    /** What the reads of the statement see of the write buffer. Null: all. */
    private ReadScope scope;

    /** Null unless the statement is a MERGE that has matched a row. */
    private MergedRows merged;

    /** Null unless the statement is an upsert of several rows that has written one. */
    private RowNumberSet upserted;
    /** For the bottom: null unless the user has written its statement with ON CONFLICT. */
    private ConflictClause conflictClause;
    /** Receives the progress of the statement's queries, or null. */
    private LongConsumer watcher;

    /** For the bottom: null unless its statement is a query that runs no other statements and has no effects. */
    private QueryRunner reader;
    /** For the bottom: whether H2 must leave the commit of a successful statement in autocommit mode to the caller. */
    private boolean defersCommit;

    /** For the bottom: the rows after which a query is cancelled. */
    private long maxRows = Long.MAX_VALUE;

    private boolean exceedsRows;

    /** For the bottom: the last query or change of rows that the call has run itself, or null. */
    private Prepared executed;
    /** For the bottom. Null before its first use. */
    private PlanFallback planFallback;

    /** For the bottom: the last refusal of a read, which a function may have caught. */
    private KeySpaceException refusal;

    /**
     * A change of a table's rows, or with a null table the checks of one row.
     *
     * @param mark the position in the write buffer of the transaction when the change began
     * @param rows what the table keeps for the change, or null
     */
    private record ReadScope(ReadScope outer, Table table, StatementTransaction transaction, long mark, Object rows) {}

    private static final ReadScope ROW_CHECKS = new ReadScope(null, null, null, -1, null);

    private RunningCommand(Object[] top, SessionLocal session, Prepared statement, Command command, String sql) {
        this.top = top;
        this.outer = (RunningCommand) top[0];
        this.session = session;
        this.statement = statement;
        this.command = command;
        this.sql = sql;
        this.beganLazily = session != null && session.isLazyQueryExecution();
        this.h2Transaction = command == null ? null : session.getTransaction();
        this.undoPosition = command == null ? 0 : h2Transaction.setSavepoint();
        this.valuesBefore = isMerge(statement) ? new SessionValues(session) : null;
    }

    // ---- the stack --------------------------------------------------------------------------------------------------

    /** Begins an empty stack for a call of the driver, which a function of another session may make. {@link #end} ends it. */
    public static RunningCommand beginCall() {
        return beginCall(null);
    }

    /** @param reader as for {@link #setReader} */
    public static RunningCommand beginCall(QueryRunner reader) {
        RunningCommand bottom = new RunningCommand(TOP.get(), null, null, null, null);
        bottom.reader = reader;
        bottom.top[0] = bottom;
        return bottom;
    }

    private static RunningCommand onTop() {
        return (RunningCommand) TOP.get()[0];
    }

    static RunningCommand begin(SessionLocal session, Prepared statement, Command command, String sql) {
        RunningCommand running = new RunningCommand(TOP.get(), session, CommandTree.executed(statement), command, sql);
        if (running.outer != null
                && running.outer.session == null
                && (running.statement instanceof Query || running.statement instanceof DataChangeStatement)) {
            running.outer.executed = running.statement;
        }
        running.renewResults();
        running.top[0] = running;
        PlanState.begin(running);
        return running;
    }

    /** Runs a parsed statement that has no command. */
    public static <T> T run(SessionLocal session, Prepared statement, Supplier<T> work) {
        RunningCommand running = begin(session, statement, null, null);
        try {
            T result = work.get();
            running.hasSucceeded = true;
            return result;
        } finally {
            running.end();
        }
    }

    /** @param step may be null */
    public void alsoOnEnd(Runnable step) {
        Runnable earlier = onEnd;
        onEnd = earlier == null || step == null
                ? (step == null ? earlier : step)
                : () -> {
                    try {
                        earlier.run();
                    } finally {
                        step.run();
                    }
                };
    }

    /** Like {@link #alsoOnEnd}, for steps that are mostly done earlier. The caller then removes its step from the result. */
    public Set<Runnable> cleanups() {
        if (cleanups == null) {
            cleanups = new HashSet<>();
            alsoOnEnd(() -> List.copyOf(cleanups).forEach(Runnable::run));
        }
        return cleanups;
    }

    /** Returns what the running statement of a session has computed for a key. Computes it at first, and closes it at its end. */
    @SuppressWarnings("unchecked")
    public static <T extends Kept> T once(SessionLocal session, Object key, Supplier<T> compute) {
        RunningCommand running = of(session);
        if (running == null) {
            return compute.get();
        }
        if (running.kept == null) {
            running.kept = new HashMap<>();
            running.alsoOnEnd(() -> running.kept.values().forEach(Kept::close));
        }
        T known = (T) running.kept.get(key);
        if (known == null) {
            known = compute.get();
            running.kept.put(key, known);
        }
        return known;
    }

    /** What a statement keeps until its end. */
    public interface Kept {
        void close();
    }

    /** Removes this statement from the stack, and all above it whose end H2 has not reported. */
    public void end() {
        try {
            cleanUp();
        } finally {
            // Also on a full heap. Later calls of this thread would take a statement that stays for their caller.
            top[0] = outer;
        }
    }

    private void cleanUp() {
        for (RunningCommand each = (RunningCommand) top[0]; each != null && each != outer; each = each.outer) {
            if (each.onEnd != null) {
                each.onEnd.run();
            }
            if (each.work.deservesNewPlan || each.explanation != null) {
                PlanState.planAgain(each.statement);
            }
            if (each.isNested()) {
                PlanState.forget(each.statement);
                each.outer.limitReuse();
            } else if (each.session != null) {
                PlanState.end(each.statement);
            }
        }
        if (executed != null && outer != null && outer.session == null) {
            outer.executed = executed;
        }
    }

    /** Returns the innermost statement of this thread, or null. */
    static RunningCommand innermost() {
        RunningCommand running = onTop();
        return running == null || running.session == null ? null : running;
    }

    /** Returns the innermost statement of this thread if it belongs to the session, or null. */
    public static RunningCommand of(SessionLocal session) {
        RunningCommand running = onTop();
        return running != null && running.session == session ? running : null;
    }

    /** Throws if the innermost statement of this thread is cancelled, or its time is over. */
    public static void checkCanceled() {
        RunningCommand running = innermost();
        if (running != null) {
            running.session.checkCanceled();
        }
    }

    /** Returns whether this thread runs such a statement, directly or through others. */
    static boolean any(Predicate<Prepared> test) {
        for (RunningCommand each = innermost(); each != null && each.session != null; each = each.outer) {
            if (test.test(each.statement)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a DDL statement of the same call has caused this one. */
    boolean isPartOfDefinition() {
        return isNested() && (outer.statement instanceof DefineCommand || outer.isPartOfDefinition());
    }

    public Prepared statement() {
        return statement;
    }

    public Command command() {
        return command;
    }

    SessionLocal session() {
        return session;
    }

    /** Returns that of the driver's call. A read of the newest versions has a stack of its own within it. */
    public PlanFallback planFallback() {
        RunningCommand call = bottom();
        while (call.outer != null && call.outer.session == null) {
            call = call.outer;
        }
        if (call.planFallback == null) {
            call.planFallback = new PlanFallback();
        }
        return call.planFallback;
    }

    /** Called between two attempts of the driver's call: see {@link PlanFallback#take}. */
    public static boolean takePlanFallback() {
        return onTop() != null && onTop().planFallback().take();
    }

    public StatementWork work() {
        return work;
    }

    /** The parameters that the caller has set. Those of a procedure get their values later. */
    public List<Parameter> parameters() {
        return Objects.requireNonNullElse(
                (command == null ? statement : CommandTree.first(command)).getParameters(), List.of());
    }

    /** Returns whether H2 has parsed the statement for this execution alone, as it does with LIKE. */
    public boolean isPlannedForEachRun() {
        return command != null
                && !(CommandTree.first(command) instanceof ExecuteProcedure)
                && H2Fields.PLANS_ALWAYS.isSet(CommandTree.first(command));
    }

    public boolean isExplained() {
        return command != null && CommandTree.first(command) instanceof Explain;
    }

    public void addToExplanation(Supplier<String> text) {
        explanation = text;
    }

    /** Returns whether a function or trigger may change variables or tables while the statement runs. */
    public boolean runsCode() {
        if (runsCode == null) {
            runsCode = runsCode(statement) || (conflictClause() != null && conflictClause().runsCode);
        }
        return runsCode;
    }

    static boolean runsCode(Prepared statement) {
        return CommandTree.any(
                statement,
                part -> StatementEffects.hasEffects(part)
                        || StatementEffects.passesConnection(part)
                        || (part instanceof DataChangeStatement change && StatementEffects.tablesRunCode(change)));
    }

    /** Returns the statement if it changes rows, and the changes within its queries. Inner ones come later. */
    List<DataChangeStatement> changes() {
        if (changes == null) {
            changes = new ArrayList<>();
            CommandTree.visitPlan(statement, part -> {
                if (part instanceof DataChangeStatement change) {
                    changes.add(change);
                }
            });
        }
        return changes;
    }

    /** Returns the MERGE or REPLACE of this statement that writes a table, or null. */
    public DataChangeStatement mergeInto(Table table) {
        return changes().stream()
                .filter(change -> isMerge(change) && change.getTable().equals(table))
                .findFirst()
                .orElse(null);
    }

    private static boolean isMerge(Prepared statement) {
        return statement instanceof MergeUsing || statement instanceof Merge;
    }

    /** Returns whether another statement of the session has caused this one. */
    public boolean isNested() {
        return session != null && outer != null && outer.session == session;
    }

    /** Returns whether the statement has a query with FOR UPDATE. */
    public boolean locksRows() {
        if (locksRows == null) {
            locksRows = CommandTree.any(statement, part -> part instanceof Query query && query.getForUpdate() != null);
        }
        return locksRows;
    }

    /** Called before H2 runs a query of a table. */
    public static void queryBegins(SessionLocal session) {
        RunningCommand running = of(session);
        if (running != null && running.locksLate) {
            CommandTree.visitPlan(running.statement, PlanState::sortLockedRows);
        }
        if (running != null && running.correctsLate) {
            // H2 reports no progress for an aggregate that reads no rows.
            PlanCorrections.applyToAll(session, running.statement);
        }
    }

    /** Called before the first search of a table in a plan. H2 may have made this plan after the start of the statement. */
    public static void searchBegins(SessionLocal session, TableFilter filter) {
        RunningCommand running = of(session);
        if (running != null && running.plansLate && filter.getSelect() != null) {
            PlanCorrections.applyToAll(session, filter.getSelect());
        }
    }

    public boolean hasRead() {
        return hasRead;
    }

    /** Returns true once, at the first access of the statement to the key space. */
    public boolean beginsToRead() {
        boolean begins = !hasRead;
        hasRead = true;
        return begins;
    }

    // ---- what a statement sees --------------------------------------------------------------------------------------

    /**
     * From now on the statement reads the write buffer as it is now. A cascade is a change within a change.
     *
     * @param rows for {@link #rowsOfChange}
     */
    public void changeBegins(Table table, StatementTransaction transaction, Object rows) {
        scope = new ReadScope(scope, table, transaction, transaction.mark(), rows);
        if (valuesBefore == null && statement instanceof Query) {
            valuesBefore = new SessionValues(session);
        }
        if (statement instanceof CreateTable) {
            // H2 has planned its query only after the start.
            PlanState.begin(this);
        }
    }

    public void changeEnds(Table table) {
        if (isChanging(table)) {
            scope = scope.outer;
            if (scope == null) {
                renewResults();
            }
        }
    }

    /** Returns whether a change of a table, or another statement, has begun and not ended. */
    public boolean isWithinChange() {
        return scope != null || isNested();
    }

    public boolean isChanging(Table table) {
        return scope != null && scope.table == table;
    }

    /** Returns what the table keeps for the innermost change. Null if that is a change of another table. */
    public Object rowsOfChange(Table table) {
        return isChanging(table) ? scope.rows : null;
    }

    /** Called before H2 locks a row of a table. */
    public void locksRow(Table table, Row row) {
        // An outer scope means a cascade.
        if (statement instanceof MergeUsing merge && isChanging(table) && scope.outer == null) {
            merged = merged != null ? merged : new MergedRows(merge);
            merged.matches(row);
        }
    }

    /** The memory that grows with the rows of the statement, besides that of the transaction. */
    public long sizeBytes() {
        return (merged == null ? 0 : merged.sizeBytes()) + (upserted == null ? 0 : upserted.sizeBytes());
    }

    RowNumberSet upsertedRows() {
        upserted = upserted != null ? upserted : new RowNumberSet();
        return upserted;
    }

    /** Returns whether H2 can undo the writes of this statement only together. A script may set savepoints between its writes. */
    public boolean isUndoneAsOne() {
        return statement instanceof DataChangeStatement
                || statement instanceof Query
                || statement instanceof CreateTable;
    }

    /** Runs the checks or triggers of a row, which see all writes of the transaction. */
    public static boolean seeingAllWrites(SessionLocal session, BooleanSupplier checks) {
        RunningCommand running = of(session);
        if (running == null) {
            return checks.getAsBoolean();
        }
        ReadScope before = running.scope;
        running.scope = ROW_CHECKS;
        running.limitReuse();
        try {
            return checks.getAsBoolean();
        } finally {
            running.scope = before;
            running.limitReuse();
        }
    }

    /**
     * Returns the session whose transaction a read belongs to. H2 runs a view or derived table in a constraint or default on the session
     * that has defined it.
     */
    public static SessionLocal readerFor(SessionLocal session) {
        RunningCommand running = onTop();
        return running != null && running.scope == ROW_CHECKS ? running.session : session;
    }

    /** Records a write of this statement, which is also one of the statements that have caused it. */
    public void writes(Table table) {
        for (RunningCommand each = this; each != null && each.session == session; each = each.outer) {
            if (!each.written.contains(table)) {
                if (each.written.isEmpty()) {
                    each.written = new ArrayList<>();
                    each.readers = new ArrayList<>();
                }
                each.written.add(table);
                if (each.scope == null) {
                    each.readers.addAll(PlanState.queriesOf(each.statement, table));
                }
            }
            each.readers.forEach(PlanState::forgetResult);
        }
    }

    /** Returns the position in the write buffer up to which a read of the table sees writes, or -1 for all. */
    public long readsUpTo(Table table, StatementTransaction transaction) {
        boolean hides = scope != null
                && scope.transaction == transaction
                && transaction.mark() > scope.mark
                && written.contains(table);
        return hides ? scope.mark : -1;
    }

    /** Lets H2 reuse no result that it has computed so far, whatever kind of table it has read. */
    private void renewResults() {
        dataId = session.getDatabase().getNextModificationDataId();
        limitReuse();
    }

    /** H2 takes the session's number for a further table of each query. The queries of constraints belong to all sessions. */
    private void limitReuse() {
        STATEMENT_DATA_ID.set(session, dataId);
        SNAPSHOT_DATA_ID.set(session, scope == ROW_CHECKS ? NEVER : dataId);
    }

    /**
     * Implements {@link Table#getMaxDataModificationId}. Within a statement the number of the session decides, so the table adds
     * nothing. A number of the table would reach other sessions through a view.
     */
    public static long modificationId() {
        RunningCommand running = innermost();
        return running == null || running.scope == ROW_CHECKS ? NEVER : 0;
    }

    /** Returns whether a constraint, default or trigger of a row runs now. */
    public boolean checksRow() {
        return scope == ROW_CHECKS;
    }

    /** Changes when all results that the statement has kept become outdated. */
    public long resultsId() {
        return dataId;
    }

    /** Returns whether the statement sees the table as in its earlier reads. */
    public boolean mayReuseRows(Table table) {
        return !(scope == null ? written.contains(table) : scope.table == null);
    }

    /** Returns whether all reads of the statement see the same rows, whenever they happen. */
    public boolean hasStableRows() {
        return reader() != null && (streams || !session.isLazyQueryExecution());
    }

    // ---- the call of the driver -------------------------------------------------------------------------------------

    private RunningCommand bottom() {
        RunningCommand each = this;
        while (each.session != null && each.outer != null) {
            each = each.outer;
        }
        return each;
    }

    /** Declares that the next statement of this thread's call only reads, and what runs it. Null if it may do more. */
    public static void setReader(QueryRunner reader) {
        onTop().reader = reader;
    }

    /** Gives the next statement of this thread's call its ON CONFLICT, or none. */
    public static void setConflictClause(ConflictClause clause) {
        onTop().conflictClause = clause;
    }

    ConflictClause conflictClause() {
        return outer == null ? null : outer.conflictClause;
    }

    /** Lets the next statement of this thread's call switch autocommit off when it has succeeded, before H2 commits. */
    public static void deferCommit(boolean defers) {
        onTop().defersCommit = defers;
    }

    void succeeded() {
        hasSucceeded = true;
        if (outer != null && outer.defersCommit) {
            session.setAutoCommit(false);
        }
        end();
    }

    QueryRunner reader() {
        return outer == null ? null : outer.reader;
    }

    /** The watcher receives the number of rows that a query of this statement has produced, from time to time. */
    public void watchRows(LongConsumer next) {
        watcher = next;
    }

    /** Whether some of its queries may be open between their rows. */
    boolean mayRunLazily() {
        return streams || beganLazily;
    }

    public void setStreams(boolean isLazy) {
        streams = isLazy;
    }

    /** Cancels the queries of this call that produce more rows. */
    public void limitRows(long rows) {
        maxRows = rows;
    }

    public Prepared executed() {
        return executed;
    }

    public boolean exceedsRows() {
        return exceedsRows;
    }

    /** Reports how many rows a query of this statement has produced. */
    public void produced(long rows) {
        if (watcher != null) {
            watcher.accept(rows);
        }
        RunningCommand call = bottom();
        if (rows > call.maxRows && !(statement instanceof Select select && select.isGroupQuery())) {
            call.exceedsRows = true;
            session.cancel();
        }
        for (RunningCommand caller = call.outer; caller != null; caller = caller.outer) {
            // A function of another session runs this statement, and cannot notice its own cancellation meanwhile.
            long cancelAtNs = caller.session == null ? 0 : caller.session.getCancel();
            if (cancelAtNs != 0 && System.nanoTime() - cancelAtNs >= 0) {
                session.cancel();
            }
        }
    }

    /** Returns the error of a statement in this call that must read again, or null. */
    public KeySpaceException refusal() {
        return refusal;
    }

    void failed(SQLException e) {
        if (work.hasChangedPlan) {
            planFallback().noteFailure(this);
        }
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        if (cause != null && cause.kind() == FailureKind.READ_AGAIN) {
            bottom().refusal = cause;
        }
    }
}
