package org.flotilladb.server.cli.dump.syntax;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A position in the tokens of a statement or of a part of it. Used by one thread. */
public final class TokenCursor {
    private final List<DumpToken> tokens;
    private final DumpToken end;
    private int position;

    /** @param line the line in messages if there are no tokens */
    public TokenCursor(List<DumpToken> tokens, long line) {
        this.tokens = tokens;
        end = new DumpToken(
                DumpToken.Kind.END,
                "",
                null,
                tokens.isEmpty() ? line : tokens.get(tokens.size() - 1).line());
    }

    /** Returns a token relative to the position. Outside the list it has the kind END. */
    public DumpToken peek(int offset) {
        int index = position + offset;
        return index >= 0 && index < tokens.size() ? tokens.get(index) : end;
    }

    public DumpToken peek() {
        return peek(0);
    }

    public DumpToken next() {
        DumpToken token = peek();
        position = Math.min(position + 1, tokens.size());
        return token;
    }

    public boolean atEnd() {
        return position == tokens.size();
    }

    public long line() {
        return peek().line();
    }

    /** Whether these keywords or symbols come next. */
    public boolean at(String... words) {
        for (int i = 0; i < words.length; i++) {
            if (!peek(i).is(words[i])) {
                return false;
            }
        }
        return true;
    }

    /** Skips these keywords or symbols if all of them come next. */
    public boolean accept(String... words) {
        boolean found = at(words);
        position += found ? words.length : 0;
        return found;
    }

    public void expect(String word) {
        if (!accept(word)) {
            throw unexpected(word);
        }
    }

    /** Skips the tokens up to and including these words outside parentheses, or all if the words are missing. */
    public boolean skipPast(String... words) {
        while (!atEnd()) {
            if (accept(words)) {
                return true;
            }
            skip();
        }
        return false;
    }

    /** Skips a token, or a pair of parentheses with its content. */
    public void skip() {
        if (at("(")) {
            group();
        } else {
            next();
        }
    }

    /** Reads a name. SQLite and MySQL also accept a string as a name. */
    public DumpToken name() {
        if (!peek().isName() && !peek().isString()) {
            throw unexpected("a name");
        }
        return next();
    }

    /** Reads names that are joined by dots. */
    public List<DumpToken> path() {
        List<DumpToken> parts = new ArrayList<>();
        do {
            parts.add(name());
        } while (accept("."));
        return parts;
    }

    /** Reads a number with its sign. */
    public String signedNumber() {
        String sign = accept("-") ? "-" : "";
        if (peek().kind() != DumpToken.Kind.LITERAL || !peek().text().matches("-?\\d{1,20}")) {
            throw unexpected("an integer");
        }
        return sign + next().text();
    }

    /** Reads a pair of parentheses and returns its content. */
    public TokenCursor group() {
        long line = line();
        expect("(");
        int start = position;
        for (int depth = 1; depth > 0; position++) {
            if (atEnd()) {
                throw unexpected(")");
            }
            depth += peek().is("(") ? 1 : peek().is(")") ? -1 : 0;
        }
        return new TokenCursor(tokens.subList(start, position - 1), line);
    }

    /** Reads the remaining tokens as a list with commas. */
    public List<TokenCursor> items() {
        List<TokenCursor> items = new ArrayList<>();
        while (!atEnd()) {
            long line = line();
            items.add(new TokenCursor(at(",") ? List.of() : until(Set.of(",")), line));
            accept(",");
        }
        return items;
    }

    /** Reads at least one token, and then up to one of the words outside parentheses, brackets and CASE. */
    public List<DumpToken> until(Set<String> upperCaseWords) {
        int start = position;
        int depth = 0;
        while (!atEnd() && (position == start || depth > 0 || !peek().isIn(upperCaseWords))) {
            if (at("[") || at("CASE")) {
                depth++;
            } else if (depth > 0 && (at("]") || at("END"))) {
                depth--;
            }
            skip();
        }
        return tokens.subList(start, position);
    }

    /** Returns the token before the position, or the pair of parentheses that ends there with the name of its function. */
    public List<DumpToken> lastOperand() {
        int start = position - 1;
        if (peek(-1).is(")")) {
            for (int depth = 1; depth > 0 && start > 0; ) {
                DumpToken token = tokens.get(--start);
                depth += token.is(")") ? 1 : token.is("(") ? -1 : 0;
            }
            start -= start > 0 && tokens.get(start - 1).isName() ? 1 : 0;
        }
        return tokens.subList(Math.max(0, start), position);
    }

    /** Returns the remaining tokens without reading them. */
    public List<DumpToken> rest() {
        return tokens.subList(position, tokens.size());
    }

    /** Returns the start of all tokens for a message. */
    public String excerpt() {
        return DumpToken.excerpt(tokens);
    }

    public DumpException unexpected(String expected) {
        String found = atEnd() ? "nothing" : "\"" + DumpToken.excerpt(rest()) + "\"";
        return new DumpException(
                line(), "expected " + expected + " but found " + found + "; check the line and --dialect");
    }
}
