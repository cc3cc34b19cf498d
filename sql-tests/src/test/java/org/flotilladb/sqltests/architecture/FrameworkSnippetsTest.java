package org.flotilladb.sqltests.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The applications in bundle/src/test run the snippets of docs/frameworks.md. This test keeps the page equal to them. */
class FrameworkSnippetsTest {
    private static final Pattern SNIPPET = Pattern.compile("(?s)```\\w+\n(.*?)```");

    @Test
    void eachSnippetIsPartOfATestedApplication() throws IOException {
        Path root = Path.of(System.getProperty("flotilla.root"));
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> files = Files.walk(root.resolve("bundle/src/test"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (!root.relativize(file).toString().contains("target")) {
                    sources.append(withoutSpaces(Files.readString(file)));
                }
            }
        }
        List<String> snippets = SNIPPET.matcher(Files.readString(root.resolve("docs/frameworks.md")))
                .results()
                .map(snippet -> snippet.group(1))
                .toList();
        assertFalse(snippets.isEmpty());
        assertEquals(
                List.of(),
                snippets.stream()
                        .filter(snippet -> sources.indexOf(withoutSpaces(snippet)) < 0)
                        .toList());
    }

    private static String withoutSpaces(String text) {
        return text.replaceAll("\\s+", "");
    }
}
