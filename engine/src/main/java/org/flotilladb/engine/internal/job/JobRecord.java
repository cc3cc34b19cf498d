package org.flotilladb.engine.internal.job;

import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * A job as the key space stores it. Each transaction that works for the job writes this record, so it conflicts with a
 * change of the owner and with a cancellation. Immutable.
 *
 * @param kind the name of a {@link JobKind}, perhaps of a newer release
 * @param owner the token of the lease of the process that runs the job
 * @param endedMs 0 while the job has not ended
 * @param error empty unless the job has failed
 */
@SuppressWarnings("ArrayRecordComponent")
public record JobRecord(
        long id,
        String kind,
        String description,
        String user,
        long startedMs,
        State state,
        long owner,
        long endedMs,
        String error,
        byte[] checkpoint) {

    private static final int FORMAT = 1;

    /** Records store the names. */
    public enum State {
        /** A process runs the job, or can continue it. */
        RUNNING,
        /** The job was cancelled, and its owner has not yet removed what it has written. */
        CANCELLING,
        /** The job has succeeded. */
        DONE,
        /** The job has ended with an error. */
        FAILED,
        /** The job has ended after a cancellation. */
        CANCELLED
    }

    public boolean is(JobKind other) {
        return kind.equals(other.name());
    }

    public boolean hasEnded() {
        return state != State.RUNNING && state != State.CANCELLING;
    }

    JobRecord withOwner(long token) {
        return new JobRecord(id, kind, description, user, startedMs, state, token, endedMs, error, checkpoint);
    }

    JobRecord withCheckpoint(byte[] next) {
        return new JobRecord(id, kind, description, user, startedMs, state, owner, endedMs, error, next);
    }

    public JobRecord cancelling() {
        return new JobRecord(id, kind, description, user, startedMs, State.CANCELLING, owner, 0, error, checkpoint);
    }

    public JobRecord ended(State outcome, String message) {
        long nowMs = System.currentTimeMillis();
        return new JobRecord(id, kind, description, user, startedMs, outcome, owner, nowMs, message, new byte[0]);
    }

    public byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.number(id);
        out.text(kind);
        out.text(description);
        out.text(user);
        out.number(startedMs);
        out.text(state.name());
        out.number(owner);
        out.number(endedMs);
        out.text(error);
        out.block(checkpoint);
        return out.toBytes();
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    public static JobRecord of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        if (in == null || in.number() != FORMAT) {
            return null;
        }
        return new JobRecord(
                in.number(),
                in.text(),
                in.text(),
                in.text(),
                in.number(),
                State.valueOf(in.text()),
                in.number(),
                in.number(),
                in.text(),
                in.block());
    }
}
