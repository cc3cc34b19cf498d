package org.flotilladb.server.cli.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private long nowNs;

    private String show(boolean isTerminal, long totalKeys) {
        try (ProgressBar bar =
                new ProgressBar(new PrintStream(out, true, StandardCharsets.UTF_8), isTerminal, () -> nowNs)) {
            bar.progress("Restoring", 0, totalKeys, 0);
            nowNs += 20_000_000_000L;
            bar.progress("Restoring", 2000, totalKeys, 1_500_000);
            bar.progress("Restoring", 2001, totalKeys, 1_500_100);
        }
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void terminalShowsOneLineAndErasesIt() {
        String line = "Restoring [######------------------------]  20 %  1.5 MB  1:20 left";
        assertEquals("\r" + line + "\r" + " ".repeat(line.length()) + "\r", show(true, 10_000));
    }

    @Test
    void logShowsNoPercentageBeyondTheEstimate() {
        assertEquals(
                List.of("Restoring  2,000 keys  1.5 MB"),
                show(false, 1000).lines().toList());
    }
}
