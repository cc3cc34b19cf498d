package org.flotilladb.engine.internal.translation;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.h2.api.ErrorCode;
import org.h2.engine.Mode;
import org.h2.message.DbException;

/** The forms of PostgreSQL that have no translation, each with its alternative. Stateless. */
final class Refusals {
    private record Form(String name, String alternative, List<String> spellings) {
        Form(String name, String alternative, String... spellings) {
            this(name, alternative, List.of(spellings));
        }
    }

    /** A spelling with {@code ^} must begin the statement. */
    private static final List<Form> FORMS = List.of(
            new Form(
                    "LATERAL",
                    "use a subquery in the select list, or ROW_NUMBER() OVER (PARTITION BY ...) for the first rows of each group",
                    "JOIN LATERAL",
                    ", LATERAL (",
                    "FROM LATERAL ("),
            new Form(
                    "FULL JOIN",
                    "write a LEFT JOIN, and add the unmatched rows of the other table by UNION ALL and NOT EXISTS",
                    "FULL JOIN",
                    "FULL OUTER JOIN"),
            new Form(
                    "GROUP BY with ROLLUP, CUBE or GROUPING SETS",
                    "join one query for each level by UNION ALL",
                    "ROLLUP (",
                    "CUBE (",
                    "GROUPING SETS"),
            new Form(
                    "A change within WITH",
                    "read its rows by FINAL TABLE (INSERT ...) or OLD TABLE (DELETE ...)",
                    "AS ( INSERT INTO",
                    "AS ( UPDATE",
                    "AS ( DELETE FROM"),
            new Form(
                    "A deferred constraint",
                    "write the parent first, or insert NULL and set the reference afterwards",
                    "INITIALLY DEFERRED",
                    "^ SET CONSTRAINTS"),
            new Form(
                    "A materialized view",
                    "use a view, or a table that the application fills by MERGE",
                    "MATERIALIZED VIEW"),
            new Form(
                    "A table LIKE another",
                    "write CREATE TABLE copy AS SELECT * FROM t WITH NO DATA, and add its keys",
                    "( LIKE"),
            new Form(
                    "Row security",
                    "grant a view that compares a column with CURRENT_USER",
                    "^ CREATE POLICY",
                    "ROW LEVEL SECURITY"),
            new Form("LISTEN or NOTIFY", "insert into a table, and give it a listener", "^ LISTEN", "^ NOTIFY"),
            new Form(
                    "Procedural code",
                    "move it into the application; a column can have ON UPDATE CURRENT_TIMESTAMP",
                    "^ DO",
                    "^ CREATE FUNCTION",
                    "^ CREATE OR REPLACE FUNCTION",
                    "^ CREATE PROCEDURE",
                    "^ CREATE OR REPLACE PROCEDURE",
                    "EXECUTE FUNCTION",
                    "EXECUTE PROCEDURE"),
            new Form(
                    "An extension",
                    "leave the statement out; gen_random_uuid() and uuid_generate_v4() need none",
                    "^ CREATE EXTENSION"),
            new Form(
                    "This kind of index",
                    "index an expression, such as a member of the JSON or LOWER(name)",
                    "USING GIN (",
                    "USING GIST (",
                    "USING SPGIST (",
                    "USING BRIN ("),
            new Form(
                    "JSON_TABLE",
                    "read each member with JSON_VALUE, or join SYSTEM_RANGE to the positions of an array",
                    "JSON_TABLE ("));

    private Refusals() {}

    static DbException of(String what, String alternative) {
        return DbException.convert(SqlErrorConverter.unsupported(what, alternative));
    }

    static DbException syntax(String expected) {
        return DbException.convert(DbException.getJdbcSQLException(
                "Syntax error: expected " + expected, null, "42001", ErrorCode.SYNTAX_ERROR_2, null, null));
    }

    static void check(Mode mode, TokenList in) {
        int from = in.is(0, "UPDATE") ? in.find(0, Set.of("FROM", "WHERE")) : -1;
        boolean hasOneSource = in.find(from + 1, Set.of(",", "JOIN", "WHERE")) == in.find(from + 1, Set.of("WHERE"));
        if (in.is(from, "FROM")
                && !in.is(from - 1, "DISTINCT")
                && !(hasOneSource && mode.allowUsingFromClauseInUpdateStatement)) {
            throw of(
                    "This UPDATE with FROM",
                    "write MERGE INTO t USING (query) s ON ... WHEN MATCHED THEN UPDATE SET ...");
        }
        // No parameter is followed by a text.
        if (IntStream.range(0, in.size()).anyMatch(i -> in.is(i, "?") && in.string(i + 1) != null)) {
            throw of("The operator ? for JSON", "write JSON_EXISTS(document, '$.name')");
        }
        for (Form form : FORMS) {
            for (String spelling : form.spellings) {
                String[] words = spelling.replace("^ ", "").split(" ", -1);
                if (spelling.startsWith("^") ? in.is(0, words) : in.has(words)) {
                    throw of(form.name, form.alternative);
                }
            }
        }
    }
}
