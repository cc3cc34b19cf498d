package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;

/** Divides the ascending keys of a commit into parts of limited size. A part has at least one key of any size. Not thread-safe. */
final class CommitParts implements Iterator<List<Mutation>> {
    /** A sent run has a limit of its own. With its whole size, the locks of a killed load would outlast the lease of its job. */
    private static final int RUN_WEIGHT_BYTES = 1 << 20;

    /** @param lockBytes what each key adds to the size of a part, besides itself and its value */
    record Limit(int keys, long bytes, int lockBytes) {}

    /** A sorted run, or about as many keys for several parts. */
    record Piece(List<Mutation> keys, boolean isRun) {}

    private final Iterator<Mutation> keys;
    private final ByteString last;
    private final Limit limit;

    /** The first key that was not taken. */
    private Mutation next;

    /** A run that has ended the piece before it, or null. */
    private Piece waiting;

    /** @param last null for all keys */
    CommitParts(Iterator<Mutation> keys, ByteString last, Limit limit) {
        this.keys = keys;
        this.last = last;
        this.limit = limit;
        this.next = advance();
    }

    static long sizeBytes(Mutation key) {
        int valueBytes = key.getValue().size();
        return (long) key.getKey().size()
                + (key.getKind() == MutationKind.RUN ? Math.min(valueBytes, RUN_WEIGHT_BYTES) : valueBytes);
    }

    private Mutation advance() {
        Mutation key = keys.hasNext() ? keys.next() : null;
        return key == null || last == null || !CommitBatcher.isAbove(key.getKey(), last) ? key : null;
    }

    @Override
    public boolean hasNext() {
        return next != null || waiting != null;
    }

    @Override
    public List<Mutation> next() {
        if (next == null) {
            throw new NoSuchElementException();
        }
        List<Mutation> part = new ArrayList<>();
        long bytes = 0;
        while (next != null && part.size() < limit.keys) {
            bytes += sizeBytes(next) + limit.lockBytes;
            if (!part.isEmpty() && bytes > limit.bytes) {
                break;
            }
            part.add(next);
            next = advance();
        }
        return part;
    }

    /** In place of {@link #next()}, for a phase with runs. */
    Piece next(TwoPhaseRuns.Phase runs, long runBytes) {
        List<Mutation> singles = new ArrayList<>();
        for (long bytes = 0; waiting == null && next != null && bytes < runBytes; ) {
            Object run = runs.runOf(next);
            List<Mutation> taken = take(runs, run, run == null ? 0 : runBytes);
            if (run != null && runs.attempts(taken)) {
                waiting = new Piece(taken, true);
            } else {
                singles.addAll(taken);
                bytes += taken.stream().mapToLong(TwoPhaseRuns::sizeBytes).sum();
            }
        }
        if (!singles.isEmpty()) {
            return new Piece(singles, false);
        }
        Piece run = waiting;
        waiting = null;
        return run;
    }

    /** Takes at least one key. */
    private List<Mutation> take(TwoPhaseRuns.Phase runs, Object run, long maxBytes) {
        List<Mutation> taken = new ArrayList<>();
        long bytes = 0;
        do {
            taken.add(next);
            bytes += TwoPhaseRuns.sizeBytes(next);
            next = advance();
        } while (next != null && bytes < maxBytes && run.equals(runs.runOf(next)));
        return taken;
    }
}
