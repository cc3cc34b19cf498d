package org.flotilladb.base.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LatchTest {
    @Test
    void waitEndsAtItsLimitOrWhenTheLatchIsReleased() throws InterruptedException {
        Latch latch = new Latch();
        assertFalse(latch.await(-1, TimeUnit.MILLISECONDS));
        assertFalse(latch.await(1, TimeUnit.MILLISECONDS));

        new Thread(latch::release).start();

        assertTrue(latch.await(1, TimeUnit.MINUTES));
        assertTrue(latch.isReleased());
    }

    @Test
    void waitKeepsItsLimitOnAFullHeap() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx8m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName())
                .start();
        try {
            assertTrue(process.waitFor(60, TimeUnit.SECONDS), "the wait has not ended");
            assertEquals(0, process.exitValue());
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Application {
        @SuppressWarnings("UnusedVariable") // It keeps the heap full.
        private static Object[] report;

        private Application() {}

        public static void main(String[] arguments) throws InterruptedException {
            Latch latch = new Latch();
            // The first call needs the heap to link its classes.
            latch.await(1, TimeUnit.MILLISECONDS);
            try {
                while (true) {
                    report = new Object[] {report};
                }
            } catch (OutOfMemoryError e) {
                latch.await(1, TimeUnit.MILLISECONDS);
                report = null;
            }
        }
    }
}
