package org.flotilladb.engine.internal.statement;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.h2.command.Prepared;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.SequenceValue;
import org.h2.expression.function.DBObjectFunction;
import org.h2.expression.function.table.TableFunction;
import org.h2.mode.FunctionsPostgreSQL;
import org.h2.mode.Regclass;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.table.DataChangeDeltaTable;
import org.h2.table.DualTable;
import org.h2.table.MetaTable;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.VirtualTable;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/** Collects the tables, sequences and functions that parsed statements use. Used by one thread. */
final class StatementParts {
    private final SessionLocal session;
    private final Set<Trait> traits;
    private final Set<Sequence> sequences = new LinkedHashSet<>();
    private int sequenceCalls;
    private SequenceRequest.Values values = SequenceRequest.Values.MANY;

    /** The tables that have rows of their own. */
    final List<Table> tables = new ArrayList<>();

    final GroupKeys groupKeys = new GroupKeys();

    int queries;
    /** How often the statements name a table or another source of rows. */
    int filters;
    /** Whether rows come from a function, a range or another query. */
    boolean generatesRows;

    StatementParts(SessionLocal session, Set<Trait> traits) {
        this.session = session;
        this.traits = traits;
    }

    void add(Prepared statement) {
        CommandTree.visit(statement, this::addPart);
    }

    private void addPart(Object part) {
        switch (part) {
            case ExpressionColumn column -> {
                if (column.getColumn() != null
                        && column.getColumn().getTable() instanceof MetaTable
                        && column.getColumn().getName().equalsIgnoreCase("IDENTITY_BASE")) {
                    traits.add(Trait.SHOWS_SEQUENCES);
                }
                if (column.getTableFilter() instanceof TableFilter side
                        && side.getCommonJoinColumns() != null
                        && side.getCommonJoinColumns().keySet().stream()
                                .anyMatch(each -> HiddenColumn.of(each) != null)) {
                    traits.add(Trait.JOINS_HIDDEN_COLUMN);
                }
                if (isOfWrongSide(column)) {
                    traits.add(Trait.MISTAKES_JOIN_COLUMN);
                }
            }
            case Table table -> addTable(table);
            case TableFilter _ -> filters++;
            case DBObjectFunction _, Regclass _, FunctionsPostgreSQL _ -> traits.add(Trait.SEARCHES_CATALOG);
            case Query query -> {
                queries++;
                if (query.getForUpdate() != null) {
                    traits.add(Trait.LOCKS_ROWS);
                }
            }
            case DataChangeStatement change
            when StatementEffects.tablesRunCode(change) -> traits.add(Trait.TABLES_RUN_CODE);
            case Column column
            when column.getTable() == null && column.getDefaultExpression() == null ->
                addDefaultOfDomain(column.getEffectiveDefaultExpression());
            default -> {
                if (StatementEffects.readsSession(part)) {
                    traits.add(Trait.READS_SESSION);
                } else if (StatementEffects.isSequence(part)) {
                    addSequence((Expression) part);
                }
            }
        }
        if (StatementEffects.readsHistory(part)) {
            traits.add(Trait.READS_HISTORY);
        } else if (StatementEffects.hasEffects(part)) {
            traits.add(Trait.HAS_EFFECTS);
        } else if (StatementEffects.passesConnection(part)) {
            traits.add(Trait.PASSES_CONNECTION);
        }
        generatesRows |= part instanceof TableFunction;
        if (part instanceof Select select) {
            groupKeys.add(select);
        }
        if (H2Expressions.ownFunctionName(part).endsWith("ADVISORY_XACT_LOCK")) {
            traits.add(Trait.LOCKS_ROWS);
        } else if (MisreadValues.of(session, part) instanceof Trait refused) {
            traits.add(refused);
        }
    }

    /**
     * A column of USING has the value of the right side of a RIGHT JOIN, but H2 takes the left one if both are the same table. It writes that
     * choice into the text of an inner query, so no correction of the plan could find it.
     */
    private static boolean isOfWrongSide(ExpressionColumn column) {
        TableFilter side = column.getTableFilter();
        return side != null
                && column.getOriginalTableAliasName() == null
                && side.getCommonJoinColumns() != null
                && side.getCommonJoinColumns().containsKey(column.getColumn())
                && !side.equals(side.getCommonJoinColumnsFilter(column.getColumn()));
    }

    private void addTable(Table table) {
        if (table instanceof DataChangeDeltaTable) {
            traits.add(Trait.WRITES_IN_QUERY);
        } else if (table instanceof VirtualTable
                && table.getSchema().getName().equals(FunctionPath.schemaName(table.getDatabase()))) {
            traits.add(Trait.READS_ADMIN_TABLE);
        } else if (table instanceof MetaTable && table.getName().equalsIgnoreCase("SEQUENCES")) {
            traits.add(Trait.SHOWS_SEQUENCES);
        }
        if (table instanceof VirtualTable || table instanceof QueryExpressionTable) {
            generatesRows |= !(table instanceof DualTable);
        } else {
            tables.add(table);
        }
    }

    /** A new column takes its values from the default of its domain as from one that the statement names. */
    private void addDefaultOfDomain(@Nullable Expression inherited) {
        if (inherited != null) {
            CommandTree.visitPlan(inherited, part -> {
                if (StatementEffects.isSequence(part)) {
                    addSequence((Expression) part);
                } else if (StatementEffects.hasEffects(part)) {
                    traits.add(Trait.HAS_EFFECTS);
                }
            });
        }
    }

    private void addSequence(Expression call) {
        sequenceCalls++;
        if (call instanceof SequenceValue) {
            sequences.add(H2Expressions.sequence(call));
            return;
        }
        // NEXTVAL('name') finds its sequence only when it runs. The text may have a schema and quotes.
        traits.add(Trait.SEARCHES_CATALOG);
        Expression argument = call.getSubexpression(call.getSubexpressionCount() - 1);
        String text = argument.isConstant() ? argument.getValue(session).getString() : null;
        StatementText name = text == null ? null : new StatementText(text, session.getMode());
        for (Schema schema : session.getDatabase().getAllSchemasNoMeta()) {
            for (Sequence sequence : schema.getAllSequences()) {
                if (name == null
                        || name.hasName(sequence.getName())
                        || StringUtils.toUpperEnglish(sequence.getName()).equalsIgnoreCase(text)) {
                    sequences.add(sequence);
                }
            }
        }
        sequenceCalls += name == null ? 1 : 0;
    }

    /** Declares that the statement evaluates each of its expressions at most once. */
    void evaluatesOnce(SequenceRequest.Values one) {
        if (sequenceCalls == 1) {
            values = one;
        }
    }

    @Nullable
    SequenceRequest sequenceRequest() {
        sequences.removeIf(Sequence::isTemporary);
        return sequenceCalls == 0 ? null : new SequenceRequest(List.copyOf(sequences), values);
    }
}
