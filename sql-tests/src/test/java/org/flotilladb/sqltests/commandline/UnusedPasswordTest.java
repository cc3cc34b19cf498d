package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node that does not use FLOTILLA_ADMIN_PASSWORD says so. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(300)
class UnusedPasswordTest {
    private static final String WARNING = "FLOTILLA_ADMIN_PASSWORD is ignored";
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    private Path folder;

    @Test
    void applicationWarnsIfItCreatesAnotherAdministrator() throws Exception {
        assertEquals(0, warningsOfApplication("same", "sa", "secret"));
        assertEquals(1, warningsOfApplication("other", "app", "secret"));
        assertEquals(0, warningsOfApplication("other", "app", "secret"));
    }

    @Test
    void serverWithoutCertificatesWarns() throws Exception {
        try (JavaProcess server = start("server", "--data", "data", "--listen", ReservedPorts.address())) {
            server.awaitOutput(line -> true, TIMEOUT_MS);
            server.terminate();
            server.waitFor(TIMEOUT_MS);
            assertEquals(1, warnings(server), server::toString);
        }
    }

    private long warningsOfApplication(String directory, String user, String password) throws Exception {
        String url = "jdbc:flotilla:node:" + directory;
        try (JavaProcess shell = start("shell", url, "--user", user, "--password=" + password)) {
            shell.send("SELECT 1;\n");
            shell.endInput();
            assertEquals(0, shell.waitFor(TIMEOUT_MS), shell::toString);
            return warnings(shell);
        }
    }

    private static long warnings(JavaProcess ended) {
        return ended.errors().stream().filter(line -> line.contains(WARNING)).count();
    }

    private JavaProcess start(String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("env", "FLOTILLA_ADMIN_PASSWORD=secret", "FLOTILLA_LOG_LEVEL=WARN"));
        command.addAll(
                JavaProcess.command(JavaProcess.USUAL_OPTIONS, "org.flotilladb.server.cli.Main", List.of(arguments)));
        return JavaProcess.start(folder, command, line -> {});
    }
}
