package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.RunFile;
import org.flotilladb.proto.RunFiles;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;

/** Encodes and decodes a {@link SortedRun}. See "Sorted runs" in docs/internals/transactions.md. Stateless. */
public final class SortedRuns {
    private SortedRuns() {}

    /** Receives what a run stores. */
    public interface Target {
        void put(Family family, byte[] key, byte[] value);
    }

    /** @param keys those of the mutations, which all put a value */
    public static ByteString pack(List<byte[]> keys, List<Mutation> mutations) {
        KeyRun run = new KeyRun(
                mutations.stream().mapToInt(Mutation::getSerializedSize).sum());
        for (int i = 0; i < keys.size(); i++) {
            run.add(keys.get(i), mutations.get(i).getValue().toByteArray());
        }
        return UnsafeByteOperations.unsafeWrap(run.toBytes());
    }

    /** @param rows a {@link KeyRun} from the first to the last key */
    public static SortedRun of(byte[] firstKey, byte[] lastKey, ByteString rows, long startTs, long commitTs) {
        return SortedRun.newBuilder()
                .setFirstKey(UnsafeByteOperations.unsafeWrap(firstKey))
                .setLastKey(UnsafeByteOperations.unsafeWrap(lastKey))
                .setStartTs(startTs)
                .setCommitTs(commitTs)
                .setRows(rows)
                .build();
    }

    /** Returns the run with files of this data store in place of its rows. Takes about a microsecond for each key. */
    public static SortedRun withFiles(SortedRun run, KvStore data) {
        List<Pair> large = new ArrayList<>();
        RunFiles.Builder files = RunFiles.newBuilder()
                .setVersions(fileOf(
                        data,
                        Family.WRITE,
                        versions -> decode(run, (family, key, value) -> {
                            if (family == Family.WRITE) {
                                versions.accept(key, value);
                            } else {
                                large.add(new Pair(key, value));
                            }
                        })));
        if (!large.isEmpty()) {
            files.setLargeValues(fileOf(
                    data, Family.DEFAULT, values -> large.forEach(each -> values.accept(each.key(), each.value()))));
        }
        return run.toBuilder().clearRows().setFiles(files).build();
    }

    private static RunFile fileOf(KvStore data, Family family, Consumer<BiConsumer<byte[], byte[]>> records) {
        RunFile.Builder file = RunFile.newBuilder();
        byte[] content = data.fileOf(
                family,
                writer -> records.accept((key, value) -> {
                    writer.accept(key, value);
                    file.setRecords(file.getRecords() + 1)
                            .setKeyBytes(file.getKeyBytes() + key.length)
                            .setValueBytes(file.getValueBytes() + value.length);
                }));
        return file.setContent(UnsafeByteOperations.unsafeWrap(content)).build();
    }

    /** Makes the files a collection of the data store, and returns its name. */
    public static String stage(RunFiles files, KvStore data, String name) {
        Map<Family, ByteBuffer> contents = new EnumMap<>(Family.class);
        contents.put(Family.WRITE, files.getVersions().getContent().asReadOnlyByteBuffer());
        if (files.hasLargeValues()) {
            contents.put(Family.DEFAULT, files.getLargeValues().getContent().asReadOnlyByteBuffer());
        }
        data.stage(name, contents);
        return name;
    }

    /** Passes on the same records that a one-phase commit of the single keys writes. Those of each family ascend. */
    public static void decode(SortedRun run, Target target) {
        for (KeyRun.Reader rows = new KeyRun.Reader(run.getRows().toByteArray()); rows.next(); ) {
            byte[] key = rows.key();
            boolean isLarge = rows.valueLength() > WriteRecord.MAX_INLINE_BYTES;
            if (isLarge) {
                target.put(Family.DEFAULT, MvccKeys.large(key, run.getStartTs()), rows.value());
            }
            target.put(
                    Family.WRITE,
                    MvccKeys.write(key, run.getCommitTs()),
                    isLarge
                            ? WriteRecord.largePut(run.getStartTs())
                            : rows.valueAtEndOf(WriteRecord.putWithRoom(run.getStartTs(), rows.valueLength())));
        }
    }
}
