package org.flotilladb.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets {@code (9, NULL) IN ((1, 2), (3, 4))} be false. H2 finds it unknown, and computes it while it parses, before the engine can correct
 * the comparison. H2 is right about the equalities for which the list stands. Stateless.
 */
final class LiteralRows {
    /** Spares most statements their tokens. */
    private static final Pattern MAY_HAVE_LIST = Pattern.compile("(?i)\\bIN\\s*+(\\(\\s*+)?[/-]|\\bIN\\s*+\\(\\s*+\\(");

    private LiteralRows() {}

    static String forH2(String sql) {
        if (!SqlText.contains(sql, "NULL") || !MAY_HAVE_LIST.matcher(sql).find()) {
            return sql;
        }
        List<SqlToken> tokens = SqlToken.code(sql);
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (int i = 0; i < tokens.size(); i++) {
            int leftEnd = SqlToken.at(tokens, i - 1).is("NOT") ? i - 2 : i - 1;
            if (tokens.get(i).is("IN")
                    && SqlToken.at(tokens, leftEnd).is(")")
                    && SqlToken.at(tokens, i + 1).is("(")
                    && SqlToken.at(tokens, i + 2).is("(")) {
                int leftStart = otherEnd(tokens, leftEnd, -1);
                int listEnd = otherEnd(tokens, i + 1, 1);
                List<String> rows =
                        leftStart < 0 || listEnd < 0 || tokens.get(leftStart).start() < copied
                                ? List.of()
                                : elements(sql, tokens, i + 1);
                if (!rows.isEmpty()
                        && elements(sql, tokens, i + 2).size() > 1
                        && elements(sql, tokens, leftStart).size() > 1
                        && tokens.subList(leftStart, listEnd).stream().anyMatch(each -> each.is("NULL"))) {
                    int start = tokens.get(SqlToken.at(tokens, leftStart - 1).is("ROW") ? leftStart - 1 : leftStart)
                            .start();
                    String left = sql.substring(start, tokens.get(leftEnd).end());
                    text.append(sql, copied, start)
                            .append(leftEnd == i - 2 ? "(NOT (" : "((")
                            .append(rows.stream()
                                    .map(each -> left + " = " + each)
                                    .collect(Collectors.joining(" OR ")))
                            .append("))");
                    copied = tokens.get(listEnd).end();
                }
            }
        }
        return text.append(sql, copied, sql.length()).toString();
    }

    /** The texts between the commas of the parentheses that begin here. */
    private static List<String> elements(String sql, List<SqlToken> tokens, int start) {
        List<String> elements = new ArrayList<>();
        int from = tokens.get(start).end();
        for (int i = start + 1, depth = 1; depth > 0; i++) {
            SqlToken token = tokens.get(i);
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
            if (depth == 0 || (depth == 1 && token.is(","))) {
                elements.add(sql.substring(from, token.start()));
                from = token.end();
            }
        }
        return elements;
    }

    /** Returns the position of the matching parenthesis, or -1 unless only literals are between the two. */
    private static int otherEnd(List<SqlToken> tokens, int from, int step) {
        int depth = 0;
        for (int i = from; isLiteral(tokens, i); i += step) {
            depth += tokens.get(i).is("(") ? step : tokens.get(i).is(")") ? -step : 0;
            if (depth == 0) {
                return i;
            }
        }
        return -1;
    }

    private static boolean isLiteral(List<SqlToken> tokens, int i) {
        SqlToken token = SqlToken.at(tokens, i);
        return switch (token.kind()) {
            case NUMBER, STRING -> true;
            case SYMBOL -> !token.text().isEmpty();
            case WORD ->
                Stream.of("NULL", "TRUE", "FALSE", "CAST", "AS").anyMatch(token::is)
                        || SqlToken.at(tokens, i - 1).is("AS")
                        || SqlToken.at(tokens, i - 1).is(":")
                        || SqlToken.at(tokens, i + 1).kind() == SqlToken.Kind.STRING;
            default -> false;
        };
    }
}
