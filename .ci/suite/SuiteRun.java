package suite;

import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the test classes that a file lists. Writes the files "results", with a line for each test, and "connections". */
public final class SuiteRun implements TestExecutionListener {
    private final Map<String, Integer> runs = new HashMap<>();
    private final PrintWriter results;

    private SuiteRun(PrintWriter results) {
        this.results = results;
    }

    public static void main(String[] arguments) throws Exception {
        RedirectingDriver.replaceDriverOfH2();
        var classes = Files.readAllLines(Path.of(arguments[0])).stream().map(DiscoverySelectors::selectClass).toList();
        try (PrintWriter results = new PrintWriter("results")) {
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(classes).build(), new SuiteRun(results));
        }
        Files.writeString(Path.of("connections"), RedirectingDriver.flotillaConnections() + "\n");
        // Some tests leave threads behind.
        System.exit(0);
    }

    /** A class whose setup fails gets a line, too, because its tests get none. */
    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (!test.isTest() && result.getThrowable().isEmpty()) {
            return;
        }
        String line = name(test) + " " + result.getStatus();
        results.println(line + result.getThrowable().map(e -> " " + e.toString().replaceAll("\\s+", " ")).orElse(""));
        result.getThrowable().ifPresent(e -> {
            System.err.println(line);
            e.printStackTrace();
        });
    }

    /** The runs of a method with parameters are numbered, because their displayed names may differ between two JVMs. */
    private String name(TestIdentifier test) {
        String name = test.getSource().orElse(null) instanceof MethodSource method
                ? method.getClassName() + "#" + method.getMethodName()
                : test.getLegacyReportingName().replaceAll("\\s", "");
        int run = runs.merge(name, 1, Integer::sum);
        return run == 1 ? name : name + "[" + run + "]";
    }
}
