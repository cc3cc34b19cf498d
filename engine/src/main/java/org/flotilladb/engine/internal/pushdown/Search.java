package org.flotilladb.engine.internal.pushdown;

import org.h2.table.TableFilter;

/**
 * What a query needs from one search of an index.
 *
 * @param filter the first table of a query that locks no rows, if a program may reduce the search; otherwise null
 * @param keyCount how many keys the query will probably read; 0 if that is unknown
 * @param rowCount how many rows it will at least use if it finds them; 0 if that is unknown
 * @param distinctColumns unless 0, one entry is enough of all that are equal in so many columns
 * @param topCount unless 0, only so many rows are needed: the first ones in the order of the query
 */
public record Search(
        TableFilter filter,
        boolean reverse,
        RowUse rowUse,
        int keyCount,
        int rowCount,
        int distinctColumns,
        int topCount) {

    /** When the rows of index entries are read. */
    public enum RowUse {
        /** Before H2 sees an entry. The statement may write, or take new timestamps, so the row may be gone later. */
        ALWAYS,
        /** When H2 asks for a column that the entry lacks, as it probably will. */
        MOSTLY,
        /** The same, but H2 skips the first entries. */
        AFTER_OFFSET,
        /** The same, but the entries have all columns that the query names. */
        HARDLY,
        /** Never: EXISTS ignores the other columns, so they are NULL. */
        NEVER;

        public boolean isCovered() {
            return this == HARDLY || this == NEVER;
        }
    }

    /** A search for all rows and columns. */
    public static Search plain(boolean reverse, int keyCount) {
        return new Search(null, reverse, RowUse.ALWAYS, keyCount, keyCount, 0, 0);
    }

    /** A search that reads a row only if H2 asks for it. */
    public static Search ofEntries(boolean reverse, int keyCount) {
        return new Search(null, reverse, RowUse.HARDLY, keyCount, keyCount, 0, 0);
    }
}
