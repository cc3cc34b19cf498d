package org.flotilladb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.flotilladb.engine.ChangeOffset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backlog is read in pages and steps of a bounded size. */
@Tag("heavy")
@Timeout(120)
class ChangeStepTest {
    private static final int TRANSACTIONS = 50;
    private static final int ROWS = 50;

    /** @param key makes the order of the keys the order of the commits, its reverse, or neither */
    @ParameterizedTest
    @ValueSource(strings = {"x", "-x", "MOD(x * 7919, 10007)"})
    void backlogLeavesInCommitOrderInStepsOfAboutTheirSize(String key) throws Exception {
        String url = "jdbc:flotilla:mem:steps";
        try (Connection admin = DriverManager.getConnection(url);
                ChangePages pages = new ChangePages(() -> DriverManager.getConnection(url), List.of("t"), null)) {
            ChangeOffset offset = pages.offset(fill(admin, key));
            List<Long> transactions = new ArrayList<>();
            for (boolean isBehind = true; isBehind; ) {
                int before = transactions.size();
                try (ChangeStep step = new ChangeStep(offset, null, 60_000)) {
                    while (!step.isComplete()) {
                        step.add(step.nextPage(pages));
                    }
                    step.deliver(
                            ROWS,
                            (batch, offsets) -> batch.forEach(change -> transactions.add(change.getLong("n") / ROWS)));
                    offset = step.end();
                    isBehind = step.isBehind();
                }
                assertTrue(transactions.size() - before <= 12 * ROWS, "a step of " + (transactions.size() - before));
            }
            assertEquals(
                    LongStream.range(0, TRANSACTIONS * ROWS)
                            .map(n -> n / ROWS)
                            .boxed()
                            .toList(),
                    transactions);
        }
    }

    /** The timeout is far below the time of one query for all changes, and below that of opening a past catalog. */
    @Test
    void listenerCatchesUpAcrossDdlWhateverTheTimeout() throws Exception {
        String url = "jdbc:flotilla:mem:hurried";
        try (Connection admin = DriverManager.getConnection(url);
                Statement sql = admin.createStatement()) {
            String from = fill(admin, "x");
            sql.execute("ALTER TABLE t ADD m INT USING 0; UPDATE t SET m = 1");
            BlockingQueue<Changes.Change> heard = new LinkedBlockingQueue<>();
            Changes changes = Changes.of(() -> DriverManager.getConnection(url + ";QUERY_TIMEOUT=10"))
                    .tables("t")
                    .from(from);
            try (Changes.Registration unused = listen(changes, heard::add)) {
                for (long n = 0; n <= 2 * TRANSACTIONS * ROWS; n++) {
                    Changes.Change change = heard.take();
                    long expected = n % (TRANSACTIONS * ROWS + 1);
                    assertEquals(
                            expected, change.kind() == Changes.Kind.RESET ? TRANSACTIONS * ROWS : change.getLong("n"));
                }
            }
        }
    }

    private static Changes.Registration listen(Changes changes, Changes.ChangeListener listener) throws SQLException {
        while (true) {
            try {
                return changes.listenToEach(listener);
            } catch (SQLTimeoutException e) {
                // The start is an ordinary statement of the caller.
            }
        }
    }

    /** Returns the position before the rows. */
    private static String fill(Connection admin, String key) throws SQLException {
        try (Statement sql = admin.createStatement()) {
            sql.execute(
                    "CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000); CREATE TABLE t (id INT PRIMARY KEY, n INT)");
            String from = ChangePages.value(admin, "SELECT FLOTILLA_POSITION()");
            for (int n = 0; n < TRANSACTIONS * ROWS; n += ROWS) {
                sql.execute("INSERT INTO t SELECT " + key + ", x FROM SYSTEM_RANGE(" + n + ", " + (n + ROWS - 1) + ")");
            }
            return from;
        }
    }
}
