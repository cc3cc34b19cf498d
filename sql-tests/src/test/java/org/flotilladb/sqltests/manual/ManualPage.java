package org.flotilladb.sqltests.manual;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The examples of one page of the manual. An example is a line after "$ " in a block {@code console}, or a block {@code sql} that a block
 * {@code text} follows.
 */
final class ManualPage {
    private static final Pattern HEADING_OR_EXAMPLE = Pattern.compile("(?m)^#+ (?<heading>.*)$"
            + "|^```console\n(?<commands>[^`]*)```"
            + "|^```sql\n(?<sql>[^`]*)```\n\n```text\n(?<rows>[^`]*)```");

    /** @param output lines that must appear in this order, among others */
    record Example(String command, List<String> output) {}

    private final String name;
    private final Map<String, Deque<Example>> unused = new LinkedHashMap<>();

    ManualPage(String name) throws IOException {
        this.name = name;
        Deque<Example> section = new ArrayDeque<>();
        Matcher match = HEADING_OR_EXAMPLE.matcher(
                Files.readString(Path.of(System.getProperty("flotilla.root"), "docs", name)));
        while (match.find()) {
            if (match.group("heading") != null) {
                section = new ArrayDeque<>();
                unused.put(match.group("heading"), section);
            } else if (match.group("sql") != null) {
                section.add(new Example(
                        "./flotilla shell jdbc:flotilla://127.0.0.1:7411/main --format table -c \""
                                + match.group("sql").strip() + "\"",
                        match.group("rows").lines().toList()));
            } else {
                for (String line : match.group("commands").lines().toList()) {
                    if (line.startsWith("$ ")) {
                        section.add(new Example(line.substring(2), new ArrayList<>()));
                    } else {
                        section.getLast().output().add(line);
                    }
                }
            }
        }
    }

    /** Returns the next example below a heading. */
    Example next(String heading) {
        Deque<Example> section = unused.get(heading);
        assertTrue(section != null && !section.isEmpty(), name + " has no further example in " + heading);
        return section.remove();
    }

    List<String> untested() {
        return unused.values().stream()
                .flatMap(Deque::stream)
                .map(example -> name + " has an example without a test: " + example.command())
                .toList();
    }
}
