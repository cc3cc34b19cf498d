package org.flotilladb.engine;

import java.util.concurrent.atomic.LongAdder;

/**
 * The ways in which the engine runs a statement otherwise than H2 would. None may change a result, so each counts its uses, and the
 * comparison with H2 fails unless it reaches all of them. Only processes with a {@link ShortcutProbe} count. Thread-safe.
 */
public enum Shortcut {
    /** A text is prepared again with its earlier plan, and without a check of the catalog. */
    KNOWN_TEXT,
    /** A query reads the newest versions of the replicas in its process. */
    NEWEST_READ,
    /** A query reads the newest versions with one request to another process. */
    REMOTE_NEWEST_READ,
    /** An INSERT writes the rows of its query while it reads them. */
    STREAMED_INSERT,
    /** A view or derived table passes its rows one by one. */
    STREAMED_VIEW,
    /** A query of one row by a unique key does not watch the size of its result. */
    KEY_LOOKUP,
    /** The same through views, which then keep no result unless they have a subquery. */
    VIEW_LOOKUP,
    /** A query runs without its clauses, because its result is large. */
    LARGE_RESULT,
    /** The rows of a result move to temporary files. */
    RESULT_FILE,
    /** The rows that an UPDATE or DELETE has found move to a temporary file. */
    CHANGED_ROWS_FILE,
    /** The writes of a transaction move to a temporary file. */
    WRITE_FILE,
    /** A transaction writes a row without its lock, because its locks have used up their memory. */
    SKIPPED_LOCK,
    /** The writes of a statement share their entry in H2's undo log. */
    SHARED_SAVEPOINT,
    /** A write begins without its timestamp. */
    LATE_TIMESTAMP,
    /** One request locks several rows that a statement has read. */
    GROUPED_LOCKS,
    /** One request reads and locks a row. */
    LOCK_WITH_READ,
    /** A statement in autocommit mode locks its row, because an earlier one had a conflict. */
    HOT_ROW,
    /** A statement in autocommit mode locks the keys of its failed attempts before it reads. */
    LOCKS_FIRST,
    /** A locking query with a limit gets its rows in the order of its result. */
    LOCK_ORDER,
    /** The Stores find and lock the rows of a query with SKIP LOCKED. */
    CLAIMED_RANGE,
    /** One request locks the first free ones of many candidates. */
    CLAIMED_CANDIDATES,
    /** The first read of a snapshot takes its timestamp. */
    LATE_SNAPSHOT,
    /** A write of a row that FOR UPDATE has returned needs no timestamp. */
    SELECTED_ROW,
    /** The items of a batch run as one statement. */
    BATCH_AS_ONE,
    /** The rows of a batch are read before its items run. */
    BATCH_READS,
    /** The keys of inserted rows are checked together. */
    POSTPONED_CHECKS,
    /** A statement requests its values of sequences together with its timestamp. */
    EARLY_VALUES,
    /** A generated key gets its lock after the INSERT. */
    LATER_LOCKS,
    /** ALTER TABLE changes the layout of its table, and copies no row. */
    KEPT_ROWS,
    /** A query or change of one table uses another index than H2 has chosen. */
    PLANNED_INDEX,
    /** A join has another order or other indexes. */
    PLANNED_JOIN,
    /** A hash table answers the searches of a table. */
    HASHED_TABLE,
    /** The same for a view, a derived table or a WITH query. */
    HASHED_VIEW,
    /** A hash table keeps only the numbers of its rows. */
    HASHED_ROW_NUMBERS,
    /** A subquery returns the value that it had for the same outer values. */
    KEPT_SUBQUERY,
    /** Each branch of an OR has its own search. */
    UNION_OF_SEARCHES,
    /** One search starts or ends at the outermost bound of the branches of an OR. */
    BOUND_OF_BRANCHES,
    /** An index is searched for the rows in the list of an IN. */
    LIST_OF_KEYS,
    /** The subquery of an EXISTS or IN runs first, and gives the keys for an outer table. */
    SEMI_JOIN,
    /** An IN searches its subquery for a value. */
    PROBED_IN,
    /** MIN and MAX read only the ends of a range. */
    ENDS_OF_RANGE,
    /** A query with GROUP BY and a limit stops after its groups. */
    GROUPED_PAGE,
    /** The query of a view gets conditions or a limit from the query that reads it. */
    ENTERED_VIEW,
    /** The same for a limit. */
    LIMIT_IN_VIEW,
    /** The branches of a UNION ALL get its order and its limit. */
    LIMIT_IN_UNION,
    /** A view with ROW_NUMBER stops at the highest number that is wanted. */
    NUMBERED_PAGE,
    /** An outer join to a unique key is not read, because nothing uses it. */
    UNUSED_JOIN,
    /** The groups of a query are found by their hash codes. */
    HASHED_GROUPS,
    /** The hash table of a view is built from the rows that another use of the view has computed, or will need. */
    SHARED_VIEW,
    /** The hidden column of an index stands for an expression of the query. */
    INDEXED_EXPRESSION,
    /** The Stores omit rows or columns. */
    FILTER_AT_STORES,
    /** The Stores aggregate rows. */
    GROUPS_AT_STORES,
    /** The Stores return only the first rows in the order of a query. */
    ORDER_AT_STORES,
    /** The session aggregates rows before H2 sees them. */
    GROUPS_IN_SCAN,
    /** Groups are computed from the rows and then sorted, in place of a scan of an index. */
    SORTED_GROUPS,
    /** H2 sees only the rows within the limit of a sorted query. */
    FIRST_ROWS,
    /** The inner rows of a join or subquery are read together, or kept for the next outer rows. */
    JOIN_LOOKUPS,
    /** The rows for the values of an IN are read together. */
    LIST_LOOKUPS,
    /** The same for a column after the first one of its index. */
    LIST_OF_LATER_COLUMN,
    /** The Stores search for the entries with several prefixes. */
    PREFIX_LOOKUPS,
    /** The entries of an index stand for their rows. */
    COVERING_INDEX,
    /** The same for EXISTS, although its query names other columns. */
    EXISTS_FROM_INDEX,
    /** A scan passes the entries that equal the last one. */
    DISTINCT_ENTRIES,
    /** The Stores return rows together with their entries. */
    ROWS_WITH_ENTRIES;

    @SuppressWarnings("ImmutableEnumChecker")
    private final LongAdder uses = new LongAdder();

    public void count() {
        if (ShortcutProbe.IS_ENABLED) {
            uses.increment();
        }
    }

    /** Counts a use if the shortcut is taken, and returns whether it is. */
    public boolean countIf(boolean isTaken) {
        if (isTaken) {
            count();
        }
        return isTaken;
    }

    public long uses() {
        return uses.sum();
    }
}
