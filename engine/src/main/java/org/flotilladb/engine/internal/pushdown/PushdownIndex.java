package org.flotilladb.engine.internal.pushdown;

import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.value.Value;

/** An index that can use the query for which it is searched. */
public interface PushdownIndex {
    /** {@link #findAll} takes no further key after so many rows. */
    int MAX_BATCH_ROWS = 2048;

    /** A cursor that can show its next rows, so that a join reads their inner rows together. */
    interface RowsAhead extends Cursor {
        /** Up to so many rows that the cursor will return next. */
        List<Row> ahead(int count);

        @Override
        default boolean previous() {
            throw DbException.getUnsupportedException("previous");
        }
    }

    /** @param isComplete false if these are only the first rows */
    record Matches(List<Row> rows, boolean isComplete) {
        public static final Matches NONE = new Matches(List.of(), true);
    }

    /** The rows of the table, for a query with SKIP LOCKED. */
    interface ClaimableRows {
        /** Whether the query locks rows, and can claim them. */
        boolean canClaim(SessionLocal session);

        /** The transaction, after all that precedes the lock of a row. */
        StatementTransaction beforeLocks(SessionLocal session);

        /** Whether the locks also protect the work of other connections. */
        boolean guards(SessionLocal session);

        RowLayout layout();

        byte[] rowsPrefix();

        byte[] key(Row row);

        Row decode(SessionLocal session, byte[] key, byte[] value);
    }

    ClaimableRows claimable();

    /** The start and the end of the keys of a search; null if it finds one row at most. */
    Map.Entry<byte[], byte[]> range(SessionLocal session, SearchRow start, SearchRow end);

    /** False if the session leaves all searches to H2. */
    boolean pushesDown(SessionLocal session);

    /** Whether the rows are in this process, where a read needs no request. */
    boolean isLocal();

    /** Null if the index consists of the rows. */
    EntryLayout layout();

    /**
     * Like {@link org.h2.index.Index#find}. The cursor may omit rows and columns that the query does not need.
     *
     * @param start the bound that comes first in the index, also for a reverse search
     */
    Cursor find(SessionLocal session, SearchRow start, SearchRow end, Search search);

    /**
     * Searches for several keys with a few requests.
     *
     * @param keys each has the values of the same first columns: not NULL, and of the column's type or both integers
     * @return the matches of the first keys, at least of one; null if each key needs its own search
     */
    List<Matches> findAll(SessionLocal session, List<Value[]> keys, Search search);
}
