package org.flotilladb.driver.csv;

import java.util.List;
import java.util.Map;

/** Checks in the first lines of a file that commas separate the fields and that the header is the first line. */
final class SeparatorCheck {
    private static final int MAX_LINES = 20;
    /** Other separators that spreadsheets use, and the options of CSVREAD for them. */
    private static final Map<Character, String> OTHERS =
            Map.of(';', "'fieldSeparator=;'", '\t', "'fieldSeparator=' || CHAR(9)", '|', "'fieldSeparator=|'");

    private SeparatorCheck() {}

    /** Throws if H2 would read several columns as one. */
    static void check(String text, String name) throws CsvException {
        List<String> lines =
                text.lines().filter(line -> !line.isBlank()).limit(MAX_LINES).toList();
        if (lines.isEmpty() || count(lines.get(0), ',') > 0) {
            return;
        }
        for (char separator : new char[] {';', '\t', '|'}) {
            int inHeader = count(lines.get(0), separator);
            if (inHeader > 0 && isIn(lines.subList(1, lines.size()), separator, inHeader)) {
                throw new CsvException("The fields of " + name + " are not separated by commas: read it with CSVREAD('"
                        + name + "', NULL, " + OTHERS.get(separator) + ").");
            }
        }
        for (char separator : new char[] {',', ';', '\t', '|'}) {
            int inRows = lines.size() < 3 ? 0 : count(lines.get(1), separator);
            if (inRows > 0 && isIn(lines.subList(2, lines.size()), separator, inRows)) {
                throw new CsvException(
                        "The first line of " + name + " has one field, and the next lines have " + (inRows + 1)
                                + ": remove the title above the header"
                                + (separator == ',' ? "." : ", and add the option " + OTHERS.get(separator) + "."));
            }
        }
    }

    /** Whether each line contains the separator this number of times. */
    private static boolean isIn(List<String> lines, char separator, int times) {
        return lines.stream().allMatch(line -> count(line, separator) == times);
    }

    /** Counts a character outside of quotes. */
    private static int count(String line, char separator) {
        boolean quoted = false;
        int count = 0;
        for (int i = 0; i < line.length(); i++) {
            quoted ^= line.charAt(i) == '"';
            count += !quoted && line.charAt(i) == separator ? 1 : 0;
        }
        return count;
    }
}
