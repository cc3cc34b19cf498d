package org.flotilladb.server.node.session;

import java.sql.SQLException;
import org.flotilladb.engine.SqlScanner;

/** Rejects texts that H2's parser could not handle within the heap or the stack. Stateless. */
final class StatementSize {

    /** The parser needs up to a hundred bytes for a character. */
    private static final long MAX_CHARS = Math.min(16 << 20, SessionLimits.HEAP_BYTES / 512);

    private static final int MAX_DEPTH = 500;

    private StatementSize() {}

    static void checkLength(long chars) throws SQLException {
        if (chars > MAX_CHARS) {
            throw new SQLException(
                    "The statement has " + chars + " characters, and this node accepts " + MAX_CHARS
                            + ": use parameters and batches, or give the node a larger heap.",
                    "54000");
        }
    }

    static void check(String sql) throws SQLException {
        checkLength(sql.length());
        if (sql.length() <= MAX_DEPTH) {
            return;
        }
        SqlScanner scanner = new SqlScanner();
        for (int i = 0, depth = 0; i < sql.length(); i++) {
            char c = sql.charAt(i);
            if (scanner.accept(c)) {
                depth = Math.max(0, depth + (c == '(' ? 1 : c == ')' ? -1 : 0));
            }
            if (depth > MAX_DEPTH) {
                throw tooDeep();
            }
        }
    }

    static SQLException tooDeep() {
        return new SQLException(
                "The statement is nested too deeply for a node, which accepts " + MAX_DEPTH
                        + " levels: use lists such as IN (...), or several statements.",
                "54001");
    }
}
