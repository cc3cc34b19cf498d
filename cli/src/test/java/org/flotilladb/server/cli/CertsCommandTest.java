package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CertsCommandTest {
    @TempDir
    private Path folder;

    @Test
    void outputNamesDirectoriesTheirMachinesAndOptions() {
        CapturedMain run = CapturedMain.run("certs", folder.toString(), "db1,10.0.0.1", "bücher.example");
        assertEquals(0, run.code(), run.err());
        List<String> lines = run.out().lines().toList();
        assertEquals(5, lines.size(), run.out());
        assertTrue(lines.get(0).startsWith("Created " + folder.resolve("db1") + ", valid until "), run.out());
        assertTrue(lines.get(0).endsWith("Copy it to db1 and start the node with: --certs DIR"), run.out());
        assertTrue(Files.exists(folder.resolve("bücher.example/node.crt")), run.out());
        assertTrue(lines.get(2).contains(folder.resolve("client-SA").toString()), run.out());
        assertTrue(lines.get(2).endsWith(";CERTS=DIR"), run.out());
        assertTrue(lines.get(3).endsWith(";CA=FILE"), run.out());

        CapturedMain again = CapturedMain.run("certs", folder.toString(), "--user", "ANN");
        assertEquals(0, again.code(), again.err());
        assertTrue(Files.exists(folder.resolve("client-ANN/client.key")), again.out());
        assertTrue(CapturedMain.run("certs", folder.toString()).out().startsWith("Kept "));
    }

    @Test
    void renewalSaysWhatItHasReplacedAndForWhichNames() {
        CapturedMain.run("certs", folder.toString(), "db1,10.0.0.1");
        List<String> lines = CapturedMain.run("certs", folder.toString(), "db1,10.0.0.2", "db2", "--renew")
                .out()
                .lines()
                .toList();
        assertTrue(lines.get(0).startsWith("Renewed " + folder.resolve("db1") + " for db1,10.0.0.2,"), lines::toString);
        assertTrue(lines.get(0).endsWith("needs no restart."), lines::toString);
        assertTrue(lines.get(1).startsWith("Created " + folder.resolve("db2")), lines::toString);
        assertTrue(lines.get(2).startsWith("Renewed " + folder.resolve("client-SA")), lines::toString);
    }

    @Test
    void directoryHasTheFirstNameAsItWasWritten() {
        CapturedMain run = CapturedMain.run("certs", folder.toString(), "[2001:DB8::1],db1", "10.0.0.5", "DB2.");
        assertEquals(0, run.code(), run.err());
        for (String directory : List.of(OS.WINDOWS.isCurrentOs() ? "2001_db8__1" : "2001:db8::1", "10.0.0.5", "db2")) {
            assertTrue(Files.exists(folder.resolve(directory).resolve("node.crt")), run.out());
        }
    }

    @Test
    void invalidInputExitsWith2AndWritesNothing() {
        Path target = folder.resolve("certs");
        assertError(2, "'db1:7411' is neither a host name nor an IP address", target.toString(), "db1:7411");
        assertError(2, "--days wants a number from 1 to 3650, but got 0", target.toString(), "db1", "--days", "0");
        assertError(2, "two certificates would be in the directory db1", target.toString(), "db1", "DB1");
        assertError(2, "--user cannot be 'node'", target.toString(), "db1", "--user", "node");
        assertError(2, "'DIR'");
        assertFalse(Files.exists(target));
    }

    @Test
    void unusableDirectoryIsReported() throws Exception {
        Path file = Files.writeString(folder.resolve("file"), "");
        assertError(1, file + " is a file", file.toString(), "db1");
        assertError(1, file.resolve("certs") + (OS.WINDOWS.isCurrentOs() ? "" : ": "), file + "/certs", "db1");
        Files.writeString(folder.resolve("ca.crt"), "");
        assertError(1, "ca.key is missing", folder.toString(), "db1");
    }

    private static void assertError(int code, String message, String... arguments) {
        String[] line = new String[arguments.length + 1];
        line[0] = "certs";
        System.arraycopy(arguments, 0, line, 1, arguments.length);
        CapturedMain run = CapturedMain.run(line);
        assertEquals(code, run.code(), run.err());
        assertEquals("", run.out());
        assertEquals(1, run.err().lines().count(), run.err());
        assertTrue(run.err().contains(message), run.err());
    }
}
