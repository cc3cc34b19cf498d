package org.flotilladb.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The application in src/test/application runs the snippets of the manual. This test keeps the page equal to it. */
class ContainerSnippetsTest {
    private static final Path PAGE = Path.of("../../docs/testcontainers.md");

    @Test
    void eachSnippetIsPartOfTheTestedApplication() throws IOException {
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("src/test/application"))) {
            for (Path file : files.filter(file -> file.toString().matches(".*(\\.java|pom\\.xml)"))
                    .toList()) {
                sources.append(Files.readString(file).replaceAll("\\s+", ""));
            }
        }
        List<String> snippets = Pattern.compile("(?s)```\\w+\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .map(snippet -> snippet.group(1))
                .toList();
        assertFalse(snippets.isEmpty());
        assertEquals(
                List.of(),
                snippets.stream()
                        .filter(snippet -> sources.indexOf(snippet.replaceAll("\\s+", "")) < 0)
                        .toList());
    }
}
