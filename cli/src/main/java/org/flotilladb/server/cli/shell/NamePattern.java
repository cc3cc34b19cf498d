package org.flotilladb.server.cli.shell;

import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.CliException;
import org.jspecify.annotations.Nullable;

/**
 * Selects objects by {@code name} or {@code schema.name}. {@code *} and {@code %} match any text, {@code ?} one
 * character. Text in double quotes matches exactly, other text in any letter case.
 */
record NamePattern(@Nullable Pattern schema, Pattern name) {

    static NamePattern of(String text) {
        Pattern schema = null;
        StringBuilder regex = new StringBuilder();
        boolean inQuotes = false;
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            String c = Character.toString(text.codePointAt(i));
            if (inQuotes && text.startsWith("\"\"", i)) {
                regex.append('"');
                i++;
            } else if (c.equals("\"")) {
                inQuotes = !inQuotes;
            } else if (inQuotes) {
                regex.append(Pattern.quote(c));
            } else if (c.equals(".")) {
                schema = compile(regex);
                regex.setLength(0);
            } else {
                regex.append(
                        switch (c) {
                            case "*", "%" -> ".*";
                            case "?" -> ".";
                            default -> "(?iu:" + Pattern.quote(c) + ")";
                        });
            }
        }
        if (inQuotes) {
            throw new CliException("the quote in " + text + " is not closed");
        }
        return new NamePattern(schema, compile(regex));
    }

    private static Pattern compile(StringBuilder regex) {
        return Pattern.compile(regex.isEmpty() ? ".*" : regex.toString(), Pattern.DOTALL);
    }

    /** The objects of the database itself match only a pattern with a schema. */
    boolean matches(CatalogObject object) {
        return matchesName(object.name())
                && (schema == null
                        ? !CatalogReader.isSystemSchema(object.schema())
                        : schema.matcher(object.schema()).matches());
    }

    boolean matchesName(String text) {
        return name.matcher(text).matches();
    }
}
