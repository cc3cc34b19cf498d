package org.flotilladb.engine.internal.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.internal.migration.MigratedDatabase.Mishap;
import org.flotilladb.engine.internal.migration.MigratedDatabase.Neighbor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Combinations that {@link MigrationComparisonTest} generates only once in hundreds of runs. */
class RejectedMigrationTest {
    private static final Neighbor HOLDER = new Neighbor(
            false,
            true,
            List.of("SELECT hits FROM t WHERE id = 1 FOR UPDATE"),
            List.of("UPDATE t SET hits = hits + 1 WHERE id = 1"));

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void statementWithSequenceAndReadingFunctionWaitsForNoTransaction(boolean runsJobs) throws SQLException {
        try (MigratedDatabase database = new MigratedDatabase(runsJobs)) {
            MigrationGrammar.SCHEMA.forEach(statement -> database.outcome(true, statement));
            String add = "ALTER TABLE t ADD x INT DEFAULT NEXT VALUE FOR numbers CHECK ";

            // The function returns 7. For an empty table it would return NULL, which satisfies each CHECK.
            assertEquals("error 23", database.migrate(add + "(x > last_tenant())", false, HOLDER, Mishap.NONE));

            database.outcome(true, "ALTER SEQUENCE numbers RESTART");
            database.migrate(add + "(x <= last_tenant())", true, HOLDER, Mishap.NONE);
            assertEquals("[1|4]", database.outcome(false, "SELECT MIN(x), MAX(x) FROM t"));
        }
    }
}
