package org.flotilladb.engine.internal.catalog;

import org.h2.engine.SessionLocal;
import org.h2.table.Table;
import org.h2.table.TableFilter;

/** Watches what H2 does with the tables of a mirror during a DDL statement. Called by the thread of the statement. */
public interface DdlObserver {

    DdlObserver NONE = new DdlObserver() {};

    /** H2 begins a statement, perhaps one of a function. */
    default void statementBegins() {}

    /** H2 has created the object of a table. */
    default void created(Table table) {}

    /** H2 locks a table exclusively. */
    default void locks(SessionLocal session, Table table) {}

    /** H2 plans a query that reads the table of this filter. */
    default void plans(TableFilter filter) {}

    /** Returns whether a new primary key of an empty table may become the row number. */
    default boolean allowsMainColumn() {
        return true;
    }
}
