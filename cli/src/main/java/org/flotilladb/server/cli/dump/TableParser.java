package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.dump.syntax.DumpDialect.MYSQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.POSTGRESQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.SQLITE;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.DumpSchema.DumpSequence;
import org.flotilladb.server.cli.dump.DumpTable.ForeignKey;
import org.flotilladb.server.cli.dump.DumpTable.KeyItem;
import org.flotilladb.server.cli.dump.DumpTable.KeyKind;
import org.flotilladb.server.cli.dump.DumpTable.TableCheck;
import org.flotilladb.server.cli.dump.DumpTable.TableKey;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/** Reads CREATE TABLE, ALTER TABLE and CREATE INDEX into a {@link DumpSchema}. Used by one thread. */
final class TableParser {
    private static final Set<String> CONSTRAINTS = Set.of("CONSTRAINT", "PRIMARY", "UNIQUE", "FOREIGN", "CHECK");
    private static final Set<String> MYSQL_KEYS = Set.of("KEY", "INDEX", "FULLTEXT", "SPATIAL");
    private static final Set<String> AFTER_DEFAULT = Set.of(
            "NOT",
            "NULL",
            "PRIMARY",
            "UNIQUE",
            "CHECK",
            "REFERENCES",
            "CONSTRAINT",
            "COLLATE",
            "GENERATED",
            "COMMENT",
            "ON",
            "AUTO_INCREMENT",
            "INVISIBLE",
            "DEFAULT");
    /** Actions of ALTER TABLE that concern only the storage or the replication of the source database. */
    private static final Set<String> STORAGE_ACTIONS = Set.of("CLUSTER", "REPLICA", "ENGINE", "ALGORITHM", "LOCK");

    private final DumpSchema schema;
    private final LoadReport report;
    private final CaseConflicts caseConflicts = new CaseConflicts();

    TableParser(DumpSchema schema) {
        this.schema = schema;
        report = schema.report;
    }

    /** Reads the statement from after the word TABLE. */
    void create(TokenCursor in, long statementNumber) {
        long line = in.line();
        boolean optional = in.accept("IF", "NOT", "EXISTS");
        List<DumpToken> path = in.path();
        ObjectName name = schema.objectName(path);
        String spelling = schema.spelling(path.get(path.size() - 1));
        if (schema.dialect == SQLITE && spelling.startsWith("sqlite_")) {
            return;
        }
        DumpTable earlier = schema.findTable(name, line);
        if (earlier != null) {
            if (optional
                    && (earlier.existsInTarget() || schema.dialect == SQLITE || spelling.equals(earlier.spelling))) {
                return;
            }
            throw earlier.existsInTarget()
                    ? new DumpException(
                            line, "the table " + name + " already exists; drop it, or load into an empty database")
                    : DumpSchema.caseConflict(line, spelling);
        }
        DumpTable table = new DumpTable(name, line, statementNumber);
        table.timeZone = schema.timeZone;
        table.spelling = spelling;
        if (in.accept("PARTITION", "OF")) {
            DumpTable parent = schema.table(schema.objectName(in.path()), line);
            table.columns.putAll(parent.columns);
            attach(table, parent, line);
        } else {
            List<TokenCursor> elements = in.group().items();
            TokenCursor options = new TokenCursor(in.rest(), line);
            if (in.accept("INHERITS")) {
                inherit(table, in.group());
            }
            elements.forEach(element -> element(table, element, false));
            if (schema.dialect == SQLITE && !in.skipPast("WITHOUT", "ROWID")) {
                markRowId(table);
            }
            tableOptions(table, options);
        }
        schema.tables.put(name, table);
    }

    private void attach(DumpTable partition, DumpTable parent, long line) {
        partition.partitionOf = parent;
        report.changed(line, "the rows of the partition " + partition.name + " are in the table " + parent.root().name);
    }

    private void inherit(DumpTable table, TokenCursor parents) {
        for (TokenCursor item : parents.items()) {
            DumpTable parent = schema.table(schema.objectName(item.path()), table.line);
            for (DumpColumn inherited : parent.columns.values()) {
                DumpColumn column = new DumpColumn(inherited.name, inherited.line, inherited.source, schema.dialect);
                column.notNull = inherited.notNull;
                column.defaultValue = inherited.defaultValue;
                column.generated = inherited.generated;
                table.columns.putIfAbsent(column.name, column);
            }
            table.checks.addAll(parent.checks);
            report.leftOut(
                    table.line, "inheritance: queries of " + parent.name + " do not return the rows of " + table.name);
        }
    }

    /** SQLite numbers the rows by a primary key of exactly the type INTEGER. */
    private static void markRowId(DumpTable table) {
        TableKey key = table.primaryKey();
        if (key != null && key.columns().size() == 1) {
            DumpColumn column = table.column(key.columns().get(0), key.line());
            column.identity = column.source.name().equals("integer") ? "BY DEFAULT" : null;
        }
    }

    private void tableOptions(DumpTable table, TokenCursor in) {
        while (!in.atEnd()) {
            long line = in.line();
            if (in.accept("AUTO_INCREMENT")) {
                in.accept("=");
                BigInteger next = new BigInteger(in.signedNumber());
                table.columns.values().forEach(column -> column.nextValue = next);
            } else if (in.accept("COMMENT")) {
                in.accept("=");
                table.comment = in.next().text();
            } else if (in.accept("COLLATE")) {
                in.accept("=");
                table.ignoresCase = collation(null, in);
            } else if (in.accept("PARTITION", "BY") && schema.dialect == MYSQL) {
                report.leftOut(line, "the partitioning of " + table.name);
                return;
            } else if (in.accept("WITH", "SYSTEM", "VERSIONING")) {
                report.leftOut(line, "the system versioning of " + table.name);
            } else if (in.at("AS") || in.at("SELECT")) {
                throw in.unexpected("the end of CREATE TABLE");
            } else {
                in.skip();
            }
        }
    }

    private void element(DumpTable table, TokenCursor in, boolean replaces) {
        boolean isConstraint = in.peek().isIn(CONSTRAINTS)
                || (schema.dialect == MYSQL && (in.peek().isIn(MYSQL_KEYS) || in.at("PERIOD", "FOR")))
                || (schema.dialect == POSTGRESQL
                        && (in.at("EXCLUDE", "USING") || in.at("EXCLUDE", "(") || in.at("NOT", "NULL")));
        if (isConstraint) {
            do {
                constraint(table, in);
                // SQLite needs no comma between constraints.
                while (!in.atEnd() && !in.peek().isIn(CONSTRAINTS)) {
                    option(table, in);
                }
            } while (!in.atEnd());
            return;
        }
        if (in.at("LIKE") || table.existsInTarget()) {
            throw unsupported(in);
        }
        long line = in.line();
        DumpToken nameToken = in.name();
        if (in.rest().stream().anyMatch(token -> token.is("ZEROFILL"))) {
            report.leftOut(line, "ZEROFILL: Flotilla shows numbers without leading zeros");
        }
        DumpColumn column = new DumpColumn(schema.name(nameToken), line, schema.types.read(in), schema.dialect);
        DumpColumn earlier = table.columns.put(column.name, column);
        if (earlier != null) {
            // An inherited column has the line of its parent.
            if (!replaces && earlier.line >= table.line) {
                throw DumpSchema.caseConflict(line, nameToken.text());
            }
            column.continueFrom(earlier);
            column.nextValue = earlier.nextValue;
        }
        if (schema.dialect != SQLITE && column.source.name().matches("(small|big)?serial[248]?")) {
            column.identity = "BY DEFAULT";
        }
        columnOptions(table, column, new TokenCursor(column.source.constraints(), line), true);
        columnOptions(table, column, in, false);
    }

    private void columnOptions(DumpTable table, DumpColumn column, TokenCursor in, boolean ofDomain) {
        List<String> own = List.of(column.name);
        String ownSql = SqlNames.quoted(column.name);
        while (!in.atEnd()) {
            long line = in.line();
            String name = in.accept("CONSTRAINT") ? schema.name(in.name()) : null;
            if (in.accept("NOT", "NULL")) {
                column.notNull = true;
            } else if (in.accept("DEFAULT")) {
                column.defaultValue = in.until(AFTER_DEFAULT);
            } else if (in.accept("ON", "UPDATE")) {
                column.onUpdate = in.until(AFTER_DEFAULT);
            } else if (in.accept("PRIMARY", "KEY")) {
                table.keys.add(
                        new TableKey(KeyKind.PRIMARY, name, own, List.of(new KeyItem(List.of(), ownSql)), true, line));
            } else if (in.accept("UNIQUE")) {
                boolean distinct = !in.accept("NULLS", "NOT", "DISTINCT");
                table.keys.add(new TableKey(
                        KeyKind.UNIQUE, name, own, List.of(new KeyItem(List.of(), ownSql)), distinct, line));
            } else if (in.accept("CHECK")) {
                table.checks.add(new TableCheck(name, in.group().rest(), ofDomain ? column.name : null, line));
            } else if (in.at("REFERENCES")) {
                references(table, name, own, in);
            } else if (in.accept("AUTO_INCREMENT")) {
                column.identity = "BY DEFAULT";
            } else if (in.at("GENERATED") || in.at("AS")) {
                generated(table, column, in);
            } else if (schema.dialect == MYSQL && in.accept("BINARY")) {
                column.ignoresCase = false;
            } else if (in.accept("COMMENT")) {
                column.comment = in.next().text();
            } else if (in.accept("COLLATE")) {
                column.ignoresCase = collation(column, in);
            } else {
                option(table, in);
            }
        }
    }

    /** Skips an option, and lists it if it changes what statements do. */
    private void option(DumpTable table, TokenCursor in) {
        long line = in.line();
        if (in.accept("ON", "CONFLICT")) {
            report.leftOut(line, "ON CONFLICT " + in.next().keyword() + " of a constraint of " + table.name);
        } else if (in.accept("DEFERRABLE")) {
            report.leftOut(line, "DEFERRABLE: Flotilla checks a constraint with each statement");
        } else if (in.accept("INVISIBLE")) {
            report.leftOut(line, "INVISIBLE in the table " + table.name);
        } else if (!in.accept("NOT", "DEFERRABLE")) {
            in.skip();
        }
    }

    /** Returns whether it is one of MySQL that ignores case. */
    private boolean collation(DumpColumn column, TokenCursor in) {
        long line = in.line();
        List<DumpToken> path = in.path();
        String name = path.get(path.size() - 1).text();
        if (column != null && name.equalsIgnoreCase("NOCASE")) {
            column.ignoreCase(caseConflicts);
        } else if (!name.matches("(?i).*_bin|binary|C|POSIX|default")) {
            report.leftOut(
                    line,
                    "the collation " + name + ": accents matter when strings are compared, and so does case"
                            + (schema.dialect == MYSQL ? " outside of unique keys" : ""));
            if (column != null && schema.looseCollations.contains(name.toLowerCase(Locale.ROOT))) {
                column.looseCollation = name;
            }
        }
        return name.toLowerCase(Locale.ROOT).endsWith("_ci");
    }

    private void generated(DumpTable table, DumpColumn column, TokenCursor in) {
        String when = in.accept("GENERATED", "BY", "DEFAULT") ? "BY DEFAULT" : "ALWAYS";
        in.accept("GENERATED", "ALWAYS");
        in.expect("AS");
        if (in.at("(")) {
            column.generated = in.group().rest();
        } else if (in.accept("IDENTITY")) {
            column.identity = when;
            DumpSequence sequence = new DumpSequence(in.line());
            sequence.column = column;
            ObjectName name = sequenceOptions(sequence, in.at("(") ? in.group() : new TokenCursor(List.of(), 0));
            column.identityOptions = sequence.options;
            if (name != null) {
                schema.sequences.put(name, sequence);
            }
        } else {
            report.leftOut(in.line(), "the generation of " + table.name + "." + column.name);
        }
    }

    /** Reads options of a sequence or an identity. Returns the option SEQUENCE NAME, or null. */
    ObjectName sequenceOptions(DumpSequence sequence, TokenCursor in) {
        Map<String, String> options = new LinkedHashMap<>();
        ObjectName name = null;
        while (!in.atEnd()) {
            if (in.accept("SEQUENCE", "NAME")) {
                name = schema.objectName(in.path());
            } else if (in.accept("START", "WITH") || in.accept("START")) {
                options.put("START WITH", in.signedNumber());
            } else if (in.accept("INCREMENT", "BY") || in.accept("INCREMENT")) {
                sequence.increment = new BigInteger(in.signedNumber());
                options.put("INCREMENT BY", sequence.increment.toString());
            } else if (in.at("MINVALUE") || in.at("MAXVALUE")) {
                options.put(in.next().keyword(), in.signedNumber());
            } else if (in.accept("CYCLE")) {
                options.put("CYCLE", "");
            } else {
                // CACHE is left to Flotilla. PostgreSQL's default of 1 would cost a commit for each value.
                in.accept("NO");
                in.skip();
            }
        }
        boolean isBigint =
                sequence.column == null || sequence.column.source.name().equals("bigint");
        if (isBigint && sequence.increment.signum() < 0) {
            // With the whole negative range, H2 computes an invalid cache size and then rejects RESTART.
            options.putIfAbsent("MINVALUE", String.valueOf(-Long.MAX_VALUE));
        }
        StringBuilder sql = new StringBuilder();
        options.forEach(
                (option, value) -> sql.append(' ').append(option).append(' ').append(value));
        sequence.options = sql.toString();
        return name;
    }

    private void constraint(DumpTable table, TokenCursor in) {
        long line = in.line();
        String name = in.accept("CONSTRAINT") && !in.peek().isIn(CONSTRAINTS) ? schema.name(in.name()) : null;
        if (in.accept("CHECK")) {
            List<DumpToken> condition = in.group().rest();
            if (in.accept("NOT", "ENFORCED")) {
                report.leftOut(line, "a check of " + table.name + " that is NOT ENFORCED");
            } else {
                table.checks.add(new TableCheck(name, condition, null, line));
            }
        } else if (in.accept("FOREIGN", "KEY")) {
            if (!in.at("(")) {
                in.next();
            }
            references(table, name, schema.names(in.group()), in);
        } else if (in.accept("NOT", "NULL")) {
            table.column(schema.name(in.name()), line).notNull = true;
        } else if (in.at("PRIMARY") || in.at("UNIQUE") || in.at("KEY") || in.at("INDEX")) {
            KeyKind kind = in.at("PRIMARY") ? KeyKind.PRIMARY : in.at("UNIQUE") ? KeyKind.UNIQUE : KeyKind.INDEX;
            in.next();
            if (in.at("KEY") || in.at("INDEX")) {
                in.next();
            }
            boolean distinct = !in.accept("NULLS", "NOT", "DISTINCT");
            String keyName = in.at("(") || in.at("USING") ? name : schema.name(in.name());
            key(table, kind, keyName, distinct, in);
        } else if (!in.atEnd()) {
            report.leftOut(line, DumpToken.excerpt(in.rest()) + " of the table " + table.name, in.at("EXCLUDE"));
            in.until(Set.of());
        }
    }

    private void references(DumpTable table, String name, List<String> columns, TokenCursor in) {
        long line = in.line();
        in.expect("REFERENCES");
        ObjectName parent = schema.objectName(in.path());
        List<String> parentColumns = in.at("(") ? schema.names(in.group()) : List.of();
        StringBuilder actions = new StringBuilder();
        while (in.at("ON", "DELETE") || in.at("ON", "UPDATE") || in.at("MATCH")) {
            if (in.accept("MATCH")) {
                if (in.next().is("FULL") && columns.size() > 1) {
                    report.lost(line, "MATCH FULL of a foreign key of " + table.name);
                }
                continue;
            }
            int words = in.peek(2).is("SET") || in.peek(2).is("NO") ? 4 : 3;
            for (int i = 0; i < words; i++) {
                actions.append(' ').append(in.next().keyword());
            }
            if (in.at("(")) {
                report.lost(line, "a foreign key of " + table.name + " whose action sets only some columns");
                return;
            }
        }
        table.foreignKeys.add(new ForeignKey(name, columns, parent, parentColumns, actions.toString(), line));
    }

    /** Reads the statement from after the word INDEX. */
    void createIndex(TokenCursor in, boolean unique) {
        long line = in.line();
        in.accept("CONCURRENTLY");
        in.accept("IF", "NOT", "EXISTS");
        String name = in.at("ON") ? null : schema.objectName(in.path()).name();
        in.skipPast("ON");
        in.accept("ONLY");
        DumpTable table = schema.findTable(schema.objectName(in.path()), line);
        if (table == null) {
            report.leftOut(line, in.excerpt());
        } else {
            key(table, unique ? KeyKind.UNIQUE_INDEX : KeyKind.INDEX, name, true, in);
        }
    }

    private void key(DumpTable table, KeyKind kind, String name, boolean nullsDistinct, TokenCursor in) {
        long line = in.line();
        String what = (kind == KeyKind.INDEX ? "the index " : "the unique index ") + (name == null ? "" : name + " ")
                + "of " + table.name;
        String method = in.accept("USING") ? in.next().text() : "btree";
        String obstacle = method.matches("(?i)btree|hash") ? null : "Flotilla has no method " + method;
        List<String> columns = new ArrayList<>();
        List<KeyItem> ordered = new ArrayList<>();
        for (TokenCursor item : in.group().items()) {
            DumpToken first = item.peek();
            boolean prefix =
                    schema.dialect == MYSQL && first.isName() && item.peek(1).is("(");
            if (prefix && kind != KeyKind.INDEX) {
                report.lost(line, "the prefix in " + what + ": Flotilla compares whole values");
            }
            List<DumpToken> whole = item.rest();
            item.skip();
            if (!(first.isName() || first.isString())
                    || !(prefix || item.atEnd() || item.peek().isName())) {
                TokenCursor expression = new TokenCursor(whole, line);
                List<DumpToken> value =
                        expression.until(Set.of("ASC", "DESC", "NULLS", "TEXT_PATTERN_OPS", "VARCHAR_PATTERN_OPS"));
                ordered.add(new KeyItem(value, expression.skipPast("DESC") ? " DESC" : ""));
                continue;
            }
            String column = table.column(schema.name(first), line).name;
            columns.add(column);
            ordered.add(new KeyItem(
                    List.of(), SqlNames.quoted(column) + direction(item, kind, table.columns.get(column), what)));
        }
        TokenCursor rest = new TokenCursor(in.rest(), line);
        boolean distinct = nullsDistinct && !rest.skipPast("NULLS", "NOT", "DISTINCT");
        TokenCursor where = new TokenCursor(in.rest(), line);
        List<DumpToken> condition = where.skipPast("WHERE") ? where.rest() : List.of();
        boolean isPlain = condition.isEmpty() && columns.size() == ordered.size();
        if (obstacle != null) {
            report.leftOut(line, what + ": " + obstacle, kind != KeyKind.INDEX);
        } else {
            table.keys.add(new TableKey(
                    isPlain || kind == KeyKind.INDEX ? kind : KeyKind.UNIQUE_INDEX,
                    name,
                    isPlain ? columns : List.of(),
                    ordered,
                    condition,
                    distinct,
                    line));
        }
    }

    private String direction(TokenCursor in, KeyKind kind, DumpColumn column, String what) {
        StringBuilder sql = new StringBuilder();
        while (!in.atEnd()) {
            if (in.accept("DESC")) {
                sql.append(" DESC");
            } else if (in.accept("NULLS")) {
                sql.append(" NULLS ").append(in.next().keyword());
            } else if (in.accept("COLLATE")) {
                String name = in.path().getLast().text();
                boolean isKept =
                        name.equalsIgnoreCase("NOCASE") && column.type().ignoresCase();
                if (kind != KeyKind.INDEX
                        && !isKept
                        && schema.looseCollations.contains(name.toLowerCase(Locale.ROOT))) {
                    report.lost(in.line(), "COLLATE " + name + " in " + what);
                }
            } else {
                in.skip();
            }
        }
        return sql.toString();
    }

    /** Reads the statement from after the word TABLE. */
    void alter(TokenCursor in) {
        in.accept("IF", "EXISTS");
        in.accept("ONLY");
        ObjectName name = schema.objectName(in.path());
        for (TokenCursor action : in.items()) {
            long line = action.line();
            boolean drops =
                    action.at("DROP") || (action.at("ALTER") && action.peek(3).is("DROP"));
            if (action.peek().isIn(STORAGE_ACTIONS)
                    || ((action.at("ENABLE") || action.at("DISABLE"))
                            && !action.peek(1).is("ROW"))
                    // pg_dump --clean removes the constraints of a table before it drops the table.
                    || (drops && !schema.tables.containsKey(name) && !action.at("DROP", "COLUMN"))) {
                continue;
            }
            DumpTable table = schema.findTable(name, line);
            if (table == null || !alter(table, action)) {
                report.leftOut(line, "ALTER TABLE " + name + " " + action.excerpt());
            }
        }
    }

    /** Returns false for an action that is left out. */
    private boolean alter(DumpTable table, TokenCursor in) {
        long line = in.line();
        if (in.at("ADD") || in.at("MODIFY")) {
            boolean replaces = in.next().is("MODIFY");
            in.accept("COLUMN");
            element(table, in, replaces);
        } else if (in.accept("ALTER")) {
            in.accept("COLUMN");
            return alterColumn(table, table.column(schema.name(in.name()), line), in);
        } else if (in.accept("ATTACH", "PARTITION")) {
            DumpTable partition = schema.findTable(schema.objectName(in.path()), line);
            if (partition == null
                    || partition.rowCount > 0
                    || partition.existsInTarget()
                    || table.root().equals(partition)) {
                return false;
            }
            attach(partition, table, line);
        } else if (in.at("AUTO_INCREMENT") || in.at("COMMENT")) {
            tableOptions(table, in);
        } else if (in.at("DROP") || in.at("RENAME") || in.at("CHANGE")) {
            throw unsupported(in);
        } else {
            return false;
        }
        return true;
    }

    private boolean alterColumn(DumpTable table, DumpColumn column, TokenCursor in) {
        if (in.at("SET", "STATISTICS") || in.at("SET", "STORAGE") || in.at("SET", "COMPRESSION")) {
            return true;
        }
        if (table.existsInTarget()) {
            return false;
        }
        if (in.accept("SET", "DEFAULT")) {
            // A partition may share the columns of its parent.
            column.defaultValue = table.partitionOf == null ? in.rest() : column.defaultValue;
        } else if (in.accept("SET", "NOT", "NULL")) {
            column.notNull |= table.partitionOf == null;
        } else if (in.accept("ADD")) {
            generated(table, column, in);
        } else if (in.at("TYPE") || in.at("SET", "DATA") || in.at("DROP")) {
            throw unsupported(in);
        } else {
            return false;
        }
        return true;
    }

    private static DumpException unsupported(TokenCursor in) {
        return new DumpException(
                in.line(),
                "\"" + in.excerpt()
                        + "\" cannot be translated; run the script in its own database and dump the result");
    }
}
