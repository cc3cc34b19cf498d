package org.flotilladb.sqltests.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.properties.HasName;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Enforces {@code packages.txt}, and the few rules about single classes. ARCHITECTURE.md explains them. */
class ArchitectureTest {
    /** They see Flotilla only as applications do. */
    private static final Pattern OUTSIDE = Pattern.compile("org\\.flotilladb\\.(junit|testcontainers|sqltests)\\b.*");

    private static final Pattern IMPORT =
            Pattern.compile("import (?:static )?((?:org\\.)?\\w+(?:\\.[a-z]\\w*)*)\\.(?:[A-Z]\\w*\\.)*(\\w+);");
    private static final Pattern QUALIFIED = Pattern.compile("(org\\.flotilladb(?:\\.[a-z]\\w*)*)\\.[A-Z]");

    private final PackageLayers layers =
            new PackageLayers(Files.readAllLines(StructureTest.root().resolve("packages.txt")));

    ArchitectureTest() throws IOException {}

    /** The compiler copies constants, so only the source shows their use. */
    @Test
    void importsKeepTheLayers() throws IOException {
        Set<String> violations = new TreeSet<>();
        Set<String> gone = new TreeSet<>(layers.listed());
        for (Path file : StructureTest.sources("main")) {
            String user = StructureTest.packageOf(file.getParent());
            gone.remove(user);
            if (!OUTSIDE.matcher(user).matches()) {
                layers.violation(user, user).ifPresent(violations::add);
                for (String used : packagesUsedBy(Files.readAllLines(file))) {
                    layers.violation(user, used).ifPresent(why -> violations.add(file.getFileName() + ": " + why));
                }
            }
        }
        assertEquals("", String.join("\n", violations));
        assertEquals(Set.of(), gone, "packages.txt lists packages that do not exist");
        assertEquals(Set.of(), layers.unusedExceptions(), "packages.txt has exceptions that nothing needs");
    }

    @Test
    void constantOfAHigherLayerIsRefusedWithBothPackages() {
        Set<String> used = packagesUsedBy(List.of(
                "import static org.flotilladb.region.placement.ProcessLeases.LIMIT;",
                "import org.flotilladb.region.store.Store;",
                "/** Only this comment names the {@link Store}. */",
                "int limit = LIMIT + org.flotilladb.region.group.RaftGroup.LIMIT;"));
        assertEquals(Set.of("org.flotilladb.region.placement", "org.flotilladb.region.group"), used);
        assertEquals(
                Optional.of(
                        "org.flotilladb.region.client must not use org.flotilladb.region.placement: see packages.txt"),
                layers.violation("org.flotilladb.region.client", "org.flotilladb.region.placement"));
    }

    @ParameterizedTest
    @CsvSource({
        "engine.internal.session, engine.internal.feature.backup",
        "engine.internal.feature.check, engine.internal.feature.admin",
        "region.store, region.storage.rocksdb",
        "driver, engine.internal.session",
        "server.node, region.simulated",
        "region.unlisted, base"
    })
    void useAgainstEachKindOfRuleIsRefused(String user, String used) {
        assertTrue(layers.violation("org.flotilladb." + user, "org.flotilladb." + used)
                .isPresent());
    }

    @Test
    void testsThatNeedOnlyRegionAreNotInTools() throws IOException {
        Set<String> misplaced = new TreeSet<>();
        for (Path file : StructureTest.sources("test")) {
            String name = StructureTest.packageOf(file.getParent());
            if (file.startsWith(StructureTest.root().resolve("tools"))
                    && !layers.listed().contains(name)
                    && packagesUsedBy(Files.readAllLines(file)).stream()
                            .noneMatch(used -> used.startsWith("org.flotilladb.tools"))) {
                misplaced.add(file.getFileName().toString());
            }
        }
        assertEquals(Set.of(), misplaced, "these tests use nothing of tools: put them beside the code that they test");
    }

    /** Omits the imports that only comments need. */
    private static Set<String> packagesUsedBy(List<String> source) {
        List<MatchResult> imports = new ArrayList<>();
        StringBuilder code = new StringBuilder();
        for (String line : source) {
            String text = line.strip();
            if (text.startsWith("import ")) {
                IMPORT.matcher(text).results().forEach(imports::add);
            } else if (!text.startsWith("*") && !text.startsWith("/")) {
                code.append(text.contains("\"") ? text.replaceAll("\".*\"", "") : text)
                        .append('\n');
            }
        }
        Set<String> used = new TreeSet<>();
        imports.stream().filter(each -> code.indexOf(each.group(2)) >= 0).forEach(each -> used.add(each.group(1)));
        QUALIFIED.matcher(code).results().forEach(each -> used.add(each.group(1)));
        return used;
    }

    /** Class files also show the types that the source does not name. */
    @Nested
    @Tag("heavy")
    class CompiledClasses {
        private static final Pattern OTHER_THREADS = Pattern.compile(String.join(
                "|",
                "java.(lang.Thread|util.Timer).<init>.*",
                "java.util.concurrent.(Executors.new|(Scheduled)?ThreadPoolExecutor.<init>|ForkJoinPool).*",
                "java.util.concurrent.CompletableFuture.(supplyAsync|runAsync|orTimeout|completeOnTimeout|delayedExecutor).*",
                "java.util.concurrent.CompletableFuture.\\w+Async(?!.*Executor).*",
                "java.(net.http.HttpClient.new|lang.ref.Cleaner.create).*",
                "io.netty.*(EventLoop|EventLoopGroup|Timer|ThreadFactory).<init>.*"));

        private static final JavaClasses ALL = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .withImportOption(location -> !location.contains("-tests.jar"))
                .importPackages("org.flotilladb");

        @Test
        void dependenciesKeepTheLayers() {
            assertTrue(ALL.contain("org.flotilladb.proto.Envelope"), "generated classes are checked too");
            Set<String> violations = new TreeSet<>();
            for (JavaClass user : ALL) {
                user.getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency
                                .getTargetClass()
                                .getBaseComponentType()
                                .getPackageName())
                        .distinct()
                        .forEach(used -> layers.violation(user.getPackageName(), used)
                                .ifPresent(why -> violations.add(user.getSimpleName() + ": " + why)));
            }
            assertEquals("", String.join("\n", violations));
        }

        /** A thread of another kind could end with an Error, and nobody would notice: see docs/internals/threads.md. */
        @Test
        void allThreadsAndTimersAreWorkers() {
            Set<String> found = new TreeSet<>();
            for (JavaClass user : ALL) {
                if (!user.getPackageName().matches("org.flotilladb.(base.threads|server.cli|tools).*")) {
                    user.getCodeUnitAccessesFromSelf().stream()
                            .filter(access -> OTHER_THREADS
                                    .matcher(access.getTarget().getFullName())
                                    .matches())
                            .forEach(access -> found.add(user.getName().replaceAll(".*[.]|[$].*", "")));
                }
            }
            // The shutdown hooks, which the JVM starts; Netty's loops and timer, which outlast Errors; and a client
            // that is replaced after one.
            assertEquals(
                    Set.of(
                            "ProcessEnd",
                            "ServerMain",
                            "LastingLoop",
                            "NettyThreads",
                            "SharedHttpClient",
                            "Unreachable"),
                    found);
        }

        /** On a full heap, that of the JDK waits without its limit. */
        @Test
        void waitsWithALimitUseOurLatch() {
            noClasses()
                    .that()
                    .resideOutsideOfPackage("org.flotilladb.server.cli..")
                    .should()
                    .callMethod(CountDownLatch.class, "await", long.class, TimeUnit.class)
                    .check(ALL);
        }

        @Test
        void onlyThePackageH2OpensPrivateMembers() {
            noClasses()
                    .that(DescribedPredicate.not(resideInAPackage("org.flotilladb.engine.internal.h2")))
                    .should()
                    .callMethodWhere(JavaCall.Predicates.target(HasName.Predicates.name("setAccessible")))
                    .check(ALL);
        }

        @Test
        void shellAndSampleDataUsePlainJdbc() {
            noClasses()
                    .that(resideInAPackage("org.flotilladb.server.cli.shell..")
                            .or(JavaClass.Predicates.simpleName("SampleData")))
                    .should()
                    .dependOnClassesThat(resideInAnyPackage(
                                    "org.flotilladb.region..",
                                    "org.flotilladb.proto..",
                                    "org.flotilladb.engine..",
                                    "org.flotilladb.driver..")
                            // Only text utilities, without H2 and without a database.
                            .and(DescribedPredicate.not(
                                    JavaClass.Predicates.belongToAnyOf(SqlScanner.class, SqlToken.class))))
                    .check(ALL);
        }

        @Test
        void onlyLocalFilesUsesPosixPermissions() {
            noClasses()
                    .that(DescribedPredicate.not(resideInAPackage("org.flotilladb.base")))
                    .should()
                    .dependOnClassesThat()
                    .haveNameMatching("java.nio.file.attribute.Posix.*")
                    .check(ALL);
        }

        @Test
        void partsOfAReplicaDoNotKnowTheirOwner() {
            noClasses()
                    .that()
                    .resideInAPackage("org.flotilladb.region.store.replica")
                    .and()
                    .haveNameNotMatching(".*[.](RegionPeer|PeersByKey).*")
                    .should()
                    .dependOnClassesThat()
                    .haveSimpleName("RegionPeer")
                    .check(ALL);
        }
    }
}
