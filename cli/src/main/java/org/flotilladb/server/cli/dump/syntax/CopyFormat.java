package org.flotilladb.server.cli.dump.syntax;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The options of COPY.
 *
 * @param nullText ASCII
 * @param quote -1 in the format text, like {@code escape}
 */
record CopyFormat(int delimiter, String nullText, int quote, int escape, boolean hasHeader) {
    private static final Set<String> FLAGS = Set.of("CSV", "HEADER", "FREEZE");
    private static final Set<String> WITH_VALUE = Set.of("FORMAT", "DELIMITER", "NULL", "QUOTE", "ESCAPE");
    private static final Set<String> OFF = Set.of("FALSE", "OFF", "0");
    private static final Set<String> ON = Set.of("TRUE", "ON", "1", "MATCH");

    boolean isCsv() {
        return quote >= 0;
    }

    /** Reads the options after FROM STDIN, in a list or in the syntax before PostgreSQL 9. */
    static CopyFormat read(TokenCursor statement) {
        long line = statement.line();
        statement.accept("WITH");
        Map<String, String> options = new HashMap<>();
        if (statement.at("(")) {
            readOptions(statement.group(), options);
        }
        readOptions(statement, options);
        String format = options.getOrDefault("FORMAT", options.containsKey("CSV") ? "csv" : "text");
        boolean isCsv = format.equalsIgnoreCase("csv");
        if (!isCsv && !format.equalsIgnoreCase("text")) {
            throw new DumpException(line, "COPY in the format " + format + " is not supported; use text or csv");
        }
        String nullText = options.getOrDefault("NULL", isCsv ? "" : "\\N");
        if (!nullText.matches("[ -~]{0,100}")) {
            throw new DumpException(line, "NULL of COPY must be a short text in ASCII");
        }
        String quote = options.getOrDefault("QUOTE", "\"");
        return new CopyFormat(
                character(options.getOrDefault("DELIMITER", isCsv ? "," : "\t"), line),
                nullText,
                isCsv ? character(quote, line) : -1,
                isCsv ? character(options.getOrDefault("ESCAPE", quote), line) : -1,
                options.containsKey("HEADER"));
    }

    private static void readOptions(TokenCursor in, Map<String, String> options) {
        while (!in.atEnd()) {
            DumpToken option = in.next();
            if (option.isIn(WITH_VALUE)) {
                in.accept("AS");
                options.put(option.keyword(), in.name().text());
            } else if (option.isIn(FLAGS)) {
                String value = in.peek().text().toUpperCase(Locale.ROOT);
                if (OFF.contains(value) || ON.contains(value)) {
                    in.next();
                }
                if (!OFF.contains(value)) {
                    options.put(option.keyword(), "");
                }
            } else {
                throw new DumpException(
                        option.line(), "the option " + option.text() + " of COPY is not supported; remove it");
            }
            in.accept(",");
        }
    }

    private static int character(String text, long line) {
        if (text.length() != 1 || text.charAt(0) > '~') {
            throw new DumpException(line, "DELIMITER, QUOTE and ESCAPE of COPY must be one character of ASCII");
        }
        return text.charAt(0);
    }
}
