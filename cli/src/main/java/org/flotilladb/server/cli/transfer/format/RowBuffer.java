package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.server.cli.common.CliException;

/**
 * Receives the characters of one value after another. Once a row has {@link SourceRow#MAX_HEAP_CHARS}, its values keep only their start on the
 * heap, and become a {@link LongValue}. Used by one thread at a time.
 */
final class RowBuffer extends Writer {
    /** Enough for a message, and to tell whether the value has the guard against formulas. */
    private static final int START_CHARS = 256;

    private final boolean keepsLongValues;
    private final StringBuilder text = new StringBuilder();
    private long line;
    private long rowChars;
    private Map<Integer, LongValue> longValues;
    /** One for each row that needs it. A batch may still hold the earlier rows, so the garbage collector closes it. */
    private TemporaryFile file;
    /** Null unless the current value is long. */
    private Writer spool;

    private long startByte;
    private long lengthChars;
    private int hash;

    /** @param keepsLongValues false for a pass that only inspects the file, and so needs no disk space */
    RowBuffer(boolean keepsLongValues) {
        this.keepsLongValues = keepsLongValues;
    }

    void beginRow(long firstLine) {
        line = firstLine;
        rowChars = 0;
        longValues = Map.of();
        file = null;
        discardValue();
    }

    /** The length up to which the next value may pass this buffer by. */
    long roomChars() {
        return SourceRow.MAX_HEAP_CHARS - rowChars;
    }

    /** Counts such a value, and returns it. */
    String passed(String value) {
        rowChars += value.length();
        return value;
    }

    void discardValue() {
        text.setLength(0);
        spool = null;
    }

    @Override
    public void write(char[] chars, int offset, int length) throws IOException {
        if (spool == null && text.length() + length <= Math.max(START_CHARS, SourceRow.MAX_HEAP_CHARS - rowChars)) {
            text.append(chars, offset, length);
            return;
        }
        if (spool == null) {
            beginLongValue();
            spool(text.toString().toCharArray(), 0, text.length());
            text.append(chars, offset, length).setLength(START_CHARS);
        }
        spool(chars, offset, length);
    }

    private void beginLongValue() throws IOException {
        if (keepsLongValues) {
            file = file != null ? file : TemporaryFile.collected(".import");
            startByte = file.sizeBytes();
        }
        spool = new OutputStreamWriter(
                keepsLongValues ? file.output("A long value") : OutputStream.nullOutputStream(),
                StandardCharsets.UTF_8.newEncoder());
        lengthChars = 0;
        hash = 0;
    }

    private void spool(char[] chars, int offset, int length) throws IOException {
        for (int i = offset; i < offset + length; i++) {
            hash = 31 * hash + chars[i];
        }
        lengthChars += length;
        try {
            spool.write(chars, offset, length);
        } catch (CharacterCodingException e) {
            throw halfAPair(e);
        }
    }

    private CliException halfAPair(CharacterCodingException cause) {
        return new CliException("line " + line + " has half of a surrogate pair in a long value; correct it", cause);
    }

    /** Ends the current value, and returns it, or the start of a long one. */
    String endValue(int column) throws IOException {
        if (spool != null) {
            try {
                spool.close();
            } catch (CharacterCodingException e) {
                throw halfAPair(e);
            }
            longValues = longValues.isEmpty() ? new HashMap<>() : longValues;
            longValues.put(
                    column, new LongValue(file, startByte, file == null ? 0 : file.sizeBytes(), lengthChars, hash));
        }
        String value = text.toString();
        rowChars += value.length();
        discardValue();
        return value;
    }

    /** Those of the current row, by their columns. */
    Map<Integer, LongValue> longValues() {
        return longValues;
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
