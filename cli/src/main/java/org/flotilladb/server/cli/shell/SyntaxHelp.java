package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.CliException;

/** The answer to {@code \h}, from the grammar that H2's statement HELP returns. */
public final class SyntaxHelp {
    /** More topics are only listed. */
    private static final int MAX_SHOWN_TOPICS = 5;

    private SyntaxHelp() {}

    /** @param topic empty for the list of statements */
    public static String of(Connection connection, String topic) throws SQLException {
        CatalogReader catalog = new CatalogReader(connection);
        catalog.requireH2("their syntax");
        String wanted = topic.toUpperCase(Locale.ROOT).replaceAll("\\s+", " ");
        // Each row has the section, the topic, the syntax and a sentence.
        List<List<String>> found = catalog.query("HELP").stream()
                .filter(row -> wanted.isEmpty()
                        ? row.get(0).startsWith("Commands")
                        : row.get(1).toUpperCase(Locale.ROOT).contains(wanted))
                .toList();
        if (found.isEmpty()) {
            throw new CliException("there is no help for '" + topic + "'; \\h lists the statements");
        }
        List<List<String>> exact = found.stream()
                .filter(row -> row.get(1).equalsIgnoreCase(wanted))
                .toList();
        if (exact.isEmpty() && found.size() > MAX_SHOWN_TOPICS) {
            return found.stream()
                    .map(row -> "  " + row.get(1))
                    .sorted()
                    .collect(Collectors.joining("\n", "\\h TOPIC shows the syntax of a topic:\n", ""));
        }
        return (exact.isEmpty() ? found : exact)
                .stream()
                        .map(row -> row.get(1) + ": " + row.get(3).replace('\n', ' ') + "\n\n"
                                + row.get(2).indent(4))
                        .collect(Collectors.joining("\n"));
    }
}
