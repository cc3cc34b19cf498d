package org.flotilladb.sqltests.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the Java names in backticks and the relative links of all Markdown files exist. It reads the sources of
 * the project, because the tests of other modules are not on the class path.
 */
class DocumentedNamesTest {
    /** Names that are neither in the code nor in {@link #LIBRARY_PACKAGES}. */
    private static final Set<String> OTHER_NAMES = Set.of(
            "ConcurrencyFailureException", // Spring
            "Dockerfile",
            "TimeoutStopSec", // systemd
            "currentValueFor", // a private field of H2
            "mergeServiceFiles", // Gradle's Shadow plugin
            "missingNodes", // in the health of Spring Boot
            "org.flotilladb.Statement", // an event of Java Flight Recorder
            "tableScan", // in plans
            "terminationGracePeriodSeconds", // Kubernetes
            "scanCount"); // in the output of EXPLAIN ANALYZE

    private static final List<String> LIBRARY_PACKAGES = List.of(
            "java.lang",
            "java.sql",
            "javax.sql",
            "org.h2.api",
            "org.h2.command",
            "org.h2.command.query",
            "org.h2.engine",
            "org.h2.expression",
            "org.h2.index",
            "org.h2.schema",
            "org.h2.store",
            "org.h2.table",
            "org.h2.tools",
            "org.h2.util",
            "org.h2.value");

    /** A class with optional package and members, or a name in camelCase. Both may have arguments. */
    private static final Pattern JAVA_NAME = Pattern.compile(
            "@?(?<name>(?<package>(?:[a-z]\\w*\\.)*)(?<type>[A-Z]\\w*[a-z]\\w*)(?<members>(?:\\.(?!java$)\\w+)*)"
                    + "|[a-z][a-z0-9]*[A-Z]\\w*)(?:\\(.*\\))?");

    private static final Pattern CODE_OR_LINK =
            Pattern.compile("(?s)```.*?```|`(?<code>[^`]+)`|]\\((?!\\w+:)(?<link>[^)\\s]+)\\)");
    private static final Pattern COMMENT_OR_LITERAL =
            Pattern.compile("//.*|(?s:/\\*.*?\\*/|\"\"\".*?\"\"\")|\"(?:[^\"\\\\]++|\\\\.)*+\"|'\\\\?.'");

    private static final Path ROOT = Path.of(System.getProperty("flotilla.root"));
    private static final List<Path> FILES = filesBelow(ROOT).toList();
    private static final List<String> SOURCES = Stream.concat(withSuffix(".java"), withSuffix(".proto"))
            .map(DocumentedNamesTest::read)
            .toList();
    private static final List<String> PROTOS =
            withSuffix(".proto").map(DocumentedNamesTest::read).toList();

    @Test
    void namesAndLinksInMarkdownExist() {
        List<Path> pages = withSuffix(".md").toList();
        assertFalse(pages.isEmpty(), "no Markdown in " + ROOT);
        assertEquals(
                List.of(),
                pages.stream().flatMap(page -> missing(ROOT, page).stream()).toList());
    }

    @Test
    void staleNamesAndLinksAreReportedWithTheirLines(@TempDir Path directory) throws IOException {
        Path page = Files.writeString(directory.resolve("page.md"), """
                # The `Store` loop
                `Store.round()`, `callerRuns`, `Connection.isValid`, `org.h2.api.Trigger`, [loop](#the-store-loop)
                `RemovedClass`, `removedMethod()`, `org.h2.Store`
                `Store.proposeSplit`, `Connection.round`
                [page](removed.md), [heading](page.md#removed)
                """);
        assertEquals(
                List.of(
                        "page.md:3: RemovedClass",
                        "page.md:3: removedMethod()",
                        "page.md:3: org.h2.Store",
                        "page.md:4: Store.proposeSplit",
                        "page.md:4: Connection.round",
                        "page.md:5: removed.md",
                        "page.md:5: page.md#removed"),
                missing(directory, page));
    }

    private static List<String> missing(Path root, Path page) {
        List<String> missing = new ArrayList<>();
        String text = read(page);
        Matcher match = CODE_OR_LINK.matcher(text);
        while (match.find()) {
            String code = match.group("code");
            String link = match.group("link");
            if ((code != null && isStaleName(code)) || (link != null && !linkExists(page, link))) {
                long line = text.substring(0, match.start() + 1).lines().count();
                missing.add(root.relativize(page) + ":" + line + ": " + (code != null ? code : link));
            }
        }
        return missing;
    }

    private static boolean isStaleName(String code) {
        Matcher name = JAVA_NAME.matcher(code);
        return name.matches()
                && !OTHER_NAMES.contains(name.group("name"))
                && !read(ROOT.resolve("packaging/prometheus-alerts.yaml")).contains("alert: " + code + "\n")
                && !(name.group("type") != null && typeExists(name))
                && !codeUses(name.group("name"));
    }

    private static boolean typeExists(Matcher name) {
        String type = name.group("type");
        List<String> members =
                Stream.of(name.group("members").split("\\.")).skip(1).toList();
        String prefix = name.group("package");
        Path source = Path.of(prefix.replace('.', '/') + type + ".java");
        Stream<String> sources = Stream.concat(
                FILES.stream().filter(file -> file.endsWith(source)).map(DocumentedNamesTest::read),
                PROTOS.stream().filter(proto -> proto.contains("message " + type + " ")));
        Stream<String> classNames =
                prefix.isEmpty() ? LIBRARY_PACKAGES.stream().map(each -> each + "." + type) : Stream.of(prefix + type);
        return sources.anyMatch(text -> sourceDeclares(text, members))
                || classNames.anyMatch(className -> classHas(className, members));
    }

    /** A declaration follows a type or a keyword, unlike a call. The constants of an enum follow neither. */
    private static boolean sourceDeclares(String source, List<String> members) {
        return members.stream()
                .map(member -> member.equals(member.toUpperCase(Locale.ROOT))
                        ? "\\b" + member + "\\b"
                        : " " + member + "\\b(?<=[\\w>\\]] " + member + ")(?<!(return|new|->) " + member + ")")
                .allMatch(declaration ->
                        Pattern.compile(declaration).matcher(code(source)).find());
    }

    private static boolean classHas(String className, List<String> members) {
        try {
            Class<?> type = Class.forName(className, false, DocumentedNamesTest.class.getClassLoader());
            return members.stream()
                    .allMatch(name -> Stream.<Member[]>of(
                                    type.getMethods(), type.getDeclaredMethods(), type.getDeclaredFields())
                            .flatMap(Stream::of)
                            .anyMatch(member -> member.getName().equals(name)));
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    private static boolean linkExists(Path page, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        return Files.exists(target)
                && (parts.length == 1 || read(target).lines().anyMatch(line -> isHeading(line, parts[1])));
    }

    private static boolean isHeading(String line, String anchor) {
        return line.startsWith("#")
                && line.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w -]", "")
                        .strip()
                        .replace(' ', '-')
                        .equals(anchor);
    }

    /** Covers nested types, and names of libraries that the compiler has resolved. A member needs its declaration. */
    private static boolean codeUses(String name) {
        Pattern word = Pattern.compile("\\b" + name + "\\b");
        return !name.contains(".")
                && SOURCES.stream()
                        .anyMatch(source -> source.contains(name)
                                && word.matcher(code(source)).find());
    }

    private static String code(String source) {
        return COMMENT_OR_LITERAL.matcher(source).replaceAll("");
    }

    private static Stream<Path> withSuffix(String suffix) {
        return FILES.stream().filter(file -> file.toString().endsWith(suffix));
    }

    /** Skips hidden directories and the output of builds, which other tests change at the same time. */
    private static Stream<Path> filesBelow(Path path) {
        String[] names = path.toFile().list((parent, name) -> !name.startsWith(".") && !name.equals("target"));
        return names == null
                ? Stream.of(path)
                : Stream.of(names).sorted().flatMap(name -> filesBelow(path.resolve(name)));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
