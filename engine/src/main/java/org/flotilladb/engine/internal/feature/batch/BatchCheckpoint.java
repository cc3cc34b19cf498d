package org.flotilladb.engine.internal.feature.batch;

import org.flotilladb.engine.internal.alter.JobStatement;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.ScheduleName;
import org.jspecify.annotations.Nullable;

/**
 * What a job in batches runs, and how far it has come. Immutable.
 *
 * @param userDrops how often a user with the name of the statement's user had been dropped
 * @param schedule its stored name; empty for a job that a user has started
 */
public record BatchCheckpoint(JobStatement statement, long userDrops, String schedule, RowPosition position) {
    private static final int FORMAT = 1;

    /**
     * @param table its number in the key space; 0 before the first batch
     * @param next the lowest row number that no batch has covered
     * @param last the highest row number at the start
     */
    public record RowPosition(long table, long next, long last, boolean isOver, long visitedRows, long changedRows) {
        public static final RowPosition START = new RowPosition(0, Long.MIN_VALUE, 0, false, 0, 0);

        /** @param upTo the highest row number of the batch */
        public RowPosition after(long upTo, long visited, long changed) {
            return new RowPosition(table, upTo + 1, last, upTo == last, visitedRows + visited, changedRows + changed);
        }
    }

    /** The schema is empty for the format of a newer release. */
    public static ScheduleName nameOf(JobSchedule schedule) {
        BatchCheckpoint checkpoint = of(schedule.firstCheckpoint());
        return ScheduleName.in(checkpoint == null ? "" : checkpoint.statement().schema(), schedule.name());
    }

    public BatchCheckpoint at(RowPosition next) {
        return new BatchCheckpoint(statement, userDrops, schedule, next);
    }

    public byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        statement.write(out);
        out.number(userDrops);
        out.text(schedule);
        out.number(position.table);
        out.signed(position.next);
        out.signed(position.last);
        out.number(position.isOver ? 1 : 0);
        out.number(position.visitedRows);
        out.number(position.changedRows);
        return out.toBytes();
    }

    /** Returns null for the format of a newer release. */
    public static @Nullable BatchCheckpoint of(byte[] stored) {
        RowReader in = new RowReader(stored);
        return in.number() != FORMAT
                ? null
                : new BatchCheckpoint(
                        JobStatement.read(in),
                        in.number(),
                        in.text(),
                        new RowPosition(
                                in.number(), in.signed(), in.signed(), in.number() == 1, in.number(), in.number()));
    }
}
