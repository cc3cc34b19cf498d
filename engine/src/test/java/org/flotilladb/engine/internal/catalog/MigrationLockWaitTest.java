package org.flotilladb.engine.internal.catalog;

import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.engine.Constants;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Instances that start together lock the history of their migration tool while one of them still creates its indexes. */
@Tag("heavy")
class MigrationLockWaitTest {

    @Test
    void lockOfHistoryOutwaitsASlowDefinitionOfItsTable() throws SQLException {
        try (SqlFixture sql = new SqlFixture();
                SqlSession second = sql.process().connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            SqlSession first = sql.session();
            run(first, "CREATE TABLE history (id INT PRIMARY KEY, ok INT) AS VALUES (1, 1)");
            second.setAutoCommit(false);
            CompletableFuture<String> rows = new CompletableFuture<>();
            AtomicInteger commits = new AtomicInteger();
            sql.cluster.beforeEachCommit(() -> {
                // The first commit is the announcement. The second one is delayed beyond the usual LOCK_TIMEOUT.
                if (commits.incrementAndGet() == 2) {
                    new Thread(() -> rows.complete(lockHistory(second))).start();
                    rows.copy()
                            .completeOnTimeout("", Constants.INITIAL_LOCK_TIMEOUT + 1000, TimeUnit.MILLISECONDS)
                            .join();
                }
            });
            run(first, "CREATE INDEX ON history (ok)");
            assertEquals("1,1", rows.join());
            second.rollback();
        }
    }

    private static String lockHistory(SqlSession session) {
        try {
            return query(session, "select * from history for update");
        } catch (SQLException e) {
            return e.getMessage();
        }
    }
}
