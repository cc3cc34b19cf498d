package org.flotilladb.engine.internal.lob;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.TemporaryFile;
import org.h2.store.DataHandler;
import org.h2.value.ValueBlob;
import org.h2.value.ValueClob;
import org.h2.value.ValueLob;

/**
 * Holds a LOB that belongs to no row yet: a parameter, or the result of a function. A stream can be read only once, but
 * a statement may have to run again after a conflict. A value that is too large for the heap is therefore kept in a
 * temporary file, until the last value that uses it is garbage collected.
 */
public final class SpooledLob {
    /** Larger values are kept in a temporary file. */
    public static final int MAX_MEMORY_BYTES = 12 << 20;

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int FIRST_BYTES = 8 << 10;
    private static final AtomicLong NUMBERS = new AtomicLong();

    public static final DataHandler HANDLER = new LobContent(InputStream::nullInputStream, null);

    private final TemporaryFile file;

    private SpooledLob() throws IOException {
        file = TemporaryFile.collected(".lob");
    }

    /**
     * Reads a stream of bytes.
     *
     * @param length how many bytes to read at most; negative: all
     */
    public static ValueBlob blob(InputStream in, long length) throws IOException {
        return blob(in, length, MAX_MEMORY_BYTES);
    }

    /**
     * Reads a stream of characters.
     *
     * @param length how many characters to read at most; negative: all
     */
    public static ValueClob clob(Reader in, long length) throws IOException {
        return clob(in, length, MAX_MEMORY_BYTES);
    }

    /** Like {@link #blob(InputStream, long)}, with values up to {@code maxMemoryBytes} on the heap. */
    public static ValueBlob blob(InputStream in, long length, int maxMemoryBytes) throws IOException {
        Limited limited = new Limited(in, length < 0 ? Long.MAX_VALUE : length);
        byte[] first = new byte[(int) Math.min(FIRST_BYTES, maxMemoryBytes + 1L)];
        int size = 0;
        while (true) {
            int read = limited.read(first, size, first.length - size);
            if (read < 0) {
                return ValueBlob.createSmall(Arrays.copyOf(first, size));
            }
            size += read;
            if (size > maxMemoryBytes) {
                break;
            }
            if (size == first.length) {
                first = Arrays.copyOf(first, (int) Math.min(size * 2L, maxMemoryBytes + 1L));
            }
        }
        SpooledLob spooled = new SpooledLob();
        try (OutputStream out = spooled.output()) {
            out.write(first, 0, size);
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int read = limited.read(buffer, 0, buffer.length);
                    read >= 0;
                    read = limited.read(buffer, 0, buffer.length)) {
                out.write(buffer, 0, read);
            }
        }
        return spooled.content().blob(number(), spooled.file.sizeBytes());
    }

    /** Like {@link #clob(Reader, long)}, with values up to {@code maxMemoryBytes} on the heap. */
    public static ValueClob clob(Reader in, long length, int maxMemoryBytes) throws IOException {
        long left = length < 0 ? Long.MAX_VALUE : length;
        StringBuilder text = new StringBuilder();
        char[] buffer = new char[FIRST_BYTES];
        boolean ended = false;
        // Each character has at least one byte.
        while (!ended && text.length() <= maxMemoryBytes) {
            int read = left == 0 ? -1 : in.read(buffer, 0, (int) Math.min(buffer.length, left));
            ended = read < 0;
            if (!ended) {
                left -= read;
                text.append(buffer, 0, read);
            }
        }
        if (ended) {
            byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
            if (bytes.length <= maxMemoryBytes) {
                return ValueClob.createSmall(bytes, text.length());
            }
        }
        SpooledLob spooled = new SpooledLob();
        long characters = text.length();
        try (Writer out = new OutputStreamWriter(spooled.output(), StandardCharsets.UTF_8)) {
            out.append(text);
            text = null;
            while (!ended) {
                int read = left == 0 ? -1 : in.read(buffer, 0, (int) Math.min(buffer.length, left));
                ended = read < 0;
                if (!ended) {
                    left -= read;
                    characters += read;
                    out.write(buffer, 0, read);
                }
            }
        }
        return spooled.content().clob(number(), spooled.file.sizeBytes(), characters);
    }

    /**
     * Returns a value that opens a stream whenever it is read.
     *
     * @param characters of a CLOB in UTF-8; -1 for a BLOB
     */
    public static ValueLob ofSource(LobStream source, long sizeBytes, long characters) {
        LobContent content = new LobContent(source, null);
        return characters < 0 ? content.blob(number(), sizeBytes) : content.clob(number(), sizeBytes, characters);
    }

    /** Opens a stream at the first byte. */
    public interface LobStream {
        InputStream open() throws IOException;
    }

    /** Returns an odd negative number for {@link LobContent#blob}; stored LOBs have even ones. */
    private static long number() {
        return Long.MIN_VALUE + 2 * NUMBERS.incrementAndGet() + 1;
    }

    private LobContent content() {
        return new LobContent(() -> file.input(0), null);
    }

    private OutputStream output() {
        return file.output("A LOB");
    }

    /** Limits the number of bytes that are read from a stream. */
    private static final class Limited {
        private final InputStream in;
        private long left;

        Limited(InputStream in, long length) {
            this.in = in;
            this.left = length;
        }

        int read(byte[] bytes, int offset, int length) throws IOException {
            if (left == 0) {
                return -1;
            }
            int read = in.read(bytes, offset, (int) Math.min(length, left));
            left -= Math.max(0, read);
            return read;
        }
    }
}
