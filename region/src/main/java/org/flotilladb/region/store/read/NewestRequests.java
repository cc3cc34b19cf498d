package org.flotilladb.region.store.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.function.Consumer;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.ReadNewestRequest;
import org.flotilladb.proto.ReadNewestResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.txn.ScanPages;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads of the newest versions for other processes, outside the Store's loop. Each request reads from one
 * moment, and the client sends no second request for the same statement: the two could see different moments.
 */
public final class NewestRequests {
    private final NewestReader reader;

    public NewestRequests(NewestReader reader) {
        this.reader = reader;
    }

    /** Responds on this thread, or in the loop when the replica must apply its log first. */
    public void answer(ReadNewestRequest request, Consumer<RegionResponse> answer) {
        if (!request.hasScan() && request.getKeysCount() == 0
                || request.getScan().getReverse()) {
            answer.accept(RegionErrors.changeRefused(
                    "invalid READ_NEWEST: it must contain keys, or a range in ascending order"));
            return;
        }
        byte[] first = (request.hasScan() ? request.getScan().getStart() : request.getKeys(0)).toByteArray();
        // Keys of further Regions would make this Store request leases that no application here needs.
        if (!reader.areInOneRegion(first, request.getKeysList())) {
            answer.accept(refusal());
            return;
        }
        NewestRows rows = reader.open(first, request.hasScan(), null);
        if (rows.obstacle() == null) {
            read(rows, request, answer);
        } else {
            rows.close();
            answer.accept(RegionErrors.notReady("the replica has no valid lease"));
        }
    }

    private void read(NewestRows rows, ReadNewestRequest request, Consumer<RegionResponse> answer) {
        ReadNewestResponse.Builder response = ReadNewestResponse.newBuilder();
        boolean served;
        try {
            served = (request.hasScan()
                            ? scan(rows, request.getScan(), request.getReferences(), response)
                            : request.getKeysList().stream().allMatch(key -> get(rows, key, response)))
                    && readBeside(rows, request.getBeside(), response);
        } catch (RuntimeException e) {
            rows.close();
            throw e;
        }
        if (served || rows.obstacle() != RemoteReadReason.NOT_APPLIED) {
            rows.close();
            answer.accept(
                    served ? RegionResponse.newBuilder().setReadNewest(response).build() : refusal());
            return;
        }
        rows.awaitRetry().thenAccept(again -> {
            if (again) {
                read(rows, request, answer);
            } else {
                rows.close();
                answer.accept(RegionErrors.notReady("the replica has not applied its log"));
            }
        });
    }

    private static RegionResponse refusal() {
        return RegionErrors.changeRefused("the newest versions cannot be read from one moment of this replica");
    }

    private static boolean get(NewestRows rows, ByteString key, ReadNewestResponse.Builder response) {
        Read read = rows.get(key.toByteArray());
        if (read == Read.NOT_SERVED) {
            return false;
        }
        if (read.value() != null) {
            response.addRows(KeyValue.newBuilder().setKey(key).setValue(UnsafeByteOperations.unsafeWrap(read.value())));
        }
        return true;
    }

    private boolean scan(
            NewestRows rows, ScanRequest request, RowReferences references, ReadNewestResponse.Builder response) {
        byte[] start = request.getStart().toByteArray();
        Page page = rows.scan(
                start, request.getEnd().toByteArray(), false, ScanPages.maxRows(request), ScanPages.maxBytes(request));
        if (page == Page.NOT_SERVED) {
            return false;
        }
        response.setScan(ScanPages.response(page))
                .addAllRows(ScanPages.referenced(page, references, key -> referencedRow(rows, key)));
        return rows.obstacle() == null;
    }

    private byte @Nullable [] referencedRow(NewestRows rows, byte[] key) {
        if (rows.obstacle() == RemoteReadReason.NO_LEASE) {
            // Otherwise each query would obtain only one more of the leases that it needs.
            reader.requestLease(key);
        }
        return rows.get(key).value();
    }

    /**
     * Reads an additional key after the rows. A client reads the catalog version with it: a DDL statement commits the
     * new catalog version before any change that old plans do not fit.
     */
    private static boolean readBeside(NewestRows rows, ByteString beside, ReadNewestResponse.Builder response) {
        if (beside.isEmpty()) {
            return true;
        }
        Read read = rows.peek(beside.toByteArray());
        if (read == Read.NOT_SERVED) {
            return false;
        }
        if (read.value() != null) {
            response.setBesideFound(true).setBesideValue(UnsafeByteOperations.unsafeWrap(read.value()));
        }
        return true;
    }
}
