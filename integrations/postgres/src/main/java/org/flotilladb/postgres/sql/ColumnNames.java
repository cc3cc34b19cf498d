package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;

/** Names the columns of a result as PostgreSQL would. H2 has them in upper case, and names an expression by its text. */
public final class ColumnNames {
    private ColumnNames() {}

    /** @param labels the names in JDBC */
    public static List<String> of(TokenList tokens, List<String> labels, NameRules rules) {
        Set<String> quoted = new HashSet<>();
        tokens.range(0, tokens.size()).stream()
                .filter(token -> token.kind() == SqlToken.Kind.QUOTED_NAME)
                .forEach(token -> quoted.add(token.unquoted()));
        Set<String> siblings = new HashSet<>(labels);
        List<String> names = new ArrayList<>();
        labels.forEach(label -> names.add(quoted.contains(label) ? label : rules.shown(label, siblings)));

        // Items and columns correspond from the left up to a wildcard, and likewise from the right.
        List<SelectItem> items = items(tokens);
        int count = Math.min(items.size(), labels.size());
        int left = 0;
        for (; left < count && !items.get(left).isWildcard(tokens); left++) {
            names.set(left, name(tokens, items.get(left), labels.get(left), rules));
        }
        for (int i = 1; i <= count - left && !items.get(items.size() - i).isWildcard(tokens); i++) {
            int column = labels.size() - i;
            names.set(column, name(tokens, items.get(items.size() - i), labels.get(column), rules));
        }
        return names;
    }

    /** For a query that does not run. */
    public static List<String> of(TokenList tokens, NameRules rules) {
        return items(tokens).stream()
                .map(item -> name(tokens, item, NameRules.written(tokens.at(item.end() - 1)), rules))
                .toList();
    }

    private static List<SelectItem> items(TokenList tokens) {
        int first = 0;
        while (tokens.is(first, "(")) {
            first++;
        }
        int select = tokens.is(first, "WITH") ? tokens.find(first, Set.of("SELECT")) : first;
        return tokens.is(select, "SELECT") ? SelectItem.listAt(tokens, select) : List.of();
    }

    private static String name(TokenList tokens, SelectItem item, String label, NameRules rules) {
        SqlToken last = tokens.at(item.end() - 1);
        if (last.hasEscapes()) {
            return label;
        }
        if (last.isName() && last.unquoted().equalsIgnoreCase(label) && !tokens.is(item.end() - 2, "::")) {
            return last.kind() == SqlToken.Kind.WORD ? rules.shown(label, Set.of()) : last.unquoted();
        }
        if (item.hasAlias()) {
            return NameRules.written(last);
        }
        int name = tokens.is(item.start(), "CAST", "(") ? item.start() + 2 : item.start();
        while (tokens.is(name + 1, ".")) {
            name += 2;
        }
        int after = tokens.is(name + 1, "(") ? tokens.next(name + 1) : name + 1;
        boolean isWhole = after >= item.end() || tokens.isIn(after, Set.of("::", "AS", "OVER", "FILTER", "WITHIN"));
        return tokens.at(name).isName() && (isWhole || tokens.is(name, "CASE"))
                ? NameRules.written(tokens.at(name))
                : "?column?";
    }
}
