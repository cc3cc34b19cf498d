package org.flotilladb.server.cli.transfer.format;

import java.util.Locale;
import org.flotilladb.server.cli.common.UsageException;

/** The formats of files with rows. */
public enum FileFormat {
    /** Fields with a separator, and quotes as in RFC 4180. */
    CSV,
    /** CSV whose separator is the tab. */
    TSV,
    /** One JSON object for each row. */
    JSONL;

    /** Returns the format that the name of a file states, or null. */
    public static FileFormat ofName(String fileName) {
        return switch (extension(fileName)) {
            case "csv" -> CSV;
            case "tsv", "tab" -> TSV;
            case "jsonl", "ndjson", "json" -> JSONL;
            default -> null;
        };
    }

    /** Returns the extension in lower case. It ignores {@code .gz}. */
    public static String extension(String fileName) {
        String name = fileName.toLowerCase(Locale.ROOT).replaceFirst("\\.gz$", "");
        return name.substring(name.lastIndexOf('.') + 1);
    }

    /** Parses the value of the option {@code --separator}. */
    public static char separator(String option) {
        String text = option.equalsIgnoreCase("tab") || option.equals("\\t") ? "\t" : option;
        if (text.length() != 1 || "\"\r\n".contains(text)) {
            throw new UsageException(
                    "--separator wants one character other than a quote, or the word tab, but got '" + option + "'");
        }
        return text.charAt(0);
    }
}
