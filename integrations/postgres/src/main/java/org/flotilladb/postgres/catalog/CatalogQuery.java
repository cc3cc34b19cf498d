package org.flotilladb.postgres.catalog;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/**
 * A query of PostgreSQL's catalog. It runs in the port's process, outside the limits of sessions, so it may use only a few functions,
 * and nothing with which a short text could build a huge value.
 */
public final class CatalogQuery {
    private static final int MAX_CHARS = 4000;
    private static final int MAX_PARAMETER_CHARS = 500;
    private static final String ALTERNATIVE =
            "use \\dn, \\dt, \\dv and \\d NAME, or Flotilla's own views such as INFORMATION_SCHEMA.INDEXES";

    private static final Set<String> TABLES = Set.of(
            "pg_namespace",
            "pg_class",
            "pg_attribute",
            "pg_attrdef",
            "pg_index",
            "pg_constraint",
            "pg_type",
            "pg_am",
            "pg_collation");

    /** They describe features that Flotilla lacks, so a query that names one has no rows. */
    private static final Set<String> EMPTY_TABLES =
            Set.of("pg_policy", "pg_statistic_ext", "pg_publication", "pg_inherits", "pg_trigger", "pg_extension");

    /** Tools ask for these, and should learn the alternative. */
    private static final Set<String> MISSING_TABLES = Set.of(
            "pg_tables",
            "pg_views",
            "pg_indexes",
            "pg_database",
            "pg_roles",
            "pg_user",
            "pg_settings",
            "pg_proc",
            "pg_stat_activity");

    private static final Set<String> BEFORE_PARENTHESIS = Set.of(
            "SELECT",
            "DISTINCT",
            "WHERE",
            "ON",
            "AND",
            "OR",
            "NOT",
            "IN",
            "ANY",
            "ALL",
            "EXISTS",
            "VALUES",
            "UNION",
            "BY",
            "HAVING",
            "CASE",
            "WHEN",
            "THEN",
            "ELSE",
            "CAST",
            "COALESCE",
            "NULLIF",
            "LOWER",
            "UPPER",
            "COUNT",
            "MIN",
            "MAX",
            "USING",
            "CURRENT_SCHEMA",
            "CURRENT_DATABASE",
            "CURRENT_SETTING",
            "VERSION");

    private static final Set<String> OPERATORS = Set.of("~", "=", "<>", "<", "<=", ">", ">=");
    private static final Set<String> CLAUSES = Set.of("SELECT", "FROM", "WHERE", "GROUP", "ORDER", "HAVING");
    private static final Map<String, String> TYPES =
            Map.of("oid", "BIGINT", "name", "VARCHAR", "char", "VARCHAR", "regproc", "VARCHAR");

    private final TokenList in;

    /** The names after FROM, JOIN and the commas of a FROM clause that belong to the catalog. */
    private final Set<String> tables = new HashSet<>();

    private boolean hasDerivedTable;

    private CatalogQuery(TokenList in) {
        this.in = in;
        Deque<Boolean> outerLevels = new ArrayDeque<>();
        boolean isInFrom = false;
        for (int i = 0; i < in.size(); i++) {
            boolean isTable = in.is(i - 1, "JOIN")
                    || in.is(i - 1, "TABLE")
                    || (isInFrom && (in.is(i - 1, "FROM") || in.is(i - 1, ",")));
            if (isTable) {
                addTable(i);
            }
            if (in.is(i, "(")) {
                outerLevels.push(isInFrom);
                isInFrom = false;
            } else if (in.is(i, ")")) {
                isInFrom = Boolean.TRUE.equals(outerLevels.poll());
            } else if (in.isIn(i, CLAUSES) && !in.is(i - 1, "DISTINCT", "FROM")) {
                isInFrom = in.is(i, "FROM");
            }
        }
    }

    /** Returns null if the query names no table of the catalog. */
    public static @Nullable CatalogQuery of(TokenList tokens) {
        CatalogQuery query = new CatalogQuery(tokens);
        return query.tables.isEmpty() ? null : query;
    }

    private void addTable(int index) {
        hasDerivedTable |= in.is(index, "(") || in.is(index, "VALUES");
        String name = name(index);
        if (isStandardView(index) || (name.equals("pg_catalog") && in.is(index + 1, "."))) {
            tables.add(isStandardView(index) ? "pg_class" : name(index + 2));
        } else if (TABLES.contains(name) || EMPTY_TABLES.contains(name) || MISSING_TABLES.contains(name)) {
            tables.add(name);
        }
    }

    private String name(int index) {
        return in.at(index).isName() ? NameRules.written(in.at(index)) : "";
    }

    private boolean isStandardView(int index) {
        return in.is(index + 1, ".")
                && name(index).equals("information_schema")
                && Set.of("tables", "columns").contains(name(index + 2));
    }

    public boolean hasNoRows() {
        return !Collections.disjoint(tables, EMPTY_TABLES);
    }

    /** Whether the result is the same in each database. */
    public boolean isConstant() {
        return tables.equals(Set.of("pg_type"));
    }

    /** Returns the query for the private database. */
    public TokenList rewritten() throws PgException {
        for (String table : tables) {
            if (!TABLES.contains(table)) {
                throw PgException.unsupported("the table pg_catalog." + table, ALTERNATIVE);
            }
        }
        if (TokenList.text(in.range(0, in.size())).length() > MAX_CHARS) {
            throw PgException.unsupported(
                    "a query of the catalog with more than " + MAX_CHARS + " characters", ALTERNATIVE);
        }
        List<SqlToken> out = new ArrayList<>();
        for (int i = 0; i < in.size(); ) {
            i = rewrite(i, out);
        }
        // The rewriting removes tokens, so only its result shows what H2 will see.
        new CatalogQuery(new TokenList(out)).checkHarmless();
        return new TokenList(out);
    }

    private void checkHarmless() throws PgException {
        if (hasDerivedTable || in.has("WITH") || in.has("@") || !in.is(0, "SELECT")) {
            throw PgException.unsupported(
                    "a query of the catalog with WITH, a variable or a subquery in FROM", ALTERNATIVE);
        }
        for (int i = 0; i < in.size(); i++) {
            boolean isCall = in.at(i).isName() && in.is(i + 1, "(") && !in.isIn(i, BEFORE_PARENTHESIS);
            if (in.at(i).hasEscapes() || (isCall && !CatalogFunctions.METHODS.containsKey(name(i)))) {
                throw PgException.unsupported(
                        PgException.quote(in.at(i).text()) + " in a query of the catalog", ALTERNATIVE);
            }
        }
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

    /** Returns the index of the first token that it has not used. */
    private int rewrite(int i, List<SqlToken> out) throws PgException {
        if (name(i).equals("pg_catalog") && in.is(i + 1, ".")) {
            return i + 2;
        } else if (isStandardView(i)) {
            out.add(TokenList.name("port_" + name(i + 2)));
            return i + 3;
        } else if (in.is(i, "OPERATOR", "(", "pg_catalog", ".") && in.isIn(i + 4, OPERATORS) && in.is(i + 5, ")")) {
            out.add(in.at(i + 4));
            return i + 6;
        } else if (in.is(i - 2, "LEFT", "JOIN", "(", "select", "ns", ".", "oid", "as", "nspoid")) {
            // pgjdbc 42.7.13 ranks the schemas of types with the same name, and the port has no such types.
            out.add(TokenList.name("port_ranks"));
            return in.next(i);
        } else if (in.is(i, "COLLATE", "pg_catalog", ".", "default")) {
            return i + 4;
        } else if (in.is(i, "::")) {
            return rewriteCast(i, in.is(i + 1, "pg_catalog", ".") ? i + 3 : i + 1, out);
        }
        out.add(in.at(i));
        return i + 1;
    }

    private int rewriteCast(int cast, int type, List<SqlToken> out) {
        String name = name(type);
        boolean isOfString = in.at(cast - 1).kind() != SqlToken.Kind.WORD;
        if ((name.equals("regclass") || name.equals("regtype")) && !out.isEmpty()) {
            // A cast of a string finds the number, and that of a column shows the name.
            int operand = Math.max(0, out.size() - (isOfString ? 1 : cast - in.nameStart(cast - 1)));
            boolean isClass = name.equals("regclass");
            String function = isOfString
                    ? (isClass ? "port_class_oid" : "to_regtype")
                    : isClass ? "port_class_name" : "format_type";
            out.addAll(operand, TokenList.added(function + "("));
            out.addAll(TokenList.added(isOfString || isClass ? ")" : ", NULL)"));
            return type + 1;
        }
        out.add(in.at(cast));
        String replacement = TYPES.get(name);
        if (replacement == null) {
            return type;
        }
        out.addAll(TokenList.added(replacement));
        return type + 1;
    }
}
