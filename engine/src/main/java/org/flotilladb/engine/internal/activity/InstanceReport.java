package org.flotilladb.engine.internal.activity;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.internal.activity.StatementUsage.UsageKey;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.InstanceChannel;
import org.jspecify.annotations.Nullable;

/**
 * The answer of one instance. Each line is a block of its own, so a later release can append fields.
 *
 * @param node the address of the node in its process, or empty
 * @param totals of the statements that the asking user may see; null if the instance has not answered
 */
public record InstanceReport(
        String name,
        String node,
        long sessionCount,
        @Nullable StatementTotals totals,
        List<SessionLine> sessions,
        List<StatementLine> statements) {

    /**
     * @param client the process of the application
     * @param statement the running one, or else the last one
     * @param statementMs since its start; -1 if it has ended
     * @param transactionMs -1 without a transaction
     * @param locks the first of the locked keys
     */
    public record SessionLine(
            long id,
            String client,
            String user,
            String statement,
            long statementMs,
            long transactionMs,
            long startTs,
            long lockCount,
            List<byte[]> locks) {

        private void write(RowWriter out) {
            out.number(id);
            out.text(client);
            out.text(user);
            out.text(statement);
            LongStream.of(statementMs + 1, transactionMs + 1, startTs, lockCount)
                    .forEach(out::number);
            writeAll(out, locks, (key, line) -> line.block(key));
        }

        private static SessionLine read(RowReader in) {
            return new SessionLine(
                    in.number(),
                    in.text(),
                    in.text(),
                    in.text(),
                    in.number() - 1,
                    in.number() - 1,
                    in.number(),
                    in.number(),
                    readAll(in, RowReader::block));
        }
    }

    /** @param plan may be empty */
    public record StatementLine(UsageKey key, StatementTotals totals, String plan) {
        private void write(RowWriter out) {
            out.text(key.user());
            out.text(key.kind().name());
            out.text(key.text());
            totals.write(out);
            out.text(plan);
        }

        private static StatementLine read(RowReader in) {
            return new StatementLine(
                    new UsageKey(in.text(), StatementKind.valueOf(in.text()), in.text()),
                    StatementTotals.read(in),
                    in.text());
        }
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.text(node);
        out.number(sessionCount);
        writeAll(out, List.of(Objects.requireNonNull(totals)), StatementTotals::write);
        writeAll(out, sessions, SessionLine::write);
        writeAll(out, statements, StatementLine::write);
        return out.toBytes();
    }

    static InstanceReport of(InstanceChannel.InstanceReply reply) {
        try {
            RowReader in = new RowReader(reply.answer());
            return new InstanceReport(
                    reply.name(),
                    in.text(),
                    in.number(),
                    readAll(in, StatementTotals::read).get(0),
                    readAll(in, SessionLine::read),
                    readAll(in, StatementLine::read));
        } catch (RuntimeException emptyOrInvalid) {
            return new InstanceReport(reply.name(), "", 0, null, List.of(), List.of());
        }
    }

    private static <T> void writeAll(RowWriter out, List<T> lines, BiConsumer<T, RowWriter> writer) {
        out.number(lines.size());
        for (T each : lines) {
            RowWriter line = new RowWriter();
            writer.accept(each, line);
            out.block(line.toBytes());
        }
    }

    private static <T> List<T> readAll(RowReader in, Function<RowReader, T> reader) {
        List<T> lines = new ArrayList<>();
        for (long left = in.number(); left > 0; left--) {
            lines.add(reader.apply(new RowReader(in.block())));
        }
        return lines;
    }
}
