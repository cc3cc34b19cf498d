package org.flotilladb.server.cli.transfer.format;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Reports the lines above the header of a table, so that none is skipped silently. Used by one thread at a time. */
final class SkippedLines {
    private final List<String> shown = new ArrayList<>();
    private long count;

    void add(SourceRow row, char separator) {
        String text = Arrays.stream(row.values(), 0, CsvLayout.used(row))
                .map(value -> value == null ? "" : value)
                .collect(Collectors.joining(String.valueOf(separator)));
        boolean statesSeparator = row.line() == 1 && text.matches("(?i)sep=.?");
        if (!text.isEmpty() && !statesSeparator && ++count <= TitleSearch.MAX_TITLE_LINES) {
            shown.add("Line " + row.line() + " is skipped: " + SourceRow.shown(text));
        }
    }

    /** Returns a new list, to which the caller may add. */
    List<String> notes() {
        List<String> notes = new ArrayList<>(shown);
        if (count > shown.size()) {
            notes.add((count - shown.size()) + " more lines are skipped.");
        }
        return notes;
    }
}
