package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.rocksdb.util.Environment;

/**
 * Finds a name by which RocksDB reaches a directory. JNI passes paths in modified UTF-8, which names another directory
 * if a character is above U+FFFF, or if file names have another encoding. On Linux, an open descriptor gives such a
 * directory a second name. Thread-safe.
 */
final class NativePaths {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    /**
     * By the key of the directory. A descriptor stays open: RocksDB may outlive a close that has timed out, and would
     * write to whatever directory received the number next.
     */
    private static final Map<Object, Alias> ALIASES = new HashMap<>();

    private record Alias(Path path, FileChannel descriptor) {}

    private NativePaths() {}

    /** @throws StorageException of the kind REFUSED if there is no such name */
    static Path of(Path directory) {
        boolean isUtf8 = Environment.isWindows() || "UTF-8".equals(System.getProperty("sun.jnu.encoding"));
        int highest = directory.toString().codePoints().max().orElse(0);
        if (highest <= (isUtf8 ? 0xffff : 0x7f)) {
            return directory;
        }
        try {
            return alias(directory);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "RocksDB cannot open " + directory + " on this system, because the path has the character "
                            + String.format("U+%04X", highest) + ": name a directory without it.",
                    e);
        }
    }

    private static synchronized Path alias(Path directory) throws IOException {
        Object key = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        Alias alias = ALIASES.get(key);
        if (alias == null) {
            FileChannel descriptor = FileChannel.open(directory);
            try {
                alias = new Alias(nameOf(descriptor), descriptor);
            } catch (IOException e) {
                descriptor.close();
                throw e;
            }
            ALIASES.put(key, alias);
        }
        return alias.path;
    }

    /** Java hides the number of a descriptor, so a random position marks it. */
    private static Path nameOf(FileChannel descriptor) throws IOException {
        int mark = (1 << 30) | ((int) SeededRandom.fromSystem().nextLong() >>> 3);
        descriptor.position(mark);
        try (DirectoryStream<Path> all = Files.newDirectoryStream(DESCRIPTORS)) {
            for (Path each : all) {
                if (Files.isDirectory(each) && isAt(each, mark)) {
                    return each;
                }
            }
        }
        throw new IOException(DESCRIPTORS + " does not list the directory");
    }

    private static boolean isAt(Path descriptor, int position) {
        try {
            return Files.readString(DESCRIPTORS.resolveSibling("fdinfo").resolve(descriptor.getFileName()))
                    .startsWith("pos:\t" + position + "\n");
        } catch (IOException e) {
            // The descriptor was closed since it was listed.
            return false;
        }
    }
}
