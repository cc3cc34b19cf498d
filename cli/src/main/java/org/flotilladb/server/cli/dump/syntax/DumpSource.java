package org.flotilladb.server.cli.dump.syntax;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.flotilladb.server.cli.common.CliException;

/**
 * The bytes of a dump, which the loader reads twice. A pipe, a compressed dump and a dump in UTF-16 are first copied
 * to a temporary file. {@link #close} deletes that file. Used by one thread.
 */
public final class DumpSource implements Closeable {
    /** The signature of a dialect is searched in this many bytes. */
    public static final int START_BYTES = 8192;

    private static final int GZIP = 0x1f8b;
    private static final int UTF_16_BIG_ENDIAN = 0xfeff;
    private static final int UTF_16_LITTLE_ENDIAN = 0xfffe;

    private final Path file;
    private final String name;
    private final boolean temporary;

    private DumpSource(Path file, String name, boolean temporary) {
        this.file = file;
        this.name = name;
        this.temporary = temporary;
    }

    public static DumpSource of(Path file) throws IOException {
        if (!Files.isRegularFile(file) && Files.exists(file)) {
            // The stream of a channel fails on a pipe, because it asks for the position.
            try (InputStream pipe = new FileInputStream(file.toFile())) {
                return of(pipe, file.toString());
            }
        }
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            int magic = magic(in);
            return magic == GZIP || isUtf16(magic)
                    ? of(in, file.toString())
                    : new DumpSource(file, file.toString(), false);
        }
    }

    /** Reads the stream to its end. */
    public static DumpSource of(InputStream stream, String name) throws IOException {
        Path copy = Files.createTempFile("flotilla-dump", ".sql");
        copy.toFile().deleteOnExit();
        try {
            InputStream in = new BufferedInputStream(stream);
            if (magic(in) == GZIP) {
                in = new BufferedInputStream(new GZIPInputStream(in));
            }
            copy(in, copy);
            return new DumpSource(copy, name, true);
        } catch (EOFException | ZipException | CharacterCodingException e) {
            Files.delete(copy);
            throw new CliException(name + " is cut off or damaged; create or copy the dump again", e);
        }
    }

    private static void copy(InputStream in, Path copy) throws IOException {
        if (isUtf16(magic(in))) {
            Reader text = new InputStreamReader(in, StandardCharsets.UTF_16.newDecoder());
            try (Writer out = Files.newBufferedWriter(copy)) {
                text.transferTo(out);
            }
        } else {
            // Files.copy would replace the file, which only its owner may read.
            try (var out = Files.newOutputStream(copy)) {
                in.transferTo(out);
            }
        }
    }

    private static boolean isUtf16(int magic) {
        return magic == UTF_16_BIG_ENDIAN || magic == UTF_16_LITTLE_ENDIAN;
    }

    private static int magic(InputStream in) throws IOException {
        in.mark(2);
        int magic = (in.read() << 8) | in.read();
        in.reset();
        return magic;
    }

    /** Rejects a file that is not SQL of this dialect. */
    public void check(DumpDialect dialect) throws IOException {
        String start;
        try (InputStream in = open()) {
            start = new String(in.readNBytes(START_BYTES), StandardCharsets.UTF_8);
        }
        if (start.startsWith("PGDMP") || start.startsWith("toc.dat")) {
            throw new CliException(name + " is an archive of pg_dump; convert it with: pg_restore -f dump.sql " + name);
        }
        if (start.startsWith("SQLite format 3")) {
            throw new CliException(name + " is a database of SQLite; dump it with: sqlite3 " + name + " .dump");
        }
        DumpDialect found = DumpDialect.recognize(start).orElse(dialect);
        // Some tools write the names of SQLite in backticks, as MySQL does.
        if (found != dialect && !(dialect == DumpDialect.SQLITE && start.contains("BEGIN TRANSACTION"))) {
            throw new CliException(found.advice(name));
        }
    }

    public InputStream open() throws IOException {
        return Files.newInputStream(file);
    }

    /** The name in messages. */
    public String name() {
        return name;
    }

    @Override
    public void close() throws IOException {
        if (temporary) {
            Files.deleteIfExists(file);
        }
    }
}
