package org.flotilladb.driver;

import java.nio.file.Path;
import java.util.regex.Pattern;

/** Finds what a user cannot have meant as the name of a new directory. A database there would be empty, or lost with its container. Stateless. */
final class PathMistakes {
    private static final Pattern PLACEHOLDER =
            Pattern.compile("[$#{]\\{|\\$\\(|(^|[/\\\\])(\\$[A-Z_]+|@[\\w.]+@)($|[/\\\\])|%[A-Z_]{3,}%");
    private static final Pattern SETTING = Pattern.compile("[,&]\\s*[A-Za-z_]+\\s*=");
    private static final Pattern ADDRESS = Pattern.compile("^(//)?([\\w.-]{2,}|\\[[\\w:]+]):\\d+($|[/,])");

    private PathMistakes() {}

    /** Returns the mistake with its remedy, or null. */
    static String in(String path) {
        if (PLACEHOLDER.matcher(path).find()) {
            return "has a placeholder that was not replaced: set its variable";
        } else if (SETTING.matcher(path).find()) {
            return "has a setting in it: put a semicolon before each setting";
        }
        return ADDRESS.matcher(path).find()
                ? "is an address: name a directory, or connect with jdbc:flotilla://host:port/DATABASE"
                : null;
    }

    /** A directory without files has no database, and one with other files is refused when it is opened. */
    static boolean isUnused(Path directory) {
        String[] names = directory.toFile().list((parent, name) -> !name.startsWith(".") && !name.equals("lost+found"));
        return names == null || names.length == 0;
    }
}
