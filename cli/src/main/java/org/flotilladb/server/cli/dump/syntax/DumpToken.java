package org.flotilladb.server.cli.dump.syntax;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * A token of a dump.
 *
 * @param text the token without quotes and escapes; empty for a literal that is not text
 * @param value the value of a literal, otherwise null
 */
public record DumpToken(Kind kind, String text, DumpValue value, long line) {
    private static final int MAX_EXCERPT_CHARS = 70;

    /** The kinds of tokens. */
    public enum Kind {
        /** A keyword, or a name without quotes. */
        WORD,
        /** A name in quotes. */
        NAME,
        /** A string, a number or a binary string. */
        LITERAL,
        /** An operator or a punctuation mark. */
        SYMBOL,
        /** A line for the client program, such as {@code \connect}. */
        COMMAND,
        /** The delimiter of statements. */
        DELIMITER,
        /** The end of the dump, or of a list of tokens. */
        END
    }

    /** Whether this is the keyword or symbol. */
    public boolean is(String word) {
        return (kind == Kind.WORD || kind == Kind.SYMBOL) && text.equalsIgnoreCase(word);
    }

    public boolean isIn(Set<String> upperCaseWords) {
        return upperCaseWords.contains(keyword());
    }

    /** The keyword or symbol in upper case. Empty for other tokens. */
    public String keyword() {
        return kind == Kind.WORD || kind == Kind.SYMBOL ? text.toUpperCase(Locale.ROOT) : "";
    }

    public boolean isName() {
        return kind == Kind.WORD || kind == Kind.NAME;
    }

    public boolean isString() {
        return kind == Kind.LITERAL && value.kind() == DumpValue.Kind.TEXT;
    }

    /** Returns the start of the tokens as one line for a message. */
    public static String excerpt(List<DumpToken> tokens) {
        StringBuilder out = new StringBuilder();
        boolean joins = true;
        for (DumpToken token : tokens) {
            boolean tight = token.is(".") || token.is("(") || token.is("::");
            if (!joins && !tight && !token.is(")") && !token.is(",")) {
                out.append(' ');
            }
            out.append(token.kind == Kind.LITERAL ? token.value.excerpt() : token.text);
            joins = tight;
            if (out.length() > MAX_EXCERPT_CHARS) {
                return out.substring(0, MAX_EXCERPT_CHARS) + "...";
            }
        }
        return out.toString();
    }
}
