package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.flotilladb.postgres.value.BinaryFormat;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** A statement with its parameters, whose rows the client fetches at once or in parts. Used by the thread of its connection. */
final class ClientPortal {
    final StatementPlan plan;
    private final List<@Nullable Object> parameters;

    /** The columns that the client wants in binary form. */
    private final BitSet binary;

    private final MemoryAccount memory;
    private StatementPlan.@Nullable Outcome outcome;
    private boolean isComplete;
    private long suspendedBytes;

    ClientPortal(StatementPlan plan, List<@Nullable Object> parameters, BitSet binary, MemoryAccount memory) {
        this.plan = plan;
        this.parameters = parameters;
        this.binary = binary;
        this.memory = memory;
    }

    static void describe(@Nullable List<ResultColumn> columns, BitSet binary, MessageOutput out) throws IOException {
        if (columns == null) {
            out.send('n');
            return;
        }
        MessageBody description = new MessageBody().int16(columns.size());
        for (int i = 0; i < columns.size(); i++) {
            ResultColumn column = columns.get(i);
            // Without the number of a table, drivers ask the catalog for no more.
            description.string(column.name()).int32(0).int16(0);
            description
                    .int32(column.type().oid())
                    .int16(column.type().sizeBytes())
                    .int32(column.modifier())
                    .int16(binary.get(i) ? 1 : 0);
        }
        out.send('T', description);
    }

    void describe(MessageOutput out) throws IOException {
        describe(plan.columns(), binary, out);
    }

    /** Runs the statement, unless it has run. */
    void start(boolean isAlone) throws SQLException, IOException {
        if (isComplete && plan.columns() == null) {
            throw new PgException("55000", "the portal has run already: bind the statement again");
        }
        outcome = outcome != null ? outcome : plan.run(parameters, isAlone);
    }

    /**
     * Sends rows, and returns the tag of the statement. Returns null if it has stopped at the limit.
     *
     * @param maxRows 0 for all
     */
    @Nullable
    String send(int maxRows, StatementPlanner session, MessageOutput out) throws SQLException, IOException {
        StatementPlan.Outcome result = Objects.requireNonNull(outcome);
        List<ResultColumn> columns = Objects.requireNonNullElse(plan.columns(), List.of());
        long beforeBytes = memory.borrowedBytes();
        long count = 0;
        for (; !isComplete; count++) {
            if (maxRows > 0 && count == maxRows) {
                memory.keep(result.sizeBytes() - suspendedBytes);
                suspendedBytes = result.sizeBytes();
                return null;
            }
            Object[] row = result.nextRow();
            if (row == null) {
                close();
                break;
            }
            session.checkNotCancelled();
            out.row(encode(row, columns, session.settings.zone()));
            memory.repayTo(beforeBytes);
        }
        return result.tag(count);
    }

    private byte[][] encode(Object[] row, List<ResultColumn> columns, ZoneId zone) throws SQLException {
        byte[][] values = new byte[row.length][];
        for (int i = 0; i < row.length; i++) {
            WireType type = columns.get(i).type();
            if (row[i] != null) {
                values[i] = binary.get(i) ? BinaryFormat.encode(type, row[i]) : TextFormat.encode(type, row[i], zone);
                memory.borrow(values[i].length);
            }
        }
        return values;
    }

    void close() {
        if (outcome != null && !isComplete) {
            outcome.close();
        }
        isComplete = true;
        memory.release(suspendedBytes);
        suspendedBytes = 0;
    }
}
