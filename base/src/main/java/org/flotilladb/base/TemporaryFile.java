package org.flotilladb.base;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.lang.ref.Cleaner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A file that exists until it is closed or garbage collected. If the operating system allows it, the file is deleted immediately after it was
 * opened, so that a killed process leaves no file. Otherwise the next process deletes it, see {@link TemporarySpace}. Safe for many threads.
 */
public final class TemporaryFile implements AutoCloseable {
    /** If unused files may use more disk space than this, a garbage collection is requested to find them. */
    private static final long COLLECT_ABOVE_BYTES = 2L << 30;

    private static final TemporarySpace COLLECTED = TemporarySpace.unlimited();

    /** Not a FileChannel, because the interrupt of one reading thread would close it for all. */
    private final RandomAccessFile file;

    private final TemporarySpace space;
    private final AtomicLong sizeBytes = new AtomicLong();
    private final Cleaner.Cleanable cleanable;

    /** For a file whose user may never close it. */
    public static TemporaryFile collected(String suffix) throws IOException {
        if (COLLECTED.usedBytes() > COLLECT_ABOVE_BYTES) {
            System.gc();
        }
        return new TemporaryFile(suffix, COLLECTED);
    }

    public TemporaryFile(String suffix, TemporarySpace space) throws IOException {
        this.space = space;
        Path path = Files.createTempFile(TemporarySpace.FILE_PREFIX, suffix);
        file = new RandomAccessFile(path.toFile(), "rw");
        delete(path);
        RandomAccessFile closing = file;
        AtomicLong taken = sizeBytes;
        cleanable = Unreachable.register(this, () -> close(closing, path, space, taken));
    }

    private static void close(RandomAccessFile file, Path path, TemporarySpace space, AtomicLong taken) {
        space.giveBack(taken.get());
        try {
            file.close();
        } catch (IOException e) {
            // The operating system frees the space when the process ends.
        }
        delete(path);
    }

    private static void delete(Path path) {
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            // Windows cannot delete an open file.
        }
    }

    /** The size of all {@link #collected} files of this process. */
    public static long allBytes() {
        return COLLECTED.usedBytes();
    }

    public long sizeBytes() {
        return sizeBytes.get();
    }

    public synchronized void append(byte[] bytes, int offset, int length) throws IOException {
        space.take(length);
        try {
            file.seek(sizeBytes.get());
            file.write(bytes, offset, length);
        } catch (IOException e) {
            space.giveBack(length);
            throw e;
        }
        sizeBytes.addAndGet(length);
    }

    /** Reads {@code length} bytes, or those up to the end. Returns their number, or -1 at the end. */
    public synchronized int read(long position, byte[] bytes, int offset, int length) throws IOException {
        int count = (int) Math.min(length, sizeBytes.get() - position);
        if (count <= 0) {
            return -1;
        }
        file.seek(position);
        file.readFully(bytes, offset, count);
        return count;
    }

    /**
     * Returns a stream that appends, and whose closing leaves the file open.
     *
     * @param content names it in an error, such as "A LOB"
     */
    public OutputStream output(String content) {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                try {
                    append(bytes, offset, length);
                } catch (IOException e) {
                    throw new IOException(
                            content + " cannot be kept in a temporary file in " + System.getProperty("java.io.tmpdir")
                                    + ": " + e.getMessage()
                                    + ". Make free space there, or set java.io.tmpdir to another directory.",
                            e);
                }
            }
        };
    }

    /** Several streams may read at the same time. Each keeps the file from being collected. */
    public InputStream input(long firstPosition) {
        return new InputStream() {
            private long position = firstPosition;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = length == 0 ? 0 : TemporaryFile.this.read(position, bytes, offset, length);
                position += Math.max(0, count);
                return count;
            }

            @Override
            public long skip(long count) {
                long skipped = Math.max(0, Math.min(count, sizeBytes() - position));
                position += skipped;
                return skipped;
            }
        };
    }

    @Override
    public synchronized void close() {
        cleanable.clean();
    }
}
