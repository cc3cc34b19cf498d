package org.flotilladb.sqltests.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Applications outside the build run the snippets of some pages. This test keeps the pages equal to them. */
class FrameworkSnippetsTest {
    private static final Pattern SNIPPET = Pattern.compile("(?s)```\\w+\n(.*?)```");

    @ParameterizedTest
    @CsvSource({
        "frameworks.md, packaging/bundle/src/test",
        "testing.md, integrations/junit/src/test examples/ships-log/src/test packaging/bundle/src/test/frameworks",
        "testcontainers.md, integrations/testcontainers/src/test"
    })
    void eachSnippetIsPartOfATestedApplication(String page, String folders) throws IOException {
        Path root = Path.of(System.getProperty("flotilla.root"));
        StringBuilder sources = new StringBuilder();
        for (String folder : folders.split(" ")) {
            try (Stream<Path> files = Files.walk(root.resolve(folder))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (!root.relativize(file).toString().contains("target")) {
                        sources.append(withoutSpaces(Files.readString(file)));
                    }
                }
            }
        }
        List<String> snippets = SNIPPET.matcher(
                        Files.readString(root.resolve("docs").resolve(page)))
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
