package org.flotilladb.server.cli.dump;

import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.flotilladb.server.cli.dump.DumpSchema.DumpSequence;
import org.flotilladb.server.cli.dump.DumpSchema.DumpView;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpReader.DumpStatement;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/** Reads the statements of a dump that define objects into a {@link DumpSchema}. Used by one thread. */
final class SchemaParser {
    private static final Set<String> OBJECT_KINDS = Set.of(
            "TABLE",
            "INDEX",
            "VIEW",
            "SEQUENCE",
            "SCHEMA",
            "DATABASE",
            "TYPE",
            "DOMAIN",
            "FUNCTION",
            "PROCEDURE",
            "TRIGGER",
            "EVENT",
            "EXTENSION",
            "RULE",
            "POLICY",
            "AGGREGATE",
            "PUBLICATION",
            "SUBSCRIPTION",
            "VIRTUAL",
            "FOREIGN",
            "ROLE",
            "USER",
            "OPERATOR",
            "CAST",
            "STATISTICS",
            "COLLATION",
            "SERVER",
            "TEXT",
            "PACKAGE");
    private static final Set<String> AFTER_NAME = Set.of("(", "BEFORE", "AFTER", "INSTEAD", "ON", "AS", "WITH");
    private static final Set<String> DATA_STATEMENTS =
            Set.of("SELECT", "WITH", "VALUES", "INSERT", "UPDATE", "DELETE", "TRUNCATE");

    private final DumpSchema schema;
    private final TableParser tables;
    private final LoadReport report;

    SchemaParser(DumpSchema schema) {
        this.schema = schema;
        tables = new TableParser(schema);
        report = schema.report;
    }

    /** Whether a statement without rows reads or changes data. The second reading runs it. */
    static boolean usesData(DumpStatement statement) {
        TokenCursor in = statement.cursor();
        if (in.accept("SELECT")) {
            return !in.at("pg_catalog", ".") && !in.at("setval") && !in.at("set_config");
        }
        if (in.accept("DELETE", "FROM") && in.peek().text().startsWith("sqlite_")) {
            return false;
        }
        return statement.tokens().get(0).isIn(DATA_STATEMENTS);
    }

    void read(DumpStatement statement) {
        TokenCursor in = statement.cursor();
        long line = statement.line();
        switch (in.next().keyword()) {
            case "CREATE" -> create(in, statement);
            case "ALTER" -> alter(in, statement);
            case "DROP" -> drop(in);
            case "COMMENT" -> comment(in, line);
            case "SELECT" -> call(in, line);
            case "DO" ->
                report.leftOut(
                        line, "what this statement does: " + in.excerpt(), schema.dialect == DumpDialect.POSTGRESQL);
            case "GRANT", "REVOKE" -> report.leftOut(line, "GRANT and REVOKE");
            case "CALL" -> report.lost(line, "what this statement does: " + in.excerpt());
            case "SECURITY", "CHANGE", "STOP" -> report.leftOut(line, in.excerpt());
            // The first one empties a table of SQLite itself. A view needs no refresh.
            case "DELETE", "REFRESH" -> {}
            default ->
                throw new DumpException(
                        line,
                        "\"" + in.excerpt() + "\" cannot be translated; check --dialect, or remove the statement");
        }
    }

    private void create(TokenCursor in, DumpStatement statement) {
        long line = statement.line();
        while (!in.atEnd() && !in.peek().isIn(OBJECT_KINDS)) {
            in.skip();
        }
        DumpToken modifier = in.peek(-1);
        List<DumpToken> definition = in.rest();
        switch (in.next().keyword()) {
            case "TABLE" -> tables.create(in, statement.number());
            case "INDEX" -> {
                if (modifier.is("FULLTEXT") || modifier.is("SPATIAL")) {
                    report.leftOut(line, in.excerpt());
                } else {
                    tables.createIndex(in, modifier.is("UNIQUE"));
                }
            }
            case "VIEW" -> view(in, modifier.is("MATERIALIZED"), line);
            case "SEQUENCE" -> {
                in.accept("IF", "NOT", "EXISTS");
                DumpSequence sequence = new DumpSequence(line);
                schema.sequences.put(schema.objectName(in.path()), sequence);
                tables.sequenceOptions(sequence, in);
            }
            case "SCHEMA", "DATABASE" -> {
                in.accept("IF", "NOT", "EXISTS");
                if (schema.dialect == DumpDialect.POSTGRESQL
                        && definition.get(0).is("SCHEMA")) {
                    schema.schemaLines.put(schema.schema(schema.spelling(in.name())), line);
                }
            }
            case "DOMAIN" -> {
                List<DumpToken> path = in.path();
                in.accept("AS");
                schema.types.defineDomain(path, in);
            }
            case "TYPE" -> type(in, line);
            case "COLLATION" -> {
                in.accept("IF", "NOT", "EXISTS");
                String name = in.path().getLast().text();
                if (in.at("(") && in.group().items().stream().anyMatch(SchemaParser::isNondeterministic)) {
                    schema.looseCollations.add(name.toLowerCase(Locale.ROOT));
                }
                report.leftOut(line, "the collation " + name);
            }
            case "FUNCTION", "PROCEDURE", "TRIGGER", "EVENT", "AGGREGATE", "RULE", "POLICY", "EXTENSION" -> {
                in.accept("IF", "NOT", "EXISTS");
                String kind = definition.get(0).text().toLowerCase(Locale.ROOT);
                List<DumpToken> name = in.until(AFTER_NAME);
                if (!name.isEmpty() && (kind.equals("function") || kind.equals("aggregate"))) {
                    schema.functions.add(name.get(name.size() - 1).text().toUpperCase(Locale.ROOT));
                }
                report.leftOut(line, "the " + kind + " " + DumpToken.excerpt(name));
            }
            // The options of these statements may contain passwords.
            case "ROLE", "USER", "SUBSCRIPTION", "SERVER" ->
                report.leftOut(line, "users, roles and remote connections");
            default -> report.leftOut(line, in.excerpt());
        }
    }

    private static boolean isNondeterministic(TokenCursor option) {
        return option.accept("DETERMINISTIC", "=") && option.peek().text().matches("(?i)false|off|0");
    }

    private void type(TokenCursor in, long line) {
        List<DumpToken> path = in.path();
        if (in.accept("AS", "ENUM")) {
            schema.types.defineEnum(
                    path,
                    in.group().items().stream().map(item -> item.next().text()).toList());
        } else {
            report.leftOut(line, "the type " + path.get(path.size() - 1).text());
        }
    }

    private void view(TokenCursor in, boolean materialized, long line) {
        in.accept("IF", "NOT", "EXISTS");
        ObjectName name = schema.objectName(in.path());
        List<String> columns = in.at("(") ? schema.names(in.group()) : List.of();
        in.skipPast("AS");
        List<DumpToken> query = in.rest();
        int size = query.size();
        if (size > 4 && (query.get(size - 1).is("DATA") || query.get(size - 1).is("OPTION"))) {
            for (int at = size - 4; at < size - 1; at++) {
                query = in.rest().get(at).is("WITH") ? in.rest().subList(0, at) : query;
            }
        }
        if (query.size() < size && in.rest().get(size - 1).is("OPTION")) {
            report.leftOut(line, "the CHECK OPTION of the view " + name);
        }
        if (materialized) {
            report.changed(line, "the materialized view " + name + " is translated as a plain view");
        }
        schema.views.put(name, new DumpView(name, columns, query, schema.currentSchema(), line));
    }

    private void alter(TokenCursor in, DumpStatement statement) {
        long line = statement.line();
        if (statement.cursor().skipPast("OWNER", "TO")) {
            report.leftOut(line, "the owners of objects");
        } else if (in.accept("TABLE")) {
            tables.alter(in);
        } else if (in.at("ROLE") || in.at("USER")) {
            report.leftOut(line, "users, roles and remote connections");
        } else if (in.at("SEQUENCE")
                && in.peek(1).isName()
                && statement.cursor().skipPast("RESTART")) {
            in.next();
            DumpSequence sequence = sequence(schema.objectName(in.path()), line);
            in.skipPast("RESTART");
            in.accept("WITH");
            position(sequence, new BigInteger(in.signedNumber()));
        } else if (!statement.cursor().skipPast("OWNED", "BY")
                && !statement.cursor().skipPast("ATTACH", "PARTITION")) {
            report.leftOut(line, in.excerpt());
        }
    }

    /** Other objects disappear with their tables, or the loader does not create them. */
    private void drop(TokenCursor in) {
        in.accept("MATERIALIZED");
        String kind = in.next().keyword();
        if (!Set.of("TABLE", "VIEW", "SEQUENCE").contains(kind)) {
            return;
        }
        in.accept("IF", "EXISTS");
        for (TokenCursor item : in.items()) {
            long line = item.line();
            List<DumpToken> path = item.path();
            ObjectName name = schema.objectName(path);
            if (kind.equals("TABLE")) {
                DumpTable table = schema.tables.remove(name);
                String spelling = schema.spelling(path.get(path.size() - 1));
                if (table != null
                        && !table.existsInTarget()
                        && schema.dialect != DumpDialect.SQLITE
                        && !table.spelling.equals(spelling)) {
                    throw DumpSchema.caseConflict(line, spelling);
                }
            } else if (kind.equals("VIEW")) {
                schema.views.remove(name);
            } else {
                schema.sequences.remove(name);
            }
            if (kind.equals(schema.existing.get(name))) {
                schema.dropLines.putIfAbsent(name, line);
            }
        }
    }

    private void comment(TokenCursor in, long line) {
        boolean ofColumn = in.accept("ON", "COLUMN");
        if (ofColumn || in.accept("ON", "TABLE")) {
            List<DumpToken> path = in.path();
            int last = path.size() - 1;
            DumpTable table = schema.tables.get(schema.objectName(ofColumn && last > 0 ? path.subList(0, last) : path));
            if (table != null
                    && !table.existsInTarget()
                    && in.accept("IS")
                    && in.peek().isString()) {
                if (ofColumn) {
                    table.column(schema.name(path.get(last)), line).comment =
                            in.next().text();
                } else {
                    table.comment = in.next().text();
                }
                return;
            }
        }
        report.leftOut(line, "comments on objects other than tables and their columns");
    }

    private void call(TokenCursor in, long line) {
        in.accept("pg_catalog", ".");
        if (in.accept("setval")) {
            List<TokenCursor> arguments = in.group().items();
            boolean constant = arguments.size() >= 2
                    && !arguments.get(0).peek(1).is("(")
                    && !arguments.get(1).peek().isName()
                    && !arguments.get(1).at("(");
            if (!constant) {
                report.leftOut(line, in.excerpt());
                return;
            }
            DumpSequence sequence = sequence(schema.objectName(schema.sequencePath(arguments.get(0))), line);
            BigInteger value = new BigInteger(arguments.get(1).signedNumber());
            boolean used =
                    arguments.size() == 2 || !arguments.get(2).peek().text().matches("(?i)false|f|0");
            position(sequence, used ? value.add(sequence.increment) : value);
        } else if (in.peek().text().matches("lo_\\w+|lowrite")) {
            report.lost(line, "large objects; their columns keep the numbers of the objects");
        } else if (!in.at("set_config") && !in.peek().text().matches("pg_restore_\\w+_stats")) {
            report.leftOut(line, in.excerpt());
        }
    }

    private DumpSequence sequence(ObjectName name, long line) {
        return schema.sequences.computeIfAbsent(name, key -> {
            DumpSequence sequence = new DumpSequence(line);
            // PostgreSQL names the sequence of a serial or identity column after the table and the column.
            for (DumpTable table : schema.tables.values()) {
                for (DumpColumn column : table.columns.values()) {
                    if (column.identity != null
                            && table.name.schema().equals(name.schema())
                            && name.name().equalsIgnoreCase(table.name.name() + "_" + column.name + "_seq")) {
                        sequence.column = column;
                    }
                }
            }
            if ("SEQUENCE".equals(schema.existing.get(name))) {
                String sql = "SELECT INCREMENT FROM INFORMATION_SCHEMA.SEQUENCES"
                        + " WHERE SEQUENCE_SCHEMA = ? AND SEQUENCE_NAME = ?";
                schema.target
                        .query(sql, line, name.schema(), name.name())
                        .forEach(row -> sequence.increment = new BigInteger(row[0]));
            }
            return sequence;
        });
    }

    private static void position(DumpSequence sequence, BigInteger nextValue) {
        sequence.nextValue = nextValue;
        if (sequence.column != null) {
            sequence.column.nextValue = nextValue;
        }
    }
}
