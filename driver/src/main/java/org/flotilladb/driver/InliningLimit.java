package org.flotilladb.driver;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.JMException;
import javax.management.ObjectName;
import org.flotilladb.base.threads.Workers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps HotSpot's optimizing compiler from inlining large methods into those of Flotilla and H2. A write passes thousands of methods once
 * each, and the compiler would compile each of them again for its callers. With few processors, requests wait for this work for minutes.
 * The methods of the application are compiled as before. Thread-safe.
 */
final class InliningLimit {
    private static final Logger LOG = LoggerFactory.getLogger(InliningLimit.class);

    /** With more processors, the compiler has some for itself. */
    private static final int MAX_PROCESSORS = 4;

    /** A short program should not pay for the server of JMX, and has little to optimize. */
    private static final long DELAY_NS = 1_000_000_000L;

    private static final AtomicBoolean IS_ADDED = new AtomicBoolean();

    private InliningLimit() {}

    /** Adds the compiler directive on another thread, once for the process. Returns what cancels that. */
    static AutoCloseable addSoon() {
        Workers thread = new Workers("flotilla-inlining", 1).endingAfter(0);
        String isUseful = String.valueOf(Runtime.getRuntime().availableProcessors() <= MAX_PROCESSORS);
        if (Boolean.parseBoolean(System.getProperty("flotilla.limitInlining", isUseful)) && !IS_ADDED.get()) {
            thread.schedule(DELAY_NS, InliningLimit::add);
        }
        return thread::finish;
    }

    private static void add() {
        if (IS_ADDED.getAndSet(true)) {
            return;
        }
        // The build writes this list, see ListLargeMethods.
        try (InputStream methods = InliningLimit.class.getResourceAsStream("large-methods.txt")) {
            if (methods != null && isDefault("FreqInlineSize") && isDefault("TieredStopAtLevel")) {
                add(directive(new String(methods.readAllBytes(), StandardCharsets.UTF_8)));
            }
        } catch (IOException | JMException | RuntimeException | LinkageError e) {
            LOG.info("This JVM takes no compiler directive, so Flotilla warms up more slowly: {}", e.toString());
        }
    }

    private static boolean isDefault(String option) {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return jvm.getVMOption(option).getOrigin() == VMOption.Origin.DEFAULT;
    }

    /** The one jar has the libraries in other packages. Its build changes the names in these constants, but not in the list. */
    private static String directive(String methods) {
        String inline = '"' + ("-" + methods).replace("\n", "\", \"-") + '"';
        return ("[{match: [\"org/flotilladb/*.*\", \"{h2}*.*\"], c2: {inline: [" + inline + "]}}]")
                .replace("{h2}", "org/h2/")
                .replace("{netty}", "io/netty/")
                .replace("{protobuf}", "com/google/protobuf/");
    }

    private static void add(String directive) throws IOException, JMException {
        Path file = Files.createTempFile("flotilla-directive", ".json");
        try {
            Files.writeString(file, directive);
            Object answer = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "compilerDirectivesAdd",
                            new Object[] {new String[] {'"' + file.toString() + '"'}},
                            new String[] {String[].class.getName()});
            LOG.debug("Limiting the inlining: {}", answer);
        } finally {
            Files.delete(file);
        }
    }
}
