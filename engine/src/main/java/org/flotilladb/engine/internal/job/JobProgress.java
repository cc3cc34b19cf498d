package org.flotilladb.engine.internal.job;

import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * The progress that the owner of a job stores with each renewal of its lease. It is only shown to users.
 *
 * @param process the id of the owner's process
 * @param total 0 if it is unknown
 * @param remainingMs for this phase; 0 if it is unknown
 * @param reportedMs the time on the owner's clock
 */
public record JobProgress(long process, String phase, long done, long total, long remainingMs, long reportedMs) {

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(process);
        out.text(phase);
        out.number(done);
        out.number(total);
        out.number(remainingMs);
        out.number(reportedMs);
        return out.toBytes();
    }

    static JobProgress of(byte[] stored) {
        RowReader in = new RowReader(stored);
        return new JobProgress(in.number(), in.text(), in.number(), in.number(), in.number(), in.number());
    }
}
