package org.flotilladb.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Changes to tokens, which all refer to their original indexes, so that they can nest. Used by one thread. */
public final class Rewrite {
    private final TokenList in;
    private final Map<Integer, List<SqlToken>> before = new HashMap<>();
    private final Map<Integer, List<SqlToken>> instead = new HashMap<>();
    private final Map<Integer, List<SqlToken>> after = new HashMap<>();

    public Rewrite(TokenList in) {
        this.in = in;
    }

    /** Joins texts, tokens, lists of tokens and {@link TokenList}s. */
    public static TokenList of(Object... parts) {
        return new TokenList(tokens(parts));
    }

    public static TokenList joined(List<TokenList> parts, String separator) {
        List<SqlToken> tokens = new ArrayList<>();
        parts.forEach(part -> tokens.addAll(tokens(tokens.isEmpty() ? "" : separator, part)));
        return new TokenList(tokens);
    }

    private static List<SqlToken> tokens(Object... parts) {
        List<SqlToken> tokens = new ArrayList<>();
        for (Object part : parts) {
            switch (part) {
                case TokenList list -> tokens.addAll(list.copy());
                case List<?> list -> tokens.addAll(tokens(list.toArray()));
                case SqlToken token -> tokens.add(token);
                default -> tokens.addAll(TokenList.added(part.toString()));
            }
        }
        return tokens;
    }

    /** A later call encloses the earlier ones. */
    public void enclose(int start, int end, String opening, String closing) {
        before.computeIfAbsent(start, _ -> new ArrayList<>())
                .addAll(tokens(opening).reversed());
        after.computeIfAbsent(end - 1, _ -> new ArrayList<>()).addAll(tokens(closing));
    }

    /** @param end greater than the start */
    public void replace(int start, int end, Object... parts) {
        for (int i = start; i < end; i++) {
            instead.put(i, i == start ? tokens(parts) : List.of());
        }
    }

    /** Returns the original object if nothing has changed. */
    public TokenList result() {
        if (before.isEmpty() && instead.isEmpty()) {
            return in;
        }
        List<SqlToken> out = new ArrayList<>();
        for (int i = 0; i < in.size(); i++) {
            out.addAll(before.getOrDefault(i, List.of()).reversed());
            out.addAll(instead.getOrDefault(i, List.of(in.at(i))));
            out.addAll(after.getOrDefault(i, List.of()));
        }
        return new TokenList(out);
    }
}
