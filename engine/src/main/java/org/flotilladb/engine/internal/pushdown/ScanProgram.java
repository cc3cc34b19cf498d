package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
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
 */
record ScanProgram(
        RowExpression filter,
        BitSet columns,
        boolean isGrouped,
        List<RowExpression> groupBy,
        List<RowAggregate> aggregates) {
    static final RowExpression ALL_ROWS = RowExpression.constant(ValueBoolean.TRUE);
    static final int MAX_BYTES = 16 << 10;

    private static final int FORMAT = 1;
    private static final int PROJECTS = 1;
    private static final int GROUPS = 2;

    ScanProgram {
        require(filter.isCondition(), "a filter that is no condition");
        require(isGrouped || (groupBy.isEmpty() && aggregates.isEmpty()), "aggregates without groups");
        require(columns == null || columns.length() <= Constants.MAX_COLUMNS, "an invalid column number");
        int nodeCount = filter.nodeCount();
        for (RowExpression key : groupBy) {
            nodeCount += key.nodeCount();
        }
        for (RowAggregate aggregate : aggregates) {
            nodeCount += aggregate.argument().nodeCount();
        }
        require(nodeCount <= RowExpression.MAX_NODES, "too many expressions");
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
        out.write(FORMAT);
        out.write((columns == null ? 0 : PROJECTS) | (isGrouped ? GROUPS : 0));
        filter.encode(out);
        if (columns != null) {
            out.block(columns.toByteArray());
        }
        out.number(groupBy.size());
        groupBy.forEach(key -> key.encode(out));
        out.number(aggregates.size());
        aggregates.forEach(aggregate -> aggregate.encode(out));
        return out.toBytes();
    }

    /** Throws a RuntimeException if the bytes are no valid program. */
    static ScanProgram decode(byte[] bytes) {
        require(bytes.length <= MAX_BYTES, "too many bytes");
        RowReader in = new RowReader(bytes);
        require(in.next() == FORMAT, "an unknown format");
        int flags = in.next();
        require(flags <= (PROJECTS | GROUPS), "unknown flags");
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
        require(in.position() == bytes.length, "bytes after the end");
        return new ScanProgram(filter, columns, (flags & GROUPS) != 0, groupBy, aggregates);
    }
}
