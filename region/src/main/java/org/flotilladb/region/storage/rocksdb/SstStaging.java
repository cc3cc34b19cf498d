package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompressionType;
import org.rocksdb.Env;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.SstFileWriter;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stages the rows of Raft snapshots in SST files until the database ingests them. Each collection is a directory next
 * to the database, with numbered files for each column family.
 */
final class SstStaging {
    private static final Logger LOG = LoggerFactory.getLogger(SstStaging.class);
    private static final long BATCH_BYTES = 1 << 20;
    /** Of the rows in a file. The writer keeps the index of a file in memory, and RocksDB reads and compacts it as a whole. */
    private static final long FILE_BYTES = 64 << 20;

    private final Path directory;
    private final Env env;

    SstStaging(Path directory, Env env) {
        this.directory = directory;
        this.env = env;
    }

    /** The first file has no number. A stored directory may have it from an install that was interrupted. */
    private Path file(String name, Family family, int number) {
        return directory.resolve(name).resolve(family + (number == 0 ? "" : "-" + number) + ".sst");
    }

    private static StorageException failed(String action, Path path, IOException e) {
        return new StorageException(
                StorageException.Kind.IO, "Cannot " + action + " " + path + ": " + e.getMessage() + ".", e);
    }

    /** @param ending runs on the thread that finishes the collection, before its rows may be ingested */
    KvStore.Collection begin(String name, Runnable ending) {
        drop(name);
        try {
            Files.createDirectories(directory.resolve(name));
        } catch (IOException e) {
            throw failed("create", directory.resolve(name), e);
        }
        return new Collected(name, ending);
    }

    List<String> names() {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.map(path -> path.getFileName().toString()).sorted().toList();
        } catch (NoSuchFileException | NotDirectoryException e) {
            return List.of();
        } catch (IOException e) {
            throw failed("read", directory, e);
        }
    }

    void drop(String name) {
        Path path = directory.resolve(name);
        try (Stream<Path> files = Files.list(path)) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
            Files.deleteIfExists(path);
        } catch (NoSuchFileException e) {
            // The collection does not exist.
        } catch (IOException e) {
            throw failed("delete", path, e);
        }
    }

    /**
     * Ingests the files of one column family. RocksDB moves hard links or copies, so the files remain. During the ingestion,
     * RocksDB reads its own files that overlap the range. If one of them is damaged, which can be the reason for the
     * snapshot, the rows are written like others instead.
     */
    void ingest(RocksDB db, ColumnFamilyHandle handle, String name, Family family) {
        Path collection = directory.resolve(name);
        if (!Files.isDirectory(collection)) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "The rows of an unfinished snapshot are missing: cannot find " + collection + ".");
        }
        List<Path> files = IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> file(name, family, number))
                .takeWhile(Files::exists)
                .toList();
        if (files.isEmpty()) {
            return;
        }
        // Windows may keep a deleted link while RocksDB has the file open, so the collection could not be dropped.
        boolean usesLinks = LocalFiles.isPosix(collection);
        try (IngestExternalFileOptions options = new IngestExternalFileOptions().setMoveFiles(usesLinks)) {
            List<String> links = new ArrayList<>();
            for (Path file : files) {
                links.add((usesLinks ? link(file) : file).toString());
            }
            db.ingestExternalFile(handle, links, options);
        } catch (IOException e) {
            throw failed("read", collection, e);
        } catch (RocksDBException e) {
            if (!RocksErrors.isCorruption(e)) {
                throw RocksErrors.of("ingest", collection.toString(), e);
            }
            LOG.warn("Writing {} row by row, because it cannot be ingested: {}", collection, e.getMessage());
            files.forEach(file -> write(db, handle, file));
        }
    }

    private static Path link(Path file) throws IOException {
        Path link = file.resolveSibling(file.getFileName() + ".moved");
        Files.deleteIfExists(link);
        try {
            return Files.createLink(link, file);
        } catch (UnsupportedOperationException | IOException e) {
            return Files.copy(file, link, StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private void write(RocksDB db, ColumnFamilyHandle handle, Path file) {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(withEnvironment(options));
                ReadOptions verifying = new ReadOptions().setVerifyChecksums(true);
                WriteOptions unsynced = new WriteOptions();
                WriteBatch batch = new WriteBatch()) {
            reader.open(file.toString());
            try (SstFileReaderIterator rows = reader.newIterator(verifying)) {
                for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                    batch.put(handle, rows.key(), rows.value());
                    if (batch.getDataSize() > BATCH_BYTES) {
                        db.write(unsynced, batch);
                        batch.clear();
                    }
                }
                rows.status();
            }
            db.write(unsynced, batch);
        } catch (RocksDBException e) {
            throw RocksErrors.of("ingest", file.toString(), e);
        }
    }

    private Options withEnvironment(Options options) {
        return env == null ? options : options.setEnv(env);
    }

    private static void sync(Path path) {
        try {
            LocalFiles.syncDirectory(path);
        } catch (IOException e) {
            throw failed("sync", path, e);
        }
    }

    private final class Collected implements KvStore.Collection {
        private final String name;
        private final Runnable ending;
        private final List<Family> families = new ArrayList<>();
        private final EnvOptions envOptions = new EnvOptions().setBytesPerSync(RocksKvStore.BYTES_PER_SYNC);
        private final Options options = new Options().setCompressionType(CompressionType.LZ4_COMPRESSION);
        private SstFileWriter writer;
        private int fileNumber;
        private long fileBytes;

        Collected(String name, Runnable ending) {
            this.name = name;
            this.ending = ending;
            withEnvironment(options);
        }

        private Family current() {
            return families.isEmpty() ? null : families.get(families.size() - 1);
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            try {
                if (family != current()) {
                    end();
                    if (families.contains(family)) {
                        throw new IllegalStateException(
                                "the rows of " + family + " must be added without interruption by other families");
                    }
                    families.add(family);
                    open(0);
                } else if (fileBytes >= FILE_BYTES) {
                    end();
                    open(fileNumber + 1);
                }
                writer.put(key, value);
                fileBytes += key.length + value.length;
            } catch (RocksDBException e) {
                throw RocksErrors.of("write", file(name, family, fileNumber).toString(), e);
            }
        }

        private void open(int number) throws RocksDBException {
            fileNumber = number;
            fileBytes = 0;
            writer = new SstFileWriter(envOptions, options);
            writer.open(file(name, current(), number).toString());
        }

        private void end() throws RocksDBException {
            if (writer != null) {
                // Blocks until the file is on the disk.
                writer.finish();
                writer.close();
                writer = null;
            }
        }

        @Override
        public void finish() {
            try {
                end();
            } catch (RocksDBException e) {
                throw RocksErrors.of("write", file(name, current(), fileNumber).toString(), e);
            }
            sync(directory.resolve(name));
            sync(directory);
            sync(directory.toAbsolutePath().getParent());
            ending.run();
        }

        @Override
        public void close() {
            if (writer != null) {
                writer.close();
            }
            options.close();
            envOptions.close();
        }
    }
}
