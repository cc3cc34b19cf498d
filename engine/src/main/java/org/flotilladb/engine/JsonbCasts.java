package org.flotilladb.engine;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Lets a cast to {@code jsonb} parse its text, as in PostgreSQL. H2 takes that name for its type JSON, and would make one JSON string of
 * the whole document. It does parse bytes. Stateless.
 */
final class JsonbCasts {
    private JsonbCasts() {}

    static String forH2(String sql) {
        if (!SqlText.contains(sql, "JSONB")) {
            return sql;
        }
        List<SqlToken> tokens = SqlToken.code(sql);
        StringBuilder text = new StringBuilder();
        // For each open parenthesis, whether it is that of a CAST.
        ArrayDeque<Boolean> casts = new ArrayDeque<>();
        int copied = 0;
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            SqlToken before = SqlToken.at(tokens, i - 1);
            SqlToken after = SqlToken.at(tokens, i + 1);
            if (token.is("(")) {
                casts.push(before.is("CAST"));
            } else if (token.is(")")) {
                casts.poll();
            } else if (token.is("JSONB")
                    && before.is(":")
                    && SqlToken.at(tokens, i - 2).is(":")
                    && !after.is("ARRAY")) {
                text.append(sql, copied, token.start()).append("VARBINARY::JSON");
                copied = token.end();
            } else if (token.is("JSONB") && before.is("AS") && after.is(")") && Boolean.TRUE.equals(casts.peek())) {
                text.append(sql, copied, token.start()).append("VARBINARY)::JSON");
                copied = after.end();
            }
        }
        return text.append(sql, copied, sql.length()).toString();
    }
}
