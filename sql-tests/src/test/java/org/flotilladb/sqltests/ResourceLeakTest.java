package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.leaks.RepeatedUse;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Repeated opens, TRUNCATE and failing DDL statements leak no objects, threads or open files. */
class ResourceLeakTest {
    /** The default run has fewer node starts, because a start takes longer than the other operations. */
    private static final int STARTS = Integer.getInteger("flotilla.starts", 250);

    private static final long TIMEOUT_MS = 600_000 + STARTS * 1000L;
    /** Disables optimized compilation, which costs more than it saves in short runs. */
    private static final List<String> OPTIONS = List.of("-Xmx200m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    @TempDir
    Path directory;

    @Test
    @Tag("slow")
    void repeatedUseLeaksNoObjects() throws IOException {
        assertNothingLeft(20, 20);
    }

    @Test
    @Tag("slow")
    void thousandRepetitionsLeakNothing() throws IOException {
        assertNothingLeft(STARTS, 1000);
    }

    private void assertNothingLeft(int nodeStarts, int repetitions) throws IOException {
        List<Integer> ports = ReservedPorts.ports(2);
        List<String> arguments =
                List.of(directory.toString(), "" + ports.get(0), "" + ports.get(1), "" + nodeStarts, "" + repetitions);
        try (JavaProcess process = JavaProcess.start(
                directory, OPTIONS, RepeatedUse.class.getName(), arguments, ResourceLeakTest::printFigures)) {
            process.waitFor(TIMEOUT_MS);
            assertTrue(process.output().contains("nothing left"), process::toString);
        }
    }

    private static void printFigures(String line) {
        if (line.startsWith("after ")) {
            System.out.println(line);
        }
    }
}
