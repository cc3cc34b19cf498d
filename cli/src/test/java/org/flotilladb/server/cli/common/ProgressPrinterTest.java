package org.flotilladb.server.cli.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressPrinterTest {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private long nowNs;
    private final ProgressPrinter printer =
            new ProgressPrinter(new PrintStream(bytes, true, StandardCharsets.UTF_8), () -> nowNs);

    @Test
    void rareReportsAreAllPrinted() {
        for (int step = 0; step < 2; step++) {
            nowNs += 2 * ProgressPrinter.INTERVAL_NS;
            printer.print("step " + step);
        }
        assertEquals(
                List.of("step 0", "step 1"),
                bytes.toString(StandardCharsets.UTF_8).lines().toList());
    }

    @Test
    void onlyLongStatementsPrintALineForEachInterval() {
        nowNs += 10 * ProgressPrinter.INTERVAL_NS;
        printer.restart();
        for (int step = 0; step < 5; step++) {
            printer.print("step " + step);
            nowNs += ProgressPrinter.INTERVAL_NS / 2;
        }
        assertEquals(
                List.of("step 2", "step 4"),
                bytes.toString(StandardCharsets.UTF_8).lines().toList());
    }
}
