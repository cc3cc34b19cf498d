package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RunFile;
import org.flotilladb.proto.RunFiles;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader.KvCursor;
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
        RunFiles files = filesOf(data, Family.WRITE, target -> decode(run, target));
        return run.toBuilder().clearRows().setFiles(files).build();
    }

    /**
     * Like {@link #withFiles}, with the records that the first phase of the single keys writes.
     *
     * @param lock that of each key, without a value
     */
    public static SortedRun withLocks(SortedRun run, LockRecord lock, KvStore data) {
        RunFiles files = filesOf(
                data,
                Family.LOCK,
                target -> forEachRow(
                        run,
                        target,
                        (key, small) -> target.put(
                                Family.LOCK,
                                MvccKeys.prefix(key),
                                (small == null ? lock : lock.withValue(small.value())).encode())));
        return run.toBuilder().clearRows().setFiles(files).build();
    }

    /**
     * Like {@link #withFiles}, with the versions that replace the stored locks of the span. Returns null if there is no lock, or one
     * that {@link #withLocks} would not have written for this transaction.
     */
    public static SortedRun endingLocks(SortedRun run, KvStore data, FailPoints failPoints) {
        byte[] lower = MvccKeys.prefix(run.getFirstKey().toByteArray());
        List<Pair> versions = new ArrayList<>();
        long sizeBytes = 0;
        try (KvCursor locks = data.passing(Family.LOCK, lower, endOf(run))) {
            for (boolean more = locks.seek(lower); more; more = locks.next()) {
                byte[] key = MvccKeys.userKey(locks.key());
                LockRecord lock = LockRecord.decode(locks.value());
                if (isOfRun(lock, key, run) && sizeBytes <= KeyRun.MAX_BYTES) {
                    versions.add(new Pair(MvccKeys.write(key, run.getCommitTs()), lock.putVersion()));
                    sizeBytes += KeyRun.sizeOf(key, versions.getLast().value());
                } else if (!failPoints.hit("parts-end-other-locks")) {
                    return null;
                }
            }
        }
        if (versions.isEmpty()) {
            return null;
        }
        RunFiles files = filesOf(
                data,
                Family.WRITE,
                target -> versions.forEach(each -> target.put(Family.WRITE, each.key(), each.value())));
        return run.toBuilder().setEndsLocks(true).setFiles(files).build();
    }

    private static boolean isOfRun(LockRecord lock, byte[] key, SortedRun run) {
        return lock.startTs() == run.getStartTs()
                && lock.kind() == MutationKind.INSERT
                && !lock.isAsyncCommit()
                && lock.minCommitTs() <= run.getCommitTs()
                && !Arrays.equals(key, lock.primary());
    }

    /** The stored key above all records of the span. */
    public static byte[] endOf(SortedRun run) {
        return MvccKeys.prefixEnd(MvccKeys.prefix(run.getLastKey().toByteArray()));
    }

    /** @param records has those of this family, and large values */
    private static RunFiles filesOf(KvStore data, Family main, Consumer<Target> records) {
        List<Pair> large = new ArrayList<>();
        RunFile file = fileOf(
                data,
                main,
                writer -> records.accept((family, key, value) -> {
                    if (family == main) {
                        writer.accept(key, value);
                    } else {
                        large.add(new Pair(key, value));
                    }
                }));
        RunFiles.Builder files = main == Family.LOCK
                ? RunFiles.newBuilder().setLocks(file)
                : RunFiles.newBuilder().setVersions(file);
        if (!large.isEmpty()) {
            files.setLargeValues(fileOf(
                    data, Family.DEFAULT, values -> large.forEach(each -> values.accept(each.key(), each.value()))));
        }
        return files.build();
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
        byFamily(files)
                .forEach(
                        (family, file) -> contents.put(family, file.getContent().asReadOnlyByteBuffer()));
        data.stage(name, contents);
        return name;
    }

    /** Those that exist. */
    public static Map<Family, RunFile> byFamily(RunFiles files) {
        Map<Family, RunFile> all = new EnumMap<>(Map.of(
                Family.WRITE,
                files.getVersions(),
                Family.DEFAULT,
                files.getLargeValues(),
                Family.LOCK,
                files.getLocks()));
        all.values().removeIf(file -> file.getRecords() == 0);
        return all;
    }

    /** Passes on the same records that a one-phase commit of the single keys writes. Those of each family ascend. */
    public static void decode(SortedRun run, Target target) {
        forEachRow(
                run,
                target,
                (key, small) -> target.put(
                        Family.WRITE,
                        MvccKeys.write(key, run.getCommitTs()),
                        small == null
                                ? WriteRecord.largePut(run.getStartTs())
                                : small.valueAtEndOf(WriteRecord.putWithRoom(run.getStartTs(), small.valueLength()))));
    }

    /** @param use receives each key with the reader at its value, or with null after the target has received a large value */
    private static void forEachRow(SortedRun run, Target target, BiConsumer<byte[], KeyRun.Reader> use) {
        for (KeyRun.Reader rows = new KeyRun.Reader(run.getRows().toByteArray()); rows.next(); ) {
            byte[] key = rows.key();
            boolean isLarge = rows.valueLength() > WriteRecord.MAX_INLINE_BYTES;
            if (isLarge) {
                target.put(Family.DEFAULT, MvccKeys.large(key, run.getStartTs()), rows.value());
            }
            use.accept(key, isLarge ? null : rows);
        }
    }
}
