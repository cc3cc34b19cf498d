package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.List;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Temporary files contain rows. Windows keeps them when their process is killed. */
@Tag("slow")
class TemporaryFilesTest {
    @TempDir
    private Path folder;

    @Test
    void nextStartDeletesFilesOfKilledProcessesOnly() throws Exception {
        Path temporary = Files.createDirectory(folder.resolve("temporary"));
        Files.createFile(temporary.resolve("flotilla-0.1.0.tar.gz"));
        try (JavaProcess running = start("hold");
                JavaProcess killed = start("hold")) {
            killed.kill();
            try (JavaProcess next = start("jdbc:flotilla:file:next")) {
                running.endInput();
                assertEquals(0, running.waitFor(120_000), running::toString);
            }
        }
        assertEquals(
                List.of("flotilla-0.1.0.tar.gz"),
                List.of(temporary.toFile().list((in, name) -> name.matches("flotilla-(?!rocksdb).*"))));
    }

    private JavaProcess start(String task) throws IOException, InterruptedException {
        List<String> options = JavaProcess.usualOptionsAnd("-Djava.io.tmpdir=" + folder.resolve("temporary"));
        JavaProcess process = JavaProcess.start(folder, options, Child.class.getName(), List.of(task), line -> {});
        process.awaitOutput("ready"::equals, 120_000);
        return process;
    }

    /** Opens the database of a URL, or holds a file until its input ends. */
    static final class Child {
        public static void main(String[] arguments) throws Exception {
            if (arguments[0].startsWith("jdbc:")) {
                DriverManager.getConnection(arguments[0]).close();
                System.out.println("ready");
                return;
            }
            try (TemporaryFile file = new TemporaryFile(".rows", TemporarySpace.unlimited())) {
                file.append(new byte[] {7}, 0, 1);
                System.out.println("ready");
                System.in.readAllBytes();
                assertEquals(7, file.input(0).read());
            }
        }
    }
}
