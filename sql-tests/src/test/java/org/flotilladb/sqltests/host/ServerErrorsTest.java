package org.flotilladb.sqltests.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.threads.FaultPoint;
import org.flotilladb.base.threads.ThreadFaults;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
@Timeout(600)
class ServerErrorsTest {
    @Test
    void serverRestartsItsNodeAfterAnErrorAndEndsIfItReturns(@TempDir Path folder) throws Exception {
        String address = ReservedPorts.address();
        Semaphore starts = new Semaphore(0);
        try (JavaProcess server = JavaProcess.start(
                folder,
                JavaProcess.USUAL_OPTIONS,
                FailingServer.class.getName(),
                List.of("server", "--data", "data", "--listen", address),
                line -> starts.release(line.contains(" listens on ") ? 1 : 0))) {
            starts.acquire();
            try (Connection connection = DriverManager.getConnection("jdbc:flotilla://" + address + "/main")) {
                connection.createStatement().execute("CREATE TABLE t (id INT) AS VALUES 1");
                server.send("!");
                starts.acquire();
                assertEquals(1, connection.createStatement().executeUpdate("DELETE FROM t"));
            }
            // The server forgives only Errors that are a minute apart.
            server.send("!");
            while (server.isAlive()) {
                if (starts.tryAcquire(100, TimeUnit.MILLISECONDS)) {
                    server.send("!");
                }
            }
            assertEquals(1, server.waitFor(60_000), server::toString);
        }
    }

    /** Each character of its input causes an Error in the thread of the Store. */
    static final class FailingServer {
        private FailingServer() {}

        public static void main(String[] arguments) {
            ThreadFaults faults = new ThreadFaults();
            var unused = Workers.onOwnThread("input", () -> {
                while (System.in.read() >= 0) {
                    faults.arm(FaultPoint.TASK, "flotilla-store", 1);
                }
                return true;
            });
            Main.main(arguments);
        }
    }
}
