package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.ClaimableRows;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction.ClaimRange;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.command.query.ForUpdate;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.index.IndexCondition;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.TableFilter;

/**
 * Gives a query with SKIP LOCKED only rows that it has claimed, so H2 asks for no lock in vain. The Stores find these rows if they can
 * check the condition, and the order is that of the index. Otherwise this cursor reads the candidates, and claims many at once. Used
 * by the thread of the session.
 */
final class SkipLockedCursor extends LockOrderCursor {
    private static final int FIRST_CANDIDATES = 32;
    private static final int MAX_CANDIDATES = 8192;
    private static final long MAX_CANDIDATE_BYTES = 4 << 20;

    /** Null if H2 locks the rows of the current search one by one. */
    private ClaimableRows rows;

    private StatementTransaction transaction;
    /** Null between two claims. */
    private KeyCursor claimed;
    /** Null if the Stores find them. */
    private TreeMap<byte[], Row> candidates;
    /** Follows the candidates. The transaction has written it, so it needs no claim. */
    private Row written;

    private boolean hasEnded;
    private Row current;
    private long wantedRows;
    private int windowRows = FIRST_CANDIDATES;
    /** How many candidates the search has had. The next one probably needs as many. */
    private int passedRows;

    SkipLockedCursor(TableFilter filter, AllColumnsForPlan namedColumns) {
        super(filter, namedColumns);
    }

    /** The condition is evaluated twice. */
    static boolean skips(Select select) {
        return select != null && select.getForUpdate() == ForUpdate.SKIP_LOCKED && isRepeatable(select.getCondition());
    }

    @Override
    public void find(SessionLocal session, ArrayList<IndexCondition> conditions) {
        rows = null;
        claimed = null;
        candidates = null;
        written = null;
        super.find(session, conditions);

        if (index == null || !index.pushesDown(session) || isAlwaysFalse() || !decidesResult()) {
            return;
        }
        try {
            Map.Entry<byte[], byte[]> range =
                    isOneRange(conditions) ? index.range(session, getStart(), getEnd()) : null;
            if ((range != null || !isOneRange(conditions)) && index.claimable().canClaim(session)) {
                begin(session, range);
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** In an inner join, a claimed row might have no partner. Other workers would then skip a row that is not taken. */
    private boolean decidesResult() {
        if (select.getTopTableFilter() != filter
                || filter.getNestedJoin() != null
                || filter.getJoinCondition() != null) {
            return false;
        }
        for (TableFilter joined = filter.getJoin(); joined != null; joined = joined.getJoin()) {
            if (!joined.isJoinOuter()) {
                return false;
            }
        }
        return select.getCondition() == null || needsNoJoinedTable(select.getCondition());
    }

    /** @param range null for a list of values */
    private void begin(SessionLocal session, Map.Entry<byte[], byte[]> range) {
        rows = index.claimable();
        transaction = rows.beforeLocks(session);
        QueryLimits limits = QueryLimits.of(select, session);
        // Without a limit in the text, the statement may have one, or EXISTS may stop at the first row.
        wantedRows = limits == null || limits.fetch() == QueryLimits.ALL ? 1 : limits.end();
        byte[] program = range == null || reverse || !keepsIndexOrder()
                ? null
                : new QueryCompiler(session, filter).claimFilter(rows.layout());
        claimed = transaction.claim(
                program == null
                        ? null
                        : new ClaimRange(
                                range.getKey(), range.getValue(), rows.rowsPrefix(), index.layout() != null, program),
                count(),
                rows.guards(session));
        if (!Shortcut.CLAIMED_RANGE.countIf(claimed != null)) {
            candidates = new TreeMap<>(Arrays::compareUnsigned);
            windowRows =
                    (int) Math.min(MAX_CANDIDATES, Math.max(FIRST_CANDIDATES, 2 * Math.max(wantedRows, passedRows)));
            passedRows = 0;
            hasEnded = false;
        }
    }

    private int count() {
        return (int) Math.max(1, Math.min(wantedRows, Integer.MAX_VALUE));
    }

    @Override
    public boolean next() {
        if (rows == null) {
            return super.next();
        }
        try {
            current = candidates == null ? nextOfRange() : nextCandidate();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
        wantedRows--;
        return current != null;
    }

    private Row nextOfRange() {
        return claimed.next() ? rows.decode(filter.getSession(), claimed.key(), claimed.value()) : null;
    }

    private Row nextCandidate() {
        while (true) {
            if (claimed != null && claimed.next()) {
                return candidates.get(claimed.key());
            }
            claimed = null;
            if (written != null || hasEnded) {
                Row own = written;
                written = null;
                return own;
            }
            claimNext(filter.getSession());
        }
    }

    private void claimNext(SessionLocal session) {
        passedRows += candidates.size();
        candidates.clear();
        List<byte[]> keys = new ArrayList<>();
        long sizeBytes = 0;
        while (keys.size() < ShortcutProbe.rows(windowRows)
                && sizeBytes < MAX_CANDIDATE_BYTES
                && written == null
                && !hasEnded) {
            session.checkCanceled();
            hasEnded = !super.next();
            Row row = hasEnded ? null : super.get();
            if (row != null && matches(session, row)) {
                byte[] key = rows.key(row);
                if (transaction.buffers(key)) {
                    written = row;
                } else {
                    keys.add(key);
                    candidates.put(key, row);
                    sizeBytes += row.getMemory();
                }
            }
        }
        windowRows = Math.min(MAX_CANDIDATES, 4 * windowRows);
        claimed = Shortcut.CLAIMED_CANDIDATES.countIf(!keys.isEmpty())
                ? transaction.claim(keys, count(), rows.guards(session))
                : null;
    }

    private boolean matches(SessionLocal session, Row row) {
        filter.set(row);
        try {
            return select.getCondition() == null || select.getCondition().getBooleanValue(session);
        } catch (DbException e) {
            if (SqlErrorConverter.kind(e.getSQLException()) != null) {
                throw e;
            }
            // H2 reports the error if it gets so far.
            return true;
        }
    }

    @Override
    public Row get() {
        return rows == null ? super.get() : current;
    }

    @Override
    public SearchRow getSearchRow() {
        return rows == null ? super.getSearchRow() : current;
    }

    @Override
    public List<Row> ahead(int count) {
        return rows == null ? super.ahead(count) : List.of();
    }
}
