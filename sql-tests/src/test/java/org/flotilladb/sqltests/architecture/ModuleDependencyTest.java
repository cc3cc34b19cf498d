package org.flotilladb.sqltests.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.properties.HasName;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Checks the dependencies between modules and packages, in their classes and their poms. ARCHITECTURE.md explains them. */
@Tag("heavy")
class ModuleDependencyTest {

    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("org.flotilladb");

    private static final String RAFT = "org.flotilladb.raft..";
    private static final String PROTO = "org.flotilladb.proto..";
    private static final String BASE = "org.flotilladb.base..";
    private static final String REGION = "org.flotilladb.region..";
    private static final String TOOLS = "org.flotilladb.tools..";
    private static final String ENGINE = "org.flotilladb.engine..";
    private static final String SERVER = "org.flotilladb.server.node..";
    private static final String CONSOLE = "org.flotilladb.console..";
    private static final String CLI = "org.flotilladb.server.cli..";
    private static final List<String> INTEGRATIONS = List.of(
            "org.flotilladb.spring..",
            "org.flotilladb.flyway..",
            "org.flotilladb.liquibase..",
            "org.flotilladb.micrometer..",
            "org.flotilladb.quarkus..");
    private static final String SPRING = "org.springframework..";
    private static final String FLYWAY = "org.flywaydb..";
    private static final String LIQUIBASE = "liquibase..";
    private static final String ASM = "org.objectweb.asm";
    private static final String SLF4J = "org.slf4j..";
    private static final String PROTOBUF = "com.google.protobuf..";

    @ParameterizedTest
    @MethodSource("modules")
    void modulesHaveOnlyPermittedDependencies(Module module) {
        List<String> allowed = new ArrayList<>(module.packages());
        allowed.addAll(module.mayUse());
        // Arrays of primitives have no package.
        allowed.addAll(List.of(
                "java..",
                "javax..",
                "jdk.net..",
                "jdk.jfr",
                "org.w3c.dom",
                "org.xml.sax..",
                "org.jspecify.annotations",
                ""));
        classes()
                .that(in(module.packages()))
                .should()
                .onlyDependOnClassesThat(in(allowed))
                .check(ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"raft", "tools", "proto", "region", "engine", "driver", "server"})
    void packagesOfAModuleHaveNoCycles(String module) {
        slices().assignedFrom(new PackagesOf("org.flotilladb." + module))
                .should()
                .beFreeOfCycles()
                .check(ALL);
    }

    @Test
    void clientDoesNotDependOnStore() {
        noClasses()
                .that(resideInAPackage("org.flotilladb.region.client.."))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                        "org.flotilladb.region.store..",
                        "org.flotilladb.region.group..",
                        "org.flotilladb.region.placement..",
                        "org.rocksdb.."))
                .check(ALL);
    }

    @Test
    void driverUsesOnlyClientAndRuntimeOfRegion() {
        noClasses()
                .that(resideInAnyPackage("org.flotilladb", "org.flotilladb.driver.."))
                .should()
                .dependOnClassesThat(resideInAPackage(REGION)
                        .and(DescribedPredicate.not(resideInAnyPackage(
                                "org.flotilladb.region.client..", "org.flotilladb.region.runtime.."))))
                .check(ALL);
    }

    @Test
    void otherModulesDoNotUseEngineInternals() {
        noClasses()
                .that(DescribedPredicate.not(resideInAPackage(ENGINE)))
                .should()
                .dependOnClassesThat(resideInAPackage("org.flotilladb.engine.internal.."))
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
    void shellAndBenchmarkUsePlainJdbc() {
        noClasses()
                .that(resideInAnyPackage(
                        "org.flotilladb.server.cli.shell..",
                        "org.flotilladb.server.cli.demo..",
                        "org.flotilladb.tools.bench..",
                        "org.flotilladb.tools.workload.."))
                .should()
                .dependOnClassesThat(resideInAnyPackage(REGION, PROTO, ENGINE, "org.flotilladb.driver..")
                        // Only text utilities, without H2 and without a database.
                        .and(DescribedPredicate.not(
                                JavaClass.Predicates.belongToAnyOf(SqlScanner.class, SqlToken.class))))
                .check(ALL);
    }

    @Test
    void onlyLocalFilesUsesPosixPermissions() {
        noClasses()
                .that(DescribedPredicate.not(resideInAPackage(BASE)))
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java.nio.file.attribute.Posix.*")
                .check(ALL);
    }

    @Test
    void testChecksAllModules() {
        modules()
                .forEach(module -> assertTrue(
                        ALL.stream().anyMatch(in(module.packages())::test), "no class of " + module + " was found"));
        assertTrue(ALL.contain("org.flotilladb.proto.Envelope"), "generated classes are checked too");
        assertTrue(ALL.that(alwaysTrue()).size() > 200);
    }

    // ---- poms

    private static Path root() {
        return Path.of(System.getProperty("flotilla.root"));
    }

    /** The direct dependencies that a module brings to its users: those that are neither optional nor for tests. */
    private static Map<String, String> handedOn(String module) throws Exception {
        Element project = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(root().resolve(module).resolve("pom.xml").toFile())
                .getDocumentElement();
        Map<String, String> result = new TreeMap<>();
        NodeList dependencies = project.getElementsByTagName("dependency");
        for (int i = 0; i < dependencies.getLength(); i++) {
            Element dependency = (Element) dependencies.item(i);
            if (!text(dependency, "scope").equals("test")
                    && !text(dependency, "optional").equals("true")) {
                result.put(text(dependency, "artifactId"), text(dependency, "groupId"));
            }
        }
        return result;
    }

    private static String text(Element of, String name) {
        NodeList found = of.getElementsByTagName(name);
        return found.getLength() == 0 ? "" : found.item(0).getTextContent().trim();
    }

    private static Map<String, String> handedOnByAll(String module) throws Exception {
        Map<String, String> all = new TreeMap<>();
        for (Map.Entry<String, String> each : handedOn(module).entrySet()) {
            all.put(each.getKey(), each.getValue());
            if (each.getValue().equals("org.flotilladb")) {
                all.putAll(handedOnByAll(each.getKey().substring("flotilla-".length())));
            }
        }
        return all;
    }

    @Test
    void driverDoesNotDependOnRocksDb() throws Exception {
        Map<String, String> driver = handedOnByAll("driver");
        assertTrue(driver.containsKey("h2") && driver.containsKey("flotilla-raft"), driver.toString());
        assertEquals(
                List.of(
                        "asm",
                        "flotilla-base",
                        "flotilla-engine",
                        "flotilla-proto",
                        "flotilla-raft",
                        "flotilla-region",
                        "h2",
                        "netty-codec-base",
                        "netty-handler",
                        "protobuf-java",
                        "slf4j-api"),
                List.copyOf(driver.keySet()));
    }

    @Test
    void embeddedNodeDoesNotDependOnCommandLineLibraries() throws Exception {
        Set<String> added = new TreeSet<>(handedOnByAll("server").keySet());
        added.removeAll(handedOnByAll("driver").keySet());
        assertEquals(Set.of("flotilla-driver", "netty-codec-http", "rocksdbjni"), added);
    }

    @Test
    void historyCheckersUseOnlyTheJdk() {
        classes()
                .that(resideInAPackage("org.flotilladb.tools.history..")
                        .and(DescribedPredicate.not(resideInAPackage("..history.file"))))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage("org.flotilladb.tools.history..", "java..", ""))
                .check(ALL);
    }

    @Test
    void nodesDoNotDependOnCommandLine() {
        noClasses()
                .that(resideInAPackage("org.flotilladb.server.node.."))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                        "org.flotilladb.server.cli..",
                        TOOLS,
                        "picocli..",
                        "org.jline..",
                        "de.siegmar.fastcsv..",
                        "org.dhatim.fastexcel..",
                        "com.fasterxml.jackson.core..",
                        "org.HdrHistogram..",
                        "org.bouncycastle.."))
                .check(ALL);
    }

    @Test
    void raftHasNoDependencies() throws Exception {
        assertEquals(Map.of(), handedOn("raft"));
    }

    @Test
    void onlyParentPomHasVersions() throws Exception {
        for (String module : List.of(
                "raft",
                "proto",
                "base",
                "region",
                "tools",
                "engine",
                "driver",
                "server",
                "integrations/console",
                "cli",
                "packaging/bundle",
                "integrations/junit",
                "integrations/testcontainers",
                "sql-tests")) {
            String pom = Files.readString(root().resolve(module).resolve("pom.xml"));
            String own = pom.substring(pom.indexOf("</parent>"));
            assertTrue(!own.contains("<version>"), module + "/pom.xml has a version of its own");
        }
    }

    /**
     * A module.
     *
     * @param packages the packages of the module
     * @param mayUse the packages of other modules and libraries that it may use; the JDK is always permitted
     */
    private record Module(String name, List<String> packages, List<String> mayUse) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Module> modules() {
        return Stream.of(
                new Module("raft", List.of(RAFT), List.of()),
                new Module("proto", List.of(PROTO), List.of(PROTOBUF, "io.netty..", ASM, SLF4J)),
                new Module("base", List.of(BASE), List.of()),
                new Module("region", List.of(REGION), List.of(BASE, RAFT, PROTO, PROTOBUF, "org.rocksdb..", SLF4J)),
                new Module(
                        "tools",
                        List.of(TOOLS),
                        List.of(
                                BASE,
                                RAFT,
                                PROTO,
                                PROTOBUF,
                                REGION,
                                "com.fasterxml.jackson.core..",
                                "org.HdrHistogram..",
                                "com.sun.management..")),
                new Module("engine", List.of(ENGINE), List.of(BASE, "org.h2..", SLF4J)),
                new Module(
                        "driver",
                        List.of("org.flotilladb", "org.flotilladb.driver.."),
                        List.of(BASE, ENGINE, REGION, PROTO, PROTOBUF, "org.h2..", ASM, SLF4J)),
                new Module(
                        "integrations",
                        INTEGRATIONS,
                        List.of(
                                "org.flotilladb",
                                "org.flotilladb.driver",
                                "org.flotilladb.driver.health",
                                "org.flotilladb.driver.metrics",
                                "io.micrometer..",
                                SLF4J,
                                SPRING,
                                FLYWAY,
                                LIQUIBASE,
                                "io.smallrye.config",
                                "org.eclipse.microprofile.config..")),
                new Module(
                        "server",
                        List.of(SERVER),
                        List.of(
                                BASE,
                                "org.flotilladb.driver..",
                                ENGINE,
                                REGION,
                                PROTO,
                                PROTOBUF,
                                SLF4J,
                                "org.h2.engine",
                                "org.h2.result",
                                "org.h2.util",
                                "org.h2.value",
                                "io.netty..",
                                "com.sun.management..")),
                // These packages have the same names and types in the one jar.
                new Module(
                        "console",
                        List.of(CONSOLE),
                        List.of(
                                "org.flotilladb.server.node.http",
                                "org.flotilladb.driver.health",
                                "org.flotilladb.engine")),
                new Module(
                        "cli",
                        List.of(CLI),
                        List.of(
                                "org.flotilladb",
                                CONSOLE,
                                BASE,
                                SERVER,
                                "org.flotilladb.driver..",
                                ENGINE,
                                REGION,
                                TOOLS,
                                PROTO,
                                PROTOBUF,
                                SLF4J,
                                "ch.qos.logback..",
                                "picocli..",
                                "org.jline..",
                                "de.siegmar.fastcsv..",
                                "org.dhatim.fastexcel..",
                                "com.fasterxml.jackson.core..",
                                "org.bouncycastle..",
                                "com.sun.management..")));
    }

    private static DescribedPredicate<JavaClass> in(List<String> packages) {
        return resideInAnyPackage(packages.toArray(new String[0]));
    }

    /** Each package below a root is a slice. */
    private record PackagesOf(String root) implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass javaClass) {
            String name = javaClass.getPackageName();
            return name.equals(root) || name.startsWith(root + ".")
                    ? SliceIdentifier.of(name)
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "packages of " + root;
        }
    }
}
