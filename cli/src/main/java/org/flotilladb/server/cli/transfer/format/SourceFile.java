package org.flotilladb.server.cli.transfer.format;

import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import org.flotilladb.server.cli.common.CliException;

/** The bytes of a file, which can be read repeatedly. Decompresses gzip. */
public final class SourceFile implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int HEAD_BYTES = 4096;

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
        if (name.equals("-")) {
            return copy(name, System.in);
        }
        Path path = Path.of(name);
        if (Files.isDirectory(path)) {
            throw new CliException(name + " is a directory; import wants one file");
        }
        if (Files.isRegularFile(path)) {
            return new SourceFile(name, path.toRealPath(), false);
        }
        try (InputStream pipe = Files.newInputStream(path)) {
            return copy(name, pipe);
        }
    }

    private static SourceFile copy(String name, InputStream in) throws IOException {
        Path copy = Files.createTempFile("flotilla-import", ".tmp");
        copy.toFile().deleteOnExit();
        try (OutputStream out = Files.newOutputStream(copy)) {
            in.transferTo(out);
        }
        return new SourceFile(name, copy, true);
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
            return in.transferTo(OutputStream.nullOutputStream()) << Integer.SIZE | in.getChecksum().getValue();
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
