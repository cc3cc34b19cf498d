package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.region.store.common.SplitSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Regions of a growing table split automatically while clients use the table. */
@Timeout(300)
@Tag("heavy")
class AutomaticSplitTest {
    private static final SplitSettings SMALL = SplitSettings.DEFAULT.withMaxBytes(48 << 10);
    private static final int ROWS = 4600;
    private static final int BATCH = 200;
    private static final int PARTS = 7;

    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new ArrayList<>();
    private Connection connection;

    @BeforeEach
    void open() throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            nodes.add(ServerNode.start(
                    NodeOptions.of(folder.resolve("n" + i), addresses.get(i))
                            .withTiming(NodeTiming.FAST)
                            .withPeers(addresses)
                            .withSplits(SMALL),
                    problem -> {},
                    notice -> {}));
        }
        connection = DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/d");
    }

    @AfterEach
    void close() throws SQLException {
        if (connection != null) {
            connection.close();
        }
        nodes.forEach(ServerNode::close);
    }

    @Test
    void loadedTableSplitsAutomatically() throws Exception {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, part INT, v VARCHAR(100))");
            statement.execute("CREATE INDEX by_part ON t (part)");
        }
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?, ?)")) {
            for (int first = 0; first < ROWS; first += BATCH) {
                for (int id = first; id < first + BATCH; id++) {
                    insert.setInt(1, id);
                    insert.setInt(2, id % PARTS);
                    insert.setString(3, "x".repeat(80));
                    insert.addBatch();
                }
                insert.executeBatch();
            }
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(120);
        while (number("SELECT COUNT(*) FROM FLOTILLA_REGIONS('T')") < 12) {
            assertTrue(System.nanoTime() < deadline, "the table has too few Regions");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
        assertEquals(ROWS, number("SELECT COUNT(*) FROM t"));
        assertEquals((long) ROWS * (ROWS - 1) / 2, number("SELECT SUM(CAST(id AS BIGINT)) FROM t"));
        assertEquals((ROWS + PARTS - 1) / PARTS, number("SELECT COUNT(*) FROM t WHERE part = 0"), "by index");
        assertEquals(ROWS - 1, number("SELECT id FROM t ORDER BY id DESC FETCH FIRST ROW ONLY"));
        assertEquals(777, number("SELECT id FROM t WHERE id = 777"));
    }

    private long number(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
