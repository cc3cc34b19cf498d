package org.flotilladb.driver.csv;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import org.flotilladb.base.DecodedText;
import org.flotilladb.base.DecodedText.UndecodableException;

/** The {@link DecodedText} of a file in UTF-8, because H2 knows only the byte order mark of that encoding. Used by one thread. */
final class Utf8Stream extends InputStream {
    private final DecodedText text;
    private final String name;
    private final char[] part = new char[1 << 16];
    private final ByteArrayOutputStream encoded = new ByteArrayOutputStream();
    private final Writer encoder = new OutputStreamWriter(encoded, StandardCharsets.UTF_8);
    private InputStream ready = nullInputStream();

    private Utf8Stream(DecodedText text, String name) {
        this.text = text;
        this.name = name;
    }

    /** @param separated whether the statement defines the separator; otherwise the first lines are checked */
    static InputStream open(InputStream file, String name, boolean separated) throws IOException {
        try {
            Utf8Stream stream = new Utf8Stream(DecodedText.of(file, null), name);
            if (stream.fill() && !separated) {
                SeparatorCheck.check(stream.encoded.toString(StandardCharsets.UTF_8), name);
            }
            return stream;
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /** Returns false at the end of the file. */
    private boolean fill() throws IOException {
        while (ready.available() == 0) {
            int count;
            try {
                count = text.read(part);
            } catch (UndecodableException e) {
                throw new CsvException(name + ": " + e.getMessage() + "; name its encoding, for example with CSVREAD('"
                        + name + "', NULL, 'charset=windows-1252').");
            }
            if (count < 0) {
                return false;
            }
            encoded.reset();
            encoder.write(part, 0, count);
            encoder.flush();
            ready = new ByteArrayInputStream(encoded.toByteArray());
        }
        return true;
    }

    @Override
    public int read() throws IOException {
        return fill() ? ready.read() : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        return length == 0 ? 0 : fill() ? ready.read(target, offset, length) : -1;
    }

    @Override
    public void close() throws IOException {
        text.close();
    }
}
