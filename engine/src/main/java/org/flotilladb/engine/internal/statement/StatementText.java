package org.flotilladb.engine.internal.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.engine.Mode;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * What the tokens of a text say where H2's parser cannot. H2 parses the statements after a DDL statement only when that has run, finds
 * functions only on the search path, and keeps the names in DDL statements as private strings. Immutable.
 */
public final class StatementText {
    static final String FUNCTION_PREFIX = "FLOTILLA_";

    private static final Set<String> DEFINITIONS = Set.of(
            "ALTER",
            "ANALYZE",
            "COMMENT",
            "CREATE",
            "DECLARE",
            "DROP",
            "EXECUTE",
            "GRANT",
            "REVOKE",
            "RUNSCRIPT",
            "TRUNCATE");

    private static final Set<String> CHANGES = Set.of("UPDATE", "DELETE", "MERGE", "REPLACE");

    private final String sql;
    private final List<Token> tokens;
    private final List<List<Token>> statements;

    public StatementText(String sql, Mode mode) {
        this.sql = sql;
        this.tokens = SqlTokens.of(sql, mode);
        this.statements = SqlTokens.statements(tokens);
    }

    private static boolean defines(List<Token> statement) {
        return DEFINITIONS.stream().anyMatch(statement.get(0)::is);
    }

    /** Returns whether one of the statements begins like DDL. */
    boolean hasDefinition() {
        return statements.stream().anyMatch(StatementText::defines);
    }

    boolean preparesCommit() {
        return statements.stream().anyMatch(each -> SqlTokens.begins(each, "PREPARE", "COMMIT"));
    }

    /** Returns whether the text calls a function of Flotilla, or computes a statement that may do so. */
    boolean callsAdminFunction() {
        for (int i = 1; i < tokens.size(); i++) {
            Token before = tokens.get(i - 1);
            if (tokens.get(i).is("(") ? before.text().startsWith(FUNCTION_PREFIX) : before.is("EXECUTE")) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the text contains a name or keyword, in any case. */
    public boolean hasName(String name) {
        String upper = StringUtils.toUpperEnglish(name);
        return tokens.stream().anyMatch(token -> token.isName() && token.text().equals(upper));
    }

    /** Cuts the text before and after each DDL statement. */
    public List<String> parts() {
        return cutAround(StatementText::defines);
    }

    /** Cuts the text before and after each statement whose writes depend on rows that other sessions may change. */
    List<String> partsAroundChanges() {
        return cutAround(statement -> CHANGES.stream().anyMatch(statement.get(0)::is)
                || (statement.get(0).is("INSERT")
                        && statement.stream().anyMatch(token -> token.is("SELECT") || token.is("UPDATE"))));
    }

    /** A text with parameters stays whole, because H2 numbers them through. */
    private List<String> cutAround(Predicate<List<Token>> standsAlone) {
        if (tokens.stream().anyMatch(token -> token.is("?") || token.is("$"))) {
            return List.of(sql);
        }
        List<String> parts = new ArrayList<>();
        int start = 0;
        int next = 0;
        for (int i = 1; i < statements.size(); i++) {
            List<Token> statement = statements.get(i);
            while (tokens.get(next).start() < statement.get(0).start()) {
                next++;
            }
            if (standsAlone.test(statement) || standsAlone.test(statements.get(i - 1))) {
                int semicolon = tokens.get(next - 1).start();
                parts.add(sql.substring(start, semicolon));
                start = semicolon + 1;
            }
        }
        parts.add(sql.substring(start));
        return parts;
    }

    /** Returns the text without its semicolon, or null unless it is one UPDATE or DELETE. */
    public @Nullable String oneUpdateOrDelete() {
        boolean isOne = statements.size() == 1
                && (tokens.get(0).is("UPDATE") || tokens.get(0).is("DELETE"));
        return isOne ? sql.substring(0, endOfFirst()) : null;
    }

    private int endOfFirst() {
        int count = statements.get(0).size();
        return count < tokens.size() ? tokens.get(count).start() : sql.length();
    }

    /**
     * Limits one valid UPDATE or DELETE to the row numbers between two parameters. The CASE hides its own condition from the planner,
     * which might otherwise search a whole index for each range. H2 ignores the ORDER BY of an UPDATE, so it is left out.
     */
    public String onRangeOfRows() {
        List<Token> statement = statements.get(0);
        int order = SqlTokens.indexOutsideParentheses(statement, "ORDER", 0);
        boolean isOrdered = order >= 0
                && order + 1 < statement.size()
                && statement.get(order + 1).is("BY");
        int end = isOrdered ? statement.get(order).start() : endOfFirst();
        int where = SqlTokens.indexOutsideParentheses(statement, "WHERE", 0);
        int head = where < 0 ? end : statement.get(where).start();
        return sql.substring(0, head) + "\nWHERE _ROWID_ BETWEEN ? AND ?"
                + (where < 0
                        ? ""
                        : " AND CASE WHEN " + sql.substring(head + "WHERE".length(), end)
                                + "\nTHEN TRUE ELSE FALSE END");
    }

    /** Returns the query of CREATE TABLE ... AS, or null for other statements. An AS within parentheses belongs to a generated column. */
    public @Nullable String queryOfTable() {
        List<Token> statement = statements.isEmpty() ? List.of() : statements.get(0);
        int table = SqlTokens.indexOutsideParentheses(statement, "TABLE", 0);
        int as = SqlTokens.indexOutsideParentheses(statement, "AS", 0);
        if (table < 0 || as < table || !statement.get(0).is("CREATE")) {
            return null;
        }
        int last = statement.size() - 1;
        int with = statement.get(last - 1).is("NO") ? last - 2 : last - 1;
        int after = tokens.indexOf(statement.get(last)) + 1;
        int end = statement.get(last).is("DATA") && statement.get(with).is("WITH")
                ? statement.get(with).start()
                : after < tokens.size() ? tokens.get(after).start() : sql.length();
        return sql.substring(statement.get(as).start() + "AS".length(), end);
    }
}
