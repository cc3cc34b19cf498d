package org.flotilladb.postgres.catalog;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * A statement that names PostgreSQL's catalog. It runs in the port's process, outside the limits of sessions, so it may use only a few
 * functions, and nothing with which a short text could build a huge value.
 */
public final class CatalogQuery {
    static final Set<String> CLAUSES = words("SELECT FROM WHERE GROUP ORDER HAVING");
    static final Set<String> FUNCTIONS = words("""
            CAST EXISTS COALESCE NULLIF LOWER UPPER COUNT MIN MAX BOOL_AND ARRAY_AGG ARRAY ARRAY_TO_STRING JSON_OBJECT CURRENT_SCHEMA
            CURRENT_DATABASE VERSION""");

    private static final int MAX_CHARS = 4000;
    private static final int MAX_PARAMETER_CHARS = 500;

    /** H2 plans a subquery after FROM again for each level around it, and cannot cancel that. */
    private static final int MAX_DERIVED_TABLES = 4;

    private static final String ALTERNATIVE =
            "use \\dn, \\dt, \\dv and \\d NAME, or Flotilla's own views such as INFORMATION_SCHEMA.INDEXES";

    private static final Set<String> TABLES = words("""
            pg_am pg_attrdef pg_attribute pg_class pg_collation pg_constraint pg_description pg_enum pg_extension pg_index pg_inherits
            pg_namespace pg_opclass pg_policy pg_publication pg_publication_rel pg_sequence pg_statistic_ext pg_tablespace pg_trigger pg_type""");

    /** Tools ask for these, and should learn the alternative. */
    private static final Set<String> MISSING_TABLES = words("""
            pg_database pg_depend pg_indexes pg_locks pg_matviews pg_proc pg_range pg_roles pg_sequences pg_settings pg_stat_activity
            pg_stat_user_tables pg_tables pg_user pg_views""");

    private static final Set<String> VIEWS = words("columns key_column_usage schemata table_constraints tables");

    /** Flotilla has views with these names too, but their rows spell names and types in another way. */
    private static final Set<String> MISSING_VIEWS = words("""
            check_constraints collations column_privileges constraint_column_usage domain_constraints domains element_types
            information_schema_catalog_name parameters referential_constraints routines sequences table_privileges triggers views""");

    private static final Set<String> BEFORE_PARENTHESIS =
            words("SELECT DISTINCT FROM JOIN WHERE ON AND OR NOT IN ANY ALL UNION BY HAVING CASE WHEN THEN ELSE USING");

    /** With these, each subquery after FROM could multiply the size of a value. */
    private static final Set<String> JOINERS = words("|| [ ARRAY_TO_STRING JSON_OBJECT");

    private final TokenList in;

    /** Those of pg_catalog. */
    private final Set<String> tables = new HashSet<>();

    /** Those of information_schema. */
    private final Set<String> views = new HashSet<>();

    private int derivedTables;

    private CatalogQuery(TokenList in) {
        this.in = in;
        Deque<Boolean> outerLevels = new ArrayDeque<>();
        boolean isInFrom = false;
        boolean isTable = false;
        for (int i = 0; i < in.size(); i++) {
            isTable = in.is(i - 1, "JOIN")
                    || in.is(i - 1, "TABLE")
                    || (isInFrom && (in.is(i - 1, "FROM") || in.is(i - 1, ",")))
                    || (isTable && (in.is(i - 1, "(") || in.is(i - 1, "ONLY")));
            if (in.is(i + 1, ".") || isTable) {
                addTable(i);
            }
            if (in.is(i, "(")) {
                derivedTables += isTable ? 1 : 0;
                outerLevels.push(isInFrom);
                isInFrom = false;
            } else if (in.is(i, ")")) {
                isInFrom = Boolean.TRUE.equals(outerLevels.poll());
            } else if (in.isIn(i, CLAUSES) && !in.is(i - 1, "DISTINCT", "FROM")) {
                isInFrom = in.is(i, "FROM");
            }
        }
    }

    /** Returns null if the statement names no table of the catalog. */
    public static @Nullable CatalogQuery of(TokenList tokens) {
        CatalogQuery query = new CatalogQuery(tokens);
        return query.tables.isEmpty() && query.views.isEmpty() ? null : query;
    }

    static Set<String> words(String text) {
        return Set.of(text.split("\\s+"));
    }

    /** Empty if the token is no name. */
    static String name(TokenList in, int index) {
        return in.at(index).isName() ? NameRules.written(in.at(index)) : "";
    }

    private void addTable(int index) {
        String name = name(in, index);
        String member = name(in, index + 2);
        if (!in.is(index + 1, ".")) {
            if (TABLES.contains(name) || MISSING_TABLES.contains(name)) {
                tables.add(name);
            }
        } else if (name.equals("pg_catalog") && member.startsWith("pg_") && !in.is(index + 3, "(")) {
            tables.add(member);
        } else if (name.equals("information_schema") && (VIEWS.contains(member) || MISSING_VIEWS.contains(member))) {
            views.add(member);
        }
    }

    /** Whether the result is the same in each database. */
    public boolean isConstant() {
        boolean looksUp = IntStream.range(0, in.size())
                .mapToObj(i -> name(in, i))
                .anyMatch(name ->
                        CatalogFunctions.METHODS.containsKey(name) || CatalogRewriter.REFERENCES.contains(name));
        return takesOids() || (tables.equals(Set.of("pg_type")) && views.isEmpty() && !looksUp);
    }

    /** Whether the description of the only parameter must be an array of OIDs. */
    public boolean takesOids() {
        return CatalogRewriter.isTypeTree(in);
    }

    /** Returns the query for the private database. */
    public TokenList rewritten() throws PgException {
        for (String view : views) {
            if (!VIEWS.contains(view)) {
                throw PgException.unsupported(
                        "the view information_schema." + view,
                        "write \"INFORMATION_SCHEMA\"." + view
                                + " for that of Flotilla, which has names as they are stored");
            }
        }
        // SQLAlchemy writes the schema before each name.
        boolean isShort = in.text().replace("pg_catalog.", "").length() <= MAX_CHARS;
        require(takesOids() || isShort, "more than " + MAX_CHARS + " characters");
        TokenList result = CatalogRewriter.rewritten(in);
        // The rewriting removes tokens, so only its result shows what H2 will see.
        new CatalogQuery(result).check();
        return result;
    }

    private void check() throws PgException {
        for (String table : tables) {
            require(TABLES.contains(table), "the table " + table);
        }
        require(
                in.is(0, "SELECT") && !in.has("WITH") && !in.has("TABLE") && !in.has("@"),
                "anything but a plain SELECT");
        require(derivedTables <= MAX_DERIVED_TABLES, "more than " + MAX_DERIVED_TABLES + " subqueries after FROM");
        for (int i = 0; i < in.size(); i++) {
            boolean isCall =
                    in.at(i).isName() && in.is(i + 1, "(") && !in.isIn(i, BEFORE_PARENTHESIS) && !in.isIn(i, FUNCTIONS);
            boolean multiplies = derivedTables > 0 && in.isIn(i, JOINERS) && !in.is(i - 3, "ANY", "(", "ARRAY");
            require(
                    !in.at(i).hasEscapes()
                            && !multiplies
                            && (!isCall || CatalogFunctions.METHODS.containsKey(name(in, i))),
                    PgException.quote(in.at(i).text()));
        }
        // The tables of pg_catalog lack columns. R2DBC sends this wildcard, and reads only the name and the number.
        if (!tables.isEmpty()
                && !in.is(0, "SELECT", "oid", ",", "*", "FROM", "pg_type", "WHERE", "typname", "IN")
                && IntStream.range(0, in.size()).anyMatch(this::isWildcard)) {
            throw PgException.unsupported("* in a query of pg_catalog", "name the columns");
        }
    }

    private boolean isWildcard(int index) {
        return in.is(index, "*")
                && in.isIn(index - 1, Set.of("SELECT", "DISTINCT", "ALL", ",", "."))
                && !in.is(index - 3, "EXISTS", "(", "SELECT");
    }

    /** An operand whose type only H2 has would get H2's regular expressions, which nothing can cancel. */
    public static void checkTranslation(String sql) throws PgException {
        require(
                SqlToken.stream(sql).noneMatch(token -> token.is("~") || token.is("REGEXP")),
                "this regular expression");
    }

    private static void require(boolean isSupported, String what) throws PgException {
        if (!isSupported) {
            throw PgException.unsupported("a statement for the catalog with " + what, ALTERNATIVE);
        }
    }

    /** PostgreSQL may well have a column that is missing here, and can join the catalog with other tables. */
    public static SQLException explained(SQLException e) {
        return switch (e.getErrorCode()) {
            case ErrorCode.COLUMN_NOT_FOUND_1 ->
                PgException.unsupported("a column of this query of the catalog", ALTERNATIVE);
            case ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1,
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_WITH_CANDIDATES_2,
                    ErrorCode.SCHEMA_NOT_FOUND_1 ->
                PgException.unsupported("a query of both the catalog and other tables", "send two queries");
            case ErrorCode.SYNTAX_ERROR_1, ErrorCode.SYNTAX_ERROR_2, ErrorCode.FUNCTION_NOT_FOUND_1 ->
                PgException.unsupported("an operator of this query of the catalog", ALTERNATIVE);
            default -> e;
        };
    }

    /** A query may use a parameter many times. */
    public static void checkParameters(List<@Nullable Object> values) throws PgException {
        for (Object value : values) {
            if (length(value) > MAX_PARAMETER_CHARS) {
                throw new PgException(
                        "54000",
                        "a parameter for the catalog has more than " + MAX_PARAMETER_CHARS + " characters: shorten it");
            }
        }
    }

    private static long length(@Nullable Object value) {
        if (value instanceof Object[] array) {
            return Arrays.stream(array).mapToLong(CatalogQuery::length).sum();
        }
        return 1L
                + (value instanceof byte[] bytes
                        ? bytes.length
                        : String.valueOf(value).length());
    }
}
