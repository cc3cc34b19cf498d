package org.flotilladb.engine.internal.earlier;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.internal.definition.Definition;
import org.h2.api.ErrorCode;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * Renames the tables of a query that share an alias, as in {@code FROM orders x JOIN items x}. H2 2.5 took {@code x.price} from the
 * innermost table with that alias that has such a column. Only H2 knows the columns. So each reference begins with the first of its tables,
 * and moves to the next one when H2 misses the column. The text is one that H2 has written, with all names in quotes. Used by one thread.
 */
final class DuplicateAliases {
    /** One SELECT, with the tokens that may name its tables, by these names. */
    private record Scope(@Nullable Scope outer, int depth, Map<String, List<Integer>> tables) {}

    /** @param aliases the names of the tables that may have the column, beginning with the one that is tried now */
    private record Reference(int token, String column, Deque<String> aliases) {}

    private final String sql;
    private final List<SqlToken> tokens;
    private final UnaryOperator<String> folding;
    private final Map<Integer, String> newAliases = new HashMap<>();
    private final List<Reference> references = new ArrayList<>();

    /** @param folding makes the names equal that the database takes for the same */
    DuplicateAliases(String sql, UnaryOperator<String> folding) {
        this.sql = sql;
        this.tokens = SqlToken.code(sql);
        this.folding = folding;
        Map<Integer, Scope> qualifiers = new TreeMap<>();
        List<Scope> scopes = findScopes(qualifiers);
        Set<String> shared = new HashSet<>();
        for (Scope scope : scopes) {
            scope.tables.forEach((name, tables) -> {
                if (tables.size() > 1 && tables.stream().anyMatch(this::isAlias)) {
                    shared.add(name);
                }
            });
        }
        for (Scope scope : scopes) {
            shared.forEach(name -> scope.tables.getOrDefault(name, List.of()).stream()
                    .filter(this::isAlias)
                    .forEach(this::rename));
        }
        qualifiers.forEach((token, scope) -> {
            if (shared.contains(foldedName(token))) {
                references.add(reference(token, scope));
            }
        });
    }

    /** Also collects the first names of all references like {@code x.price}. */
    private List<Scope> findScopes(Map<Integer, Scope> qualifiers) {
        List<Scope> scopes = new ArrayList<>();
        Scope scope = null;
        int depth = 0;
        for (int i = 0; i < tokens.size(); i++) {
            depth += is(i, "(") ? 1 : is(i, ")") ? -1 : 0;
            while (scope != null && (scope.depth > depth || (scope.depth == depth && is(i, "SELECT")))) {
                scope = scope.outer;
            }
            if (is(i, "SELECT")) {
                scope = new Scope(scope, depth, new HashMap<>());
                scopes.add(scope);
            } else if (scope != null && isName(i) && !is(i + 1, ".") && !isName(i + 1)) {
                // A column may pass for a table here. That only adds an attempt.
                scope.tables
                        .computeIfAbsent(foldedName(i), name -> new ArrayList<>())
                        .add(i);
            } else if (scope != null && isQualifier(i)) {
                qualifiers.put(i, scope);
            }
        }
        return scopes;
    }

    private boolean isQualifier(int token) {
        boolean hasTwoParts = isName(token) && is(token + 1, ".") && isName(token + 2) && !is(token + 3, ".");
        return hasTwoParts && !is(token - 1, ".") && !is(token - 1, "FROM") && !is(token - 1, "JOIN");
    }

    /** H2 writes AS before the alias of a column, but not before that of a table. */
    private boolean isAlias(int token) {
        return isName(token - 1) || is(token - 1, ")") || is(token - 1, "DUAL") || is(token - 1, "ORDINALITY");
    }

    private void rename(int token) {
        String alias = name(token) + "_" + (newAliases.size() + 1);
        while (isTaken(alias)) {
            alias += "_";
        }
        newAliases.put(token, alias);
    }

    private boolean isTaken(String alias) {
        for (int i = 0; i < tokens.size(); i++) {
            if (isName(i) && name(i).equalsIgnoreCase(alias)) {
                return true;
            }
        }
        return false;
    }

    private Reference reference(int token, Scope innermost) {
        Deque<String> aliases = new ArrayDeque<>();
        for (Scope scope = innermost; scope != null; scope = scope.outer) {
            for (int table : scope.tables.getOrDefault(foldedName(token), List.of())) {
                aliases.add(newAliases.getOrDefault(table, name(token)));
            }
        }
        aliases.add(name(token));
        return new Reference(token, name(token + 2), aliases);
    }

    /** Returns the text for the next attempt. */
    String text() {
        Map<Integer, String> names = new TreeMap<>(newAliases);
        references.forEach(each -> names.put(each.token, each.aliases.getFirst()));
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (Map.Entry<Integer, String> each : names.entrySet()) {
            SqlToken token = tokens.get(each.getKey());
            StringUtils.quoteIdentifier(text.append(sql, copied, token.start()), each.getValue());
            copied = token.end();
        }
        return text.append(sql, copied, sql.length()).toString();
    }

    /** Moves the references that H2 has not found to their next tables. Returns false if there are none. */
    boolean advance(DbException error) {
        boolean hasMoved = false;
        for (Reference each : references) {
            DbException missing =
                    DbException.get(ErrorCode.COLUMN_NOT_FOUND_1, each.aliases.getFirst() + "." + each.column);
            if (each.aliases.size() > 1 && message(missing).equals(message(error))) {
                each.aliases.removeFirst();
                hasMoved = true;
            }
        }
        return hasMoved;
    }

    private static String message(DbException error) {
        return error.getSQLException() instanceof JdbcException h2 ? h2.getOriginalMessage() : "";
    }

    private boolean is(int token, String keywordOrSymbol) {
        return token >= 0 && SqlToken.at(tokens, token).is(keywordOrSymbol);
    }

    private boolean isName(int token) {
        return token >= 0 && SqlToken.at(tokens, token).kind() == SqlToken.Kind.QUOTED_NAME;
    }

    private String name(int token) {
        return Definition.name(tokens.get(token));
    }

    private String foldedName(int token) {
        return folding.apply(name(token));
    }
}
