package org.flotilladb.region.store.common;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.SnapshotChunkRequest;
import org.flotilladb.proto.SnapshotChunkResponseOrBuilder;

/**
 * CRC-32C (Castagnoli) of a snapshot chunk together with the request for it, so that a chunk of another request is
 * detected.
 */
public final class SnapshotChecksum {
    private SnapshotChecksum() {}

    public static int of(SnapshotChunkRequest request, SnapshotChunkResponseOrBuilder chunk) {
        int sizeBytes = Long.BYTES + Integer.BYTES + 1 + sizeOf(request.getFrom()) + sizeOf(chunk.getNext());
        for (KeyValue row : chunk.getRowsList()) {
            sizeBytes += sizeOf(row.getKey()) + sizeOf(row.getValue());
        }
        // One update for all rows: a copy costs less than four updates for each of them.
        ByteBuffer all = ByteBuffer.allocate(sizeBytes)
                .putLong(request.getSnapshotId())
                .putInt(request.getFamilyValue())
                .put((byte) (chunk.getDone() ? 1 : 0));
        add(all, request.getFrom());
        add(all, chunk.getNext());
        for (KeyValue row : chunk.getRowsList()) {
            add(all, row.getKey());
            add(all, row.getValue());
        }
        CRC32C crc = new CRC32C();
        crc.update(all.array());
        return (int) crc.getValue();
    }

    private static int sizeOf(ByteString bytes) {
        return Integer.BYTES + bytes.size();
    }

    private static void add(ByteBuffer all, ByteString bytes) {
        bytes.copyTo(all.putInt(bytes.size()));
    }
}
