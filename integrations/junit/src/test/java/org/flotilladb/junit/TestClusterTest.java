package org.flotilladb.junit;

import static org.flotilladb.junit.TestRuns.update;
import static org.flotilladb.junit.TestRuns.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@FlotillaTest(scripts = "bank.sql", nodes = 3)
@Execution(ExecutionMode.CONCURRENT)
class TestClusterTest {
    private static final String DEPOSIT = "UPDATE account SET balance = balance + 1 WHERE id = 1";
    private static final String TOTAL = "SELECT amount FROM total";

    @Test
    void eachNodeCanStopAndCatchUp(TestCluster cluster, DataSource database) throws SQLException {
        for (int round = 0; round < 3; round++) {
            int stopped = cluster.stopLeaderOf("account");
            update(database, DEPOSIT);
            assertNotEquals(stopped, cluster.leaderOf("account"));
            assertEquals(
                    "node:" + stopped, value(database, "SELECT node FROM FLOTILLA_STATUS() WHERE name = 'stopped'"));
            cluster.startNode(stopped);
        }
        assertEquals("103", value(database, TOTAL));
    }

    @Test
    void majorityContinuesWithoutALeaderThatIsCutOff(TestCluster cluster, DataSource database) throws SQLException {
        int leader = cluster.leaderOf("account");
        cluster.cutOff(leader);
        update(database, DEPOSIT);
        assertNotEquals(leader, cluster.leaderOf("account"));
        cluster.mend();
        cluster.stopLeaderOf("account");
        assertEquals("101", value(database, TOTAL));
    }

    @Test
    void dataOutlastTheLossOfAllNodes(TestCluster cluster, Connection connection, DataSource database)
            throws SQLException {
        update(database, DEPOSIT);
        IntStream.rangeClosed(1, 3).forEach(cluster::stopNode);
        try (Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(1);
            assertThrows(SQLException.class, () -> statement.executeQuery(TOTAL));
        }
        cluster.mend();
        assertEquals("101", value(database, TOTAL));
    }

    @Test
    void commitWaitsForTheSlowDisksOfAMajority(TestCluster cluster, DataSource database) throws Exception {
        int leader = cluster.leaderOf("account");
        cluster.slowDisk(leader % 3 + 1, Duration.ofHours(1));
        update(database, DEPOSIT);
        cluster.slowDisk((leader + 1) % 3 + 1, Duration.ofHours(1));
        FutureTask<Void> deposit = new FutureTask<>(() -> {
            update(database, DEPOSIT);
            return null;
        });
        new Thread(deposit).start();
        assertThrows(TimeoutException.class, () -> deposit.get(200, TimeUnit.MILLISECONDS));
        cluster.mend();
        deposit.get();
        assertEquals("102", value(database, TOTAL));
    }

    @Test
    void commitsFailInThePlannedOrder(TestCluster cluster, Connection connection, DataSource database)
            throws SQLException {
        Stream.of(CommitFault.values()).forEach(cluster::failNextCommit);
        // Neither reads nor schema changes count.
        update(
                database,
                "CREATE TABLE other (id INT); CREATE INDEX ON account (balance); SELECT NEXT VALUE FOR ticket");
        connection.setAutoCommit(false);
        List<String> seen = new ArrayList<>();
        for (int commit = 0; commit < 3; commit++) {
            connection.createStatement().execute(DEPOSIT);
            seen.add(assertThrows(SQLException.class, connection::commit).getSQLState() + " " + value(database, TOTAL));
        }
        assertEquals(List.of("40001 100", "08007 100", "08007 101"), seen);
        cluster.failNextCommit(CommitFault.CONFLICT);
        update(database, DEPOSIT);
        assertEquals("102", value(database, TOTAL));
        assertThrows(IllegalArgumentException.class, () -> cluster.cutOff(0));
    }

    @FlotillaTest(scripts = "bank.sql", nodes = 3)
    static class Accidents {
        @Test
        void noCommit(TestCluster cluster, DataSource database) throws SQLException {
            cluster.failNextCommit(CommitFault.CONFLICT);
            value(database, TOTAL);
        }

        @Test
        void mendedBeforeTheCommit(TestCluster cluster, DataSource database) throws SQLException {
            cluster.failNextCommit(CommitFault.CONFLICT);
            cluster.mend();
            update(database, DEPOSIT);
        }

        @Test
        void otherDatabase(TestCluster cluster) {
            cluster.stopNode(1);
        }
    }

    @Test
    void faultThatCannotHaveReachedTheApplicationFailsItsTest() {
        Map<String, String> outcomes = TestRuns.run(Accidents.class);
        assertEquals(3, outcomes.size());
        outcomes.forEach((test, message) -> assertTrue(
                message.contains(test.startsWith("other") ? "that nothing uses" : "has not happened"), message));
    }
}
