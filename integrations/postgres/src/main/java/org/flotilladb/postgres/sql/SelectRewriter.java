package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;

/** Lets queries use positions in GROUP BY, and aliases that are keywords of H2. Dashboards write both. */
public final class SelectRewriter {
    private static final Set<String> CLAUSES = Set.of("GROUP", "ORDER", "SELECT");
    private static final Set<String> KEY_ENDS = Set.of(
            ",",
            ")",
            "",
            "ASC",
            "DESC",
            "NULLS",
            "HAVING",
            "WINDOW",
            "QUALIFY",
            "ORDER",
            "LIMIT",
            "OFFSET",
            "FETCH",
            "FOR",
            "UNION",
            "EXCEPT",
            "INTERSECT");

    private final TokenList in;
    private final NameRules rules;
    private final MemoryAccount memory;
    private final Map<Integer, SqlToken> names = new HashMap<>();
    private final Map<Integer, SelectItem> positions = new HashMap<>();
    private final List<SqlToken> out = new ArrayList<>();

    private SelectRewriter(TokenList in, NameRules rules, MemoryAccount memory) {
        this.in = in;
        this.rules = rules;
        this.memory = memory;
    }

    public static TokenList rewrite(TokenList in, NameRules rules, MemoryAccount memory) throws PgException {
        SelectRewriter rewriter = new SelectRewriter(in, rules, memory);
        for (int i = 0; i < in.size(); i++) {
            if (in.is(i, "SELECT")) {
                rewriter.examine(i);
            }
        }
        rewriter.copy(0, in.size(), false);
        return new TokenList(rewriter.out);
    }

    private void examine(int select) {
        List<SelectItem> items = SelectItem.listAt(in, select);
        Map<String, SqlToken> aliases = new HashMap<>();
        int known = 0;
        for (int i = 0; i < items.size(); i++) {
            SelectItem item = items.get(i);
            known += known == i && !item.isWildcard(in) ? 1 : 0;
            SqlToken alias = in.at(item.end() - 1);
            if (item.hasAlias() && SelectItem.isKeyword(alias)) {
                names.put(item.end() - 1, TokenList.name(rules.stored(alias)));
                aliases.put(NameRules.written(alias), TokenList.name(rules.stored(alias)));
            } else if (item.hasAlias() && alias.kind() == SqlToken.Kind.QUOTED_NAME) {
                aliases.put(alias.unquoted(), alias);
            }
        }
        for (int at = in.find(select + 1, CLAUSES);
                in.is(at, "GROUP") || in.is(at, "ORDER");
                at = in.find(at + 1, CLAUSES)) {
            if (in.is(at + 1, "BY")) {
                examineKeys(at, items.subList(0, known), aliases);
            }
        }
    }

    private void examineKeys(int clause, List<SelectItem> items, Map<String, SqlToken> aliases) {
        boolean isGroup = in.is(clause, "GROUP");
        for (int key = clause + 2; key < in.size(); key++) {
            SqlToken token = in.at(key);
            if (in.isIn(key + 1, KEY_ENDS)) {
                int position = token.text().matches("\\d{1,4}") ? Integer.parseInt(token.text()) : 0;
                SqlToken alias = token.kind() == SqlToken.Kind.WORD ? aliases.get(NameRules.written(token)) : null;
                if (isGroup && position >= 1 && position <= items.size()) {
                    positions.put(key, items.get(position - 1));
                } else if (alias != null && (!isGroup || SelectItem.isKeyword(token))) {
                    // ORDER BY prefers an alias to a column, and GROUP BY a column to an alias.
                    names.put(key, alias);
                }
            }
            key = in.find(key, Set.of(",", "ORDER", "GROUP", "SELECT", "HAVING", "WINDOW", "LIMIT"));
            if (!in.is(key, ",")) {
                return;
            }
        }
    }

    private void copy(int start, int end, boolean isRepeated) throws PgException {
        for (int i = start; i < end; i++) {
            SelectItem item = positions.get(i);
            if (item != null && item.end() <= i) {
                copy(item.start(), item.expressionEnd(), true);
            } else {
                // Nested repetitions grow exponentially.
                memory.borrow(
                        isRepeated
                                ? ClientText.TOKEN_BYTES + 2L * in.at(i).text().length()
                                : 0);
                out.add(names.getOrDefault(i, in.at(i)));
            }
        }
    }
}
