package org.flotilladb.server.cli.dump;

import java.util.List;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpReader.DumpStatement;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/**
 * The part of an INSERT, REPLACE or COPY before its rows.
 *
 * @param columnNames empty if the statement names no columns
 */
record InsertTarget(ObjectName name, List<String> columnNames, boolean replaces, boolean ignores) {

    static InsertTarget of(DumpStatement statement, DumpSchema schema) {
        TokenCursor in = statement.cursor();
        boolean replaces = in.next().is("REPLACE") || in.accept("OR", "REPLACE");
        if (in.at("DELAYED") || in.at("LOW_PRIORITY") || in.at("HIGH_PRIORITY")) {
            in.next();
        }
        boolean ignores = in.accept("IGNORE") || in.accept("OR", "IGNORE");
        if (in.accept("OR")) {
            in.next();
        }
        in.accept("INTO");
        ObjectName name = schema.objectName(in.path());
        return new InsertTarget(name, in.at("(") ? schema.names(in.group()) : List.of(), replaces, ignores);
    }

    /** Whether the table belongs to SQLite itself. */
    boolean isInternal(DumpDialect dialect) {
        return dialect == DumpDialect.SQLITE && name.name().regionMatches(true, 0, "sqlite_", 0, "sqlite_".length());
    }

    /** Returns the columns for the values of a row. They belong to the table that stores the row. */
    List<DumpColumn> columns(DumpTable table, int valueCount, long line, DumpDialect dialect) {
        List<String> names = columnNames;
        if (names.isEmpty()) {
            // SQLite has no values for generated columns. PostgreSQL permits fewer values than columns.
            boolean all = valueCount == table.columns.size();
            names = table.columns.values().stream()
                    .filter(column -> all || column.generated == null)
                    .map(column -> column.name)
                    .limit(dialect == DumpDialect.POSTGRESQL || valueCount == 0 ? valueCount : Long.MAX_VALUE)
                    .toList();
        }
        if (names.size() != valueCount) {
            throw new DumpException(
                    line,
                    "the row has " + LoadReport.count(valueCount, "value") + " for "
                            + LoadReport.count(names.size(), "column") + " of " + name + "; correct the row");
        }
        return names.stream().map(column -> table.root().column(column, line)).toList();
    }
}
