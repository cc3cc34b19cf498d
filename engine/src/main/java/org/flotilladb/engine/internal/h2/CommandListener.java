package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.flotilladb.engine.Shortcut;
import org.h2.api.DatabaseEventListener;
import org.h2.api.ErrorCode;
import org.h2.command.Command;
import org.h2.command.CommandContainer;
import org.h2.command.CommandInterface;
import org.h2.command.Prepared;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.dml.ExecuteImmediate;
import org.h2.command.dml.Insert;
import org.h2.command.dml.NoOperation;
import org.h2.command.dml.RunScriptCommand;
import org.h2.command.dml.ScriptCommand;
import org.h2.command.dml.Set;
import org.h2.command.dml.SetTypes;
import org.h2.command.query.Query;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.table.TableView;
import org.h2.value.ValueVarchar;

/**
 * Follows the statements of a mirror, also those of triggers, functions and scripts, and keeps the stack of {@link RunningCommand}. H2 calls
 * it on the threads of the sessions, and ignores its exceptions.
 */
public final class CommandListener implements DatabaseEventListener {
    private static final ThreadLocal<?> SESSION =
            (ThreadLocal<?>) H2Fields.SESSION_OF_THREAD.getStatic(SessionLocal.class);

    private final Runnable beforeEach;
    private final BiFunction<SessionLocal, Prepared, Runnable> beforeNested;
    private final Consumer<Prepared> withHistory;
    private final Consumer<Prepared> beforeDefinition;
    private final BiConsumer<SessionLocal, Boolean> afterFailedDefinition;
    private volatile boolean outOfMemory;
    /** The modification number of the catalog whose views are detached. */
    private volatile long detachedAt = -1;

    /**
     * @param beforeEach called before each statement
     * @param beforeNested called before a statement of a function or trigger; returns what to run at its end, or null
     * @param withHistory called with each new plan that reads the past, and again when H2 may have planned more of it
     * @param beforeDefinition called before each DDL statement, also a part of another one
     * @param afterFailedDefinition called when a DDL statement has begun and not succeeded, with whether it is a part of another one
     */
    public CommandListener(
            Runnable beforeEach,
            BiFunction<SessionLocal, Prepared, Runnable> beforeNested,
            Consumer<Prepared> withHistory,
            Consumer<Prepared> beforeDefinition,
            BiConsumer<SessionLocal, Boolean> afterFailedDefinition) {
        this.afterFailedDefinition = afterFailedDefinition;
        this.withHistory = withHistory;
        this.beforeDefinition = beforeDefinition;
        this.beforeEach = beforeEach;
        this.beforeNested = beforeNested;
    }

    /** H2 passes the same text object at the start and at the end of a command. */
    @Override
    @SuppressWarnings("StringEquality")
    public void setProgress(int state, String sql, long rows, long max) {
        RunningCommand running = RunningCommand.innermost();
        if (state == STATE_STATEMENT_START) {
            starts(running, sql);
        } else if (running != null && state == STATE_STATEMENT_END && running.sql == sql) {
            running.succeeded();
        } else if (running != null && state == STATE_STATEMENT_PROGRESS && rows == 0) {
            // H2 reports this before the first row of each query.
            if (running.correctsLate) {
                PlanCorrections.applyToAll(running.session(), running.statement());
            }
            passHistory(running);
            if (running.readsFilesLate) {
                CommandTree.visitPlan(running.statement(), TextFiles::install);
            }
        } else if (running != null && state == STATE_STATEMENT_PROGRESS) {
            running.produced(rows);
        }
    }

    @Override
    @SuppressWarnings("StringEquality")
    public void exceptionThrown(SQLException e, String sql) {
        if (SqlErrorConverter.isOutOfMemory(e)) {
            outOfMemory = true;
        }
        RunningCommand running = RunningCommand.innermost();
        if (running != null) {
            running.failed(e);
            PlanState.forget(running.statement());
            if (running.sql == sql) {
                running.end();
            }
        }
    }

    /**
     * Returns whether a statement has exhausted the heap. H2 then closes its database. An ALTER TABLE continues on the closed database to
     * clean up, and reports only the error of this attempt.
     */
    public boolean outOfMemory() {
        return outOfMemory;
    }

    @SuppressWarnings("StringEquality")
    private void starts(RunningCommand outer, String sql) {
        SessionLocal session = (SessionLocal) SESSION.get();
        Command command = session.getCurrentCommand();
        // The statement of a trigger leaves the session without a command.
        if (outer != null
                && outer.command != null
                && outer.sql == sql
                && (command == null || command == outer.command)) {
            RepeatedRun.undo(outer);
            command = outer.command;
        } else if (command == null) {
            return;
        }
        beforeEach.run();
        detachViews(session.getDatabase());
        Prepared untyped = CommandTree.first(command);
        PreparedPlans.release(untyped);
        CommandContainer container = CommandTree.firstContainer(command);
        Prepared statement = TypedPlans.forValues(session, container, untyped);
        RunningCommand running = RunningCommand.begin(session, statement, command, sql);
        if (statement.equals(untyped)) {
            adapt(session, statement, running);
            return;
        }
        CommandTree.setStatement(container, statement);
        try {
            adapt(session, statement, running);
        } finally {
            // The last step, because others put the typed plan back.
            running.alsoOnEnd(() -> CommandTree.setStatement(container, untyped));
        }
    }

    private void adapt(SessionLocal session, Prepared statement, RunningCommand running) {

        if (running.statement() instanceof RunScriptCommand || running.statement() instanceof ScriptCommand) {
            // H2 would use the file of the first execution again, although the parameter has changed.
            H2Fields.SCRIPT_FILE_NAME.set(running.statement(), null);
        }
        watchDefinition(session, running);
        passHistory(running);
        chooseStreams(session, running);
        if (running.statement() instanceof DefineCommand || statement instanceof ExecuteImmediate) {
            Database database = session.getDatabase();
            running.alsoOnEnd(() -> forgetPlans(database));
            running.alsoOnEnd(ConstraintIndexes.resolve(session, statement));
        }
        if (MisreadTexts.hasParameter(session, statement)) {
            DbException refusal = DbException.convert(MisreadTexts.refusal());
            if (statement.isQuery()) {
                replace(running, new DelegatedQuery(session, statement, maxRows -> {
                    throw refusal;
                }));
            } else {
                replace(running, session, () -> {
                    throw refusal;
                });
            }
        } else if (running.reader() != null && statement instanceof Query query) {
            if (running.reader().takes(session, query)) {
                replace(
                        running,
                        new DelegatedQuery(
                                session, query, maxRows -> running.reader().run(session, running, query, maxRows)));
            }
        } else if (statement instanceof Insert insert && CopiedDefinitions.hasRows(insert.getTable())) {
            replace(running, session, () -> {
                CopiedDefinitions.filled(insert.getTable());
                return 0;
            });
        } else if (running.explanation != null) {
            replace(running, new DelegatedQuery(session, statement, maxRows -> explained(statement, running, maxRows)));
        } else if (statement instanceof ExecuteImmediate) {
            replace(running, session, () -> runComputed(session, statement));
        } else if (running.statement() instanceof RunScriptCommand script) {
            replace(running, session, () -> ScriptFile.runInH2(session, script, statement::update));
        } else if (statement instanceof Set
                && H2Fields.SETTING_TYPE.get(statement).equals(SetTypes.DATABASE_EVENT_LISTENER)) {
            replace(running, session, () -> {
                throw DbException.getUnsupportedException("DATABASE_EVENT_LISTENER; Flotilla needs its own listener");
            });
        } else if (statement instanceof Set
                && H2Fields.SETTING_TYPE.get(statement).equals(SetTypes.MODE)) {
            replace(running, session, () -> DefinitionModes.run(statement));
        } else if (statement instanceof Set set && CaseFunctions.wouldBeEndedBy(set)) {
            replace(running, session, () -> CaseFunctions.run(set));
        }
        if (running.isNested()) {
            running.alsoOnEnd(beforeNested.apply(session, running.statement()));
        }
    }

    private void watchDefinition(SessionLocal session, RunningCommand running) {
        if (running.statement() instanceof DefineCommand) {
            beforeDefinition.accept(running.statement());
            running.alsoOnEnd(() -> {
                if (!running.hasSucceeded) {
                    afterFailedDefinition.accept(session, running.isPartOfDefinition());
                }
            });
        }
    }

    private void passHistory(RunningCommand running) {
        if (running.readsHistory) {
            running.readsHistory = running.plansLate;
            withHistory.accept(running.statement());
        }
    }

    private void detachViews(Database database) {
        long catalogId = database.getModificationMetaId();
        if (detachedAt != catalogId) {
            PlanState.detachViews(database);
            detachedAt = catalogId;
        }
    }

    /**
     * LAZY_QUERY_EXECUTION applies only to queries, and not to those of the past, whose rows end with their statement. The engine decides
     * for all other statements.
     */
    private static void chooseStreams(SessionLocal session, RunningCommand running) {
        boolean isLazy = session.isLazyQueryExecution();
        Prepared statement = running.statement();
        if (isLazy && statement instanceof Query query && !CommandTree.any(query, StatementEffects::readsHistoryRows)) {
            QueryStreams.prepareOpenResult(query);
            return;
        }
        Query streamed = statement instanceof Insert insert ? QueryStreams.ofInsert(insert) : null;
        if (Shortcut.STREAMED_INSERT.countIf(streamed != null)) {
            running.alsoOnEnd(QueryStreams.prepare(streamed));
            running.streams = true;
        }
        if (running.streams != isLazy && !maySetLaziness(statement)) {
            session.setLazyQueryExecution(running.streams);
            running.alsoOnEnd(() -> session.setLazyQueryExecution(isLazy));
        }
    }

    private static boolean maySetLaziness(Prepared statement) {
        return statement instanceof ExecuteImmediate
                || statement instanceof RunScriptCommand
                || (statement instanceof Set
                        && H2Fields.SETTING_TYPE.get(statement).equals(SetTypes.LAZY_QUERY_EXECUTION));
    }

    /** H2 keeps plans after REVOKE and CREATE TRIGGER, and the plans of views even after DROP INDEX. */
    static void forgetPlans(Database database) {
        TableView.clearIndexCaches(database);
        database.getNextModificationMetaId();
    }

    /** H2 would run the computed statement without a command, so it would be missing on the stack. */
    private long runComputed(SessionLocal session, Prepared immediate) {
        String text = ((Expression) H2Fields.COMPUTED_TEXT.get(immediate))
                .getValue(session)
                .getString();
        if (text == null) {
            throw DbException.getInvalidValueException("SQL command", null);
        }
        ConstantMatches.rehearse(session, text);
        Prepared computed = session.prepare(text);
        if (computed.isQuery()) {
            throw DbException.get(ErrorCode.SYNTAX_ERROR_2, text, "<not a query>");
        }
        return RunningCommand.run(session, computed, () -> {
            watchDefinition(session, RunningCommand.innermost());
            chooseStreams(session, RunningCommand.innermost());
            RunningCommand.innermost().alsoOnEnd(ConstraintIndexes.resolve(session, computed));
            return switch (computed) {
                case ExecuteImmediate _ -> runComputed(session, computed);
                case RunScriptCommand _ -> ScriptFile.runInH2(session, computed, computed::update);
                default -> computed.update();
            };
        });
    }

    /** Lets a command run other work this time. H2 reads the statement of the command after it has called the listener. */
    private static void replace(RunningCommand running, SessionLocal session, LongSupplier work) {
        replace(running, new NoOperation(session) {
            @Override
            public long update() {
                return work.getAsLong();
            }

            @Override
            public boolean isRetryable() {
                return false;
            }
        });
    }

    private static void replace(RunningCommand running, Prepared replacement) {
        if (running.command instanceof CommandContainer command) {
            Prepared original = CommandTree.first(command);
            replacement.setParameterList(original.getParameters());
            replacement.setSQL(original.getSQL(), null);
            CommandTree.setStatement(command, replacement);
            running.alsoOnEnd(() -> CommandTree.setStatement(command, original));
        }
    }

    private static ResultInterface explained(Prepared explain, RunningCommand running, long maxRows) {
        ResultInterface plan = explain.query(maxRows);
        if (plan.next()) {
            plan.currentRow()[0] = ValueVarchar.get(plan.currentRow()[0].getString() + running.explanation.get());
            plan.reset();
        }
        return plan;
    }

    private static final class DelegatedQuery extends NoOperation {
        private final Prepared query;
        private final LongFunction<ResultInterface> result;

        DelegatedQuery(SessionLocal session, Prepared query, LongFunction<ResultInterface> result) {
            super(session);
            this.query = query;
            this.result = result;
        }

        @Override
        public ResultInterface query(long maxRows) {
            return result.apply(maxRows);
        }

        @Override
        public long update() {
            return query.update();
        }

        @Override
        public boolean isQuery() {
            return true;
        }

        @Override
        public int getType() {
            return CommandInterface.SELECT;
        }
    }
}
