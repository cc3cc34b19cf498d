package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Compares the table of commands in docs/reference.md with the commands. */
class CommandReferenceTest {
    private static final List<String> INHERITED = List.of("--help", "--version", "--verbose");

    @Test
    void referencePageListsAllCommands() throws Exception {
        List<String> page = Files.readAllLines(Path.of(System.getProperty("flotilla.root"), "docs", "reference.md"));
        List<String> table = new ArrayList<>(List.of("| Command | Purpose | Options |", "| --- | --- | --- |"));
        addCommands(Main.commandLine(""), "", table);
        int at = page.indexOf(table.get(0));
        assertTrue(at >= 0, "docs/reference.md should have this table:\n" + String.join("\n", table));
        int end = Math.min(page.size(), at + table.size());
        assertEquals(String.join("\n", table), String.join("\n", page.subList(at, end)));
        assertTrue(end == page.size() || page.get(end).isEmpty(), "there are more commands on the page");
    }

    private static void addCommands(CommandLine parent, String prefix, List<String> table) {
        parent.getSubcommands().forEach((name, command) -> {
            CommandSpec spec = command.getCommandSpec();
            String purpose = String.join(" ", spec.usageMessage().description()).replace("|", "\\|");
            String parameters = spec.positionalParameters().stream()
                    .map(parameter -> " " + parameter.paramLabel())
                    .collect(Collectors.joining());
            String options = spec.options().stream()
                    .filter(option -> !option.hidden())
                    .map(OptionSpec::longestName)
                    .filter(option -> !INHERITED.contains(option))
                    .sorted()
                    .map(option -> "`" + option + "`")
                    .collect(Collectors.joining(", "));
            table.add("| `" + prefix + name + parameters + "` | " + purpose + " | " + options + " |");
            addCommands(command, prefix + name + " ", table);
        });
    }
}
