package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.flotilladb.Driver;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.netty.NettyThreads;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlyClassesTest {
    @ParameterizedTest
    @CsvSource({"FILE, false", "CLUSTER, true"})
    void classesOfConflictsAreFoundAndTheDriverIsNotRegistered(JdbcUrl.Kind kind, boolean hasNetwork) {
        Set<String> found = new HashSet<>();
        EarlyClasses.visit(kind, () -> false, found::add);
        assertTrue(found.contains(LockInfo.class.getName()));
        assertFalse(found.contains(Driver.class.getName()));
        assertEquals(hasNetwork, found.contains(NettyThreads.class.getName()));
    }

    /** The JVM lists each class that it initializes. */
    @Test
    void classesOfTheJdkForNumbersInMessagesAreInitialized(@TempDir Path folder) throws Exception {
        Path log = folder.resolve("log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xlog:class+init",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertEquals(0, process.waitFor());
        for (String name : Set.of("FDBigInteger", "MathUtils")) {
            assertTrue(Files.readString(log).contains("Initializing 'jdk/internal/math/" + name + "'"), name);
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] arguments) {
            EarlyClasses.initializeAll(JdbcUrl.Kind.FILE, () -> true);
        }
    }
}
