package org.flotilladb.junit;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.server.node.testing.CommitFaults;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/** The runs of a test with {@link FaultAtEachCommit}. */
final class FaultRuns implements TestTemplateInvocationContextProvider {
    /** The time of all runs grows with the square of the commits. */
    private static final int MAX_COMMITS = 200;

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getTestMethod(), FaultAtEachCommit.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        FaultAtEachCommit mode = AnnotationSupport.findAnnotation(context.getTestMethod(), FaultAtEachCommit.class)
                .orElseThrow();
        FlotillaExtension.annotation(context);
        if (mode.commit() < 0 || mode.faults().length == 0) {
            throw new ExtensionConfigurationException(
                    "@FaultAtEachCommit needs at least one fault, and a commit that is 0 or more.");
        }
        if (mode.commit() > 0) {
            return withFaults(mode, mode.commit());
        }
        CountingRun first = new CountingRun();
        // JUnit runs each element before it takes the next one.
        Stream<Supplier<Stream<TestTemplateInvocationContext>>> parts = Stream.of(
                () -> Stream.of(first),
                () -> IntStream.rangeClosed(1, first.commits).boxed().flatMap(commit -> withFaults(mode, commit)));
        return parts.flatMap(Supplier::get);
    }

    private static Stream<TestTemplateInvocationContext> withFaults(FaultAtEachCommit mode, int commit) {
        return Stream.of(mode.faults()).map(fault -> new FaultyRun(commit, fault, mode.commit() > 0));
    }

    private interface TestRun extends TestTemplateInvocationContext, InvocationInterceptor {
        @Override
        default List<Extension> getAdditionalExtensions() {
            return List.of(this);
        }
    }

    private static final class CountingRun implements TestRun {
        /** 0 until the test has passed. */
        private int commits;

        @Override
        public String getDisplayName(int index) {
            return "without a fault";
        }

        @Override
        public void interceptTestTemplateMethod(
                Invocation<@Nullable Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
                throws Throwable {
            CommitFaults faults = FlotillaExtension.cluster(context).commits();
            long before = faults.count();
            test.proceed();
            long counted = faults.count() - before;
            if (counted == 0) {
                throw new AssertionError(
                        "The test commits no change of rows, so no commit can fail. Does it use the database of"
                                + " @FlotillaTest, and is it free of @Transactional?");
            }
            if (counted > MAX_COMMITS) {
                throw new AssertionError("The test has " + counted + " commits, and @FaultAtEachCommit allows "
                        + MAX_COMMITS + ": move its preparation to @BeforeEach, or split it.");
            }
            commits = (int) counted;
        }
    }

    /** @param isRequested false if the commit was counted in another run, which may have had more of them */
    private record FaultyRun(int commit, CommitFault fault, boolean isRequested) implements TestRun {
        @Override
        public String getDisplayName(int index) {
            return fault + " at commit " + commit;
        }

        @Override
        public void interceptTestTemplateMethod(
                Invocation<@Nullable Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
                throws Throwable {
            TestCluster cluster = FlotillaExtension.cluster(context);
            cluster.failCommitOfRun(commit, fault);
            boolean isUnused;
            try {
                proceed(test);
            } finally {
                isUnused = cluster.commits().clear();
            }
            String fewer = "This run had fewer than " + commit + " commits, so nothing has failed.";
            if (isUnused && isRequested) {
                throw new AssertionError(fewer);
            }
            Assumptions.assumeFalse(isUnused, fewer);
        }

        @Override
        public void interceptAfterEachMethod(
                Invocation<@Nullable Void> method, ReflectiveInvocationContext<Method> call, ExtensionContext context)
                throws Throwable {
            proceed(method);
        }

        private void proceed(Invocation<@Nullable Void> method) throws Throwable {
            try {
                method.proceed();
            } catch (TestAbortedException e) {
                throw e;
            } catch (Exception | AssertionError e) {
                throw new AssertionError(
                        "With " + getDisplayName(0) + ": " + e + "\nRepeat it with @FaultAtEachCommit(commit = "
                                + commit + ", faults = CommitFault." + fault + ")",
                        e);
            }
        }
    }
}
