package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.flotilladb.proto.SequenceRange;
import org.flotilladb.proto.SequenceValuesRequest;
import org.flotilladb.proto.SequenceValuesResponse;
import org.junit.jupiter.api.Test;

class SequenceRangesTest {
    private final SequenceRanges ranges = new SequenceRanges();
    private long timestamp;

    private SequenceValuesResponse send(SequenceValuesRequest.Builder request) {
        return ranges.handle(request.build(), ++timestamp).build();
    }

    private SequenceValuesResponse supplyAndTake(long token, long first, long end) {
        return send(SequenceValuesRequest.newBuilder()
                .setTake(SequenceValuesRequest.Take.newBuilder()
                        .setSupply(SequenceRange.newBuilder()
                                .setIncrement(1)
                                .setFirst(first)
                                .setEnd(end))
                        .setToken(token)
                        .setCount(1)));
    }

    private SequenceValuesResponse take() {
        return supplyAndTake(0, 0, 0);
    }

    @Test
    void newLeaderRefusesValuesThatWereReservedForTheFormerOne() {
        long token = take().getToken();
        ranges.clear();
        assertFalse(supplyAndTake(token, 1, 33).hasValues());
        assertEquals(65, supplyAndTake(take().getToken(), 65, 97).getValues().getFirst());
    }

    @Test
    void valuesThatArriveLateOrTwiceAreIgnored() {
        long token = take().getToken();
        assertEquals(33, supplyAndTake(token, 33, 65).getValues().getFirst());
        assertEquals(34, supplyAndTake(token, 1, 33).getValues().getFirst());
        assertEquals(35, supplyAndTake(token, 33, 65).getValues().getFirst());
    }

    @Test
    void valueIsGivenBackOnlyOnceAndOnlyBeforeLaterOnes() {
        long ticket = supplyAndTake(take().getToken(), 1, 33).getTicket();
        SequenceValuesRequest.Builder unused = SequenceValuesRequest.newBuilder()
                .setCheck(SequenceValuesRequest.Check.newBuilder()
                        .setTicket(ticket)
                        .setUnusedFrom(1));
        send(unused);
        assertEquals(1, take().getValues().getFirst());
        assertEquals(0, send(unused).getTicket());
        assertEquals(2, take().getValues().getFirst());
    }

    @Test
    void drainedValuesAreNotHandedOut() {
        long token = take().getToken();
        supplyAndTake(token, 1, 33);
        assertEquals(
                2,
                send(SequenceValuesRequest.newBuilder().setDrain(true))
                        .getValues()
                        .getFirst());
        assertFalse(supplyAndTake(token, 1, 33).hasValues());
    }
}
