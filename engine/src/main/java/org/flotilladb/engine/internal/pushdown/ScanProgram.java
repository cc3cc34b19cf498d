package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.engine.Constants;
import org.h2.value.ValueBoolean;

/**
 * What a scan does with each row. Nodes of different releases exchange the encoded form, so a new operator or a new meaning needs a new
 * cluster version.
 *
 * @param filter rows for which it is not TRUE are omitted
 * @param columns the columns of the returned rows, the others are NULL; null for all
 * @param isGrouped whether only the first row of each group is returned, with the aggregates of the other rows
 * @param entries null unless the scan reads index entries, which are returned whole
 * @param order null unless only the first rows in this order are returned, in any order
 * @param layout of the rows
 */
record ScanProgram(
        RowExpression filter,
        BitSet columns,
        boolean isGrouped,
        List<RowExpression> groupBy,
        List<RowAggregate> aggregates,
        EntryLayout entries,
        RowOrder order,
        RowLayout layout) {
    static final RowExpression ALL_ROWS = RowExpression.constant(ValueBoolean.TRUE);
    static final int MAX_BYTES = 16 << 10;

    /** Clients of cluster version 10 also send it as format 1. */
    private static final int PLAIN_FORMAT = 2;

    /** Adds the layout. The format between is that of {@link PrefixRun}. */
    private static final int LAYOUT_FORMAT = 4;

    private static final int PROJECTS = 1;
    private static final int GROUPS = 2;
    private static final int READS_ENTRIES = 4;
    private static final int SORTS = 8;

    ScanProgram {
        require(filter.isCondition(), "a filter that is no condition");
        require(isGrouped || (groupBy.isEmpty() && aggregates.isEmpty()), "aggregates without groups");
        require(columns == null || columns.length() <= Constants.MAX_COLUMNS, "an invalid column number");
        require(entries == null || columns == null, "a projection of index entries");
        require(order == null || !isGrouped, "an order of groups");
        int nodeCount = filter.nodeCount();
        for (RowOrder.Key key : order == null ? List.<RowOrder.Key>of() : order.keys()) {
            nodeCount += key.value().nodeCount();
        }
        for (RowExpression key : groupBy) {
            nodeCount += key.nodeCount();
        }
        for (RowAggregate aggregate : aggregates) {
            nodeCount += aggregate.argument().nodeCount();
        }
        require(nodeCount <= RowExpression.MAX_NODES, "too many expressions");
    }

    /** A program for entries, or for rows with the plain layout. */
    ScanProgram(
            RowExpression filter,
            BitSet columns,
            boolean isGrouped,
            List<RowExpression> groupBy,
            List<RowAggregate> aggregates,
            EntryLayout entries,
            RowOrder order) {
        this(filter, columns, isGrouped, groupBy, aggregates, entries, order, RowLayout.PLAIN);
    }

    /** A program for rows, without an order. */
    ScanProgram(
            RowExpression filter,
            BitSet columns,
            boolean isGrouped,
            List<RowExpression> groupBy,
            List<RowAggregate> aggregates) {
        this(filter, columns, isGrouped, groupBy, aggregates, null, null);
    }

    ScanProgram with(RowLayout rows) {
        return new ScanProgram(filter, columns, isGrouped, groupBy, aggregates, entries, order, rows);
    }

    /** Whether the result of the query may depend on the order in which the groups receive their rows. */
    boolean dependsOnOrder() {
        return mayDivideGroups() || aggregates.stream().anyMatch(RowAggregate::dependsOnOrder);
    }

    /** Whether H2 may join groups that the program keeps apart, because it compares the encoded values. */
    boolean mayDivideGroups() {
        return groupBy.stream().anyMatch(key -> !ProgramValues.hasOneForm(key.type()));
    }

    byte[] encode() {
        RowWriter out = new RowWriter();
        out.write(layout.isPlain() ? PLAIN_FORMAT : LAYOUT_FORMAT);
        out.write((columns == null ? 0 : PROJECTS)
                | (isGrouped ? GROUPS : 0)
                | (entries == null ? 0 : READS_ENTRIES)
                | (order == null ? 0 : SORTS));
        filter.encode(out);
        if (columns != null) {
            out.block(columns.toByteArray());
        }
        out.number(groupBy.size());
        groupBy.forEach(key -> key.encode(out));
        out.number(aggregates.size());
        aggregates.forEach(aggregate -> aggregate.encode(out));
        if (entries != null) {
            entries.encode(out);
        }
        if (order != null) {
            order.encode(out);
        }
        if (!layout.isPlain()) {
            layout.write(out);
        }
        return out.toBytes();
    }

    /** Throws a RuntimeException if the bytes are no valid program. */
    static ScanProgram decode(byte[] bytes) {
        require(bytes.length <= MAX_BYTES, "too many bytes");
        RowReader in = new RowReader(bytes);
        int format = in.next();
        require(format == 1 || format == PLAIN_FORMAT || format == LAYOUT_FORMAT, "an unknown format");
        int flags = in.next();
        require(flags <= (PROJECTS | GROUPS | READS_ENTRIES | SORTS), "unknown flags");
        RowExpression filter = RowExpression.decode(in);
        BitSet columns = (flags & PROJECTS) == 0 ? null : BitSet.valueOf(in.block());
        List<RowExpression> groupBy = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            groupBy.add(RowExpression.decode(in));
        }
        List<RowAggregate> aggregates = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            aggregates.add(RowAggregate.decode(in));
        }
        EntryLayout entries = (flags & READS_ENTRIES) == 0 ? null : EntryLayout.decode(in);
        RowOrder order = (flags & SORTS) == 0 ? null : RowOrder.decode(in);
        RowLayout layout = format == LAYOUT_FORMAT ? RowLayout.read(in) : RowLayout.PLAIN;
        require(in.position() == bytes.length, "bytes after the end");
        return new ScanProgram(filter, columns, (flags & GROUPS) != 0, groupBy, aggregates, entries, order, layout);
    }
}
