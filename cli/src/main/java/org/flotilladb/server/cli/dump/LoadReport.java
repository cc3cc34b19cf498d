package org.flotilladb.server.cli.dump;

import java.io.PrintStream;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.dump.syntax.DumpException;

/**
 * Collects what a load loses, leaves out or changes, and prints it. A <em>loss</em> is a value, a unique rule or a foreign key that the database would
 * not have as the dump has it. The thread that commits rows may also add entries. */
final class LoadReport {
    private static final int MAX_ENTRIES = 10_000;
    private static final int MAX_REASON_CHARS = 140;

    private final EntryList lost = new EntryList("Lost");
    private final EntryList leftOut = new EntryList("Left out");
    private final EntryList changed = new EntryList("Changed");
    private boolean forbidsLosses;

    /** Entries with the same text share a line of the report. */
    private static final class ReportEntry {
        private final long line;
        private long lastLine;
        private long count;

        ReportEntry(long line) {
            this.line = line;
        }

        ReportEntry copy() {
            ReportEntry copy = new ReportEntry(line);
            copy.lastLine = lastLine;
            copy.count = count;
            return copy;
        }
    }

    private static final class EntryList {
        private final String title;
        private final Map<String, ReportEntry> entries = new LinkedHashMap<>();
        private long unlistedCount;

        EntryList(String title) {
            this.title = title;
        }

        synchronized void add(long line, String text) {
            if (entries.size() == MAX_ENTRIES && !entries.containsKey(text)) {
                unlistedCount++;
                return;
            }
            ReportEntry entry = entries.computeIfAbsent(text, key -> new ReportEntry(line));
            entry.count++;
            entry.lastLine = Math.max(entry.lastLine, line);
        }

        void print(PrintStream out) {
            out.println(title + ":");
            printEntries(out);
        }

        void printEntries(PrintStream out) {
            List<Map.Entry<String, ReportEntry>> sorted = new ArrayList<>(entries.entrySet());
            sorted.sort(Comparator.comparingLong(each -> each.getValue().line));
            for (Map.Entry<String, ReportEntry> each : sorted) {
                ReportEntry entry = each.getValue();
                String more = entry.count == 1 ? "" : " (" + entry.count + " times, up to line " + entry.lastLine + ")";
                out.println("  line " + entry.line + ": " + ErrorFormatter.oneLine(each.getKey()) + more);
            }
            if (unlistedCount > 0) {
                out.println("  and " + unlistedCount + " more");
            }
        }
    }

    /** Throws if the load has begun without the user's consent to losses. */
    void lost(long line, String what) {
        if (forbidsLosses) {
            throw new DumpException(line, "the load would lose " + what + "; correct the dump, or add --accept-losses");
        }
        lost.add(line, what);
    }

    void leftOut(long line, String what, boolean isLoss) {
        if (isLoss) {
            lost(line, what);
        } else {
            leftOut(line, what);
        }
    }

    /** Returns a report that begins with the losses so far, and leaves this one as it is. */
    LoadReport withSameLosses() {
        LoadReport copy = new LoadReport();
        lost.entries.forEach((text, entry) -> copy.lost.entries.put(text, entry.copy()));
        copy.lost.unlistedCount = lost.unlistedCount;
        return copy;
    }

    boolean hasLosses() {
        return !lost.entries.isEmpty();
    }

    void printLosses(PrintStream out) {
        lost.printEntries(out);
    }

    void forbidLosses() {
        forbidsLosses = true;
    }

    void leftOut(long line, String what) {
        leftOut.add(line, what);
    }

    void leftOut(long line, String what, SQLException rejection) {
        leftOut(line, what + ": " + reason(rejection));
    }

    void changed(long line, String what) {
        changed.add(line, what);
    }

    /** A syntax error of H2 repeats the whole statement, so the report shows only the place of the error. */
    static String reason(SQLException rejection) {
        String reason = ErrorFormatter.of(rejection);
        int mark = reason.indexOf("[*]");
        if (mark >= 0) {
            String place = reason.substring(mark + "[*]".length())
                    .replace("\"\"", "")
                    .replaceFirst("\"(; expected.*| \\[\\d+])$", "");
            reason = "Flotilla has no such syntax at " + place.substring(0, Math.min(place.length(), 40));
        }
        return reason.length() > MAX_REASON_CHARS ? reason.substring(0, MAX_REASON_CHARS) + "..." : reason;
    }

    void print(String source, List<DumpTable> tables, PrintStream out) {
        long rowCount = tables.stream().mapToLong(table -> table.loadedRowCount).sum();
        out.println("Loaded " + count(rowCount, "row") + " into " + count(tables.size(), "table") + " from " + source
                + (tables.isEmpty() ? "." : ":"));
        int width = String.format(Locale.ROOT, "%,d", rowCount).length();
        for (DumpTable table : tables) {
            out.println(String.format(Locale.ROOT, "  %," + width + "d  %s", table.loadedRowCount, table.name));
        }
        if (hasLosses()) {
            lost.print(out);
        }
        if (!changed.entries.isEmpty()) {
            changed.print(out);
        }
        if (!leftOut.entries.isEmpty()) {
            leftOut.print(out);
        } else if (!hasLosses()) {
            out.println("Nothing was left out.");
        }
    }

    static String count(long count, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
    }
}
