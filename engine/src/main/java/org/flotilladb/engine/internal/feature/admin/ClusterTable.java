package org.flotilladb.engine.internal.feature.admin;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.result.ValuesCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.VirtualTableIndex;
import org.h2.message.DbException;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.h2.table.TableType;
import org.h2.table.VirtualTable;
import org.h2.util.ParserUtil;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueTimestampTimeZone;

/**
 * A system table whose rows are requested from the cluster, page by page, when a statement reads
 * them. It is not part of any transaction. If a statement reads a short table repeatedly, as joins do, the rows are
 * requested once.
 */
final class ClusterTable extends VirtualTable {
    static final String TYPE = "SYSTEM TABLE";
    private static final int MAX_KEPT_ROWS = 1000;

    private final Function<SessionLocal, Iterator<Value[]>> source;
    private final long assumedRows;
    private final Index scan;
    private boolean needsAdmin = true;
    private final Map<SessionLocal, Kept> kept = Collections.synchronizedMap(new WeakHashMap<>());

    /** The rows that a statement has read. The start time identifies the statement. */
    private record Kept(ValueTimestampTimeZone began, List<Value[]> rows) {}

    /**
     * Creates a table of a schema.
     *
     * @param assumedRows the number of rows that the planner assumes
     */
    ClusterTable(
            Schema schema,
            int id,
            String name,
            Column[] columns,
            long assumedRows,
            Function<SessionLocal, Iterator<Value[]>> source) {
        super(schema, id, name);
        this.source = source;
        this.assumedRows = assumedRows;
        setColumns(columns);
        scan = new Scan(IndexColumn.wrap(columns));
    }

    /** Declares that the source omits what the user must not see. Called before the first use. */
    void showsOwnRowsToUsers() {
        needsAdmin = false;
    }

    /** Creates a nullable column. */
    static Column column(String name, TypeInfo type) {
        return new Column(name, type);
    }

    private Iterator<Value[]> rows(SessionLocal session) {
        if (needsAdmin) {
            BatchThread.checkAdmin(session);
        }
        ValueTimestampTimeZone began = session.getCommandStartOrEnd();
        Kept known = kept.get(session);
        if (known != null && known.began.equals(began)) {
            return known.rows.iterator();
        }
        kept.remove(session);
        return new Keeping(source.apply(session), rows -> kept.put(session, new Kept(began, rows)));
    }

    /** Passes rows on and collects them, unless there are too many. */
    private static final class Keeping implements Iterator<Value[]> {
        private final Iterator<Value[]> rows;
        private final Consumer<List<Value[]>> whenAll;
        private List<Value[]> seen = new ArrayList<>();

        Keeping(Iterator<Value[]> rows, Consumer<List<Value[]>> whenAll) {
            this.rows = rows;
            this.whenAll = whenAll;
        }

        @Override
        public boolean hasNext() {
            boolean more = rows.hasNext();
            if (!more && seen != null) {
                whenAll.accept(seen);
                seen = null;
            }
            return more;
        }

        @Override
        public Value[] next() {
            Value[] row = rows.next();
            if (seen != null && seen.size() < MAX_KEPT_ROWS) {
                seen.add(row);
            } else {
                seen = null;
            }
            return row;
        }
    }

    @Override
    public StringBuilder getSQL(StringBuilder builder, int sqlFlags) {
        getSchema().getSQL(builder, sqlFlags).append('.');
        return ParserUtil.quoteIdentifier(builder, getName(), sqlFlags);
    }

    @Override
    public TableType getTableType() {
        return TableType.SYSTEM_TABLE;
    }

    @Override
    public String getSQLTableType() {
        return TYPE;
    }

    @Override
    public boolean canDrop() {
        return false;
    }

    @Override
    public Index getScanIndex(SessionLocal session) {
        return scan;
    }

    @Override
    public long getMaxDataModificationId() {
        // Prevents H2 from reusing the results of earlier queries.
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isDeterministic() {
        return false;
    }

    @Override
    public boolean canGetRowCount(SessionLocal session) {
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        throw DbException.getInternalError(toString());
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return assumedRows;
    }

    /** The only access path of the table. */
    private final class Scan extends VirtualTableIndex {
        Scan(IndexColumn[] columns) {
            super(ClusterTable.this, ClusterTable.this.getName() + "_SCAN", columns);
        }

        /** Otherwise H2 searches once for each value of an IN, and gets all rows each time. */
        @Override
        public boolean isFindUsingFullTableScan() {
            return true;
        }

        @Override
        public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
            try {
                return new ValuesCursor(rows(session));
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
        }

        @Override
        public double getCost(
                SessionLocal session,
                int[] masks,
                TableFilter[] filters,
                int filter,
                SortOrder sortOrder,
                AllColumnsForPlan allColumns,
                boolean isSelectCommand) {
            return assumedRows;
        }

        @Override
        public String getCreateSQL() {
            return null;
        }

        @Override
        public String getPlanSQL() {
            return ClusterTable.this
                    .getSQL(new StringBuilder(), TRACE_SQL_FLAGS)
                    .append(".clusterScan")
                    .toString();
        }

        @Override
        public Cursor findFirstOrLast(SessionLocal session, boolean first) {
            throw DbException.getUnsupportedException("the least or greatest row of " + getName());
        }
    }
}
