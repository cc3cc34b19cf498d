package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.engine.internal.catalog.DdlObserver;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.command.Prepared;
import org.h2.constraint.Constraint;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;

/** Records what H2 does during the statement of a {@link DryRun}. Used by one thread. */
final class StatementWatcher implements DdlObserver {

    private final boolean allowsMainColumn;
    private final Set<Long> createdTables = new TreeSet<>();
    private final Set<Long> readTables = new TreeSet<>();
    private final List<TableFilter> copyFilters = new ArrayList<>();
    private KeySpaceTable firstLocked;

    /** Null unless the statement changes columns. */
    private Prepared columnChange;

    private boolean hasFunctionRead;

    StatementWatcher(boolean allowsMainColumn) {
        this.allowsMainColumn = allowsMainColumn;
    }

    @Override
    public void created(Table table) {
        createdTables.add(((KeySpaceTable) table).physicalId());
    }

    @Override
    public void locks(SessionLocal session, Table table) {
        if (firstLocked == null) {
            firstLocked = (KeySpaceTable) table;
            columnChange =
                    H2CallContext.copiesTable() ? RunningCommand.of(session).statement() : null;
        }
    }

    @Override
    public void statementBegins() {
        hasFunctionRead |= H2CallContext.runsFunction();
    }

    @Override
    public void plans(TableFilter filter) {
        readTables.add(((KeySpaceTable) filter.getTable()).physicalId());
        if (filter.getTable().equals(firstLocked) && !createdTables.isEmpty()) {
            copyFilters.add(filter);
        }
    }

    @Override
    public boolean allowsMainColumn() {
        return allowsMainColumn;
    }

    /** Returns the number of the table that ALTER TABLE or CREATE INDEX names, or 0. H2 locks this table first. */
    long changedTable() {
        return firstLocked == null ? 0 : firstLocked.physicalId();
    }

    /** Returns whether a function has run SQL. H2 may have put its result for empty tables and another session into a definition. */
    boolean hasFunctionRead() {
        return hasFunctionRead;
    }

    /** Returns whether H2 would check the existing rows of a table against a new CHECK or foreign key. */
    boolean checksRows(Constraint constraint) {
        return columnChange != null
                ? !H2Statements.uncheckedConstraints(columnChange).contains(constraint.getName())
                // With NOCHECK, H2 adds a constraint without a query on its table.
                : readTables.contains(((KeySpaceTable) constraint.getTable()).physicalId());
    }

    Set<Long> createdTables() {
        return createdTables;
    }

    Set<Long> readTables() {
        return readTables;
    }

    /** Returns the filter of the query with which H2 fills the copy of the table. Null if another query reads the table. */
    TableFilter copyFilter() {
        // H2 prepares some queries twice, such as those with LIKE.
        long queries = copyFilters.stream()
                .map(filter ->
                        filter.getSelect() == null ? "" : filter.getSelect().getPlanSQL(HasSQL.DEFAULT_SQL_FLAGS))
                .distinct()
                .count();
        return queries == 1 ? copyFilters.get(copyFilters.size() - 1) : null;
    }
}
