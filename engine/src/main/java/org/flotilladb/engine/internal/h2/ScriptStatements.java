package org.flotilladb.engine.internal.h2;

import java.io.FilterReader;
import java.io.IOException;
import java.io.Reader;
import org.flotilladb.engine.SqlScanner;
import org.h2.util.ScriptReader;

/** Splits a script as H2 does, but ends at a statement that would fill the heap. Used by one thread. */
public final class ScriptStatements {
    private final ScriptReader reader;
    private long line = 1;
    private long unreturnedChars;

    public ScriptStatements(Reader text) {
        this(text, SqlScanner.maxStatementChars());
    }

    ScriptStatements(Reader text, long maxChars) {
        reader = new ScriptReader(new FilterReader(text) {
            @Override
            public int read(char[] buffer, int offset, int length) throws IOException {
                if (unreturnedChars > maxChars) {
                    throw new IOException(
                            "the statement after the semicolon in line " + line + " " + SqlScanner.TOO_LONG);
                }
                int count = in.read(buffer, offset, (int) Math.min(length, maxChars));
                unreturnedChars += Math.max(0, count);
                return count;
            }
        });
    }

    /** Returns the next statement, or null at the end. */
    public String next() {
        String sql = reader.readStatement();
        if (sql != null) {
            unreturnedChars -= sql.length() + 1;
            line += sql.chars().filter(c -> c == '\n').count();
        }
        return sql;
    }
}
