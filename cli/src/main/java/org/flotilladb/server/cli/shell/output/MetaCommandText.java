package org.flotilladb.server.cli.shell.output;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.server.cli.common.CliException;

/**
 * A line with a command of the shell, such as {@code \d orders}.
 *
 * @param name the first word, with its backslash or dot
 * @param argument the rest of the line, without a semicolon at its end
 */
public record MetaCommandText(String name, String argument) {
    private static final Pattern WORD =
            Pattern.compile("\\G\\s*+(?:'((?:[^']++|'')*+)'|\"((?:[^\"]++|\"\")*+)\"|([^\\s'\"]\\S*+))");

    public static MetaCommandText of(String line) {
        String text = line.strip();
        String[] parts = (text.endsWith(";") ? text.substring(0, text.length() - 1) : text).split("\\s+", 2);
        return new MetaCommandText(parts[0], parts.length == 1 ? "" : parts[1].strip());
    }

    /** Splits the argument at blanks. Single or double quotes enclose a word with blanks. */
    public List<String> words() {
        List<String> words = new ArrayList<>();
        Matcher word = WORD.matcher(argument);
        int end = 0;
        while (word.find()) {
            words.add(
                    word.group(1) != null
                            ? word.group(1).replace("''", "'")
                            : word.group(2) != null ? word.group(2).replace("\"\"", "\"") : word.group(3));
            end = word.end();
        }
        if (!argument.substring(end).isBlank()) {
            throw new CliException("a quote after " + name + " is not closed");
        }
        return words;
    }

    /** Returns the argument as the name of a file. It may have blanks, also without quotes. */
    public Path file() {
        List<String> words = words();
        if (words.isEmpty()) {
            throw new CliException(name + " wants the name of a file");
        }
        return path(words.size() == 1 ? words.get(0) : argument);
    }

    /** Replaces {@code ~/} by the home directory, as the shell of the system would. */
    public static Path path(String name) {
        try {
            return LocalFiles.path(name);
        } catch (InvalidPathException e) {
            throw new CliException("a file cannot have this name: " + e.getReason(), e);
        }
    }
}
