package org.flotilladb.server.cli.transfer.format;

import java.io.Writer;
import java.nio.CharBuffer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.io.JsonStringEncoder;

/** Writes one JSON string of any length. The generator's own method for streams silently ends after 2^31 characters. Used by one thread. */
final class JsonStringWriter extends Writer {
    private final JsonGenerator json;

    JsonStringWriter(JsonGenerator json) {
        this.json = json.writeRawValue("\"");
    }

    @Override
    public void write(char[] chars, int offset, int length) {
        char[] escaped = JsonStringEncoder.getInstance().quoteAsCharArray(CharBuffer.wrap(chars, offset, length));
        json.writeRaw(escaped, 0, escaped.length);
    }

    @Override
    public void flush() {}

    /** Ends the string. */
    @Override
    public void close() {
        json.writeRaw('"');
    }
}
