package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.file.HistoryReader;
import org.flotilladb.tools.history.file.HistoryWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command {@code history}: all workloads on a database in memory, and its options. */
@Tag("heavy")
class HistoryCommandTest {

    @ParameterizedTest
    @CsvSource({
        "snapshot,list-append",
        "read-committed,list-append",
        "snapshot,register",
        "snapshot,bank",
        "read-committed,bank",
        "snapshot,long-fork",
        "snapshot,sets",
        "snapshot,monotonic-reads",
        "read-committed,monotonic-reads",
        "read-committed,causal-reads",
        "snapshot,unique-keys",
        "snapshot,foreign-keys",
        "read-committed,foreign-keys"
    })
    void historiesOfMemoryDatabaseAreValid(String level, String workload) {
        CapturedMain run = CapturedMain.run(
                "history",
                "jdbc:flotilla:mem:history-" + level + "-" + workload,
                "--isolation",
                level,
                "-w",
                workload,
                "--operations",
                "150");
        assertEquals(0, run.code(), run.out() + run.err());
        assertTrue(run.out().contains("no anomaly that " + level + " forbids"), run.out());
        // The clients go on until the waiting thread runs again, so the count has no upper limit.
        String atLeast150 = "(1[5-9]\\d|[2-9]\\d\\d|\\d{4,})";
        assertTrue(run.out().matches("(?s)" + workload + " under " + level + ": " + atLeast150 + " .*"), run.out());
    }

    @Test
    void snapshotHistoryReportsWriteSkew() {
        CapturedMain run = CapturedMain.run(
                "history", "jdbc:flotilla:mem:history-skew", "-w", "write-skew", "--operations", "4000");
        assertEquals(0, run.code(), run.out() + run.err());
        assertTrue(run.out().matches("(?s).*permitted at this level, and observed: [0-9]+ write-skew.*"), run.out());
    }

    /** One client, because H2's snapshots sometimes miss a commit of another session, which the command then reports. */
    @Test
    void historyRunsOnOtherDatabase() {
        CapturedMain run = CapturedMain.run("history", "jdbc:h2:mem:history", "--operations", "500", "--clients", "1");
        assertEquals(0, run.code(), run.out() + run.err());
    }

    @Test
    void recordedHistoryCanBeCheckedAgain(@TempDir Path folder) throws Exception {
        String file = folder.resolve("h.jsonl").toString();
        CapturedMain run =
                CapturedMain.run("history", "jdbc:flotilla:mem:history-file", "--operations", "300", "--out", file);
        assertEquals(0, run.code(), run.out() + run.err());
        CapturedMain again = CapturedMain.run("history", "--check", file);
        assertEquals(run.out(), again.out());
        assertEquals(WorkloadKind.LIST_APPEND, HistoryReader.read(Path.of(file)).workload());
    }

    @Test
    void invalidHistoryFailsWithItsOperations(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("bad.jsonl");
        HistoryWriter.write(
                file,
                new org.flotilladb.tools.history.ClientHistory(
                        WorkloadKind.LIST_APPEND,
                        ConsistencyLevel.SNAPSHOT,
                        java.util.Map.of(),
                        List.of(
                                new ClientOperation(
                                        0,
                                        0,
                                        0,
                                        1,
                                        OperationOutcome.FAILED,
                                        List.of(HistoryStep.append(1, 1)),
                                        "40001"),
                                new ClientOperation(
                                        1, 1, 2, 3, OperationOutcome.OK, List.of(HistoryStep.read(1, 1)), ""))));
        CapturedMain run = CapturedMain.run("history", "--check", file.toString());
        assertEquals(1, run.code());
        assertTrue(run.out().contains("G1a: aborted read"), run.out());
        assertTrue(run.out().contains("BROKEN: 1 G1a"), run.out());
        assertEquals("flotilla: the history violates its isolation level\n", run.err());
    }

    @Test
    void checkRejectsInvalidFileWithLineNumber(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("x"), "SELECT 1\n");
        CapturedMain run = CapturedMain.run("history", "--check", file.toString());
        assertEquals(1, run.code());
        assertTrue(run.err().contains("line 1 is not of a history"), run.err());
    }
}
