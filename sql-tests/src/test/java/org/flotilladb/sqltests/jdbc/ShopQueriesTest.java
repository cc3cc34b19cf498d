package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.ShortcutProbe.Restart;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The short queries of an application read a few rows of large tables, and return what H2 returns. */
@Tag("heavy")
class ShopQueriesTest {
    private static final int ROWS = 32_000;
    private static final int MAX_READ_ROWS = 600;
    private static final AtomicLong READ_ROWS = new AtomicLong();
    private static Connection db;
    private static Connection h2;

    @BeforeAll
    static void fill() throws IOException, SQLException {
        db = DriverManager.getConnection("jdbc:flotilla:mem:shop");
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        ShopQueries.fill(db, ROWS);
        ShopQueries.fill(h2, ROWS);
        new ShortcutProbe() {
            @Override
            protected Restart readsRow(String user) {
                READ_ROWS.incrementAndGet();
                return Restart.NONE;
            }

            @Override
            protected void readsEntry() {
                READ_ROWS.incrementAndGet();
            }
        }.install();
    }

    @AfterAll
    static void close() throws SQLException {
        ShortcutProbe.uninstall();
        db.close();
        h2.close();
    }

    @ParameterizedTest
    @MethodSource("org.flotilladb.sqltests.jdbc.ShopQueries#queries")
    void readsFewRows(String query) throws SQLException {
        try (PreparedStatement ours = ShopQueries.prepare(db, query);
                PreparedStatement reference = ShopQueries.prepare(h2, query)) {
            for (int step = 0; step < 2; step++) {
                READ_ROWS.set(0);
                assertEquals(ShopQueries.run(reference, query, step), ShopQueries.run(ours, query, step), query);
                assertTrue(READ_ROWS.get() > 0 && READ_ROWS.get() <= MAX_READ_ROWS, READ_ROWS + " rows for " + query);
            }
        }
    }
}
