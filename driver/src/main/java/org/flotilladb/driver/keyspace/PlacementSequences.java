package org.flotilladb.driver.keyspace;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.keyspace.SequenceAllocator;
import org.flotilladb.proto.SequenceRange;
import org.flotilladb.proto.SequenceValuesRequest;
import org.flotilladb.proto.SequenceValuesResponse;
import org.flotilladb.region.client.routing.PlacementClient;

/** The allocator of sequence values at the leader of the Placement Driver. Safe for use by many threads. */
final class PlacementSequences implements SequenceAllocator {
    private final PlacementClient placement;

    PlacementSequences(PlacementClient placement) {
        this.placement = placement;
    }

    @Override
    public Answer take(byte[] key, Values supply, long token, int count, Long atLeast) {
        SequenceValuesRequest.Take.Builder take = request(supply, count).setToken(token);
        if (atLeast != null) {
            take.setAtLeast(atLeast);
        }
        return answer(call(key, SequenceValuesRequest.newBuilder().setTake(take)));
    }

    @Override
    public Supplier<Answer> takeEarly(byte[] key, Values definition, int count) {
        CompletableFuture<SequenceValuesResponse> response = send(
                key,
                SequenceValuesRequest.newBuilder()
                        .setTake(request(definition, count).setKeepsRange(true)));
        return () -> answer(BlockingCalls.await(response));
    }

    private static SequenceValuesRequest.Take.Builder request(Values supply, int count) {
        return SequenceValuesRequest.Take.newBuilder()
                .setSupply(SequenceRange.newBuilder()
                        .setGeneration(supply.generation())
                        .setIncrement(supply.increment())
                        .setFirst(supply.first())
                        .setEnd(supply.end()))
                .setCount(count);
    }

    private static Answer answer(SequenceValuesResponse response) {
        return new Answer(values(response), response.hasValues() ? response.getTicket() : response.getToken());
    }

    @Override
    public long check(byte[] key, long ticket, Long unusedFrom) {
        SequenceValuesRequest.Check.Builder check =
                SequenceValuesRequest.Check.newBuilder().setTicket(ticket);
        if (unusedFrom != null) {
            check.setUnusedFrom(unusedFrom);
        }
        return call(key, SequenceValuesRequest.newBuilder().setCheck(check)).getTicket();
    }

    @Override
    public Values drain(byte[] key) {
        return values(call(key, SequenceValuesRequest.newBuilder().setDrain(true)));
    }

    private SequenceValuesResponse call(byte[] key, SequenceValuesRequest.Builder request) {
        return BlockingCalls.await(send(key, request));
    }

    private CompletableFuture<SequenceValuesResponse> send(byte[] key, SequenceValuesRequest.Builder request) {
        return placement.sequenceValues(request.setKey(ByteString.copyFrom(key)).build());
    }

    private static Values values(SequenceValuesResponse response) {
        SequenceRange range = response.getValues();
        return range.getFirst() == range.getEnd()
                ? null
                : new Values(range.getGeneration(), range.getIncrement(), range.getFirst(), range.getEnd());
    }
}
