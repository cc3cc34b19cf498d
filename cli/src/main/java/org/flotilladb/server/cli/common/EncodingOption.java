package org.flotilladb.server.cli.common;

import java.nio.charset.Charset;
import org.flotilladb.base.DecodedText.UndecodableException;

/** The option {@code --encoding} of the import and the shell. Stateless. */
public final class EncodingOption {
    public static final String DESCRIPTION =
            "The encoding of files that have no byte order mark, such as windows-1252. By default, UTF-8.";

    public static final String ADVICE = "name its encoding with --encoding, for example windows-1252 (Western Europe),"
            + " windows-1250 (Central Europe), windows-1251 (Cyrillic), Shift_JIS or UTF-16LE";

    private EncodingOption() {}

    /** Returns null if the option is not given. */
    public static Charset parse(String name) {
        try {
            return name == null ? null : Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(
                    "there is no encoding '" + name + "'; examples are UTF-8, UTF-16LE, windows-1252 and Shift_JIS");
        }
    }

    public static String explain(UndecodableException e) {
        return e.getMessage() + "; " + ADVICE;
    }

    /** Java has replaced the invalid bytes of an argument before the command sees it. */
    public static String checkArgument(String argument) {
        if (argument.indexOf('\ufffd') >= 0) {
            throw new UsageException(
                    "an argument has bytes that are not in UTF-8, or the character U+FFFD that replaces them;"
                            + " put the SQL into a file, and run it with -f FILE --encoding NAME");
        }
        return argument;
    }
}
