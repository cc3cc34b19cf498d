package org.flotilladb.server.cli.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressPrinterTest {

    private long nowNs;

    @Test
    void onlyLongStatementsPrintALineForEachInterval() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ProgressPrinter printer =
                new ProgressPrinter(new PrintStream(bytes, true, StandardCharsets.UTF_8), () -> nowNs);
        nowNs += 10 * ProgressPrinter.INTERVAL_NS;
        for (int step = 0; step < 5; step++) {
            printer.print("step " + step);
            nowNs += ProgressPrinter.INTERVAL_NS / 2;
        }
        assertEquals(
                List.of("step 2", "step 4"),
                bytes.toString(StandardCharsets.UTF_8).lines().toList());
    }
}
