package org.flotilladb.base;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs {@code Class#method} of the test classes in the working directory without Maven, which needs longer to start than many a test. */
public final class SingleTestRun {
    private SingleTestRun() {}

    public static void main(String[] arguments) {
        String[] names = arguments[0].split("#", 2);
        PostDiscoveryFilter methods = test -> FilterResult.includedIf(names.length == 1
                || test.getSource()
                        .filter(source -> source instanceof MethodSource method
                                && method.getMethodName().equals(names[1]))
                        .isPresent());
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(
                                        DiscoverySelectors.selectClasspathRoots(Set.of(Path.of("target/test-classes"))))
                                .filters(ClassNameFilter.includeClassNamePatterns(".*\\." + names[0]), methods)
                                .build(),
                        listener);
        TestExecutionSummary summary = listener.getSummary();
        summary.printFailuresTo(new PrintWriter(System.out, true, StandardCharsets.UTF_8));
        System.out.println(arguments[0] + ": " + summary.getTestsSucceededCount() + " passed, "
                + summary.getTotalFailureCount() + " failed");
        System.exit(summary.getTestsSucceededCount() > 0 && summary.getTotalFailureCount() == 0 ? 0 : 1);
    }
}
