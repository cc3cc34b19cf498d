package org.flotilladb.engine.internal.guard;

import static org.flotilladb.engine.internal.guard.KnownFeatures.OBJECT_MODIFIERS;

import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.command.dml.SetTypes;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.expression.function.BuiltinFunctions;
import org.h2.util.StringUtils;

/**
 * Finds the feature for which a protected cluster rejects an SQL text. H2 may already run a function, read a file or connect while it parses
 * a statement, so the rules read the text. Stateless.
 */
final class FeatureRules {
    /** The engine of all tables. H2 instantiates the class of any other one. */
    private static final String TABLE_ENGINE =
            StringUtils.toUpperEnglish("org.flotilladb.engine.internal.FlotillaTableEngine");

    private FeatureRules() {}

    /**
     * A rejected part of a text.
     *
     * @param known the valid words if H2 has no such statement, so it is probably misspelled; otherwise empty
     */
    record Refusal(String feature, Set<String> known) {}

    /** Returns the first rejected part, or null if the whole text is allowed. */
    static Refusal find(String sql, Database database) {
        Mode mode = database.getMode();
        List<Token> tokens = SqlTokens.of(sql, mode);
        for (List<Token> statement : SqlTokens.statements(tokens)) {
            Refusal refused = refusedStatement(statement, mode);
            if (refused != null) {
                return refused;
            }
        }
        return refusedFunction(tokens, database);
    }

    private static Refusal refusal(String feature) {
        return new Refusal(feature, Set.of());
    }

    private static Refusal refusedStatement(List<Token> all, Mode mode) {
        int first = 0;
        // A statement may begin with parentheses, or with the parameter for a result: {? = CALL ...}.
        while (first < all.size() && !all.get(first).isName()) {
            first++;
        }
        List<Token> statement = all.subList(first, all.size());
        if (statement.isEmpty()) {
            return null;
        }
        String word = statement.get(0).text();
        if (!KnownFeatures.STATEMENTS.contains(word)) {
            return new Refusal(
                    word, KnownFeatures.REFUSED_STATEMENTS.contains(word) ? Set.of() : KnownFeatures.STATEMENTS);
        }
        return switch (word) {
            case "CREATE", "DECLARE" -> refusedObject(statement, mode);
            case "EXECUTE" -> hasWord(statement, 1, "IMMEDIATE") ? refusal("EXECUTE IMMEDIATE") : null;
            case "PREPARE" -> {
                int as = SqlTokens.indexOutsideParentheses(statement, "AS", 1);
                yield as < 0 ? null : refusedStatement(statement.subList(as + 1, statement.size()), mode);
            }
            case "SCRIPT" -> statement.stream().anyMatch(token -> token.is("TO")) ? refusal("SCRIPT TO") : null;
            case "SET" -> refusedSetting(statement);
            default -> null;
        };
    }

    private static boolean hasWord(List<Token> statement, int at, String word) {
        return at < statement.size() && statement.get(at).is(word);
    }

    private static Refusal refusedSetting(List<Token> statement) {
        String name = statement.size() < 2 ? "" : statement.get(1).text();
        // H2 ignores some settings of other databases, and reports the others as errors.
        return SetTypes.getType(name) < 0 || KnownFeatures.SETTINGS.contains(name) ? null : refusal("SET " + name);
    }

    private static Refusal refusedObject(List<Token> statement, Mode mode) {
        int kind = 1;
        while (kind < statement.size()
                && OBJECT_MODIFIERS.contains(statement.get(kind).text())) {
            kind++;
        }
        if (kind == statement.size()) {
            return null;
        }
        String object = statement.get(kind).text();
        if (!KnownFeatures.OBJECTS.contains(object)) {
            return new Refusal(
                    "CREATE " + (object.equals("LINKED") ? "LINKED TABLE" : object),
                    KnownFeatures.REFUSED_OBJECTS.contains(object) ? Set.of() : KnownFeatures.OBJECTS);
        }
        return object.equals("TABLE") && hasOtherEngine(statement, kind, mode)
                ? refusal("CREATE TABLE with ENGINE")
                : null;
    }

    /** Whether the statement names the class of a table engine. The engines of MySQL are names that H2 ignores. */
    private static boolean hasOtherEngine(List<Token> statement, int table, Mode mode) {
        if (mode.getEnum() == Mode.ModeEnum.MySQL || mode.getEnum() == Mode.ModeEnum.MariaDB) {
            return false;
        }
        int name = hasWord(statement, table + 1, "IF") ? table + 4 : table + 1;
        while (hasWord(statement, name + 1, ".")) {
            name += 2;
        }
        int engine = SqlTokens.indexOutsideParentheses(statement, "ENGINE", name + 1);
        int query = SqlTokens.indexOutsideParentheses(statement, "AS", name + 1);
        return engine >= 0
                && (query < 0 || engine < query)
                && engine + 1 < statement.size()
                && !statement.get(engine + 1).text().equals(TABLE_ENGINE);
    }

    /** A name before a parenthesis may also be that of a table, a type or a function of the user, which are allowed. */
    private static Refusal refusedFunction(List<Token> tokens, Database database) {
        for (int i = 1; i < tokens.size(); i++) {
            Token name = tokens.get(i - 1);
            if (tokens.get(i).is("(")
                    && name.isName()
                    && !KnownFeatures.FUNCTIONS.contains(name.text())
                    && (KnownFeatures.REFUSED_FUNCTIONS.contains(name.text())
                            || BuiltinFunctions.isBuiltinFunction(database, name.text()))) {
                return refusal(name.text());
            }
        }
        return null;
    }
}
