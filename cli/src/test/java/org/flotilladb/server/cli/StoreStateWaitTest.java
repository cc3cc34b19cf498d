package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.server.cli.common.CliException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@link StoreStateWait} with an ordinary table in place of {@code FLOTILLA.STORES}. */
@Timeout(300)
class StoreStateWaitTest {
    private static final AtomicInteger NAMES = new AtomicInteger();

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();
    private Connection stores;

    @BeforeEach
    void open() throws SQLException {
        stores = DriverManager.getConnection("jdbc:h2:mem:store-wait-" + NAMES.incrementAndGet());
        execute("CREATE SCHEMA FLOTILLA");
        execute("CREATE TABLE FLOTILLA.STORES(STORE_ID VARCHAR, STATE VARCHAR, ALIVE BOOLEAN, REGIONS INT, LEADERS INT,"
                + " PLACEMENT BOOLEAN)");
    }

    @AfterEach
    void close() throws SQLException {
        stores.close();
    }

    @Test
    void removedStoreCountsAsEmpty() throws SQLException {
        execute("INSERT INTO FLOTILLA.STORES VALUES('1a', 'DRAINING', TRUE, 1, 0, FALSE)");
        String lines = wait(
                StoreStateWait.Goal.EMPTY, line -> change("UPDATE FLOTILLA.STORES SET STATE = 'REMOVED', REGIONS = 0"));
        assertEquals(
                "Store 1a holds 1 Region and leads 0.\nStore 1a is empty: its node can be stopped permanently.\n",
                lines);
    }

    @Test
    void deletedStoreCountsAsEmpty() throws SQLException {
        execute("INSERT INTO FLOTILLA.STORES VALUES('1a', 'DRAINING', FALSE, 2, 1, FALSE)");
        String lines = wait(StoreStateWait.Goal.EMPTY, line -> change("DELETE FROM FLOTILLA.STORES"));
        assertEquals(
                "Store 1a holds 2 Regions and leads 1; it sends no heartbeats.\n"
                        + "Store 1a is empty: its node can be stopped permanently.\n",
                lines);
    }

    @Test
    void pdMemberIsNotEmpty() throws SQLException {
        execute("INSERT INTO FLOTILLA.STORES VALUES('1a', 'DRAINING', TRUE, 0, 0, TRUE)");
        String lines = wait(StoreStateWait.Goal.EMPTY, line -> change("UPDATE FLOTILLA.STORES SET PLACEMENT = FALSE"));
        assertTrue(lines.startsWith("Store 1a holds 0 Regions and leads 0. It is a PD member.\n"), lines);
    }

    @Test
    void waitWithoutProgressPrintsHint() throws SQLException {
        execute("INSERT INTO FLOTILLA.STORES VALUES('1a', 'DRAINING', TRUE, 3, 0, FALSE)");
        String lines = wait(StoreStateWait.Goal.EMPTY, line -> {
            if (line.startsWith("No progress for a minute")) {
                change("UPDATE FLOTILLA.STORES SET REGIONS = 0");
            }
        });
        assertEquals(
                "Store 1a holds 3 Regions and leads 0.\n"
                        + "No progress for a minute: 'cluster URL stores' shows whether enough other Stores are alive and"
                        + " have free space, 'cluster URL operators' shows the running moves.\n"
                        + "Store 1a is empty: its node can be stopped permanently.\n",
                lines);
    }

    @Test
    void cancelledDrainEndsWait() throws SQLException {
        execute("INSERT INTO FLOTILLA.STORES VALUES('1a', 'DRAINING', TRUE, 1, 0, FALSE)");
        CliException ended = assertThrows(
                CliException.class,
                () -> wait(StoreStateWait.Goal.EMPTY, line -> change("UPDATE FLOTILLA.STORES SET STATE = 'UP'")));
        assertEquals("the operation was cancelled: Store 1a is now UP", ended.getMessage());
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = stores.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Waits for Store 1a. The listener receives each printed line and may change the state for the next check. */
    private String wait(StoreStateWait.Goal goal, Consumer<String> onLine) throws SQLException {
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8) {
            @Override
            public void println(String line) {
                super.println(line);
                onLine.accept(line);
            }
        };
        new StoreStateWait(stores, "1a", out, 1_000_000).until(goal);
        return said.toString(StandardCharsets.UTF_8);
    }

    private void change(String sql) {
        try {
            execute(sql);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
