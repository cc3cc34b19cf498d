package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.threads.Parts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Applications that join a cluster as a witness, or beyond the number of replicas. */
@Timeout(300)
class NodeRolesTest {
    @TempDir
    private Path folder;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private List<String> addresses;
    private Connection first;

    @BeforeEach
    void startFirstApplication() throws Exception {
        addresses = ReservedPorts.addresses(3);
        first = start(0, "");
        JoiningNodesTest.value(first, "CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1, 2");
    }

    @AfterEach
    void close() {
        Parts parts = new Parts();
        opened.forEach(parts::keep);
        parts.close();
    }

    @Test
    @Tag("heavy")
    void secondApplicationReadsLocallyAndVotesWhenWitnessJoins() throws Exception {
        Connection second = start(1, ";JOIN=" + addresses.get(0));
        await(second, "EXPLAIN ANALYZE SELECT * FROM t WHERE id = 1", "replica lease of " + addresses.get(1));
        await(first, "SELECT PEERS FROM FLOTILLA.REGIONS", "learner");

        Connection witness = start(2, ";WITNESS=TRUE;JOIN=" + addresses.get(0));
        await(first, "SELECT EVERY(PEERS LIKE '%,%,%' AND PEERS NOT LIKE '%(%') FROM FLOTILLA.REGIONS", "TRUE");
        await(first, "SELECT COUNT(*) FROM FLOTILLA.STORES WHERE PLACEMENT", "3");
        first.close();
        opened.remove(0).close();

        assertEquals("1", JoiningNodesTest.value(second, "INSERT INTO t VALUES 3"));
        assertEquals("3", JoiningNodesTest.value(witness, "SELECT COUNT(*) FROM t"));
    }

    @Test
    void witnessDoesNotStartAlone() {
        String why = assertThrows(SQLException.class, () -> start(1, ";WITNESS=TRUE"))
                .getMessage();
        assertTrue(why.contains("A witness needs two nodes with rows: list all three in PEERS"), why);
    }

    private Connection start(int node, String settings) throws SQLException {
        FlotillaDataSource source = new FlotillaDataSource();
        source.setUrl("jdbc:flotilla:node:" + folder.resolve("n" + node) + ";LISTEN=" + addresses.get(node) + settings);
        opened.add(source);
        Connection connection = source.getConnection();
        opened.add(connection);
        return connection;
    }

    private static void await(Connection connection, String query, String part) throws SQLException {
        String last = "";
        for (int i = 0; i < 3000 && !last.contains(part); i++) {
            LockSupport.parkNanos(20_000_000);
            last = String.valueOf(JoiningNodesTest.value(connection, query));
        }
        assertTrue(last.contains(part), query + ": " + last);
    }
}
