package org.flotilladb.region.placement;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.Map;
import org.flotilladb.proto.SequenceRange;
import org.flotilladb.proto.SequenceValuesRequest;
import org.flotilladb.proto.SequenceValuesRequest.Check;
import org.flotilladb.proto.SequenceValuesRequest.Take;
import org.flotilladb.proto.SequenceValuesResponse;

/**
 * Hands out the values of SQL sequences in ascending order, from memory. Clients have reserved them in the key space, so a range that is
 * forgotten leaves a gap and repeats no value. Requests may arrive twice. Thread-safe.
 */
final class SequenceRanges {
    private static final int MAX_SEQUENCES = 100_000;
    private static final int MAX_KEY_BYTES = 64;

    private static final class Range {
        private final long generation;
        private final long increment;

        /** Values that were reserved after this timestamp are beyond all that other leaders or earlier ranges have handed out. */
        private final long token;

        private boolean wasSupplied;
        private long next;
        private long end;

        /** The timestamp of the last request that has moved {@link #next}, or 0. */
        private long ticket;

        Range(SequenceRange definition, long token) {
            this.generation = definition.getGeneration();
            this.increment = definition.getIncrement();
            this.token = token;
        }

        boolean isAfter(long value, long other) {
            return increment > 0 ? value > other : value < other;
        }

        /** Values before the end were overtaken by those of another client, or have arrived before. */
        void supply(SequenceRange values) {
            if (!wasSupplied || isAfter(values.getFirst(), end)) {
                next = values.getFirst();
                ticket = 0;
            } else if (values.getFirst() != end) {
                return;
            }
            end = values.getEnd();
            wasSupplied = true;
        }

        SequenceRange.Builder until(long last) {
            return SequenceRange.newBuilder()
                    .setGeneration(generation)
                    .setIncrement(increment)
                    .setFirst(next)
                    .setEnd(last);
        }
    }

    private final Map<ByteString, Range> ranges = new LinkedHashMap<>(16, 0.75f, true);

    /** Called before this peer leads again. Another leader may have handed out later values. */
    synchronized void clear() {
        ranges.clear();
    }

    /** @param timestamp allocated for this request, which proves that no other peer led after the request was sent */
    synchronized SequenceValuesResponse.Builder handle(SequenceValuesRequest request, long timestamp) {
        SequenceValuesResponse.Builder response = SequenceValuesResponse.newBuilder();
        Range range = ranges.get(request.getKey());
        if (request.hasTake()
                && request.getTake().getSupply().getIncrement() != 0
                && request.getKey().size() <= MAX_KEY_BYTES) {
            take(rangeFor(request, range, timestamp), request.getTake(), timestamp, response);
        } else if (range != null && request.hasCheck()) {
            check(range, request.getCheck(), timestamp, response);
        } else if (range != null && request.getDrain()) {
            ranges.remove(request.getKey());
            response.setValues(range.until(range.end));
        }
        return response;
    }

    private Range rangeFor(SequenceValuesRequest request, Range known, long timestamp) {
        SequenceRange definition = request.getTake().getSupply();
        if (known != null
                && known.generation == definition.getGeneration()
                && known.increment == definition.getIncrement()) {
            return known;
        }
        Range added = new Range(definition, timestamp);
        if (request.getTake().getKeepsRange()) {
            return added;
        }
        ranges.put(request.getKey(), added);
        if (ranges.size() > MAX_SEQUENCES) {
            ranges.remove(ranges.keySet().iterator().next());
        }
        return added;
    }

    private static void take(Range range, Take take, long timestamp, SequenceValuesResponse.Builder response) {
        if (take.getToken() == range.token) {
            range.supply(take.getSupply());
        }
        if (range.wasSupplied && take.hasAtLeast() && range.isAfter(take.getAtLeast(), range.next)) {
            range.next = range.isAfter(take.getAtLeast(), range.end) ? range.end : take.getAtLeast();
            range.ticket = 0;
        }
        long count = Integer.toUnsignedLong(take.getCount());
        if (!range.wasSupplied || (range.end - range.next) / range.increment < count) {
            response.setToken(range.token);
            return;
        }
        long end = range.next + count * range.increment;
        response.setValues(range.until(end)).setTicket(timestamp);
        range.next = end;
        range.ticket = timestamp;
    }

    private static void check(Range range, Check check, long timestamp, SequenceValuesResponse.Builder response) {
        if (range.ticket == 0 || check.getTicket() != range.ticket) {
            return;
        }
        if (check.hasUnusedFrom()) {
            range.next = check.getUnusedFrom();
            range.ticket = timestamp;
        }
        response.setTicket(range.ticket);
    }
}
