package org.flotilladb.engine.internal.alter;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.engine.internal.table.DdlObserver;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.table.TableFilter;

/** Records what H2 does during the statement of a {@link DryRun}. Used by one thread. */
final class StatementWatcher implements DdlObserver {

    private final boolean allowsMainColumn;
    private final Set<Long> createdTables = new TreeSet<>();
    private final Set<Long> readTables = new TreeSet<>();
    private final Set<TableFilter> copyFilters = Collections.newSetFromMap(new IdentityHashMap<>());
    private KeySpaceTable firstLocked;

    StatementWatcher(boolean allowsMainColumn) {
        this.allowsMainColumn = allowsMainColumn;
    }

    @Override
    public void created(KeySpaceTable table) {
        createdTables.add(table.physicalId());
    }

    @Override
    public void locks(KeySpaceTable table) {
        if (firstLocked == null) {
            firstLocked = table;
        }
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

    Set<Long> createdTables() {
        return createdTables;
    }

    Set<Long> readTables() {
        return readTables;
    }

    /** Returns the filter of the query with which H2 fills the copy of the table. Null unless there is exactly one. */
    TableFilter copyFilter() {
        return copyFilters.size() == 1 ? copyFilters.iterator().next() : null;
    }
}
