package org.flotilladb.region.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the dependencies between the packages of this module. */
@Tag("heavy")
class ArchitectureTest {
    private static final String ROOT = "org.flotilladb.region";
    private static final String ROCKSDB = ROOT + ".storage.rocksdb..";
    private static final String MEMORY = ROOT + ".storage.memory..";

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages(ROOT);

    @ParameterizedTest
    @MethodSource("packageDependencies")
    void packagesUseOnlyAllowedPackages(ArchRule rule) {
        rule.check(CLASSES);
    }

    static Iterable<ArchRule> packageDependencies() {
        return List.of(
                noClasses()
                        .that()
                        .resideInAPackage(ROOT + "..")
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage("io.netty..")
                        .because("the transport is an interface of proto"),
                classes()
                        .that()
                        .resideInAPackage(ROOT + "..")
                        .should()
                        .onlyDependOnClassesThat()
                        .resideInAnyPackage(
                                ROOT + "..",
                                "org.flotilladb.raft..",
                                "org.flotilladb.proto..",
                                "org.flotilladb.base",
                                "javax.management",
                                "com.google.protobuf..",
                                "org.rocksdb..",
                                "org.slf4j..",
                                "org.jspecify..",
                                "java..")
                        .because("the other modules depend on region"),
                SlicesRuleDefinition.slices().matching(ROOT + ".(**)").should().beFreeOfCycles(),
                only(".client..", ".runtime..").because("a client reaches Stores through requests and LocalNode"),
                only(".runtime").because("the interfaces do not depend on their implementations and users"),
                only(".runtime.system..", ".runtime"),
                only(".group..", ".runtime").because("a Raft group does not depend on its state machine"),
                only(".placement..", ".runtime", ".group..", ".store.mvcc..")
                        .because("the Placement Driver does not depend on Stores"),
                only(".placement.engine..", ".runtime").because("placement decisions are functions of heartbeats"),
                only(".store.mvcc..", ".runtime").because("MVCC consists of functions on stored versions"),
                noClasses()
                        .that()
                        .resideInAPackage(ROOT + ".store.replica")
                        .and()
                        .haveNameNotMatching(".*[.](RegionPeer|PeersByKey).*")
                        .should()
                        .dependOnClassesThat()
                        .haveSimpleName("RegionPeer")
                        .because("the parts of a replica do not know their owner"),
                only(".storage.rocksdb..", ".runtime..")
                        .because("an implementation depends only on its interface and on threads"),
                only(".storage.memory..", ".runtime").because("an implementation depends only on its interface"),
                noClasses()
                        .that()
                        .resideInAPackage(ROOT + ".store..")
                        .and()
                        .resideOutsideOfPackages(ROCKSDB, MEMORY)
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage(
                                ROOT + ".client..",
                                ROOT + ".placement.engine..",
                                ROOT + ".runtime.system..",
                                ROCKSDB,
                                MEMORY)
                        .because("a Store uses the interfaces of other packages, not their implementations"));
    }

    private static ArchRule only(String from, String... to) {
        List<String> allowed = new ArrayList<>(List.of(
                ROOT + from,
                "java..",
                "com.google.protobuf..",
                "org.slf4j..",
                "org.jspecify..",
                "org.flotilladb.base",
                "org.flotilladb.proto..",
                "org.flotilladb.raft.."));
        Arrays.stream(to).forEach(each -> allowed.add(ROOT + each));
        if (ROCKSDB.equals(ROOT + from)) {
            allowed.addAll(List.of("org.rocksdb..", "javax.management"));
        }
        return classes()
                .that()
                .resideInAPackage(ROOT + from)
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(allowed.toArray(String[]::new))
                        .or(DescribedPredicate.describe("arrays", JavaClass::isArray)));
    }
}
