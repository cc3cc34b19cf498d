package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.dump.syntax.DumpDialect.MYSQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.POSTGRESQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.SQLITE;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.TypeTranslator.SourceType;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/**
 * Translates expressions and queries token by token. The target database rejects what remains foreign to it. Throws
 * {@link DumpException} for a construct that has no translation, and notes a doubt about one that H2 might accept with another meaning. Used by one thread.
 */
final class ExpressionTranslator {
    private static final int MAX_DEPTH = 100;
    /** SQLite's current time. A cast would convert a timestamp with a zone to the zone of the session. */
    private static final String NOW_IN_UTC = "FORMATDATETIME(CURRENT_TIMESTAMP, 'yyyy-MM-dd HH:mm:ss', 'en', 'UTC')";

    private static final String UTC_TIMESTAMP = "CAST(" + NOW_IN_UTC.replace(":ss", ":ss.SSSSSS") + " AS TIMESTAMP)";
    private static final Set<String> DATE_FIELDS = Set.of("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND");
    /** Keywords of H2 that are names in the dialects. */
    private static final Set<String> H2_KEYWORDS = Set.of(
            "KEY", "VALUE", "YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "MINUS", "QUALIFY", "ROWNUM", "TOP");

    private static final Set<String> AFTER_SORT_KEY =
            Set.of(",", "LIMIT", "OFFSET", "FETCH", "FOR", "ROWS", "RANGE", "GROUPS");
    private static final Set<String> PATTERN_OPERATORS = Set.of("~", "~*", "!~", "!~*");
    private static final Set<String> JOINING_FUNCTIONS = Set.of("CONCAT", "CONCAT_WS", "GROUP_CONCAT");
    private static final Set<String> SYMBOLS =
            Set.of(",", ".", "+", "-", "*", "/", "%", "=", "<", ">", "<=", ">=", "<>", "!=", "||", "[", "]");
    private static final Map<String, String> OPERATORS = Map.of(
            "~~", "LIKE",
            "!~~", "NOT LIKE",
            "~~*", "ILIKE",
            "!~~*", "NOT ILIKE",
            "==", "=",
            "<=>", "IS NOT DISTINCT FROM");

    private final DumpSchema schema;
    private final DumpDialect dialect;
    private final String scope;
    private final String valueColumn;
    private final ExpressionDoubts doubts;

    private int depth;

    /** @param doubt why the result may differ from that of the dialect, or null */
    record Translation(String sql, String doubt) {}

    private ExpressionTranslator(DumpSchema schema, String scope, String valueColumn, Collection<DumpTable> tables) {
        this.doubts = new ExpressionDoubts(schema, valueColumn, tables);
        this.schema = schema;
        this.scope = scope;
        this.valueColumn = valueColumn;
        dialect = schema.dialect;
    }

    /**
     * @param scope the schema of sequences whose names have none
     * @param valueColumn the column that replaces the word VALUE, or null
     */
    static Translation translate(
            List<DumpToken> tokens, DumpSchema schema, String scope, String valueColumn, Collection<DumpTable> tables) {
        ExpressionTranslator translator = new ExpressionTranslator(schema, scope, valueColumn, tables);
        return new Translation(translator.all(new TokenCursor(tokens, 0)), translator.doubts.first());
    }

    /** Like {@link #translate}, for the value of a column. */
    static Translation translateValue(List<DumpToken> tokens, DumpSchema schema, DumpTable table, DumpColumn column) {
        ExpressionTranslator translator = new ExpressionTranslator(schema, table.name.schema(), null, List.of(table));
        if (column.type().family() == ColumnType.Family.INTEGER) {
            translator.doubts.checkOperands(OperandRule.TO_INTEGER, tokens);
        } else if (column.type().family() == ColumnType.Family.TEXT && tokens.size() == 1) {
            translator.doubts.checkText(tokens);
        }
        return new Translation(translator.all(new TokenCursor(tokens, 0)), translator.doubts.first());
    }

    /** Translates a statement or a value that runs during the load. */
    static String translateToRun(List<DumpToken> tokens, DumpSchema schema) {
        return translate(tokens, schema, schema.currentSchema(), null, schema.tables.values()).sql;
    }

    /** Lists such a statement or value if it may mean something else here. */
    static void reportDoubt(List<DumpToken> tokens, DumpSchema schema, long line, boolean storesValues) {
        String doubt = translate(tokens, schema, schema.currentSchema(), null, schema.tables.values()).doubt;
        if (doubt != null && storesValues) {
            schema.report.lost(line, "the exact values of a statement: " + doubt);
        } else if (doubt != null) {
            schema.report.changed(line, "a query has run, but " + doubt);
        }
    }

    private String all(TokenCursor in) {
        if (++depth > MAX_DEPTH) {
            throw new DumpException(in.line(), "an expression has more than " + MAX_DEPTH + " levels");
        }
        doubts.checkOperations(in.rest());
        StringBuilder sql = new StringBuilder();
        while (!in.atEnd()) {
            boolean tight = sql.isEmpty()
                    || in.at(".")
                    || in.at(",")
                    || in.at("::")
                    || in.peek(-1).is(".");
            sql.append(tight ? "" : " ").append(next(in));
        }
        depth--;
        return sql.toString();
    }

    private String next(TokenCursor in) {
        if (in.at("(")
                && in.peek(1).isString()
                && in.peek(1).text().equals("now")
                && in.peek(5).is("::")) {
            // PostgreSQL before version 10 stores CURRENT_DATE as ('now'::text)::date.
            in.skip();
            return "CURRENT_TIMESTAMP";
        }
        if (in.at("(")) {
            TokenCursor group = in.group();
            String days = dialect == POSTGRESQL ? daysBetween(group.rest()) : null;
            return days != null ? days : "(" + all(group) + ")";
        }
        if (in.at("now", "(", ")", "AT", "TIME", "ZONE") && in.peek(6).text().equalsIgnoreCase("utc")) {
            in.skipPast("ZONE");
            in.next();
            in.accept("::", "text");
            return UTC_TIMESTAMP;
        }
        if (in.at("AT", "TIME", "ZONE")) {
            // PostgreSQL also changes whether the value has a zone.
            doubts.add("AT TIME ZONE");
        }
        if (in.at("::")) {
            List<DumpToken> operand = in.lastOperand();
            in.next();
            return "::" + castType(in, operand).sql();
        }
        if (dialect == POSTGRESQL && in.accept("ORDER", "BY")) {
            return "ORDER BY " + sortKeys(in);
        }
        DumpToken token = in.next();
        return switch (token.kind()) {
            case LITERAL -> literal(token, in);
            case WORD, NAME -> name(token, in);
            default -> symbol(token, in);
        };
    }

    /** Returns null unless the tokens subtract two columns of dates. pg_dump puts each such operation in parentheses. */
    private String daysBetween(List<DumpToken> tokens) {
        TokenCursor in = new TokenCursor(tokens, 0);
        List<DumpToken> later = in.until(Set.of("-"));
        return in.accept("-") && isDateColumn(later) && isDateColumn(in.rest())
                ? "DATEDIFF(DAY, " + all(in) + ", " + all(new TokenCursor(later, in.line())) + ")"
                : null;
    }

    private boolean isDateColumn(List<DumpToken> path) {
        boolean isName = path.size() == 1 || (path.size() == 3 && path.get(1).is("."));
        List<DumpColumn> columns = isName ? doubts.columns(path.get(path.size() - 1)) : List.of();
        return !columns.isEmpty()
                && columns.stream().allMatch(column -> column.type().equals(ColumnType.DATE));
    }

    /** PostgreSQL sorts NULL above all values, and H2 below them. */
    private String sortKeys(TokenCursor in) {
        List<String> keys = new ArrayList<>();
        do {
            List<DumpToken> key = in.until(AFTER_SORT_KEY);
            TokenCursor end = new TokenCursor(key, in.line());
            String nulls = end.peek(key.size() - 2).is("NULLS")
                    ? ""
                    : end.peek(key.size() - 1).is("DESC") ? " NULLS FIRST" : " NULLS LAST";
            keys.add(all(end) + nulls);
        } while (in.accept(","));
        return String.join(", ", keys);
    }

    private ColumnType castType(TokenCursor in, List<DumpToken> operand) {
        long line = in.line();
        SourceType type = schema.types.read(in);
        if (!type.known()) {
            throw new DumpException(line, "Flotilla has no type " + type.name());
        }
        if (type.candidates().get(0).family() == ColumnType.Family.TEXT) {
            doubts.checkText(operand);
        } else if (type.candidates().get(0).family() == ColumnType.Family.INTEGER && dialect != SQLITE) {
            doubts.checkOperands(OperandRule.TO_INTEGER, operand);
        }
        return type.candidates().get(0);
    }

    private String literal(DumpToken token, TokenCursor in) {
        DumpValue value = token.value();
        if (value.kind() == DumpValue.Kind.NUMBER) {
            boolean isDouble = dialect == SQLITE && value.text().contains(".");
            return isDouble ? "CAST(" + value.text() + " AS DOUBLE PRECISION)" : value.text();
        }
        if (value.text() == null) {
            return ColumnType.toSql(value.bytes());
        }
        if (value.text().equals("utc") && in.peek(-2).is("ZONE")) {
            in.accept("::", "text");
            return "'UTC'";
        }
        if (!in.accept("::")) {
            // SQLite accepts a string as an alias.
            boolean alias = dialect != POSTGRESQL && in.peek(-2).is("AS");
            return alias ? SqlNames.quoted(schema.name(token)) : ColumnType.toSql(value.text());
        }
        ColumnType type = schema.types.read(in).candidates().get(0);
        String sql = type.literal(value, dialect);
        if (sql == null && type.equals(ColumnType.INTERVAL) && value.text().matches("-?\\d+ (mon|year)s?")) {
            return "INTERVAL '" + value.text().replaceFirst(" .*", "")
                    + (value.text().contains("mon") ? "' MONTH" : "' YEAR");
        }
        if (sql == null) {
            throw new DumpException(token.line(), value.excerpt() + " is no value of " + type.sql());
        }
        return sql;
    }

    private String symbol(DumpToken token, TokenCursor in) {
        // H2 takes the digits of a quotient from its operands. MySQL also keeps the fraction when it divides integers.
        if (token.is("/") && dialect == MYSQL) {
            return "* 1.0000 /";
        }
        if (token.is("/") && dialect == POSTGRESQL && in.peek().text().matches("\\d+\\.\\d*")) {
            return "* 1.0000000000000000 /";
        }
        if (token.isIn(PATTERN_OPERATORS)) {
            return token.text() + " " + pattern(in);
        }
        if ((token.isIn(SYMBOLS) && !(dialect == MYSQL && token.is("||")))
                || (dialect == POSTGRESQL && (token.is("->") || token.is("->>")))) {
            return token.text();
        }
        String operator = OPERATORS.get(token.text());
        if (operator == null) {
            throw new DumpException(token.line(), "Flotilla has no operator " + token.text());
        }
        return operator;
    }

    private String pattern(TokenCursor in) {
        String pattern = dialect == POSTGRESQL && in.peek().isString()
                ? PostgresPattern.toJava(in.peek().text())
                : null;
        if (pattern == null) {
            doubts.add("the regular expression");
            return "";
        }
        in.next();
        if (in.accept("::")) {
            schema.types.read(in);
        }
        return ColumnType.toSql(pattern);
    }

    private String name(DumpToken token, TokenCursor in) {
        boolean qualified = in.peek(-2).is(".");
        if (in.at(".") && !qualified) {
            if (dialect == POSTGRESQL
                    && (token.text().equals("pg_catalog") || in.peek(2).is("("))) {
                // Functions of extensions have the schema of their extension.
                in.next();
                DumpToken function = in.name();
                if (!token.text().equals("pg_catalog")) {
                    refuseFunctionOfDump(function);
                }
                return in.at("(") ? function(function, in) : name(function, in);
            }
            // A table may have the name of its database.
            boolean isSchema = schema.isMainSchema(schema.spelling(token))
                    && (in.peek(2).is(".") || isRelation(schema.name(in.peek(1))));
            return SqlNames.quoted(isSchema ? schema.target.defaultSchema() : schema.name(token));
        }
        if (valueColumn != null && token.is("VALUE")) {
            return SqlNames.quoted(valueColumn);
        }
        if (in.at("(")) {
            refuseFunctionOfDump(token);
        }
        // pg_dump puts quotes around functions such as left, whose names are keywords.
        boolean isFunction = dialect == POSTGRESQL && in.at("(") && !in.peek(-2).is("INTO");
        if ((token.kind() == DumpToken.Kind.NAME && !isFunction) || qualified) {
            return SqlNames.quoted(schema.name(token));
        }
        if (token.is("REGEXP") || token.is("RLIKE") || token.is("GLOB")) {
            doubts.add(token.keyword());
        }
        if (in.at("(") && !token.isIn(EqualMeanings.SYNTAX) && !in.peek(-2).is("INTO")) {
            return function(token, in);
        }
        if (token.is("INTERVAL") && in.peek().kind() == DumpToken.Kind.LITERAL) {
            return interval(in);
        }
        if (dialect == SQLITE && token.is("CURRENT_TIMESTAMP")) {
            return "CAST(" + NOW_IN_UTC + " AS TIMESTAMP(0))";
        }
        if (dialect == SQLITE && token.is("LIKE")) {
            return "ILIKE";
        }
        if (dialect == POSTGRESQL && token.is("ONLY") && in.peek().isName()) {
            return "";
        }
        boolean isName = token.isIn(H2_KEYWORDS) || (dialect != POSTGRESQL && token.is("USER"));
        return isName ? SqlNames.quoted(schema.name(token)) : token.text();
    }

    /** A function of H2 with the same name must not take its place. */
    private void refuseFunctionOfDump(DumpToken name) {
        if (schema.functions.contains(name.text().toUpperCase(Locale.ROOT))) {
            throw new DumpException(name.line(), "it calls the function " + name.text() + " of the dump");
        }
    }

    private boolean isRelation(String name) {
        ObjectName full = new ObjectName(schema.target.defaultSchema(), name);
        return schema.tables.containsKey(full) || schema.views.containsKey(full) || schema.existing.containsKey(full);
    }

    private String interval(TokenCursor in) {
        DumpToken amount = in.next();
        if (in.peek().isIn(DATE_FIELDS)) {
            return "INTERVAL " + ColumnType.toSql(amount.text()) + " "
                    + in.next().keyword();
        }
        String sql = ColumnType.INTERVAL.literal(amount.value(), dialect);
        if (sql == null) {
            throw new DumpException(
                    amount.line(), "the interval " + amount.value().excerpt() + " has no translation");
        }
        return sql;
    }

    private String function(DumpToken token, TokenCursor in) {
        String name = token.text().toUpperCase(Locale.ROOT);
        TokenCursor group = in.group();
        switch (name) {
            case "NEXTVAL" -> {
                List<DumpToken> path = schema.sequencePath(group);
                ObjectName sequence = schema.objectName(path);
                return "NEXT VALUE FOR " + (path.size() == 1 ? new ObjectName(scope, sequence.name()) : sequence).sql();
            }
            case "CAST" -> {
                List<DumpToken> tokens = group.until(Set.of("AS"));
                String operand = all(new TokenCursor(tokens, group.line()));
                group.expect("AS");
                ColumnType type = castType(group, tokens);
                // SQLite truncates, and H2 rounds.
                boolean truncates = dialect == SQLITE && type.equals(ColumnType.BIGINT);
                return "CAST(" + (truncates ? "TRUNC(CAST(" + operand + " AS DECFLOAT))" : operand) + " AS "
                        + type.sql() + ")";
            }
            case "EXTRACT" -> {
                String field = group.name().text().replaceAll("\\W", "");
                String equal = EqualMeanings.field(field.toUpperCase(Locale.ROOT), dialect);
                if (equal == null && !field.equalsIgnoreCase("DOW")) {
                    doubts.add("EXTRACT of " + field);
                }
                // PostgreSQL counts Sunday as 0, and H2 as 1.
                return field.equalsIgnoreCase("DOW")
                        ? "MOD(EXTRACT(ISO_DAY_OF_WEEK " + all(group) + "), 7)"
                        : "EXTRACT(" + (equal == null ? field : equal) + " " + all(group) + ")";
            }
            default -> {
                List<String> arguments = new ArrayList<>();
                if (JOINING_FUNCTIONS.contains(name)) {
                    doubts.checkText(group.rest());
                }
                new TokenCursor(group.until(Set.of("ORDER")), group.line())
                        .items()
                        .forEach(item -> arguments.add(all(item)));
                String order = group.atEnd() ? "" : " " + all(group);
                String known = knownFunction(name, arguments, in);
                // A list of columns follows the name of a common table expression.
                boolean isColumnList = in.at("AS", "(");
                if (known == null && !isColumnList && !EqualMeanings.isFunction(name, arguments, dialect)) {
                    doubts.add("the function " + token.text());
                }
                String written = name.matches("\\w+") ? name : SqlNames.quoted(name);
                if (dialect == POSTGRESQL && name.equals("REGEXP_REPLACE")) {
                    throw new DumpException(token.line(), "regexp_replace has another meaning in Flotilla");
                }
                boolean ignoresNulls = dialect == POSTGRESQL && (name.equals("GREATEST") || name.equals("LEAST"));
                return known != null
                        ? known
                        : written + "(" + String.join(", ", arguments) + order
                                + (ignoresNulls ? ") IGNORE NULLS" : ")");
            }
        }
    }

    /** Returns null for a function that H2 has under the same name, or does not have at all. */
    private String knownFunction(String name, List<String> arguments, TokenCursor after) {
        String first = arguments.isEmpty() ? "" : arguments.get(0);
        return switch (name + "/" + arguments.size()) {
            case "NOW/0",
                    "CURRENT_TIMESTAMP/0",
                    "TRANSACTION_TIMESTAMP/0",
                    "STATEMENT_TIMESTAMP/0",
                    "CLOCK_TIMESTAMP/0" -> "CURRENT_TIMESTAMP";
            case "CURDATE/0" -> "CURRENT_DATE";
            case "GEN_RANDOM_UUID/0", "UUID_GENERATE_V4/0", "UUID/0" -> "RANDOM_UUID()";
            case "TIMEZONE/2" -> {
                if (first.equalsIgnoreCase("'utc'") && arguments.get(1).equals("CURRENT_TIMESTAMP")) {
                    yield UTC_TIMESTAMP;
                }
                doubts.add("the function timezone");
                yield "(" + arguments.get(1) + " AT TIME ZONE " + first.replace("'utc'", "'UTC'") + ")";
            }
            case "JSON_VALID/1" -> "(" + first + " IS NULL OR " + first + " IS JSON)";
            case "IF/3", "IIF/3" ->
                "CASE WHEN " + first + " THEN " + arguments.get(1) + " ELSE " + arguments.get(2) + " END";
            case "MD5/1" -> "LOWER(RAWTOHEX(HASH('MD5', " + first + ")))";
            case "LENGTH/1" -> dialect == MYSQL ? "OCTET_LENGTH(" + first + ")" : null;
            case "LOG/1" -> dialect == MYSQL ? null : "LOG10(" + first + ")";
            case "BTRIM/1" -> "TRIM(" + first + ")";
            case "GENERATE_SERIES/2" -> {
                after.accept("AS");
                String alias = SqlNames.quoted(schema.name(after.name()));
                yield "SYSTEM_RANGE(" + first + ", " + arguments.get(1) + ") " + alias
                        + (after.at("(") ? "" : "(" + alias + ")");
            }
            case "DATETIME/1", "DATE/1" -> {
                boolean now = first.equalsIgnoreCase("'now'");
                String value = now ? NOW_IN_UTC : first;
                if (!now && dialect == SQLITE) {
                    doubts.add("the function " + name.toLowerCase(Locale.ROOT));
                }
                yield "CAST(" + value + " AS " + (name.equals("DATE") ? "DATE" : "TIMESTAMP(0)") + ")";
            }
            case "DATETIME/2" ->
                String.join(",", arguments).equalsIgnoreCase("'now','localtime'") ? "LOCALTIMESTAMP(0)" : null;
            case "UNIXEPOCH/0", "UNIX_TIMESTAMP/0" -> "FLOOR(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP))";
            // CONCAT of MySQL returns NULL if an argument is NULL.
            default ->
                dialect == MYSQL && name.equals("CONCAT") ? "('' || (" + String.join(") || (", arguments) + "))" : null;
        };
    }
}
