package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.util.List;
import org.flotilladb.tools.simulation.SimulationRunner;
import org.flotilladb.tools.simulation.SimulationSettings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "demo",
                "server",
                "shell",
                "console",
                "postgres",
                "status",
                "cluster",
                "cluster drain",
                "check",
                "certs",
                "bench",
                "classpath",
                "simulate",
                "history"
            })
    void eachCommandHasHelpAndVersion(String command) {
        List<String> prefix = command.isEmpty() ? List.of() : List.of(command.split(" "));
        for (String option : List.of("--help", "--version")) {
            String[] args = java.util.stream.Stream.concat(prefix.stream(), java.util.stream.Stream.of(option))
                    .toArray(String[]::new);
            CapturedMain run = CapturedMain.run(args);
            assertEquals(0, run.code(), run.err());
            assertTrue(run.out().contains(option.equals("--help") ? "Usage: flotilla" : "flotilla 0."), run.out());
            assertEquals("", run.err());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres://app:hush@db/shop", "jdbc:none://db?password=hush", "jdbc:none:x;PASSWORD=hush"})
    void errorsHideThePasswordOfAUrl(String url) {
        for (String command : List.of("shell", "status", "check", "classpath")) {
            CapturedMain run = CapturedMain.run(command, url);
            assertTrue(run.code() != 0 && !run.err().contains("hush"), run.err());
        }
    }

    @Test
    void helpCommandPrintsHelp() {
        assertEquals(CapturedMain.run("--help"), CapturedMain.run("help"));
        assertEquals(CapturedMain.run("shell", "--help"), CapturedMain.run("help", "shell"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "sail",
                "shell",
                "shell jdbc:h2:mem: --colour",
                "shell jdbc:unknown:database -c X",
                "shell jdbc:h2:mem: -f /no/such/file",
                "shell jdbc:h2:mem: -c BROKEN",
                "shell jdbc:h2:mem: --dialect mysql -c A -f B",
                "shell jdbc:h2:mem: --driver no.such.Class -c X",
                "shell jdbc:x:y --driver org.h2.Driver -c X",
                "shell jdbc:x:y --classpath /no/such.jar -c X",
                "shell jdbc:x:y --driver org.h2.Driver --classpath /no/such.jar -c X",
                "server --data d --listen here --peers here",
                "server --data d",
                "server --data d --listen 127.0.0.1:1 --cache-bytes 5",
                "server --data d --listen 127.0.0.1:1 --row-cache-bytes 5",
                "server --data d --listen 127.0.0.1:1 --label zone",
                "server --data d --listen 127.0.0.1:1 --label zone=",
                "bench",
                "bench jdbc:h2:mem: --workload unknown",
                "bench jdbc:h2:mem: --pids 999999999",
                "bench jdbc:h2:mem: --clients 0",
                "demo --customers 0",
                "simulate --seeds 0",
                "simulate --minutes 0",
                "simulate --faults EARTHQUAKE",
                "cluster",
                "cluster nowhere",
                "cluster nowhere stores",
                "cluster jdbc:h2:mem: stores",
                "history",
                "history nowhere",
                "history jdbc:h2:mem: --check x",
                "history --check /no/such/file",
                "history jdbc:h2:mem: --workload dance",
                "history jdbc:h2:mem: --isolation chaos",
                "history jdbc:h2:mem: --clients 0",
                "history jdbc:h2:mem: --operations 0",
                "history jdbc:h2:mem: --seconds 0",
                "history jdbc:h2:mem: --workload bank,sets --out x",
                "status nowhere"
            })
    void failurePrintsOneMessageOnStandardError(String line) {
        CapturedMain run = CapturedMain.run(line.isEmpty() ? new String[0] : line.split(" "));
        assertTrue(run.code() != 0, run.out());
        assertEquals("", run.out());
        assertEquals(1, run.err().lines().count(), run.err());
        assertFalse(run.err().contains("Exception"), run.err());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''                              | flotilla: a command is missing: demo, server, shell, console, postgres, import, export, changes, status, cluster, check, backup, restore, certs, recover, bench, classpath, completion, simulate or history (see 'flotilla --help')",
                "serve                           | flotilla: there is no command 'serve'; did you mean server? See 'flotilla --help'.",
                "sail                            | flotilla: there is no command 'sail'; there are demo, server, shell, console, postgres, import, export, changes, status, cluster, check, backup, restore, certs, recover, bench, classpath, completion, simulate, history. See 'flotilla --help'.",
                "--verison                       | flotilla: there is no option '--verison'; did you mean --version? See 'flotilla --help'.",
                "shell jdbc:h2:mem: --comand X   | flotilla: there is no option '--comand'; did you mean --command? See 'flotilla shell --help'.",
                "shell jdbc:h2:mem: SELECT       | flotilla: 'SELECT' is one argument too many; put -c before SQL and -f before a file, and use quotes for an argument with spaces. See 'flotilla shell --help'.",
                "shell jdbc:h2:mem: -f           | flotilla: Missing required parameter for option '--file' (FILE). See 'flotilla shell --help'.",
                "server --data d --listen here --peers here | flotilla: --listen wants HOST:PORT with a port from 1 to 65535, for example 127.0.0.1:7411, but got 'here'",
                "server --data d --listen 127.0.0.1:1 --label rack=1 | flotilla: --label rack=1: there is no label rack, only zone and host, such as --label zone=a",
                "bench                           | flotilla: bench wants the URL of a database, for example jdbc:flotilla:mem:bench",
                "bench jdbc:h2:mem: --clients 0  | flotilla: --clients wants numbers from 1 to 10000",
                "demo --customers 0              | flotilla: --customers wants a number from 1 to 1000000, but got 0",
                "shell jdbc:x:y -cp x.jar -c X   | flotilla: --classpath needs --driver CLASS"
            })
    void invalidCommandLineExitsWith2(String line, String errorMessage) {
        CapturedMain run = CapturedMain.run(line.isEmpty() ? new String[0] : line.split(" "));
        assertEquals(errorMessage + "\n", run.err());
        assertEquals(2, run.code());
    }

    @Test
    void verboseAddsStackTrace() {
        CapturedMain run = CapturedMain.run("shell", "jdbc:h2:mem:", "-f", "/no/such/file", "--verbose");
        assertEquals(1, run.code());
        assertTrue(run.err().contains("\tat org.flotilladb.server.cli."), run.err());
    }

    @Test
    @Tag("slow")
    void simulationIsReproducibleBySeed() {
        CapturedMain run = CapturedMain.run("simulate", "--seed", "7");
        assertEquals(0, run.code(), run.err());
        // In this test, log lines come before the output. The real process logs nothing.
        List<String> lines = run.out().lines().toList();
        assertEquals(SimulationRunner.run(SimulationSettings.of(7)).toString(), lines.get(lines.size() - 1));
    }

    @Test
    @Tag("heavy")
    void failedSimulationPrintsCommandToRepeatIt() {
        CapturedMain search = CapturedMain.run("simulate", "--seeds", "5", "--bug", "answered-when-proposed");
        assertEquals(1, search.code(), search.out());
        String failure = search.err()
                .lines()
                .filter(line -> line.startsWith("Seed "))
                .findFirst()
                .orElseThrow();
        String again = "  repeat this run: ./flotilla ";
        String command = search.err()
                .lines()
                .filter(line -> line.startsWith(again))
                .findFirst()
                .orElseThrow()
                .substring(again.length());
        CapturedMain run = CapturedMain.run(command.split(" "));
        assertEquals(1, run.code(), run.out());
        assertEquals(failure, run.err().lines().findFirst().orElseThrow());
    }

    @Test
    void classpathPrintsAbsolutePathsInOneLine() {
        CapturedMain run = CapturedMain.run("classpath");
        assertEquals(0, run.code());
        assertEquals(1, run.out().lines().count());
        for (String entry : run.out().strip().split(File.pathSeparator)) {
            assertTrue(new File(entry).isAbsolute() && new File(entry).exists(), entry);
        }
    }

    @Test
    void errorOmitsStatementInMessageOfH2() {
        CapturedMain run =
                CapturedMain.run("shell", "jdbc:h2:mem:", "-c", "CREATE TABLE t (x INT); SELECT *\nFROM nowhere");
        assertEquals("Error: Table \"NOWHERE\" not found [42S02]\n", run.err());
    }
}
