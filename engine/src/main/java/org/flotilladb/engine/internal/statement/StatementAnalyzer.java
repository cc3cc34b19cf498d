package org.flotilladb.engine.internal.statement;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.ConflictClause;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.MergeColumns;
import org.flotilladb.engine.internal.h2.ScriptFile;
import org.flotilladb.engine.internal.h2.SessionDependence;
import org.flotilladb.engine.internal.h2.TemporaryTableCopier;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.command.Command;
import org.h2.command.CommandInterface;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterTable;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.command.ddl.CreateIndex;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.DeallocateProcedure;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.ddl.PrepareProcedure;
import org.h2.command.dml.Call;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Delete;
import org.h2.command.dml.ExecuteImmediate;
import org.h2.command.dml.Explain;
import org.h2.command.dml.Insert;
import org.h2.command.dml.MergeUsing;
import org.h2.command.dml.NoOperation;
import org.h2.command.dml.RunScriptCommand;
import org.h2.command.dml.ScriptCommand;
import org.h2.command.dml.TransactionCommand;
import org.h2.command.dml.Update;
import org.h2.command.query.ForUpdate;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.mvstore.MVStoreException;
import org.h2.table.Table;
import org.jspecify.annotations.Nullable;

/** Lets H2 parse a text, and describes the result. H2's cache keeps most commands for the execution that follows. Used once. */
public final class StatementAnalyzer {
    private static final Set<Integer> SHUTDOWNS = Set.of(
            CommandInterface.SHUTDOWN,
            CommandInterface.SHUTDOWN_IMMEDIATELY,
            CommandInterface.SHUTDOWN_COMPACT,
            CommandInterface.SHUTDOWN_DEFRAG);

    private final SessionLocal session;
    private final String sql;
    private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
    private final StatementParts parts;
    private @Nullable StatementText text;
    private @Nullable DdlKind ddl;
    private @Nullable ConflictClause clause;

    private StatementAnalyzer(SessionLocal session, String sql) {
        this.session = session;
        this.sql = sql;
        this.parts = new StatementParts(session, traits);
    }

    /**
     * Describes a text that the guard against Java code has allowed. No DDL statement of another session may run on the mirror meanwhile.
     *
     * @throws DbException if the statement is cancelled. Other errors occur again when it is executed
     */
    public static StatementDescription describe(JdbcConnection h2, String sql) {
        return describe(h2, sql, null);
    }

    /** @param clause what the engine adds to the INSERT of the text */
    public static StatementDescription describe(JdbcConnection h2, String sql, @Nullable ConflictClause clause) {
        StatementAnalyzer analyzer = new StatementAnalyzer((SessionLocal) h2.getSession(), sql);
        analyzer.clause = clause;
        try {
            return analyzer.describe(h2);
        } catch (SQLException | DbException e) {
            DbException error = DbException.convert(e);
            if (error.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw error;
            }
            return error.getErrorCode() == ErrorCode.COLUMN_COUNT_DOES_NOT_MATCH
                    ? analyzer.withVisibleColumns(h2)
                    : analyzer.invalid();
        } catch (KeySpaceException | MVStoreException e) {
            throw e;
        } catch (RuntimeException e) {
            // H2's parser throws these for some wrong texts, and its own driver reports them as HY000.
            throw DbException.convert(e);
        }
    }

    /** Describes a text that H2 must not parse. */
    public static StatementDescription unparsed(SessionLocal session, String sql) {
        return new StatementAnalyzer(session, sql).invalid();
    }

    /** Returns the sequences that a statement of a function or trigger names, or null. */
    public static @Nullable SequenceRequest sequencesOf(SessionLocal session, Prepared statement) {
        return statement instanceof Query || statement instanceof Call || statement instanceof DataChangeStatement
                ? new StatementAnalyzer(session, "").single(statement).sequences()
                : null;
    }

    private StatementDescription withVisibleColumns(JdbcConnection h2) {
        try {
            String listed = MergeColumns.listVisible(session, h2.nativeSQL(sql));
            StatementDescription found = new StatementAnalyzer(session, listed).describe(h2);
            Set<Trait> all = EnumSet.of(Trait.LACKS_COLUMNS);
            all.addAll(found.traits());
            return found.kind() == Kind.PREPARE
                    ? invalid()
                    : new StatementDescription(
                            found.kind(), all, found.tables(), found.ddl(), found.sequences(), List.of(listed));
        } catch (SQLException | DbException e) {
            return invalid();
        }
    }

    private StatementDescription invalid() {
        set(Trait.AUDITED, text().hasDefinition());
        return result(Kind.INVALID, List.of());
    }

    /** Most statements need no tokens, so the searches in the text only decide whether to read them. */
    private StatementDescription describe(JdbcConnection h2) throws SQLException {
        set(
                Trait.CALLS_ADMIN_FUNCTION,
                SqlText.contains(sql, StatementText.FUNCTION_PREFIX) && text().callsAdminFunction());
        int semicolon = sql.indexOf(';');
        if (semicolon >= 0 && semicolon < sql.length() - 1) {
            set(Trait.PREPARES_COMMIT, text().preparesCommit());
            List<String> texts = text().parts();
            if (texts.size() > 1) {
                return result(Kind.PARTS, texts);
            }
        }
        try (FunctionPath path = traits.contains(Trait.CALLS_ADMIN_FUNCTION) ? new FunctionPath(session) : null;
                CommandInterface command = session.prepareCommand(h2.nativeSQL(sql))) {
            List<Prepared> statements = CommandTree.statements((Command) command);
            boolean hidesRest = CommandTree.hasUnparsedRest((Command) command);
            return statements.size() == 1 && !hidesRest ? single(statements.get(0)) : several(statements, hidesRest);
        }
    }

    private StatementDescription several(List<Prepared> statements, boolean hidesRest) {
        statements.forEach(statement -> parts.add(CommandTree.executed(statement)));
        if (text().hasDefinition()) {
            defines(DdlKind.SCRIPT);
        } else if (hidesRest) {
            parts.tables.addAll(TemporaryTableCopier.global(session.getDatabase()));
        }
        List<String> texts = text().partsAroundChanges();
        return result(Kind.OTHER, texts.size() > 1 ? texts : List.of());
    }

    private StatementDescription single(Prepared written) {
        Prepared statement = CommandTree.executed(written);
        set(Trait.EXPLAINS_EXECUTION, written instanceof Explain && written != statement);
        if (statement instanceof Explain) {
            return result(Kind.QUERY, List.of());
        }
        if (statement instanceof PrepareProcedure || statement instanceof DeallocateProcedure) {
            return result(
                    statement instanceof PrepareProcedure ? Kind.PREPARE : Kind.DEALLOCATE,
                    List.of(H2Statements.procedureName(statement)));
        }
        if (ScriptFile.canRead(written)) {
            traits.add(Trait.AUDITED);
            return result(Kind.SCRIPT_FILE, List.of());
        }
        parts.add(statement);
        if (parts.groupKeys.lackOneOf(sql, session.getMode())) {
            traits.add(Trait.LOSES_GROUP_KEY);
        }
        Kind kind = Kind.OTHER;
        switch (statement) {
            case Query _, Call _ -> {
                kind = Kind.QUERY;
                query(statement);
            }
            case DataChangeStatement change -> kind = change(change);
            case DefineCommand definition when written == definition -> definition(definition);
            default -> other(statement);
        }
        if (clause != null) {
            clause.statements().forEach(parts::add);
        }
        return result(kind, List.of());
    }

    private void query(Prepared query) {
        set(
                Trait.LOCKS_PLAINLY,
                traits.contains(Trait.LOCKS_ROWS) && parts.queries == 1 && parts.filters == 1 && !parts.generatesRows);
        set(
                Trait.LOCKS_TABLE,
                query instanceof Select select
                        && select.getForUpdate() == ForUpdate.DEFAULT
                        && select.getCondition() == null
                        && select.getFetch() == null
                        && parts.filters == 1);
        if (parts.queries <= 1 && parts.tables.isEmpty() && !parts.generatesRows) {
            parts.evaluatesOnce(SequenceRequest.Values.ONE);
        }
    }

    private Kind change(DataChangeStatement change) {
        if (change instanceof Update || change instanceof Delete) {
            if (parts.queries == 0 && parts.filters == 1 && H2Statements.limit(change) == null) {
                traits.add(Trait.WRITES_PLAINLY);
                set(Trait.WRITES_BY_KEY, comparesColumnWithValue(H2Statements.condition(change)));
            }
            return change instanceof Update ? Kind.UPDATE : Kind.DELETE;
        }
        set(Trait.COPIES_ROWS, parts.filters > 0);
        set(
                Trait.MERGES_PLAINLY,
                change instanceof MergeUsing
                        && !traits.contains(Trait.LOCKS_ROWS)
                        && !traits.contains(Trait.WRITES_IN_QUERY));
        if (change instanceof Insert
                && clause == null
                && !H2Statements.ignoresDuplicates(change)
                && H2Statements.duplicateKeyUpdates(change) == null) {
            set(Trait.ONLY_INSERTS, !traits.contains(Trait.WRITES_IN_QUERY));
            if (parts.queries == 0) {
                parts.evaluatesOnce(SequenceRequest.Values.ONE_BEFORE_WAITING);
            }
        }
        return Kind.INSERT;
    }

    private static boolean comparesColumnWithValue(@Nullable Object condition) {
        if (!(condition instanceof Comparison comparison)
                || H2Expressions.compareType(comparison) != Comparison.EQUAL) {
            return false;
        }
        Expression value = comparison.getSubexpression(1);
        return comparison.getSubexpression(0) instanceof ExpressionColumn
                && (value instanceof Parameter || value.isConstant());
    }

    private void definition(DefineCommand statement) {
        DdlKind kind = DdlKind.of(statement);
        defines(kind);
        set(
                Trait.LOOKS_FIRST,
                (kind == DdlKind.SINGLE || statement instanceof CreateTable) && DdlKind.looksFirst(statement));
        set(Trait.LEAVES_TRANSACTION_OPEN, statement.isTransactional());
        boolean readsRows = statement instanceof AlterTable
                || statement instanceof AlterTableAlterColumn
                || statement instanceof CreateIndex;
        if (statement instanceof CreateTable) {
            traits.add(Trait.CREATES_TABLE);
            set(Trait.USES_DEFAULT_ENGINE, H2Statements.tableData(statement).tableEngine == null);
            readsRows = H2Statements.tableQuery(statement) != null;
        }

        if (readsRows && CommandTree.any(statement, SessionDependence::usesSeed)) {
            traits.add(Trait.HAS_EFFECTS);
        }
        set(
                Trait.HAS_DRY_RUN,
                readsRows
                        && (kind == DdlKind.SINGLE || kind == DdlKind.CONDITIONAL)
                        && statement.getParameters().isEmpty()
                        && !traits.contains(Trait.WRITES_IN_QUERY));
        set(Trait.CAN_BE_JOB, traits.contains(Trait.HAS_DRY_RUN) && !SessionDependence.of(statement));
    }

    private void other(Prepared statement) {
        switch (statement) {
            case ScriptCommand _ -> traits.add(Trait.SHOWS_SEQUENCES);
            // ALTER TABLE IF EXISTS and others that find nothing to change.
            case NoOperation _ -> set(Trait.AUDITED, text().hasDefinition());
            case TransactionCommand _
            when !SHUTDOWNS.contains(statement.getType()) -> {
                traits.add(Trait.CONTROLS_TRANSACTION);
                set(Trait.PREPARES_COMMIT, statement.getType() == CommandInterface.PREPARE_COMMIT);
            }
            case TransactionCommand _, DefineCommand _, ExecuteImmediate _, RunScriptCommand _ ->
                defines(DdlKind.SCRIPT);
            default -> {}
        }
    }

    private void defines(DdlKind kind) {
        ddl = kind;
        traits.add(Trait.AUDITED);
        List<Table> temporaries = new ArrayList<>(session.getLocalTempTables());
        temporaries.addAll(TemporaryTableCopier.global(session.getDatabase()));
        temporaries.removeIf(table -> kind != DdlKind.SCRIPT && !text().hasName(table.getName()));
        parts.tables.addAll(temporaries);
    }

    private void set(Trait trait, boolean applies) {
        if (applies) {
            traits.add(trait);
        }
    }

    private StatementText text() {
        if (text == null) {
            text = new StatementText(sql, session.getMode());
        }
        return text;
    }

    private StatementDescription result(Kind kind, List<String> texts) {
        return new StatementDescription(kind, traits, parts.tables, ddl, parts.sequenceRequest(), texts);
    }
}
