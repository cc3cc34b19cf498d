package org.flotilladb.sqltests.processes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Adds 250 ms to each fsync of a child process while it is switched on. Needs Linux and the C compiler {@code cc}. */
public final class SlowDisk {
    private static final String SOURCE = """
            #define _GNU_SOURCE
            #include <dlfcn.h>
            #include <stdlib.h>
            #include <unistd.h>
            static int slowly(const char *name, int file) {
              if (access(getenv("SLOW_DISK_SWITCH"), F_OK) == 0) usleep(250000);
              return ((int (*)(int)) dlsym(RTLD_NEXT, name))(file);
            }
            int fsync(int file) { return slowly("fsync", file); }
            int fdatasync(int file) { return slowly("fdatasync", file); }
            """;

    private final Path library;
    private final Path switchFile;

    /** Compiles a library in a new directory. Skips the test without a compiler. */
    public SlowDisk(Path directory) throws IOException {
        Path source = Files.writeString(Files.createDirectories(directory).resolve("slow.c"), SOURCE);
        library = directory.resolve("slow.so");
        switchFile = directory.resolve("on");
        List<String> command = List.of("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl");
        try (JavaProcess compiler = JavaProcess.start(directory, command, line -> {})) {
            assertEquals(0, compiler.waitFor(60_000), compiler::toString);
        } catch (IOException e) {
            abort("a slow disk needs the C compiler cc");
        }
    }

    /** Returns a command that runs another one with this disk. */
    public List<String> around(List<String> command) {
        return Stream.concat(
                        Stream.of("env", "LD_PRELOAD=" + library, "SLOW_DISK_SWITCH=" + switchFile), command.stream())
                .toList();
    }

    public void setSlow(boolean isSlow) throws IOException {
        if (isSlow) {
            Files.writeString(switchFile, "");
        } else {
            Files.deleteIfExists(switchFile);
        }
    }
}
