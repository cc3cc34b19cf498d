package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.ScanResponse;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.PackedRows;

/** Limits the size of scan results, and converts them to responses. */
public final class ScanPages {
    public static final int MAX_BYTES = 4 << 20;
    private static final int MAX_ROWS = 4096;
    private static final int MAX_ROWS_FOR_PROGRAM = 512;

    private static final int MAX_REFERENCED_BYTES = 1 << 20;

    private ScanPages() {}

    public static int maxRows(ScanRequest request) {
        return atMost(request.getLimit(), MAX_ROWS);
    }

    /** The loop runs no programs. It returns a short page, after which the client's next request can avoid the loop. */
    static int maxRowsInLoop(RegionRequest request) {
        return atMost(request.getScan().getLimit(), request.hasRowProgram() ? MAX_ROWS_FOR_PROGRAM : MAX_ROWS);
    }

    public static int maxBytes(ScanRequest request) {
        return atMost(request.getMaxBytes(), MAX_BYTES);
    }

    /** 0 means that the client has no limit. An unsigned number above the maximum int is negative here. */
    private static int atMost(int requested, int max) {
        return requested <= 0 ? max : Math.min(requested, max);
    }

    /** The lower one of the ends of a scan and of a Region. An empty end means the end of the key space. */
    public static byte[] endInRegion(ScanRequest request, Region region) {
        ByteString end = request.getEnd();
        boolean isCut = !region.getEnd().isEmpty()
                && (end.isEmpty()
                        || ByteString.unsignedLexicographicalComparator().compare(end, region.getEnd()) > 0);
        return (isCut ? region.getEnd() : end).toByteArray();
    }

    static Page withoutValues(Page page) {
        List<Pair> keys = page.rows().stream()
                .map(row -> new Pair(row.key(), new byte[0]))
                .toList();
        return new Page(keys, page.resumeKey(), page.locked());
    }

    /** Like {@link #response}, for a request with {@code packs_rows}. */
    public static ScanResponse packedResponse(Page page) {
        return response(new Page(List.of(), page.resumeKey(), page.locked())).toBuilder()
                .setPackedRows(PackedRows.pack(page.rows()))
                .build();
    }

    public static ScanResponse response(Page page) {
        ScanResponse.Builder response = ScanResponse.newBuilder();
        for (Pair row : page.rows()) {
            response.addRows(KeyValue.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(row.key()))
                    .setValue(UnsafeByteOperations.unsafeWrap(row.value())));
        }
        if (page.resumeKey() != null) {
            response.setMore(true).setResumeKey(UnsafeByteOperations.unsafeWrap(page.resumeKey()));
        }
        if (page.locked() != null) {
            response.setLocked(page.locked());
        }
        return response.build();
    }

    /**
     * The rows to which the entries of an index page refer, up to the limit of the request and a megabyte.
     *
     * @param values returns the value of a key, or null to omit its row
     */
    public static List<KeyValue> referenced(Page page, RowReferences references, UnaryOperator<byte[]> values) {
        List<KeyValue> rows = new ArrayList<>();
        long bytesLeft = MAX_REFERENCED_BYTES;
        for (int i = 0; i < Math.min(page.rows().size(), references.getMaxRows()) && bytesLeft > 0; i++) {
            ByteString key = references
                    .getKeyPrefix()
                    .concat(UnsafeByteOperations.unsafeWrap(page.rows().get(i).value()));
            byte[] value = values.apply(key.toByteArray());
            bytesLeft -= key.size() + (value == null ? 0L : value.length);
            if (value != null && bytesLeft >= 0) {
                rows.add(KeyValue.newBuilder()
                        .setKey(key)
                        .setValue(UnsafeByteOperations.unsafeWrap(value))
                        .build());
            }
        }
        return rows;
    }
}
