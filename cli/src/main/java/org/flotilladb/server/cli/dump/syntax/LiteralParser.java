package org.flotilladb.server.cli.dump.syntax;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Evaluates the constant expressions with which dumps write values. */
public final class LiteralParser {
    private static final int MAX_DEPTH = 16;
    private static final int MAX_REPLACEMENT_CHARS = 2;
    private static final Pattern INTEGER = Pattern.compile("-?\\d+");
    private static final Pattern UNICODE_ESCAPE =
            Pattern.compile("\\\\(?:\\\\|u?(\\p{XDigit}{4})|(?:\\+|U00)((?:0\\p{XDigit}|10)\\p{XDigit}{4}))");

    private LiteralParser() {}

    /** Returns the value of the tokens. It has the kind EXPRESSION if the database must evaluate them. */
    public static DumpValue parse(List<DumpToken> tokens, DumpDialect dialect) {
        DumpValue value = whole(new TokenCursor(tokens, 0), dialect, 0);
        return value == null ? DumpValue.ofExpression(tokens) : value;
    }

    private static DumpValue whole(TokenCursor in, DumpDialect dialect, int depth) {
        DumpValue value = depth > MAX_DEPTH ? null : term(in, dialect, depth);
        if (value != null && value.kind() != DumpValue.Kind.NUMBER && in.accept("::")) {
            // The type of the column replaces the cast.
            while (in.peek().isName() || in.at(".") || in.at("[") || in.at("]") || in.at("(")) {
                if (in.at("AT")) {
                    return null;
                }
                in.skip();
            }
        }
        return in.atEnd() ? value : null;
    }

    private static DumpValue term(TokenCursor in, DumpDialect dialect, int depth) {
        if (in.at("(")) {
            return whole(in.group(), dialect, depth + 1);
        }
        String sign = in.accept("-") ? "-" : "";
        DumpToken token = in.next();
        if (token.kind() == DumpToken.Kind.LITERAL && token.value().kind() == DumpValue.Kind.NUMBER) {
            return number(sign + token.text(), dialect);
        }
        if (dialect == DumpDialect.SQLITE && token.is("Inf")) {
            return DumpValue.ofNumber(sign + "Infinity");
        }
        if (!sign.isEmpty()) {
            return null;
        }
        return switch (token.kind()) {
            case LITERAL -> token.value();
            case NAME -> dialect == DumpDialect.POSTGRESQL ? null : DumpValue.ofText(token.text());
            case WORD ->
                dialect == DumpDialect.SQLITE && in.at("(")
                        ? function(token.keyword(), in.group(), depth)
                        : keyword(token.keyword(), dialect);
            default -> null;
        };
    }

    private static DumpValue keyword(String word, DumpDialect dialect) {
        boolean hasBooleans = dialect == DumpDialect.POSTGRESQL;
        return switch (word) {
            case "NULL" -> DumpValue.NULL;
            case "DEFAULT" -> DumpValue.DEFAULT;
            case "TRUE" -> hasBooleans ? DumpValue.ofText("true") : DumpValue.ofNumber("1");
            case "FALSE" -> hasBooleans ? DumpValue.ofText("false") : DumpValue.ofNumber("0");
            default -> null;
        };
    }

    /** SQLite writes a double with more digits than it has: 10.5 may be 10.499999999999999999. */
    private static DumpValue number(String text, DumpDialect dialect) {
        if (dialect != DumpDialect.SQLITE || INTEGER.matcher(text).matches()) {
            return DumpValue.ofNumber(text);
        }
        try {
            return DumpValue.ofNumber(Double.toString(Double.parseDouble(text)));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** SQLite writes control characters with these functions. */
    private static DumpValue function(String name, TokenCursor group, int depth) {
        List<TokenCursor> items = group.items();
        String[] texts = new String[items.size()];
        for (int i = 0; i < texts.length; i++) {
            DumpValue argument = whole(items.get(i), DumpDialect.SQLITE, depth + 1);
            if (argument == null || argument.text() == null) {
                return null;
            }
            texts[i] = argument.text();
        }
        if (name.equals("REPLACE")
                && texts.length == 3
                && !texts[1].isEmpty()
                && texts[2].length() <= Math.min(MAX_REPLACEMENT_CHARS, texts[1].length())) {
            return DumpValue.ofText(texts[0].replace(texts[1], texts[2]));
        }
        if (name.equals("UNISTR") && texts.length == 1) {
            return DumpValue.ofText(UNICODE_ESCAPE.matcher(texts[0]).replaceAll(escape -> {
                String digits = escape.group(1) != null ? escape.group(1) : escape.group(2);
                return Matcher.quoteReplacement(
                        digits == null ? "\\" : Character.toString(Integer.parseInt(digits, 16)));
            }));
        }
        if (name.equals("CHAR") && texts.length == 1 && texts[0].matches("\\d{1,6}")) {
            return DumpValue.ofText(Character.toString(Integer.parseInt(texts[0])));
        }
        return null;
    }
}
