package org.flotilladb.server.cli.dump.syntax;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.flotilladb.base.DecodedText;
import org.flotilladb.server.cli.transfer.format.SourceFile;

/**
 * A dump in which each byte below 128 is a character of ASCII, as {@link DumpInput} needs it.
 *
 * @param encoding that of a byte order mark or of {@code --encoding}. It overrules the statements of the dump, which stay the same when an editor
 *     saves the file in another encoding. Null if these statements decide
 */
public record DumpFile(SourceFile source, DumpDialect dialect, Charset encoding) implements Closeable {
    public static DumpFile of(SourceFile file, DumpDialect dialect, Charset named) throws IOException {
        Charset encoding;
        // Any encoding without a mark serves to find out whether the file has one.
        try (DecodedText text = file.text(StandardCharsets.US_ASCII)) {
            encoding = text.charset().equals(StandardCharsets.US_ASCII) ? named : text.charset();
        }
        boolean needsCopy = encoding != null
                && !encoding.equals(StandardCharsets.UTF_8)
                && !(encoding.canEncode() && encoding.newEncoder().maxBytesPerChar() == 1);
        DumpFile dump = needsCopy
                ? new DumpFile(file.inUtf8(encoding), dialect, StandardCharsets.UTF_8)
                : new DumpFile(file, dialect, encoding);
        dialect.check(dump.source);
        return dump;
    }

    public DumpReader reader(InputStream in) throws IOException {
        DumpReader reader = new DumpReader(in, dialect);
        if (encoding != null) {
            reader.fixEncoding(encoding);
        }
        return reader;
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
