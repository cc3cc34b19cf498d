package org.flotilladb.sqltests.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks that each level runs the checks that docs/promises.md lists for it. A class without a method stands for all its tests. This reads
 * the sources, because the tests of other modules are not on the class path.
 */
class PromisesTest {
    private static final String TAG = "@Tag\\(\"(\\w+)\"";

    /** The annotations and the name of a method of the outer class. */
    private static final Pattern METHOD = Pattern.compile("(?ms)^( {4}@.*?)^ {4}\\w[^=(\n]* (\\w+)\\(");

    private static final Map<String, Path> SOURCES = new HashMap<>();

    private record TestMethod(String name, List<String> tags) {}

    /** @param text the script without its comments */
    private record Level(String script, String text) {
        static Level of(String script) throws IOException {
            return new Level(
                    script,
                    Files.readString(StructureTest.root().resolve(script)).replaceAll("(?m)^ *#.*", ""));
        }

        boolean calls(String other) {
            return !found(text, "(" + Pattern.quote(other) + ")(?![\\w./-])").isEmpty();
        }

        boolean runs(String type, TestMethod test) {
            boolean isInVerify = test.tags.isEmpty() && script.equals(".ci/run");
            boolean isSelectedByTag = !Collections.disjoint(test.tags, tags("groups"))
                    && Collections.disjoint(test.tags, tags("excludedGroups"));
            return isInVerify || isSelectedByTag || selectsByName(type, test.name);
        }

        private List<String> tags(String property) {
            return found(text, "-Dtest\\." + property + "=['\"]?(\\w+(?: ?[|,] ?\\w+)*+)(?!\\()").stream()
                    .flatMap(list -> Stream.of(list.split("\\W+")))
                    .toList();
        }

        /** Surefire reads {@code A,B#first*+second} as the class A and some methods of B. */
        private boolean selectsByName(String type, String method) {
            return found(text, "(?:-Dtest=|single_test \\S+ )['\"]?([\\w#*+,]+)").stream()
                    .flatMap(list -> Stream.of(list.split(",")))
                    .map(selection -> (selection + "#*").split("#"))
                    .anyMatch(parts -> type.matches(asRegex(parts[0])) && method.matches(asRegex(parts[1])));
        }

        private static String asRegex(String names) {
            return names.replace("*", ".*").replace('+', '|');
        }
    }

    @BeforeAll
    static void findSources() throws IOException {
        StructureTest.sources("test")
                .forEach(file -> SOURCES.put(file.getFileName().toString().replace(".java", ""), file));
    }

    @Test
    void eachPromiseIsCheckedWithEachChangeAndEachLevelRunsItsChecks() throws IOException {
        List<String> rows = Files.readAllLines(StructureTest.root().resolve("docs/promises.md")).stream()
                .filter(line -> line.startsWith("|"))
                .skip(2)
                .toList();
        assertFalse(rows.isEmpty(), "docs/promises.md has no table");
        assertEquals(List.of(), problems(rows));
    }

    @Test
    void wrongEntriesAreReported() throws IOException {
        assertEquals(
                List.of(
                        "no check with each change: Empty",
                        "there is no RemovedTest",
                        "there is no PromisesTest#problems",
                        "there is no .ci/removed",
                        ".ci/run does not run FullDiskTest",
                        ".ci/run does not run ListHistoryTest",
                        ".ci/run does not run LiquibaseTest",
                        ".ci/run does not run .ci/life",
                        ".ci/campaign does not run PromisesTest"),
                problems(List.of(
                        "| Empty | | `FullDiskTest` |",
                        "| Missing | `RemovedTest`, `PromisesTest#problems`, `removed` | |",
                        "| Slow class, slow method, both tags | `FullDiskTest`, `ListHistoryTest`, `LiquibaseTest` | |",
                        "| Exchanged | `life` | `PromisesTest` |")));
    }

    private static List<String> problems(List<String> rows) throws IOException {
        List<Level> levels = List.of(Level.of(".ci/run"), Level.of(".ci/campaign"));
        List<String> problems = new ArrayList<>();
        for (String row : rows) {
            String[] cells = row.split("\\|", -1);
            if (cells[2].isBlank()) {
                problems.add("no check with each change: " + cells[1].strip());
            }
            for (int column = 0; column < levels.size(); column++) {
                for (String entry : found(cells[2 + column], "([^`, ]+)")) {
                    check(entry, levels.get(column), problems);
                }
            }
        }
        return problems;
    }

    private static void check(String name, Level level, List<String> problems) throws IOException {
        boolean isScript = Character.isLowerCase(name.charAt(0));
        String entry = isScript ? ".ci/" + name : name;
        String[] names = entry.split("#");
        List<TestMethod> tests = testsOf(names[0]).stream()
                .filter(test -> names.length == 1 || test.name.equals(names[1]))
                .toList();
        if (isScript ? !Files.isRegularFile(StructureTest.root().resolve(entry)) : tests.isEmpty()) {
            problems.add("there is no " + entry);
        } else if (isScript ? !level.calls(entry) : !tests.stream().allMatch(test -> level.runs(names[0], test))) {
            problems.add(level.script + " does not run " + entry);
        }
    }

    /** Includes the tests of superclasses. Each test has the tags of all classes of the hierarchy. */
    private static List<TestMethod> testsOf(String type) throws IOException {
        List<String> classTags = new ArrayList<>();
        List<String> bodies = new ArrayList<>();
        for (String name = type; SOURCES.containsKey(name); ) {
            String[] parts = Files.readString(SOURCES.get(name)).split("(?m)^(\\w+ )*class " + name + "\\b", 2);
            classTags.addAll(found(parts[0], TAG));
            bodies.add(parts[1]);
            name = String.join("", found(parts[1], "^\\s+extends (\\w+)"));
        }
        List<TestMethod> tests = new ArrayList<>();
        for (Matcher method = METHOD.matcher(String.join("\n", bodies)); method.find(); ) {
            if (!found(method.group(1), "@(\\w*Test|TestFactory)\\b").isEmpty()) {
                tests.add(new TestMethod(
                        method.group(2),
                        Stream.concat(classTags.stream(), found(method.group(1), TAG).stream())
                                .toList()));
            }
        }
        return tests;
    }

    private static List<String> found(String text, String regex) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
