package org.flotilladb.sqltests.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the marks of packages for NullAway, names, and tags. CONTRIBUTING.md explains the rules. */
class StructureTest {
    private static final double MAX_ONE_WORD_NAMES = 0.08;
    private static final Pattern SNAKE_CASE_METHOD = Pattern.compile("^ +void ([a-z]\\w*_\\w*)\\(", Pattern.MULTILINE);
    private static final Pattern TAG = Pattern.compile("@Tag\\(\"(\\w+)\"");
    private static final String GROUPS = "-Dtest.groups='?(\\w+(?: \\| \\w+)*+)[' ;\\n]";
    private static final Pattern WORDS = Pattern.compile("[A-Z][A-Z0-9]*[a-z0-9]*");

    @Test
    void newPackagesAreNullMarked() throws IOException {
        Set<String> unmarked = new TreeSet<>();
        for (Path file : sources("main")) {
            Path info = file.resolveSibling("package-info.java");
            if (!Files.exists(info) || !Files.readAllLines(info).contains("@NullMarked")) {
                unmarked.add(packageOf(file.getParent()));
            }
        }
        Path list = root().resolve("sql-tests/src/test/resources/packages-without-null-marks.txt");
        assertEquals(
                Files.readAllLines(list),
                List.copyOf(unmarked),
                "a new package needs @NullMarked in its package-info.java; a marked or removed one leaves " + list);
    }

    @Test
    void classNamesAreUniqueAndSayWhatTheClassIs() throws IOException {
        TreeMap<String, List<Path>> names = new TreeMap<>();
        for (Path file : sources("main")) {
            String name = file.getFileName().toString().replace(".java", "");
            if (!name.equals("package-info")) {
                names.computeIfAbsent(name, each -> new ArrayList<>()).add(file);
            }
        }
        List<String> bareVerbs = names.keySet().stream()
                .filter(name -> name.matches("[A-Z][a-z]+ing"))
                .toList();
        assertEquals(List.of(), bareVerbs, "names that are a bare -ing form");
        List<String> oneWord = names.keySet().stream()
                .filter(name -> WORDS.matcher(name).results().count() == 1)
                .toList();
        assertTrue(
                oneWord.size() <= MAX_ONE_WORD_NAMES * names.size(),
                oneWord.size() + " of " + names.size() + " names have one word: " + oneWord);
        // The Raft library keeps this name for earlier programs.
        names.get("Progress").removeIf(file -> file.startsWith(root().resolve("raft")));
        names.values().removeIf(files -> files.size() == 1);
        assertEquals(new TreeMap<>(), names, "classes with the same name");
    }

    @Test
    void regionHasNoChecksThatProductionSkips() throws IOException {
        for (Path file : sources("main")) {
            if (file.startsWith(root().resolve("region"))) {
                assertTrue(
                        Files.readAllLines(file).stream()
                                .noneMatch(line -> line.strip().startsWith("assert ")),
                        file.getFileName() + " has an assert statement: use StoreInvariants");
            }
        }
    }

    @Test
    void testMethodsAreInCamelCase() throws IOException {
        List<String> others = new ArrayList<>();
        for (Path file : sources("test")) {
            Matcher matcher = SNAKE_CASE_METHOD.matcher(Files.readString(file));
            while (matcher.find()) {
                others.add(file.getFileName() + "." + matcher.group(1));
            }
        }
        assertEquals(List.of(), others);
    }

    /** A test with a mistyped tag would stay in {@code mvn verify}, and one with an excluded tag could run nowhere. */
    @Test
    void eachTagOfTestsIsExcludedFromVerifyAndRunByAScript() throws IOException {
        Set<String> tags = new TreeSet<>();
        for (Path file : sources("test")) {
            TAG.matcher(Files.readString(file)).results().forEach(tag -> tags.add(tag.group(1)));
        }
        assertEquals(tags, namesIn("pom.xml", "<test.excludedGroups>(.+)<"));
        Set<String> run = namesIn(".ci/run", GROUPS);
        run.addAll(namesIn(".ci/campaign", GROUPS));
        assertEquals(tags, run);
    }

    @Test
    void onlyTheParentPomHasVersions() throws IOException {
        for (String module : namesOfModules()) {
            String pom = Files.readString(root().resolve(module).resolve("pom.xml"));
            assertTrue(
                    !pom.substring(pom.indexOf("</parent>")).contains("<version>"),
                    module + "/pom.xml has a version of its own");
        }
    }

    /** Without those that only name other artifacts. */
    private static List<String> namesOfModules() throws IOException {
        return Pattern.compile("<module>((?!packaging/bom).+)</module>")
                .matcher(Files.readString(root().resolve("pom.xml")))
                .results()
                .map(module -> module.group(1))
                .toList();
    }

    private static Set<String> namesIn(String file, String lists) throws IOException {
        return Pattern.compile(lists)
                .matcher(Files.readString(root().resolve(file)))
                .results()
                .flatMap(list -> Pattern.compile("\\W+").splitAsStream(list.group(1)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static Path root() {
        return Path.of(System.getProperty("flotilla.root"));
    }

    /** The hand-written source files of all modules. */
    static List<Path> sources(String kind) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> modules = Stream.concat(Files.list(root()), Files.list(root().resolve("integrations")))) {
            for (Path module : modules.toList()) {
                Path folder = module.resolve("src").resolve(kind).resolve("java");
                if (Files.isDirectory(folder)) {
                    try (Stream<Path> all = Files.walk(folder)) {
                        all.filter(file -> file.toString().endsWith(".java")).forEach(files::add);
                    }
                }
            }
        }
        assertTrue(files.size() > 50, "no sources in " + root());
        return files;
    }

    static String packageOf(Path folder) {
        String path = folder.toString();
        return path.substring(path.indexOf("java/") + "java/".length()).replace('/', '.');
    }
}
