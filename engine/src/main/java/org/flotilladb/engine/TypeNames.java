package org.flotilladb.engine;

import java.util.Map;
import java.util.Set;

/** Gives the types {@code timestamptz}, {@code timetz}, {@code jsonb} and {@code int[]} the names that H2 has for them. Stateless. */
public final class TypeNames {
    private static final Map<String, String> ZONED = Map.of("TIMESTAMPTZ", "TIMESTAMP", "TIMETZ", "TIME");
    /** The name of a column follows them. */
    private static final Set<String> BEFORE_COLUMN = Set.of("ADD", "COLUMN", "ALTER", "DROP", "RENAME");

    private TypeNames() {}

    public static TokenList rewrite(TokenList in) {
        Rewrite out = new Rewrite(in);
        for (int i = 0; i < in.size(); i++) {
            String word = in.at(i).kind() == SqlToken.Kind.WORD ? in.at(i).upper() : "";
            if (ZONED.containsKey(word) && isType(in, i)) {
                int end = in.is(i + 1, "(") ? in.next(i + 1) : i + 1;
                out.replace(i, end, ZONED.get(word), in.range(i + 1, end), "WITH TIME ZONE");
            } else if (word.equals("JSONB") && isType(in, i)) {
                out.replace(i, i + 1, "JSON");
            } else if (in.is(i, "[", "]") && !in.is(i - 1, "ARRAY")) {
                out.replace(i, i + 2, "ARRAY");
            }
        }
        return out.result();
    }

    private static boolean isType(TokenList in, int index) {
        return isOfColumn(in, index)
                || SqlGrammar.isTypeOfCast(in, index)
                || (in.is(index - 3, "DOMAIN") && in.is(index - 1, "AS"))
                || in.at(index + 1).kind() == SqlToken.Kind.STRING;
    }

    /** Whether a definition has the type of a column at this index. */
    public static boolean isOfColumn(TokenList in, int index) {
        boolean followsName = in.at(index - 1).isName()
                && (in.isIn(index - 2, Set.of("(", ",", "EXISTS")) || in.isIn(index - 2, BEFORE_COLUMN))
                && !in.isIn(index - 1, BEFORE_COLUMN)
                && !in.isIn(index - 1, Set.of("SELECT", "CONSTRAINT"));
        return (in.is(0, "CREATE") || in.is(0, "ALTER")) && (followsName || in.is(index - 1, "TYPE"));
    }
}
