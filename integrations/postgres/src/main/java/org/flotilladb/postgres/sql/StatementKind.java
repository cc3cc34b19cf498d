package org.flotilladb.postgres.sql;

import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.TokenList;
import org.jspecify.annotations.Nullable;

/** What the first words of a statement say about it. */
public enum StatementKind {
    /** Returns rows. It may also write, see {@link #changesRows}. */
    QUERY,
    /** RowChanges rows, and returns their count. */
    CHANGE,
    /** Calls a function, which may have any effect. */
    CALL,
    /** DDL and all else. It may commit the open transaction. */
    DEFINITION;

    private static final Set<String> QUERIES = Set.of("SELECT", "WITH", "VALUES", "TABLE", "(", "EXPLAIN", "SHOW");
    private static final Set<String> CHANGES = Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE");
    private static final Set<String> DELTA_TABLES = Set.of("FINAL", "NEW", "OLD");
    private static final Set<String> OBJECTS = Set.of(
            "TABLE",
            "INDEX",
            "VIEW",
            "SCHEMA",
            "SEQUENCE",
            "DOMAIN",
            "TYPE",
            "ROLE",
            "USER",
            "CONSTANT",
            "SYNONYM",
            "TRIGGER");

    public static StatementKind of(TokenList tokens) {
        if (tokens.isIn(verb(tokens), QUERIES)) {
            return QUERY;
        }
        return tokens.isIn(verb(tokens), CHANGES) ? CHANGE : tokens.is(0, "CALL") ? CALL : DEFINITION;
    }

    private static int verb(TokenList tokens) {
        int insert = tokens.is(0, "WITH") ? tokens.find(0, Set.of("INSERT")) : 0;
        return tokens.is(insert, "INSERT", "INTO") ? insert : 0;
    }

    /** Whether the statement is or contains an INSERT, UPDATE, DELETE or MERGE. */
    public static boolean changesRows(TokenList tokens) {
        boolean hasInner = tokens.is(0, "WITH") || tokens.is(0, "EXPLAIN", "ANALYZE");
        int inner = hasInner ? tokens.find(0, CHANGES) : 0;
        return (tokens.isIn(inner, CHANGES) && !tokens.is(inner + 1, "(")) || deltaTables(tokens).length > 0;
    }

    /** The indexes of the parentheses after FINAL TABLE, NEW TABLE and OLD TABLE. */
    static int[] deltaTables(TokenList tokens) {
        return IntStream.range(2, tokens.size())
                .filter(i -> tokens.is(i - 1, "TABLE", "(") && tokens.isIn(i - 2, DELTA_TABLES))
                .toArray();
    }

    /** Whether a read-only transaction may run the statement. */
    public static boolean onlyReads(TokenList tokens) {
        return of(tokens) == QUERY
                && !changesRows(tokens)
                && !tokens.has("FOR", "UPDATE")
                && !tokens.has("NEXT", "VALUE", "FOR")
                && !tokens.has("NEXTVAL");
    }

    /** The query that counts the rows of CREATE TABLE AS, which PostgreSQL reports. Null for other statements. */
    public static @Nullable TokenList countOfNewRows(TokenList tokens) {
        int name = tokens.find(1, OBJECTS) + 1;
        boolean isFilled = tokens.is(0, "CREATE")
                && tokens.is(name - 1, "TABLE")
                && !tokens.is(name, "IF")
                && tokens.is(tokens.find(1, Set.of("AS")), "AS")
                && !tokens.has("NO", "DATA");
        return isFilled ? Rewrite.of("SELECT count(*) FROM", tokens.range(name, tokens.nameEnd(name))) : null;
    }

    /** The words with which PostgreSQL reports the end of the statement, without the count. */
    public static String tag(TokenList tokens) {
        String verb = tokens.at(verb(tokens)).upper();
        return switch (verb) {
            case "INSERT", "REPLACE" -> "INSERT 0";
            case "TRUNCATE" -> "TRUNCATE TABLE";
            case "CREATE", "ALTER", "DROP" ->
                (verb + " " + tokens.at(tokens.find(1, OBJECTS)).upper()).strip();
            default -> verb;
        };
    }
}
