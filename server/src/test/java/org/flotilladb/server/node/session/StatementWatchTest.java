package org.flotilladb.server.node.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatementWatchTest {
    @ParameterizedTest
    @CsvSource({"1, 1, 0.75", "1, 2, 1", "2, 2, 1.5", "40, 2, 1.5", "12, 16, 12", "100, 16, 12"})
    void pausesLeaveQuarterOfProcessors(int statements, int processors, double busyProcessors) {
        double periodMs = StatementWatch.SLICE_MS + StatementWatch.pauseMs(statements, processors);
        assertEquals(busyProcessors, statements * StatementWatch.SLICE_MS / periodMs, 0.02);
    }
}
