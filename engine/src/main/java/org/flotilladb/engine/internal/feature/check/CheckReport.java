package org.flotilladb.engine.internal.feature.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import org.flotilladb.engine.Progress;

/**
 * The findings of a database check. It lists the first {@value #MAX_OF_A_KIND} findings for each kind, table and index,
 * at most {@value #MAX_LISTED} in all, and counts the others. Used by one thread.
 */
final class CheckReport {
    static final int MAX_OF_A_KIND = 50;
    static final int MAX_LISTED = 1000;

    private static final HexFormat HEX = HexFormat.of();

    /** The kinds of findings. */
    enum Kind {
        /** A definition that this process cannot load, or a table that had the name of another one. */
        DEFINITION(true),
        /** A row whose bytes cannot be decoded as a row of its table. */
        ROW_UNREADABLE(true),
        /** A row whose number differs from its primary key. */
        ROW_MISPLACED(true),
        /** A row without its entry in an index. */
        ENTRY_MISSING(true),
        /** An index entry without a row. */
        ENTRY_WITHOUT_ROW(true),
        /** Two rows with the same values in a unique index. */
        VALUE_TWICE(true),
        /** A row whose foreign key refers to a missing parent. */
        PARENT_MISSING(true),
        /** A trigger, alias or aggregate whose Java class this process lacks. */
        CLASS_MISSING(false),
        /** A value that its column cannot hold. An UPDATE of the row would round it. */
        VALUE_OF_OTHER_TYPE(false),
        /** An orphaned lock. The next transaction that reads or writes its key removes it. */
        LOCK_LEFT(false),
        /** Orphaned keys: their table or index is not in the catalog. They only use disk space. */
        KEYS_LEFT(false);

        /** Whether the finding is an error; otherwise it is a warning. */
        final boolean damage;

        Kind(boolean damage) {
            this.damage = damage;
        }
    }

    /**
     * One finding.
     *
     * @param table null if there is none, like {@code index} and {@code primaryKey}
     * @param primaryKey as an SQL literal
     * @param key the key in the key space; null if the finding concerns several keys
     */
    record Finding(Kind kind, String table, String index, String primaryKey, byte[] key, String message) {
        String hexKey() {
            return key == null ? null : HEX.formatHex(key);
        }
    }

    private record Group(Kind kind, String table, String index) {
        private static final Comparator<String> NAMES = Comparator.nullsFirst(Comparator.naturalOrder());
        static final Comparator<Group> ORDER = Comparator.comparing(Group::kind)
                .thenComparing(Group::table, NAMES)
                .thenComparing(Group::index, NAMES);
    }

    private final List<Finding> listed = new ArrayList<>();
    private final TreeMap<Group, Long> counts = new TreeMap<>(Group.ORDER);
    private final TreeMap<Group, Long> unlisted = new TreeMap<>(Group.ORDER);
    private long tables;
    private long rows;
    private long entries;

    void table() {
        tables++;
    }

    void row() {
        rows++;
    }

    void entry() {
        entries++;
    }

    void add(Finding finding) {
        Group group = new Group(finding.kind, finding.table, finding.index);
        if (counts.merge(group, 1L, Long::sum) <= MAX_OF_A_KIND && listed.size() < MAX_LISTED) {
            listed.add(finding);
        } else {
            unlisted.merge(group, 1L, Long::sum);
        }
    }

    /** The listed findings, followed by one line for each kind, table and index with unlisted ones. */
    List<Finding> findings() {
        List<Finding> all = new ArrayList<>(listed);
        unlisted.forEach((group, count) -> all.add(new Finding(
                group.kind,
                group.table,
                group.index,
                null,
                null,
                String.format(Locale.ROOT, "... and %,d more", count))));
        return all;
    }

    private long count(boolean damage) {
        return counts.entrySet().stream()
                .filter(each -> each.getKey().kind.damage == damage)
                .mapToLong(java.util.Map.Entry::getValue)
                .sum();
    }

    /** The numbers of rows and index entries checked so far. */
    String progress() {
        return Progress.counted(rows, "row", "rows") + ", " + Progress.counted(entries, "index entry", "index entries");
    }

    /** The result in one sentence. */
    String summary() {
        long errors = count(true);
        long warnings = count(false);
        return Progress.counted(tables, "table", "tables") + ", " + progress() + ": "
                + (errors == 0 ? "no differences" : Progress.counted(errors, "difference", "differences"))
                + (warnings == 0 ? "" : ", " + Progress.counted(warnings, "warning", "warnings"))
                + ".";
    }
}
