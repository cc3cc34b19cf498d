package org.flotilladb.sqltests.commandline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** FLOTILLA_ADMIN_PASSWORD takes effect, or is refused. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(300)
class InitialPasswordTest {
    private static final long TIMEOUT_MS = 120_000;

    @TempDir
    private Path folder;

    private String errors;

    @Test
    void applicationMustConnectAsTheInitialAdministrator() throws Exception {
        assertEquals(1, shell("jdbc:flotilla:node:data", "--user", "app", "--password=secret"));
        assertTrue(errors.contains("FLOTILLA_ADMIN_PASSWORD would have no effect"), errors);
        assertEquals(0, shell("jdbc:flotilla:node:data", "--user", "sa", "--password=secret"), errors);
    }

    @Test
    void serverWithoutCertificatesDemandsThePassword() throws Exception {
        String address = ReservedPorts.address();
        try (JavaProcess server = start("server", "--data", "data", "--listen", address)) {
            server.awaitOutput(line -> true, TIMEOUT_MS);
            String url = "jdbc:flotilla://" + address + "/main";
            assertEquals(1, shell(url));
            assertTrue(errors.contains("28000"), errors);
            assertEquals(0, shell(url, "--user", "sa", "--password=secret"), errors);
        }
    }

    private int shell(String... arguments) throws Exception {
        try (JavaProcess shell =
                start(Stream.concat(Stream.of("shell"), Stream.of(arguments)).toArray(String[]::new))) {
            shell.endInput();
            int code = shell.waitFor(TIMEOUT_MS);
            errors = shell.errors().toString();
            return code;
        }
    }

    private JavaProcess start(String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("env", "FLOTILLA_ADMIN_PASSWORD=secret", "FLOTILLA_LOG_LEVEL=WARN"));
        command.addAll(
                JavaProcess.command(JavaProcess.USUAL_OPTIONS, "org.flotilladb.server.cli.Main", List.of(arguments)));
        return JavaProcess.start(folder, command, line -> {});
    }
}
