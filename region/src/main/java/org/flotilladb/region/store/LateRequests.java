package org.flotilladb.region.store;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.proto.EarlyRead;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.LateTimestampRequest;
import org.flotilladb.proto.LateTimestampResponse;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.proto.TimestampResponse;
import org.flotilladb.proto.Unconfirmed;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;

/**
 * Takes the timestamp of a statement for its client, and checks what the statement has read before. The request is an
 * ordinary one afterwards. docs/internals/transactions.md has the argument. Thread-safe, and needs no loop.
 */
final class LateRequests {
    private static final int MAX_PAGE_BYTES = 4 << 20;

    private final Function<TimestampRequest, PlacementResponse> timestamps;
    private final LocalReads reader;
    private final FailPoints failPoints;

    /** @param timestamps returns null unless this node can allocate timestamps at once */
    LateRequests(Function<TimestampRequest, PlacementResponse> timestamps, LocalReads reader, FailPoints failPoints) {
        this.timestamps = timestamps;
        this.reader = reader;
        this.failPoints = failPoints;
    }

    void handle(
            RegionRequest request,
            Consumer<RegionResponse> answer,
            BiConsumer<RegionRequest, Consumer<RegionResponse>> execute) {
        TimestampResponse taken = allocate();
        if (!confirms(request.getLate(), taken)) {
            answer.accept(RegionResponse.newBuilder()
                    .setError(RegionError.newBuilder()
                            .setMessage("the leader cannot confirm what the statement has read")
                            .setUnconfirmed(Unconfirmed.getDefaultInstance()))
                    .build());
        } else if (request.hasConfirm()) {
            answer.accept(withTimestamps(RegionResponse.getDefaultInstance(), taken));
        } else {
            execute.accept(at(taken.getFirst(), request), response -> answer.accept(withTimestamps(response, taken)));
        }
    }

    /** The first timestamp is 0 if there is none. */
    private TimestampResponse allocate() {
        PlacementResponse response = timestamps.apply(TimestampRequest.getDefaultInstance());
        return response == null ? TimestampResponse.getDefaultInstance() : response.getTimestamp();
    }

    private boolean confirms(LateTimestampRequest seen, TimestampResponse taken) {
        if (taken.getFirst() == 0
                || taken.getCatalogEpoch() != seen.getCatalogEpoch()
                || seen.getReadsCount() > LateTimestamps.MAX_READS) {
            return false;
        }
        for (EarlyRead read : seen.getReadsList()) {
            if (!read.getDigest().equals(digestAt(taken.getFirst(), read))
                    && !failPoints.hit("early-reads-unchecked")) {
                return false;
            }
        }
        return true;
    }

    /** Null if this Store cannot read the rows without a wait. */
    private ByteString digestAt(long readTs, EarlyRead early) {
        byte[] start = early.getStart().toByteArray();
        byte[] end = early.getEnd().toByteArray();
        try {
            if (end.length == 0) {
                Read read = reader.get(start, readTs);
                return read == Read.NOT_SERVED || read.locked() != null
                        ? null
                        : LateTimestamps.digest(start, read.value());
            }
            Page page = Arrays.compareUnsigned(start, end) < 0
                    ? reader.scan(start, end, false, LateTimestamps.MAX_ROWS + 1, MAX_PAGE_BYTES, readTs)
                    : Page.NOT_SERVED;
            boolean isWhole = page != Page.NOT_SERVED && page.locked() == null && page.resumeKey() == null;
            return isWhole ? LateTimestamps.digest(page.rows()) : null;
        } catch (StorageException e) {
            // The reader has reported the damage, and the next attempt of the statement receives the error.
            return null;
        }
    }

    private static RegionRequest at(long timestamp, RegionRequest request) {
        RegionRequest.Builder stamped = request.toBuilder().clearLate();
        if (request.hasLockKeys()) {
            LockKeysRequest.Builder lock = request.getLockKeys().toBuilder();
            stamp(request.getLockKeys().getPlannedList(), timestamp, lock::setPlanned);
            stamped.setLockKeys(lock.setForUpdateTs(timestamp));
        } else if (request.hasPrewrite()) {
            PrewriteRequest.Builder prewrite = request.getPrewrite().toBuilder();
            stamp(request.getPrewrite().getPlannedList(), timestamp, prewrite::setPlanned);
            for (int i = 0; i < prewrite.getMutationsCount(); i++) {
                if (prewrite.getMutations(i).getForUpdateTs() == LateTimestamps.PENDING) {
                    prewrite.setMutations(
                            i, prewrite.getMutations(i).toBuilder().setForUpdateTs(timestamp));
                }
            }
            stamped.setPrewrite(prewrite.setMinCommitTs(timestamp));
        } else if (request.hasBatchGet()) {
            stamped.setBatchGet(request.getBatchGet().toBuilder().setReadTs(timestamp));
        } else if (request.hasScan()) {
            stamped.setScan(request.getScan().toBuilder().setReadTs(timestamp));
        }
        return stamped.build();
    }

    private static void stamp(List<Fence> plans, long timestamp, BiConsumer<Integer, Fence> replace) {
        for (int i = 0; i < plans.size(); i++) {
            if (plans.get(i).getTimestamp() == LateTimestamps.PENDING) {
                replace.accept(
                        i, plans.get(i).toBuilder().setTimestamp(timestamp).build());
            }
        }
    }

    private RegionResponse withTimestamps(RegionResponse response, TimestampResponse taken) {
        return response.toBuilder()
                .setLate(LateTimestampResponse.newBuilder()
                        .setTimestamp(taken.getFirst())
                        .setSpare(allocate().getFirst())
                        .setStoresVersion(taken.getStoresVersion())
                        .setClusterVersion(taken.getClusterVersion()))
                .build();
    }
}
