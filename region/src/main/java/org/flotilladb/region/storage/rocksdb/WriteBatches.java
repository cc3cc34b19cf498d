package org.flotilladb.region.storage.rocksdb;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.region.runtime.ChangeBatch.Change;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Builds RocksDB's write batches in Java, because a native call for each key costs almost as much as its write.
 * The format is that of the write-ahead log, so RocksDB keeps it: see {@code db/write_batch.cc}. Immutable.
 */
final class WriteBatches {
    /** The sequence number, which RocksDB sets, and the number of records. */
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private static final byte DELETION = 0x4;
    private static final byte VALUE = 0x5;
    private static final byte RANGE_DELETION = 0xe;

    private final ColumnFamilyHandle[] families;
    private final int[] familyIds;

    /** @param families by their ordinals */
    WriteBatches(ColumnFamilyHandle[] families) {
        this.families = families;
        this.familyIds =
                Arrays.stream(families).mapToInt(ColumnFamilyHandle::getID).toArray();
    }

    /**
     * The caller closes the batch.
     *
     * @param sizeBytes of the keys and values
     */
    WriteBatch of(List<Change> changes, long sizeBytes) throws RocksDBException {
        if (sizeBytes < MallocArenas.LARGE_BATCH_BYTES) {
            return new WriteBatch(serialize(changes));
        }
        // RocksDB would copy the serialized bytes into an arena of the allocator, which then keeps their size.
        WriteBatch batch = MallocArenas.newBatch(sizeBytes);
        for (Change change : changes) {
            ColumnFamilyHandle family = families[change.family().ordinal()];
            if (change.end() != null) {
                batch.deleteRange(family, change.key(), change.end());
            } else if (change.value() == null) {
                batch.delete(family, change.key());
            } else {
                batch.put(family, change.key(), change.value());
            }
        }
        return batch;
    }

    private byte[] serialize(List<Change> changes) {
        int sizeBytes = HEADER_BYTES;
        for (Change change : changes) {
            byte[] operand = operand(change);
            sizeBytes += 1
                    + CodedOutputStream.computeUInt32SizeNoTag(
                            familyIds[change.family().ordinal()])
                    + CodedOutputStream.computeByteArraySizeNoTag(change.key())
                    + (operand == null ? 0 : CodedOutputStream.computeByteArraySizeNoTag(operand));
        }
        byte[] serialized = new byte[sizeBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(serialized);
        try {
            out.writeFixed64NoTag(0);
            out.writeFixed32NoTag(changes.size());
            for (Change change : changes) {
                byte[] operand = operand(change);
                out.write(change.end() != null ? RANGE_DELETION : operand == null ? DELETION : VALUE);
                out.writeUInt32NoTag(familyIds[change.family().ordinal()]);
                out.writeByteArrayNoTag(change.key());
                if (operand != null) {
                    out.writeByteArrayNoTag(operand);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return serialized;
    }

    private static byte[] operand(Change change) {
        return change.end() != null ? change.end() : change.value();
    }
}
