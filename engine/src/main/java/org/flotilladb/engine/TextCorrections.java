package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Mends what H2 gets wrong while it parses, before the engine can correct a plan. Stateless. */
public final class TextCorrections {
    private TextCorrections() {}

    public static String forH2(String sql) throws SQLException {
        return withSeparateConcats(LiteralRows.forH2(JsonbCasts.forH2(ArrayText.forH2(sql))));
    }

    /** H2 moves the arguments of a CONCAT_WS into the one around it, and its separator too. The result is never NULL. */
    private static String withSeparateConcats(String sql) {
        List<SqlToken> tokens = SqlText.contains(sql, "CONCAT_WS") ? SqlToken.code(sql) : List.of();
        StringBuilder text = new StringBuilder();
        // For each open parenthesis, whether it is that of a CONCAT_WS.
        Deque<Boolean> open = new ArrayDeque<>();
        int openCalls = 0;
        int copied = 0;
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            SqlToken name = SqlToken.at(tokens, i - 1);
            if (token.is("(")) {
                open.push(name.is("CONCAT_WS") && !SqlToken.at(tokens, i - 2).is("."));
                if (open.getFirst() && openCalls++ > 0) {
                    text.append(sql, copied, name.start()).append("COALESCE(");
                    copied = name.start();
                }
            } else if (token.is(")") && Boolean.TRUE.equals(open.poll()) && --openCalls > 0) {
                text.append(sql, copied, token.end()).append(", '')");
                copied = token.end();
            }
        }
        return copied == 0 ? sql : text.append(sql, copied, sql.length()).toString();
    }
}
