package org.flotilladb.tools.history;

import static org.flotilladb.tools.history.HistoryStep.append;
import static org.flotilladb.tools.history.HistoryStep.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.file.HistoryReader;
import org.flotilladb.tools.history.file.HistoryWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryFileTest {

    private static final String HEADER =
            "{\"flotilla-history\":1,\"workload\":\"list-append\",\"level\":\"snapshot\",\"parameters\":{\"a\":3}}\n";

    @Test
    void readerReturnsTheHistoryThatWasWritten(@TempDir Path folder) throws Exception {
        ClientHistory history = new HistoryBuilder(WorkloadKind.LIST_APPEND, Map.of("accounts", 3))
                .ok(0, 0, 5, append(1, -7), read(1, -7), read(2))
                .failed(1, 1, 2, HistoryStep.unanswered(3))
                .unknown(2, 1, 9, append(1, 8))
                .history();
        Path file = folder.resolve("history.jsonl");
        HistoryWriter.write(file, history);
        assertEquals(history, HistoryReader.read(file));
        assertEquals(7, Files.readAllLines(file).size());
    }

    @Test
    void operationWithoutACompletionHasAnUnknownOutcome() throws Exception {
        ClientHistory history =
                parse(HEADER + "{\"invoked\":4,\"process\":2,\"ns\":17,\"steps\":[[\"append\",1,[5]]]}\n");
        ClientOperation only = history.operations().get(0);
        assertEquals(OperationOutcome.UNKNOWN, only.outcome());
        assertEquals(List.of(append(1, 5)), only.steps());
        assertEquals(ClientOperation.NEVER, only.endNs());
        assertEquals(3, history.parameter("a"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "``| line 1 is not of a history: a line is not a JSON object",
                "hello| line 1 is not of a history: it is no valid JSON near character 1",
                "[1]| line 1 is not of a history: a line is not a JSON object",
                "{}| line 1 is not of a history: the first line has no \"flotilla-history\"",
                "{\"flotilla-history\":9}| line 1 is not of a history: it has format 9, but this release reads format 1",
                "{\"flotilla-history\":1,\"workload\":\"x\"}| line 1 is not of a history: there is no workload 'x'"
            })
    void readerRejectsAFileWithAnInvalidFirstLine(String text, String message) {
        assertEquals(
                message,
                assertThrows(HistoryFormatException.class, () -> parse(text)).getMessage());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{\"completed\":1,\"ns\":3,\"outcome\":\"ok\",\"steps\":[]}| is completed, but was not invoked",
                "{\"invoked\":1,\"ns\":3,\"steps\":[]}| null is not a 32-bit integer",
                "{\"invoked\":1,\"process\":1,\"ns\":3}| no \"steps\"",
                "{\"invoked\":1,\"process\":1,\"ns\":3,\"steps\":[[\"jump\",1,[]]]}| no step 'jump'",
                "{\"invoked\":1,\"process\":1,\"ns\":3,\"steps\":[[\"read\",1]]}| a step is not [kind, key, values]",
                "{\"invoked\":1,\"process\":1,\"ns\":3,\"steps\":[[\"read\",99999999999,[]]]}| is not a 32-bit integer",
                "{\"invoked\":1,\"process\":1,\"ns\":3,\"steps\":[| no valid JSON",
                "{\"what\":1}| neither \"invoked\" nor \"completed\""
            })
    void readerRejectsAnInvalidLineWithItsNumber(String text, String message) {
        HistoryFormatException e = assertThrows(HistoryFormatException.class, () -> parse(HEADER + text));
        assertTrue(e.getMessage().startsWith("line 2 is not of a history: "), e.getMessage());
        assertTrue(e.getMessage().contains(message), e.getMessage());
    }

    private static ClientHistory parse(String text) throws Exception {
        return HistoryReader.read(new BufferedReader(new StringReader(text)));
    }
}
