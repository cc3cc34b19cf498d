package org.flotilladb.server.cli.dump;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;

/**
 * Decides which keys ignore case. VARCHAR_IGNORECASE confuses some texts that the source tells apart: SQLite's NOCASE folds only ASCII, and MySQL
 * may keep the Turkish letters i apart. Used by one thread.
 */
final class CaseConflicts {
    /** About 20 MB for all columns of a dump. */
    private static final int MAX_TEXTS = 250_000;

    private static final long HASH_FACTOR = 0x9e3779b97f4a7c15L;

    /** From the hash of a text as H2 folds it to the hash as SQLite folds it. */
    private final Map<Long, Long> hashes = new HashMap<>();

    /** Remembers a value. Returns false if it is certain to have no conflict with the earlier ones of its column. */
    boolean mayConflict(DumpColumn column, String text) {
        long inH2 = (column.line << Integer.SIZE) + column.name.hashCode();
        long inSqlite = 0;
        boolean hasOtherLetter = false;
        for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
            int letter = text.codePointAt(i);
            int upper = Character.toUpperCase(letter);
            int folded = Character.toLowerCase(upper);
            boolean isAscii = letter < 0x80;
            if (!isAscii && folded < 0x80) {
                // The Turkish dotless i equals a letter of ASCII, and texts of ASCII are not remembered.
                return true;
            }
            hasOtherLetter |= !isAscii && (upper != folded || Character.isLowerCase(letter));
            inH2 = inH2 * HASH_FACTOR + folded;
            inSqlite = inSqlite * HASH_FACTOR + (isAscii ? folded : letter);
        }
        if (hasOtherLetter && hashes.size() < MAX_TEXTS) {
            hashes.putIfAbsent(inH2, inSqlite);
        }
        return hasOtherLetter && !Long.valueOf(inSqlite).equals(hashes.get(inH2));
    }

    /** A unique key of MySQL ignores case unless its collation says otherwise. So do the foreign keys that refer to it. */
    private static void resolveMysql(DumpSchema schema) {
        for (DumpTable table : schema.storedTables()) {
            for (DumpColumn column : table.columns.values()) {
                if (table.existsInTarget()
                        || !table.hasUniqueKeyWith(column)
                        || !Objects.requireNonNullElse(column.ignoresCase, table.ignoresCase)
                        || !column.source.name().matches(".*(char|text).*")) {
                    continue;
                }
                if (column.caseConflict == null) {
                    column.ignoreCase(null);
                } else {
                    reportConflict(schema, table, column);
                }
            }
        }
        forEachReference(schema, (column, origin) -> {
            if (origin.type().ignoresCase()) {
                column.ignoreCase(null);
            }
        });
    }

    /** Lists the columns with a conflict. A key would confuse their rows, so its columns become case-sensitive. */
    static void resolve(DumpSchema schema) {
        if (schema.dialect == DumpDialect.MYSQL) {
            resolveMysql(schema);
            return;
        }
        forEachReference(schema, (column, origin) -> {
            if (origin.caseConflict != null) {
                column.respectCase(origin.caseConflict);
            }
        });
        for (DumpTable table : schema.storedTables()) {
            for (DumpColumn column : table.columns.values()) {
                if (column.caseConflict != null) {
                    if (table.hasUniqueKeyWith(column)) {
                        column.respectCase(column.caseConflict);
                    }
                    reportConflict(schema, table, column);
                }
            }
        }
    }

    private static void reportConflict(DumpSchema schema, DumpTable table, DumpColumn column) {
        String what = table.name + "." + column.name
                + (column.type().ignoresCase() ? " ignores case" : " is case-sensitive")
                + " for all letters: VARCHAR_IGNORECASE may confuse " + column.caseConflict + " with another value";
        if (table.hasUniqueKeyWith(column) && schema.dialect == DumpDialect.MYSQL) {
            schema.report.lost(column.line, "a unique key that ignores case, because " + what);
        } else {
            schema.report.changed(column.line, what);
        }
    }

    /** Passes each column of a foreign key, and the column to which it refers. */
    private static void forEachReference(DumpSchema schema, BiConsumer<DumpColumn, DumpColumn> action) {
        for (DumpTable table : schema.storedTables()) {
            for (DumpTable.ForeignKey key : table.foreignKeys) {
                DumpTable parent = schema.tables.get(key.parent());
                if (parent == null) {
                    continue;
                }
                List<String> referenced = key.parentColumns().isEmpty() && parent.primaryKey() != null
                        ? parent.primaryKey().columns()
                        : key.parentColumns();
                for (int i = 0; i < Math.min(referenced.size(), key.columns().size()); i++) {
                    DumpColumn origin = parent.columns.get(referenced.get(i));
                    if (origin != null) {
                        action.accept(table.column(key.columns().get(i), key.line()), origin);
                    }
                }
            }
        }
    }
}
