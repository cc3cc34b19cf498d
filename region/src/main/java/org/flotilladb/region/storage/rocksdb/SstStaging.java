package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Env;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stages the rows of Raft snapshots and of large sorted runs in SST files until the database ingests them. Each collection is a directory next
 * to the database, with numbered files for each column family.
 */
final class SstStaging {
    private static final Logger LOG = LoggerFactory.getLogger(SstStaging.class);
    private static final long BATCH_BYTES = 1 << 20;
    /** Of the rows in a file. The writer keeps the index of a file in memory, and RocksDB reads and compacts it as a whole. */
    private static final long FILE_BYTES = 64 << 20;

    private static final int WRITE_BYTES = 256 << 10;

    private final AtomicLong writtenFiles = new AtomicLong();
    private final Path directory;
    private final Env env;
    private final OpenFiles openFiles;

    SstStaging(Path directory, Env env, OpenFiles openFiles) {
        this.openFiles = openFiles;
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

    /**
     * @param newOptions those of a family in the database. With others, its filters and the partitions of its indexes would be missing
     * @param ending runs on the thread that makes the collection durable, before its rows may be ingested
     */
    KvStore.Collection begin(String name, Function<Family, Options> newOptions, Runnable ending) {
        create(name);
        return new Collected(name, newOptions, ending);
    }

    private void create(String name) {
        drop(name);
        try {
            Files.createDirectories(directory.resolve(name));
        } catch (IOException e) {
            throw failed("create", directory.resolve(name), e);
        }
    }

    /** See {@link KvStore#fileOf}. RocksDB writes a table only to a file of its own. */
    byte[] fileOf(Family family, Function<Family, Options> newOptions, Consumer<BiConsumer<byte[], byte[]>> rows) {
        String name = "written-" + writtenFiles.incrementAndGet();
        Path path = file(name, family, 0);
        create(name);
        try (Options options = newOptions.apply(family);
                TableFile writer = new TableFile(options, path)) {
            rows.accept(writer::put);
            writer.finish();
            return Files.readAllBytes(path);
        } catch (IOException e) {
            throw failed("read", path, e);
        } finally {
            drop(name);
        }
    }

    /** See {@link KvStore#stage}. The ingestion would otherwise wait for the fsync in the loop. */
    void stage(String name, Map<Family, ByteBuffer> files) {
        create(name);
        files.forEach((family, content) -> {
            Path path = file(name, family, 0);
            try (FileChannel out = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                while (content.hasRemaining()) {
                    // The JDK copies each part to a direct buffer of its size, and keeps that.
                    int partBytes = Math.min(content.remaining(), WRITE_BYTES);
                    content.position(content.position() + out.write(content.slice(content.position(), partBytes)));
                }
                out.force(false);
            } catch (IOException e) {
                throw failed("write", path, e);
            }
        });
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
                    "The rows of an unfinished snapshot or load are missing: cannot find " + collection + ".");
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
            openFiles.add(files.size(), db);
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
        private final Function<Family, Options> newOptions;
        private TableFile writer;
        private int fileNumber;

        Collected(String name, Function<Family, Options> newOptions, Runnable ending) {
            this.name = name;
            this.newOptions = newOptions;
            this.ending = ending;
        }

        private Family current() {
            return families.isEmpty() ? null : families.get(families.size() - 1);
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            if (family != current()) {
                end();
                if (families.contains(family)) {
                    throw new IllegalStateException(
                            "the rows of " + family + " must be added without interruption by other families");
                }
                families.add(family);
                open(0);
            } else if (writer.rowBytes() >= FILE_BYTES) {
                end();
                open(fileNumber + 1);
            }
            writer.put(key, value);
        }

        private void open(int number) {
            fileNumber = number;
            try (Options options = newOptions.apply(current())) {
                writer = new TableFile(withEnvironment(options), file(name, current(), number));
            }
        }

        private void end() {
            if (writer != null) {
                writer.finish();
                close();
            }
        }

        @Override
        public void finish() {
            end();
            sync(directory.resolve(name));
            sync(directory);
            sync(directory.toAbsolutePath().getParent());
            ending.run();
        }

        @Override
        public void close() {
            if (writer != null) {
                writer.close();
                writer = null;
            }
        }
    }
}
