package org.flotilladb.postgres.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;

/** Replaces what only queries of the catalog use by forms that the translation knows. It leaves other forms for {@link CatalogQuery} to refuse. */
final class CatalogRewriter {
    private static final Set<String> OPERATORS = CatalogQuery.words("~ = <> < <= > >=");
    private static final Set<String> EQUALITIES = CatalogQuery.words("= <> != IN");
    static final Set<String> REFERENCES = CatalogQuery.words("regclass regtype regnamespace regproc");
    private static final Set<String> NUMBERS = CatalogQuery.words("oid int integer int4 int8 bigint");
    private static final Map<String, String> TYPES = Map.of("oid", "bigint", "\"char\"", "text");

    /**
     * H2 cannot run asyncpg's recursive query. Only an array consists of another type here, so one join does the same. The arrays of the
     * result are of text, because asyncpg would send the query again to learn about any other.
     */
    private static final String TYPE_TREE = """
            SELECT t.oid, 'pg_catalog' AS ns, t.typname AS name, t.typtype AS kind, NULL::oid AS basetype, t.typelem AS elemtype,
                e.typdelim AS elemdelim, NULL::oid AS range_subtype, NULL::text[] AS attrtypoids, NULL::text[] AS attrnames,
                (t.oid <> asked.oid)::int AS depth, NULL AS basetype_name, format_type(t.typelem, NULL) AS elemtype_name,
                NULL AS range_subtype_name
            FROM pg_type asked JOIN pg_type t ON t.oid IN (asked.oid, asked.typelem) LEFT JOIN pg_type e ON e.oid = t.typelem
            WHERE asked.oid = ANY ($1::int[]) ORDER BY depth DESC""";

    private final TokenList in;

    private CatalogRewriter(TokenList in) {
        this.in = in;
    }

    static TokenList rewritten(TokenList query) {
        TokenList plain = new TokenList(plain(isTypeTree(query) ? new TokenList(TokenList.added(TYPE_TREE)) : query));
        return new TokenList(new CatalogRewriter(plain).level(0, plain.size()));
    }

    static boolean isTypeTree(TokenList in) {
        return matches(
                        in,
                        0,
                        "WITH RECURSIVE typeinfo_tree ( oid , ns , name , kind , basetype , elemtype , elemdelim ,"
                                + " range_subtype , attrtypoids , attrnames , depth )")
                && matches(in, in.size() - 8, "AS range_subtype_name FROM typeinfo_tree ORDER BY depth DESC");
    }

    private static boolean matches(TokenList in, int index, String words) {
        return in.is(index, words.split(" "));
    }

    /** Removes the schema of PostgreSQL's own names, and writes a cast to one word with {@code ::}. */
    private static List<SqlToken> plain(TokenList in) {
        List<SqlToken> out = new ArrayList<>();
        for (int i = 0; i < in.size(); i++) {
            SqlToken token = in.at(i);
            String schema = in.is(i + 1, ".") ? CatalogQuery.name(in, i) : "";
            int end = in.next(i + 1);
            if (schema.equals("pg_catalog")) {
                i++;
            } else if (schema.equals("information_schema")) {
                out.add(TokenList.name("standard"));
            } else if (matches(in, i, "OPERATOR ( pg_catalog .") && in.isIn(i + 4, OPERATORS) && end == i + 6) {
                out.add(in.at(i + 4));
                i += 5;
            } else if (matches(in, i, "COLLATE pg_catalog . default")) {
                i += 3;
            } else if (in.is(i, "CAST", "(")
                    && in.is(end - 3, "AS")
                    && in.at(end - 2).isName()) {
                out.addAll(around("(", plain(in.part(i + 2, end - 3)), ") ::"));
                out.add(in.at(end - 2));
                i = end - 1;
            } else if (token.kind() == SqlToken.Kind.QUOTED_NAME && token.start() < 0) {
                // The mode MSSQLServer has taken brackets for quotes.
                List<SqlToken> inner = TokenList.added("[" + token.unquoted() + "]");
                out.addAll(TokenList.depth(inner) > 0 ? inner : List.of(token));
            } else {
                out.add(token);
            }
        }
        return out;
    }

    private static List<SqlToken> around(String before, List<SqlToken> inner, String after) {
        List<SqlToken> all = new ArrayList<>(TokenList.added(before));
        all.addAll(inner);
        all.addAll(TokenList.added(after));
        return all;
    }

    private String name(int index) {
        return CatalogQuery.name(in, index);
    }

    /** Rewrites the tokens between two parentheses, or those of the whole query. */
    private List<SqlToken> level(int start, int end) {
        List<SqlToken> out = new ArrayList<>();
        int keys = indexKeys(start, end);
        boolean isInList = false;
        for (int i = start; i < end; ) {
            isInList = in.isIn(i, CatalogQuery.CLAUSES) ? in.is(i, "SELECT") : isInList;
            int next = ofClient(i, keys, out);
            i = next > i ? next : operand(i, isInList, out);
        }
        return out;
    }

    /**
     * SQLAlchemy unnests the vectors of pg_index in a select list. That equals reading a row for each key, unless the query groups its
     * rows or may have none of pg_index. Returns the index of that table, or -1.
     */
    private int indexKeys(int start, int end) {
        int table = in.find(in.find(start, Set.of("FROM")), Set.of("PG_INDEX"));
        boolean isInner =
                in.is(table - 1, "FROM") || (in.is(table - 1, "JOIN") && !in.isIn(table - 2, Set.of("LEFT", "OUTER")));
        return isInner
                        && table < end
                        && matches(in, in.find(start, Set.of("UNNEST")) - 1, ", unnest ( pg_index . indkey ) AS")
                        && in.find(start, Set.of("GROUP", "RIGHT", "UNION", "EXCEPT", "INTERSECT")) >= end
                ? table
                : -1;
    }

    /** Rewrites a part of a client's query that H2 cannot run. Returns the index after it, or the same index if none begins there. */
    private int ofClient(int i, int keys, List<SqlToken> out) {
        int afterCall = in.next(i + 1);
        String sql = "";
        int next = i + 1;
        if (i == keys) {
            sql = "port_index_keys pg_index";
        } else if (i < keys && matches(in, i, "unnest ( pg_index .") && afterCall == i + 6) {
            sql = "pg_index." + TokenList.name("port_" + name(i + 4)).text();
            next = afterCall;
        } else if (i < keys && matches(in, i, "generate_subscripts ( pg_index . indkey ,")) {
            out.addAll(around("CASE", level(i + 6, afterCall - 1), "WHEN 1 THEN pg_index.port_subscript END"));
            return afterCall;
        } else if (matches(in, i - 2, "LEFT JOIN ( select ns . oid as nspoid")) {
            // pgjdbc 42.7.13 ranks the schemas of types with the same name, and the port has no such types.
            sql = "port_ranks";
            next = in.next(i);
        } else if (matches(in, i - 2, "IN ( SELECT pg_partition_ancestors (")
                && matches(in, in.next(i + 2), "UNION ALL VALUES")) {
            // This and the next two are psql's. No table has ancestors, and there is no policy whose roles it could
            // read.
            next = in.next(i + 2) + 3;
        } else if (in.is(i, "pg_partition_ancestors")
                && matches(in, afterCall, "WITH ORDINALITY AS a ( relid , depth )")) {
            sql = "port_ancestors a";
            next = afterCall + 9;
        } else if (matches(in, i, "pg_roles where oid = any ( pol . polroles )")
                && in.has("FROM", "pg_policy", "pol")) {
            sql = "port_roles";
        } else if (matches(in, i, "pg_depend d ON c . oid = d . refobjid")
                && matches(in, 0, "SELECT quote_ident ( nspname )")) {
            // psql asks for the column that owns a sequence.
            sql = "port_owned";
        } else if (matches(in, i, "pg_depend WHERE objid = t . oid AND refclassid =")
                && in.has("FROM", "pg_trigger", "t")) {
            // It also asks what a trigger depends on, to find those of partitions.
            sql = "port_owned";
        } else {
            return i;
        }
        out.addAll(TokenList.added(sql));
        return next;
    }

    /** Rewrites a token, a name or a call, with its casts. Returns the index after them. */
    private int operand(int start, boolean isInList, List<SqlToken> out) {
        int at = in.is(start, "(") ? start : in.at(start).isName() ? in.nameEnd(start) : start + 1;
        List<SqlToken> value = new ArrayList<>(in.range(start, at));
        String column = name(at - 1);
        boolean losesName = false;
        if (in.is(start, "json_build_object", "(")) {
            value = around("JSON_OBJECT(", members(at), ")");
            losesName = true;
            at = in.next(at);
        } else if (in.is(at, "(") && (at == start || isFunction(start))) {
            value.addAll(around("(", level(at + 1, in.next(at) - 1), ")"));
            column = at > start ? column : name(in.next(at) - 2);
            at = in.next(at);
        }
        if (in.is(start, "to_regtype", "(") && !isNumber(start, at)) {
            value = around("port_name('regtype',", value, "::text)");
            losesName = true;
        }
        String type = "";
        for (; in.is(at, "::") && in.at(at + 1).isName(); at += 2) {
            type = name(at + 1);
            if (REFERENCES.contains(type)) {
                String function = isNumber(start, at + 2) && !type.equals("regproc") ? "port_oid" : "port_name";
                value = around(function + "('" + type + "',", value, "::text)");
                losesName = true;
            } else {
                String replacement =
                        TYPES.get(type.equals("char") ? in.at(at + 1).text() : type);
                value.add(in.at(at));
                value.addAll(replacement == null ? List.of(in.at(at + 1)) : TokenList.added(replacement));
            }
        }
        out.addAll(value);
        if (losesName
                && isInList
                && in.isIn(start - 1, Set.of("SELECT", "DISTINCT", ","))
                && in.isIn(at, Set.of(",", "FROM"))) {
            out.addAll(around("AS", List.of(TokenList.name(column.isEmpty() ? type : column)), ""));
        }
        return at;
    }

    private boolean isFunction(int index) {
        return CatalogFunctions.METHODS.containsKey(name(index)) || in.isIn(index, CatalogQuery.FUNCTIONS);
    }

    private List<SqlToken> members(int opener) {
        List<SqlToken> members = new ArrayList<>();
        int count = 0;
        for (TokenList part : in.split(opener + 1, in.next(opener) - 1, ",")) {
            members.addAll(around(
                    count == 0 ? "" : count % 2 == 0 ? "," : ":", new CatalogRewriter(part).level(0, part.size()), ""));
            count++;
        }
        return members;
    }

    /** A value such as a regclass is a number that shows as a name. Its place tells which of the two the query needs. */
    private boolean isNumber(int start, int end) {
        if (in.is(end, "::") || in.is(end, "||") || in.is(start - 1, "||")) {
            return NUMBERS.contains(name(end + 1));
        } else if (in.isIn(start - 1, EQUALITIES) || in.isIn(end, EQUALITIES) || in.is(end, "NOT", "IN")) {
            return true;
        }
        boolean isArgument = in.isIn(start - 1, Set.of("(", ",")) && in.isIn(end, Set.of(")", ","));
        int opener = isArgument ? in.opener(end) : -1;
        return opener >= 0
                && (in.isIn(opener - 1, Set.of("IN", "VALUES"))
                        || CatalogFunctions.METHODS.containsKey(name(opener - 1))
                        || (opener == start - 1 && in.is(end, ")") && isNumber(opener, end + 1)));
    }
}
