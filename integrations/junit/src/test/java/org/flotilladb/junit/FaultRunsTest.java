package org.flotilladb.junit;

import static org.flotilladb.junit.TestRuns.update;
import static org.flotilladb.junit.TestRuns.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FaultRunsTest {
    /** Repeats a transfer after each error. */
    private static void transfer(DataSource database, boolean checks) throws SQLException {
        UUID id = UUID.randomUUID();
        for (int attempt = 1; ; attempt++) {
            try (Connection connection = database.getConnection();
                    Statement statement = connection.createStatement()) {
                connection.setAutoCommit(false);
                if (!checks
                        || statement.executeUpdate("MERGE INTO transfer USING (VALUES UUID '" + id
                                        + "') v (id) ON transfer.id = v.id WHEN NOT MATCHED THEN INSERT VALUES (v.id)")
                                == 1) {
                    statement.execute("UPDATE account SET balance = balance + CASE id WHEN 1 THEN -10 ELSE 10 END");
                }
                connection.commit();
                return;
            } catch (SQLException e) {
                if (attempt == 3) {
                    throw e;
                }
            }
        }
    }

    private static void transferTwice(DataSource database, boolean checks) throws SQLException {
        transfer(database, checks);
        transfer(database, checks);
        assertEquals("25", value(database, "SELECT balance FROM account WHERE id = 2"));
    }

    @FlotillaTest(scripts = "bank.sql")
    abstract static class Bank {
        @BeforeEach
        void prepare(DataSource database) throws SQLException {
            update(database, "UPDATE account SET balance = 5 WHERE id = 2");
        }
    }

    static class Blind extends Bank {
        @FaultAtEachCommit
        void test(DataSource database) throws SQLException {
            transferTwice(database, false);
        }
    }

    static class Careful extends Bank {
        @FaultAtEachCommit
        void test(DataSource database) throws SQLException {
            transferTwice(database, true);
        }
    }

    static class Repeated extends Bank {
        @FaultAtEachCommit(commit = 2, faults = CommitFault.UNKNOWN_APPLIED)
        void test(DataSource database) throws SQLException {
            transferTwice(database, false);
        }
    }

    @Test
    void blindRetryFailsAfterEachAppliedCommitAndTheMessageRepeatsIt() {
        Map<String, String> runs = TestRuns.run(Blind.class);
        assertEquals(7, runs.size());
        runs.values().removeIf("ok"::equals);
        assertEquals(List.of("UNKNOWN_APPLIED at commit 1", "UNKNOWN_APPLIED at commit 2"), List.copyOf(runs.keySet()));
        String message = runs.get("UNKNOWN_APPLIED at commit 2");
        assertTrue(
                message.endsWith("Repeat it with @FaultAtEachCommit(commit = 2, faults = CommitFault.UNKNOWN_APPLIED)"),
                message);
        assertEquals(Map.of("UNKNOWN_APPLIED at commit 2", message), TestRuns.run(Repeated.class));
    }

    @Test
    void retryThatChecksPassesAllRuns() {
        assertEquals(
                Collections.nCopies(7, "ok"),
                List.copyOf(TestRuns.run(Careful.class).values()));
    }

    static class MendsAndChecksLater extends Bank {
        @FaultAtEachCommit(commit = 1, faults = CommitFault.UNKNOWN_APPLIED)
        void test(TestCluster cluster) throws SQLException {
            cluster.mend();
            transfer(cluster.dataSource(), false);
        }

        @AfterEach
        void check(DataSource database) throws SQLException {
            assertEquals("15", value(database, "SELECT balance FROM account WHERE id = 2"));
        }
    }

    @Test
    void faultOutlastsMendAndIsNamedInALaterCheck() {
        String message = TestRuns.run(MendsAndChecksLater.class).get("UNKNOWN_APPLIED at commit 1");
        assertTrue(message.contains("but was: <25>\nRepeat it with"), message);
    }

    static class WithoutDatabase {
        @FaultAtEachCommit
        void test(DataSource database) {}
    }

    @Test
    void missingAnnotationIsNamed() {
        String message = TestRuns.run(WithoutDatabase.class).values().toString();
        assertTrue(message.contains("add @FlotillaTest"), message);
    }

    static class Pointless extends Bank {
        @FaultAtEachCommit
        void reads() {}

        @FaultAtEachCommit(commit = 5, faults = CommitFault.CONFLICT)
        void endsEarlier(DataSource database) throws SQLException {
            transferTwice(database, true);
        }
    }

    @Test
    void runInWhichNothingFailsDoesNotPass() {
        Map<String, String> runs = TestRuns.run(Pointless.class);
        assertEquals(2, runs.size());
        assertTrue(runs.get("without a fault").contains("no commit can fail"));
        assertTrue(runs.get("CONFLICT at commit 5").contains("fewer than 5 commits"));
    }
}
