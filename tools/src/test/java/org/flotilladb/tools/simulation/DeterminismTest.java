package org.flotilladb.tools.simulation;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.BaseStream;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Rejects calls that would make a simulated run depend on more than its seed. The rules hold for the simulator and for all
 * code that it runs. The message of each rule names the replacement.
 */
@Tag("heavy")
class DeterminismTest {
    private static final String REGION = "org.flotilladb.region";
    private static final String SIMULATION = "org.flotilladb.tools.simulation";
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages(REGION, SIMULATION);

    /** All code below SQL except the implementations that access the operating system. */
    private static final DescribedPredicate<JavaClass> DETERMINISTIC = resideInAnyPackage(
                    REGION + "..", SIMULATION + "..")
            .and(DescribedPredicate.not(resideInAnyPackage(REGION + ".runtime.system..", REGION + "..rocks*..")))
            .as("deterministic code");

    private static ArchRule noCall(Class<?> owner, String method, String instead) {
        return noClasses()
                .that(DETERMINISTIC)
                .should()
                .callMethod(owner, method)
                .because(instead);
    }

    static Iterable<ArchRule> rules() {
        return List.of(
                noCall(System.class, "nanoTime", "time comes from the Clock"),
                noCall(System.class, "currentTimeMillis", "time comes from the Clock"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .dependOnClassesThat()
                        .resideInAnyPackage("java.time..")
                        .because("time comes from the Clock"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .dependOnClassesThat()
                        .belongToAnyOf(
                                Random.class,
                                SecureRandom.class,
                                ThreadLocalRandom.class,
                                SplittableRandom.class,
                                UUID.class)
                        .because("random numbers come from the RandomSource"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .callMethod(Math.class, "random")
                        .because("random numbers come from the RandomSource"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .callMethod(Thread.class, "sleep", long.class)
                        .orShould()
                        .callMethod(Thread.class, "start")
                        .because("tasks run later through the Scheduler"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .dependOnClassesThat()
                        .belongToAnyOf(ForkJoinPool.class)
                        .orShould()
                        .callMethod(BaseStream.class, "parallel")
                        .orShould()
                        .callMethod(Collection.class, "parallelStream")
                        .because("tasks run through the Scheduler"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .callMethodWhere(
                                target(CompletableFuture.class, ".*Async|runAsync|supplyAsync|delayedExecutor"))
                        .because("the common pool is not the Scheduler"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .dependOnClassesThat()
                        .belongToAnyOf(
                                HashMap.class,
                                HashSet.class,
                                IdentityHashMap.class,
                                WeakHashMap.class,
                                ConcurrentHashMap.class)
                        .because("their order is not fixed: use TreeMap, TreeSet, ConcurrentSkipListMap"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .callMethodWhere(target(Map.class, "of|ofEntries|copyOf"))
                        .orShould()
                        .callMethodWhere(target(Set.class, "of|copyOf"))
                        .because("their order changes from process to process: use TreeMap, TreeSet"),
                noClasses()
                        .that(DETERMINISTIC)
                        .should()
                        .callMethodWhere(target(Collectors.class, "toMap|toSet|groupingBy.*|partitioningBy"))
                        .because("their order is not fixed: collect into a TreeMap or TreeSet"));
    }

    private static DescribedPredicate<JavaMethodCall> target(Class<?> owner, String names) {
        return DescribedPredicate.describe(
                "target is " + owner.getSimpleName() + "." + names,
                call -> call.getTargetOwner().isEquivalentTo(owner)
                        && call.getName().matches(names));
    }

    @ParameterizedTest
    @MethodSource("rules")
    void simulatedCodeDependsOnlyOnItsSeed(ArchRule rule) {
        rule.check(CLASSES);
    }
}
