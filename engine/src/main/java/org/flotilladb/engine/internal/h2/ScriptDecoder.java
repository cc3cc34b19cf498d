package org.flotilladb.engine.internal.h2;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.flotilladb.engine.SqlScanner;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/**
 * Decodes the file of RUNSCRIPT. H2 would store U+FFFD for bytes that the charset does not know. Such bytes are an error here, except in
 * comments, where they lose nothing. Stateless.
 */
final class ScriptDecoder {
    /** The charset in which H2 must open the file, so that each character is one byte. */
    static final Charset BYTES = StandardCharsets.ISO_8859_1;

    /** Marks unknown bytes. Decoded text has the second half of a surrogate pair only after a first half. */
    private static final char UNKNOWN = '\udfff';

    private static final char REPLACEMENT = '\ufffd';
    private static final char BYTE_ORDER_MARK = '\ufeff';

    private ScriptDecoder() {}

    /** Returns the text of a file that is open in {@link #BYTES}. Each of its statements must pass {@link #check}. */
    static Reader decode(Reader file, Charset charset) throws IOException {
        InputStream bytes = new InputStream() {
            @Override
            public int read() throws IOException {
                return file.read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                char[] chars = new char[length];
                int count = file.read(chars);
                for (int i = 0; i < count; i++) {
                    buffer[offset + i] = (byte) chars[i];
                }
                return count;
            }
        };
        CharsetDecoder decoder = charset.newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .onUnmappableCharacter(CodingErrorAction.REPLACE)
                .replaceWith(String.valueOf(UNKNOWN));
        BufferedReader text = new BufferedReader(new InputStreamReader(bytes, decoder));
        text.mark(1);
        if (text.read() != BYTE_ORDER_MARK) {
            text.reset();
        }
        return text;
    }

    /** Returns the statement that may run, or throws an error that names the line with unknown bytes. */
    static String check(String sql, long firstLine, Charset charset) {
        if (sql.indexOf(UNKNOWN) < 0) {
            return sql;
        }
        String code = SqlScanner.code(sql);
        char[] chars = sql.toCharArray();
        long line = firstLine;
        for (int i = 0; i < chars.length; i++) {
            line += chars[i] == '\n' ? 1 : 0;
            if (chars[i] == UNKNOWN && (i == 0 || !Character.isHighSurrogate(chars[i - 1]))) {
                if (code.charAt(i) != ' ') {
                    throw DbException.get(
                            ErrorCode.IO_EXCEPTION_1,
                            "line " + line + " of the script is not in " + charset
                                    + "; name its encoding, for example with"
                                    + " CHARSET 'windows-1252' or CHARSET 'UTF-16'");
                }
                chars[i] = REPLACEMENT;
            }
        }
        return new String(chars);
    }
}
