package org.flotilladb.region.store.mvcc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.KvStore.Family;

/** Encodes and decodes a {@link SortedRun}. See "Sorted runs" in docs/internals/transactions.md. Stateless. */
public final class SortedRuns {
    /** Three varints. */
    private static final int MAX_OVERHEAD_BYTES = 15;

    private SortedRuns() {}

    /** Receives what a run stores. */
    public interface Target {
        void put(Family family, byte[] key, byte[] value);
    }

    /** @param keys those of the mutations, which all put a value */
    public static SortedRun encode(List<byte[]> keys, List<Mutation> mutations, long startTs, long commitTs) {
        int maxBytes = 0;
        for (Mutation mutation : mutations) {
            maxBytes += mutation.getKey().size() + mutation.getValue().size() + MAX_OVERHEAD_BYTES;
        }
        byte[] rows = new byte[maxBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(rows);
        try {
            for (int i = 0; i < keys.size(); i++) {
                byte[] key = keys.get(i);
                int shared = i == 0 ? 0 : Arrays.mismatch(keys.get(i - 1), key);
                out.writeUInt32NoTag(shared);
                out.writeUInt32NoTag(key.length - shared);
                out.writeRawBytes(key, shared, key.length - shared);
                out.writeBytesNoTag(mutations.get(i).getValue());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return SortedRun.newBuilder()
                .setFirstKey(mutations.get(0).getKey())
                .setLastKey(mutations.get(mutations.size() - 1).getKey())
                .setStartTs(startTs)
                .setCommitTs(commitTs)
                .setRows(UnsafeByteOperations.unsafeWrap(rows, 0, out.getTotalBytesWritten()))
                .build();
    }

    /** Passes on the same records that a one-phase commit of the single keys writes. */
    public static void decode(SortedRun run, Target target) {
        CodedInputStream in = run.getRows().newCodedInput();
        try {
            for (byte[] key = {}; !in.isAtEnd(); ) {
                int shared = in.readUInt32();
                byte[] rest = in.readByteArray();
                key = Arrays.copyOf(key, shared + rest.length);
                System.arraycopy(rest, 0, key, shared, rest.length);
                byte[] value = in.readByteArray();
                boolean isLarge = value.length > WriteRecord.MAX_INLINE_BYTES;
                if (isLarge) {
                    target.put(Family.DEFAULT, MvccKeys.large(key, run.getStartTs()), value);
                }
                target.put(
                        Family.WRITE,
                        MvccKeys.write(key, run.getCommitTs()),
                        isLarge ? WriteRecord.largePut(run.getStartTs()) : WriteRecord.put(run.getStartTs(), value));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
