package org.flotilladb.server.cli.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.CapturedMain;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import org.flotilladb.server.cli.shell.output.SqlWords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/shell.md in their order, and compares its lists with the shell. */
class ShellManualTest {
    private static final String URL = "jdbc:flotilla:mem:shop";

    private static String page(String name) throws IOException {
        return Files.readString(Path.of(System.getProperty("flotilla.root"), "docs", name));
    }

    private static List<String> groups(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    @Test
    void examplesPrintWhatThePageShows(@TempDir Path folder) throws Exception {
        try (TerminalUser user = new TerminalUser(URL, folder.resolve("history"), Map.of())) {
            for (String block : groups("(?s)```\n(.*?)```\n", page("shell.md"))) {
                if (block.startsWith("shop=")) {
                    for (String step : block.split("(?m)^(?=shop=)")) {
                        String screen = user.enter(step.substring(step.indexOf("> ") + 2, step.indexOf('\n')));
                        assertEquals(
                                ShellFixture.withoutTimes(step).strip(),
                                screen.substring(0, screen.lastIndexOf('\n')).strip());
                    }
                } else if (block.startsWith("\\copy")) {
                    String script = block.replaceAll(
                            "(ships.csv|in oslo.jsonl)", Matcher.quoteReplacement(folder + "/") + "$1");
                    CapturedMain run = CapturedMain.runWithInput(script, "shell", URL);
                    assertEquals(0, run.code(), run.err());
                } else if (block.startsWith("$ ./flotilla ")) {
                    String[] lines = block.substring("$ ./flotilla ".length()).split("\n", 2);
                    String[] arguments =
                            groups("\"?((?<=\")[^\"]+|[^\\s\"]+)\"?", lines[0]).toArray(String[]::new);
                    assertEquals(new CapturedMain(0, lines[1], ""), CapturedMain.run(arguments));
                } else {
                    assertTrue(block.startsWith("./flotilla completion"), "no test runs this example: " + block);
                }
            }
        }
    }

    @Test
    void pageNamesAllCommandsAndFormats() throws IOException {
        List<String> words = groups("`([^`\\s]+)", page("shell.md"));
        for (MetaCommand command : MetaCommand.values()) {
            assertTrue(words.contains(command.names().get(0)), command.name());
        }
        for (OutputFormat format : OutputFormat.values()) {
            assertTrue(words.contains(format.toString()), format.name());
        }
    }

    /** The metadata of the database does not list these functions. */
    @Test
    void completionKnowsTheFunctionsOfTheReference() throws IOException {
        assertEquals(
                groups("`(FLOTILLA_\\w+)\\(", page("reference.md")).stream().collect(Collectors.toSet()),
                SqlWords.FLOTILLA_FUNCTIONS);
    }
}
