package org.flotilladb.region.storage.rocksdb;

import java.nio.file.Path;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** Writes one file that RocksDB can ingest. Used by one thread at a time. */
final class TableFile implements AutoCloseable {
    private final Path path;
    private final SstFileWriter writer;
    private long rowBytes;

    /** @param options are copied */
    TableFile(Options options, Path path) {
        this.path = path;
        try (EnvOptions steps = new EnvOptions().setBytesPerSync(RocksKvStore.BYTES_PER_SYNC)) {
            writer = new SstFileWriter(steps, options);
        }
        try {
            writer.open(path.toString());
        } catch (RocksDBException e) {
            writer.close();
            throw RocksErrors.of("write", path.toString(), e);
        }
    }

    /** The keys must ascend. */
    void put(byte[] key, byte[] value) {
        try {
            writer.put(key, value);
        } catch (RocksDBException e) {
            throw RocksErrors.of("write", path.toString(), e);
        }
        rowBytes += key.length + value.length;
    }

    /** The size of the keys and values so far. */
    long rowBytes() {
        return rowBytes;
    }

    /** Returns when the file is on the disk. */
    void finish() {
        try {
            writer.finish();
        } catch (RocksDBException e) {
            throw RocksErrors.of("write", path.toString(), e);
        }
    }

    @Override
    public void close() {
        writer.close();
    }
}
