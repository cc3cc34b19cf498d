package org.flotilladb.engine.internal.h2;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.engine.Mode;

/**
 * Corrects what H2 2 gets wrong in the script of an older H2: it would round decimals, misread {@link LegacyTable rows}, and leave a view unusable that comes before its
 * table. Stateless.
 */
public final class LegacyScript {
    private static final Set<String> DECIMAL_TYPES = Set.of("DECIMAL", "NUMERIC", "DEC", "NUMBER");

    /** H2 2 knows them only in a compatibility mode, or not at all. */
    private static final Map<String, String> OLD_TYPES = Map.of(
            "DATETIME",
            "TIMESTAMP",
            "DATETIME2",
            "TIMESTAMP",
            "SMALLDATETIME",
            "TIMESTAMP",
            "YEAR",
            "SMALLINT",
            "OID",
            "BLOB",
            "UNIQUEIDENTIFIER",
            "UUID");

    /** The precision and scale that H2 1 writes for a decimal without limits. */
    private static final Pattern UNLIMITED = Pattern.compile("\\(65535, ?32767\\)");

    private static final int START_CHARS = 1000;

    private LegacyScript() {}

    /** Receives the corrected statements. */
    public interface Sink {
        /** @param hasRows whether the statement creates a table or its rows */
        void accept(String sql, boolean hasRows) throws IOException, SQLException;
    }

    /** @param names those in the query */
    private record View(String name, Set<String> names, String sql) {}

    /**
     * @param script returns null at its end
     * @param isVersion1 whether H2 1 has written it. Later versions need only the order of their views
     */
    public static void correct(Supplier<String> script, boolean isVersion1, Sink out) throws IOException, SQLException {
        List<View> views = new ArrayList<>();
        List<String> afterViews = new ArrayList<>();
        Set<String> enumTypes = new HashSet<>(Set.of("ENUM"));
        Map<String, LegacyTable> tables = new HashMap<>();
        for (String sql = script.get(); sql != null; sql = script.get()) {
            // The rows are most of a script, and need no tokens.
            List<Token> head = SqlTokens.of(sql.substring(0, Math.min(sql.length(), START_CHARS)), Mode.getRegular());
            if (SqlTokens.begins(head, "INSERT", "INTO")) {
                LegacyTable table = head.size() > 5 ? tables.get(name(sql, head, 2)) : null;
                out.accept(table == null ? sql : table.corrected(sql, head), true);
                continue;
            }
            List<Token> tokens = SqlTokens.of(sql, Mode.getRegular());
            String corrected = isVersion1 ? withPresentTypes(sql, tokens) : sql;
            boolean isTable = SqlTokens.begins(tokens, "CREATE", "CACHED", "TABLE")
                    || SqlTokens.begins(tokens, "CREATE", "MEMORY", "TABLE");
            if (isVersion1 && isTable && tokens.size() > 6) {
                tables.put(name(sql, tokens, 3), new LegacyTable(sql, enumTypes));
            } else if (SqlTokens.begins(tokens, "CREATE", "DOMAIN")
                    && tokens.size() > 4
                    && enumTypes.contains(tokens.get(4).text())) {
                enumTypes.add(tokens.get(2).text());
            }
            if (SqlTokens.begins(tokens, "CREATE", "FORCE", "VIEW")) {
                views.add(view(corrected, tokens));
            } else if (!views.isEmpty() && mayUseView(tokens)) {
                afterViews.add(corrected);
            } else if (!tokens.isEmpty()) {
                out.accept(corrected, isTable);
            }
        }
        for (View view : inOrderOfUse(views)) {
            out.accept(view.sql, false);
        }
        for (String sql : afterViews) {
            out.accept(sql, false);
        }
    }

    /** Returns the name of a table with its schema, as the script spells it. */
    private static String name(String sql, List<Token> tokens, int first) {
        int after = first + (tokens.get(first + 1).is(".") ? 3 : 1);
        return sql.substring(tokens.get(first).start(), tokens.get(after).start())
                .strip();
    }

    private static boolean mayUseView(List<Token> tokens) {
        return SqlTokens.begins(tokens, "GRANT")
                || SqlTokens.begins(tokens, "COMMENT")
                || SqlTokens.begins(tokens, "CREATE", "FORCE", "TRIGGER")
                || SqlTokens.begins(tokens, "CREATE", "SYNONYM")
                || (SqlTokens.begins(tokens, "ALTER", "TABLE")
                        && SqlTokens.indexOutsideParentheses(tokens, "CHECK", 2) >= 0);
    }

    private static View view(String sql, List<Token> tokens) {
        int name = tokens.size() > 5 && tokens.get(4).is(".") ? 5 : Math.min(3, tokens.size() - 1);
        Set<String> names = tokens.stream().skip(name + 1L).map(Token::text).collect(Collectors.toSet());
        return new View(tokens.get(name).text(), names, sql);
    }

    /** Puts each view after the views whose names it contains. */
    private static List<View> inOrderOfUse(List<View> views) {
        Map<String, List<View>> byName = views.stream().collect(Collectors.groupingBy(View::name));
        List<View> ordered = new ArrayList<>();
        Set<View> seen = new HashSet<>();
        Deque<View> path = new ArrayDeque<>();
        for (View view : views) {
            if (seen.add(view)) {
                path.push(view);
            }
            while (!path.isEmpty()) {
                View used = path.element().names.stream()
                        .flatMap(name -> byName.getOrDefault(name, List.of()).stream())
                        .filter(other -> !seen.contains(other))
                        .findFirst()
                        .orElse(null);
                if (used == null) {
                    ordered.add(path.pop());
                } else {
                    seen.add(used);
                    path.push(used);
                }
            }
        }
        return ordered;
    }

    /** DECFLOAT is the only type of H2 2 that holds decimals of any scale. */
    private static String withPresentTypes(String sql, List<Token> tokens) {
        String code = SqlScanner.code(sql);
        StringBuilder corrected = new StringBuilder();
        int copied = 0;
        for (int i = 1; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            int end = token.start() + token.text().length();
            if (token.kind() != SqlTokens.Kind.WORD
                    || !(DECIMAL_TYPES.contains(token.text()) || OLD_TYPES.containsKey(token.text()))
                    || !isType(code, tokens, i)) {
                continue;
            }
            Matcher unlimited = UNLIMITED.matcher(code).region(end, code.length());
            boolean hasLimits = i + 1 < tokens.size() && tokens.get(i + 1).is("(");
            if (OLD_TYPES.containsKey(token.text())) {
                corrected.append(sql, copied, token.start()).append(OLD_TYPES.get(token.text()));
                copied = end;
            } else if (!hasLimits || unlimited.lookingAt()) {
                corrected.append(sql, copied, token.start()).append("DECFLOAT");
                copied = hasLimits ? unlimited.end() : end;
            }
        }
        return corrected.append(sql, copied, sql.length()).toString();
    }

    /** Whether the innermost parenthesis around a token follows CAST. Otherwise an alias follows AS. */
    private static boolean isInCast(String code, List<Token> tokens, int index) {
        int open = tokens.get(index).start();
        for (int depth = 1; depth > 0 && open > 0; ) {
            char c = code.charAt(--open);
            depth += c == ')' ? 1 : c == '(' ? -1 : 0;
        }
        int before = index;
        while (before > 0 && tokens.get(before).start() >= open) {
            before--;
        }
        return tokens.get(before).is("CAST");
    }

    /** Before 1.4.200 names have no quotes, so NUMBER may also be a column. */
    private static boolean isType(String code, List<Token> tokens, int index) {
        Token before = tokens.get(index - 1);
        if (before.is("AS")) {
            return isInCast(code, tokens, index - 1) || SqlTokens.begins(tokens, "CREATE", "DOMAIN");
        }
        // A column definition begins after a comma or a parenthesis, with the name and then the type.
        int mark = before.start() - 1;
        while (mark > 0 && Character.isWhitespace(code.charAt(mark))) {
            mark--;
        }
        return tokens.size() > 2
                && (tokens.get(1).is("TABLE") || tokens.get(2).is("TABLE"))
                && before.isName()
                && mark >= 0
                && ",(".indexOf(code.charAt(mark)) >= 0
                && code.substring(before.start(), tokens.get(index).start()).indexOf(',') < 0;
    }
}
