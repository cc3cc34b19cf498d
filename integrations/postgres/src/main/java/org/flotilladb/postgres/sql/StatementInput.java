package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.wire.PgException;

/** The state of translating one statement: the position in its tokens, and what the result depends on. Used once, by one thread. */
final class StatementInput {
    /** A name without quotes is none of these. H2 has further keywords, which are names in PostgreSQL. */
    private static final Set<String> RESERVED =
            Set.of(("ALL AND ANY ARRAY AS ASC BETWEEN CASE CAST CHECK COLLATE CONSTRAINT CROSS DEFAULT DESC "
                            + "DISTINCT DO ELSE END EXCEPT FALSE FETCH FOR FOREIGN FROM FULL GROUP HAVING ILIKE IN INNER INTERSECT INTO IS JOIN LATERAL LEFT LIKE "
                            + "LIMIT MINUS NATURAL NOT NULL OFFSET ON OR ORDER PRIMARY QUALIFY REFERENCES RETURNING RIGHT SELECT SET SOME TABLE TABLESAMPLE THEN "
                            + "TRUE UNION UNIQUE USING VALUES WHEN WHERE WINDOW WITH")
                    .split(" "));

    /** Each level copies the text of its operands, and some repeat it. So a short statement could cause any amount of work. */
    private static final long WORK_FOR_EACH_CHAR = 400;

    private static final int MAX_DEPTH = 600;

    final TokenList in;
    final Surroundings surroundings;
    final NameRules rules;
    final Parameters parameters;

    /** Whether the database keeps the text, so that other sessions run it. */
    final boolean isStored;

    final Casts casts = new Casts(this);
    final Comparisons comparisons = new Comparisons(this);
    final Calls calls = new Calls(this);
    final Expressions expressions = new Expressions(this);
    final Queries queries = new Queries(this);

    final Map<List<List<String>>, TableShapes.Shape> tables = new HashMap<>();
    final Map<String, String> settings = new HashMap<>();

    /** Whether it calls a function of Flotilla, which may have any effect. */
    boolean hasOwnCalls;

    /** How many calls such as random() were read, also by naming a query of WITH that has one. */
    int volatileCalls;

    /** Those queries of WITH. */
    final Set<String> usedQueries = new HashSet<>();

    /** The index of the next token. */
    int at;

    private final Set<String> aliases = new HashSet<>();
    private long remainingWork = 1 << 22;
    private int longestText;
    private int depth;

    StatementInput(TokenList in, Parameters parameters, Surroundings surroundings) {
        this.in = in;
        this.parameters = parameters;
        this.surroundings = surroundings;
        rules = surroundings.tables().rules;
        isStored = in.is(0, "CREATE") || in.is(0, "ALTER");
        in.range(0, in.size())
                .forEach(token ->
                        remainingWork += WORK_FOR_EACH_CHAR * token.text().length());
    }

    SqlToken token() {
        return in.at(at);
    }

    boolean is(String... words) {
        return in.is(at, words);
    }

    boolean isAtEnd() {
        return at >= in.size() || is(")") || is("]");
    }

    boolean accept(String... words) {
        boolean isFound = is(words);
        at += isFound ? words.length : 0;
        return isFound;
    }

    /** Returns the words after a blank if they come next, and else nothing. */
    String copy(String... words) {
        return accept(words) ? " " + String.join(" ", words) : "";
    }

    /** Returns the next tokens as they are written. */
    String copyTo(int end) {
        String text = TokenList.text(in.range(at, Math.min(end, in.size())));
        at = end;
        return text;
    }

    void expect(String... words) throws PgException {
        if (!accept(words)) {
            throw syntaxError();
        }
    }

    PgException syntaxError() {
        return new PgException(
                "42601",
                "syntax error, or syntax that is not supported, at "
                        + (at < in.size() ? PgException.quote(token().text()) : "the end of the statement"));
    }

    boolean isName() {
        return token().isName() && !in.isIn(at, RESERVED);
    }

    /** Also takes a keyword. */
    SqlToken name() throws PgException {
        if (!token().isName()) {
            throw syntaxError();
        } else if (token().hasEscapes()) {
            throw PgException.unsupported("a name with U&", "write its characters");
        }
        return in.at(at++);
    }

    List<SqlToken> path() throws PgException {
        List<SqlToken> names = new ArrayList<>(List.of(name()));
        while (is(".") && in.at(at + 1).isName()) {
            at++;
            names.add(name());
        }
        return names;
    }

    interface Reader<T> {
        T read() throws SQLException;
    }

    <T> List<T> list(Reader<T> element) throws SQLException {
        List<T> elements = new ArrayList<>();
        do {
            elements.add(element.read());
        } while (accept(","));
        return elements;
    }

    <T> T enclosed(Reader<T> inner) throws SQLException {
        expect("(");
        T result = inner.read();
        expect(")");
        return result;
    }

    /** Empty if no parenthesis follows. */
    List<SqlToken> names() throws SQLException {
        return is("(") ? enclosed(() -> list(this::name)) : List.of();
    }

    /** Around each reader that may call itself. */
    <T> T nested(Reader<T> inner) throws SQLException {
        if (++depth > MAX_DEPTH) {
            throw tooComplex();
        }
        T result = inner.read();
        depth--;
        return result;
    }

    /** Accounts for a text that was built. */
    String counted(String sql) throws PgException {
        remainingWork -= sql.length();
        if (remainingWork < 0) {
            throw tooComplex();
        }
        surroundings.memory().borrow(6L * Math.max(0, sql.length() - longestText));
        longestText = Math.max(longestText, sql.length());
        return sql;
    }

    private static PgException tooComplex() {
        return new PgException("54001", "the statement is too complex: split it, or nest its expressions less");
    }

    /** PostgreSQL runs such a subquery once, and H2 for each row or use, with other values each time. */
    static PgException repeatedVolatile() {
        return PgException.unsupported(
                "random() or a similar function in this subquery",
                "store the rows of the subquery in a temporary table first");
    }

    /** A quoted name that no other table or column of the translation has, so that none hides another. */
    String alias(String wanted) {
        String name = wanted;
        for (int number = aliases.size(); !aliases.add(NameRules.lower(name)); number++) {
            name = wanted + "_" + number;
        }
        return NameRules.quoted(name);
    }

    /** For a column of a subquery. H2 would prefer it to a column of a table with its name. */
    String label() {
        return alias("$" + aliases.size());
    }

    TableShapes.Shape table(List<SqlToken> path) throws SQLException {
        List<List<String>> names = surroundings.tables().path(path);
        TableShapes.Shape shape = surroundings.tables().find(names);
        tables.put(names, shape);
        return shape;
    }

    String setting(String name) throws SQLException {
        if (isStored) {
            throw PgException.unsupported("the setting " + name + " in a definition", "write its value");
        }
        String value = surroundings.settings().get(name);
        settings.put(name, value);
        return value;
    }

    /** An expression for the zone of the session. */
    String zone() {
        return isStored ? "FLOTILLA.PG_ZONE()" : Term.quoted(surroundings.zone().getId());
    }
}
