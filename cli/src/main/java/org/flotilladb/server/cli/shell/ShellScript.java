package org.flotilladb.server.cli.shell;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.io.StringReader;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.ZipException;
import org.flotilladb.base.DecodedText;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.transfer.format.SourceFile;

/**
 * The text of a script: an argument, a file or a pipe. A file may have gzip, and all its bytes are
 * checked before its first statement runs. Used by one thread.
 */
public final class ShellScript implements Closeable {
    /** No text in UTF-8 begins with this byte. */
    private static final int GZIP_MARK = 0x1f;

    private final String name;
    private final Path path;
    private final Charset encoding;

    /** The first bytes show whether the script is a dump of another database. A pipe cannot be read again for them. */
    private final ByteArrayOutputStream start = new ByteArrayOutputStream();

    private InputStream pipe;
    private SourceFile file;
    private Reader text;

    private ShellScript(String name, Path path, String encoding) {
        this.name = name;
        this.path = path;
        this.encoding = EncodingOption.parse(encoding);
    }

    public static ShellScript ofText(String sql) {
        ShellScript script = new ShellScript(null, null, null);
        script.text = new StringReader(sql);
        return script;
    }

    /** @param encoding null for UTF-8 */
    public static ShellScript ofPipe(InputStream in, String name, String encoding) {
        ShellScript script = new ShellScript(name, null, encoding);
        script.pipe = in;
        return script;
    }

    /** @param encoding null for UTF-8 */
    public static ShellScript ofFile(Path path, String encoding) throws IOException {
        ShellScript script = new ShellScript(path.toString(), path, encoding);
        if (SourceFile.isPipe(path)) {
            script.pipe = new FileInputStream(path.toFile());
        } else {
            script.open(SourceFile.of(path));
        }
        return script;
    }

    private void open(SourceFile whole) throws IOException {
        file = whole;
        try (Reader all = file.text(encoding)) {
            start.writeBytes(file.head().getBytes(StandardCharsets.ISO_8859_1));
            all.transferTo(Writer.nullWriter());
        } catch (EOFException | ZipException e) {
            throw SourceFile.damaged(name, e);
        } catch (UndecodableException e) {
            throw undecodable(e);
        }
        text = new BufferedReader(file.text(encoding));
    }

    /** Waits for the first byte of a pipe. Its statements run as they arrive, unless it is compressed. */
    Reader text() throws IOException {
        if (text == null) {
            PushbackInputStream in = new PushbackInputStream(pipe);
            int first = in.read();
            if (first >= 0) {
                in.unread(first);
            }
            if (first == GZIP_MARK) {
                open(SourceFile.copy(name, in));
            } else {
                text = new BufferedReader(DecodedText.of(new RecordedStart(in), encoding));
            }
        }
        return text;
    }

    /** The name in error messages; null for an argument. */
    String name() {
        return name;
    }

    /** Null unless it is a file. */
    Path path() {
        return path;
    }

    /** Returns how to load the script, if what was read of it is a dump of another database. */
    public Optional<String> dialectAdvice() {
        return DumpDialect.recognize(start.toString(StandardCharsets.UTF_8)).map(found -> found.advice(name));
    }

    CliException undecodable(UndecodableException cause) {
        return new CliException(dialectAdvice().orElse(name + ": " + EncodingOption.explain(cause)), cause);
    }

    @Override
    public void close() throws IOException {
        try (SourceFile copy = file;
                InputStream ownPipe = path == null ? null : pipe) {
            if (copy != null && text != null) {
                text.close();
            }
        }
    }

    private final class RecordedStart extends FilterInputStream {
        RecordedStart(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = in.read(buffer, offset, length);
            start.write(buffer, offset, Math.max(0, Math.min(count, SourceFile.HEAD_BYTES - start.size())));
            return count;
        }
    }
}
