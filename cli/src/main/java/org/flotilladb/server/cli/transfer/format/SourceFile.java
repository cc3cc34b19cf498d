package org.flotilladb.server.cli.transfer.format;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import org.flotilladb.base.DecodedText;
import org.flotilladb.server.cli.common.CliException;

/** The bytes of a file, which can be read repeatedly. Decompresses gzip. */
public final class SourceFile implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;
    /** The format and the dialect of a file show within these bytes. */
    public static final int HEAD_BYTES = 8192;

    private final String name;
    private final Path path;
    private final boolean isCopy;
    private final boolean isCompressed;
    private final long sizeBytes;

    private SourceFile(String name, Path path, boolean isCopy) throws IOException {
        this.name = name;
        this.path = path;
        this.isCopy = isCopy;
        this.sizeBytes = Files.size(path);
        try (InputStream in = Files.newInputStream(path)) {
            this.isCompressed = in.read() == 0x1f && in.read() == 0x8b;
        }
    }

    /** Copies a pipe or standard input ({@code -}) to a temporary file, because an import reads its file twice. */
    public static SourceFile of(String name) throws IOException {
        return name.equals("-") ? copy(name, System.in) : of(Path.of(name));
    }

    public static SourceFile of(Path path) throws IOException {
        String name = path.toString();
        if (!isPipe(path)) {
            return new SourceFile(name, path.toRealPath(), false);
        }
        // The stream of a channel fails on a pipe, because it asks for the position.
        try (InputStream pipe = new FileInputStream(path.toFile())) {
            return copy(name, pipe);
        }
    }

    /** Whether it can be read only once. Throws for a directory and a missing file. */
    public static boolean isPipe(Path path) throws NoSuchFileException {
        if (Files.isDirectory(path)) {
            throw new CliException(path + " is a directory; name one file");
        }
        if (!Files.exists(path)) {
            throw new NoSuchFileException(path.toString());
        }
        return !Files.isRegularFile(path);
    }

    /** Reads the stream to its end. */
    public static SourceFile copy(String name, InputStream in) throws IOException {
        Path copy = temporary();
        try (OutputStream out = Files.newOutputStream(copy)) {
            in.transferTo(out);
        }
        return new SourceFile(name, copy, true);
    }

    private static Path temporary() throws IOException {
        Path file = Files.createTempFile("flotilla-import", ".tmp");
        file.toFile().deleteOnExit();
        return file;
    }

    /** @param named the encoding unless the file has a byte order mark; null for UTF-8 */
    public DecodedText text(Charset named) throws IOException {
        InputStream bytes = open();
        try {
            return DecodedText.of(bytes, named);
        } catch (IOException e) {
            bytes.close();
            throw e;
        }
    }

    /** Returns a temporary copy of the text in UTF-8. */
    public SourceFile inUtf8(Charset named) throws IOException {
        Path copy = temporary();
        try (Reader in = text(named);
                Writer out = Files.newBufferedWriter(copy)) {
            in.transferTo(out);
        }
        return new SourceFile(name, copy, true);
    }

    /** Explains an exception of gzip or of a decoder. */
    public static CliException damaged(String name, IOException cause) {
        return new CliException(
                name + " is cut off or damaged (" + cause.getMessage() + "); create or copy it again", cause);
    }

    /** The name that the user has given. */
    public String name() {
        return name;
    }

    /** A name that is the same in each working directory. */
    public String fullName() {
        return isCopy ? name : path.toString();
    }

    public Path path() {
        return path;
    }

    public boolean isCompressed() {
        return isCompressed;
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Returns the first bytes, one character for each. */
    public String head() throws IOException {
        try (InputStream in = open()) {
            return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
        }
    }

    /** Reads the whole file. */
    public long checksum() throws IOException {
        try (CheckedInputStream in = new CheckedInputStream(open(), new CRC32C())) {
            return in.transferTo(OutputStream.nullOutputStream()) << Integer.SIZE
                    | in.getChecksum().getValue();
        }
    }

    public InputStream open() throws IOException {
        InputStream buffered = new BufferedInputStream(Files.newInputStream(path), BUFFER_BYTES);
        try {
            return isCompressed ? new GZIPInputStream(buffered, BUFFER_BYTES) : buffered;
        } catch (IOException e) {
            buffered.close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        if (isCopy) {
            Files.deleteIfExists(path);
        }
    }
}
