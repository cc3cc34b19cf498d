package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What open transactions notice of DDL statements, with real locks and fences. */
@ExtendWith(SqlPlace.NodeStop.class)
class MigrationsBesideTransactionsTest {
    private static final String DONE = "done";

    private static final Map<String, String> WITHOUT_CHANGE = Map.ofEntries(
            Map.entry("ALTER TABLE t ADD hits INT", "42S21"),
            Map.entry("ALTER TABLE t ADD PRIMARY KEY (id)", "90017"),
            Map.entry("ALTER TABLE t ADD x INT NOT NULL", "23502"),
            Map.entry("ALTER TABLE t ADD x INT DEFAULT 0 CHECK (x > 0)", "23513"),
            Map.entry("ALTER TABLE t ADD x INT DEFAULT 0 REFERENCES t(id)", "23506"),
            Map.entry("ALTER TABLE t ADD UNIQUE (hits)", "23505"),
            Map.entry("ALTER TABLE t ALTER COLUMN status VARCHAR(40) DEFAULT 'new' NOT NULL", "90081"),
            Map.entry("ALTER TABLE t ALTER COLUMN pad SET DATA TYPE INT", "22018"),
            Map.entry("CREATE TABLE child(id INT REFERENCES t(hits))", "90057"),
            Map.entry("ALTER TABLE t ALTER COLUMN pad SET DATA TYPE VARCHAR", DONE),
            Map.entry("ALTER TABLE t ALTER COLUMN status SET DATA TYPE VARCHAR(10)", DONE),
            Map.entry("ALTER TABLE t ALTER COLUMN id SET DATA TYPE INT", DONE),
            Map.entry("ALTER TABLE t ALTER COLUMN status SET DEFAULT 'new'", DONE),
            Map.entry("ALTER TABLE t ALTER COLUMN id SET NOT NULL", DONE));

    private Connection migration;
    private Connection application;

    /** @param padChars 200,000 make the table large */
    private void open(SqlPlace place, boolean isInOtherProcess, int padChars) throws SQLException {
        String url = place.url("migrated") + ";LOCK_TIMEOUT=60000";
        migration = DriverManager.getConnection(isInOtherProcess ? url.replace("SQL_AT=NODE", "SQL_AT=CLIENT") : url);
        application = DriverManager.getConnection(url);
        rows(
                migration,
                "CREATE TABLE t(id INT PRIMARY KEY, hits INT DEFAULT 0, status VARCHAR(10) DEFAULT 'new', pad VARCHAR)");
        rows(migration, "INSERT INTO t SELECT x, 0, NULL, SPACE(" + padChars + ") FROM SYSTEM_RANGE(1, 6)");
        rows(migration, "CREATE INDEX by_status ON t(status)");
        application.setAutoCommit(false);
    }

    @AfterEach
    void close() throws SQLException {
        application.close();
        migration.close();
    }

    private String outcome(String statement) {
        try {
            rows(migration, statement);
            return DONE;
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    @ParameterizedTest
    @CsvSource({"CLIENT, false, 1", "CLIENT, false, 200000", "NODE, false, 1", "NODE, true, 1", "NODE, true, 200000"})
    void statementThatIsRejectedOrChangesNothingFailsNoTransaction(
            SqlPlace place, boolean isInOtherProcess, int padChars) throws SQLException {
        open(place, isInOtherProcess, padChars);
        int id = 100;
        for (Map.Entry<String, String> statement : WITHOUT_CHANGE.entrySet()) {
            rows(application, "UPDATE t SET hits = hits + 1 WHERE id = 1");

            assertEquals(statement.getValue(), outcome(statement.getKey()), statement.getKey());

            rows(application, "INSERT INTO t(id) VALUES " + id++);
            application.commit();
        }
        assertEquals(
                List.of(WITHOUT_CHANGE.size() + "|" + WITHOUT_CHANGE.size()),
                rows(migration, "SELECT SUM(hits), COUNT(*) FILTER (WHERE status = 'new') FROM t"));
    }

    @ParameterizedTest
    @CsvSource({
        "CLIENT, false, 1, DROP INDEX by_status",
        "CLIENT, false, 200000, DROP INDEX by_status",
        "CLIENT, false, 200000, ALTER TABLE t ADD note VARCHAR",
        "CLIENT, false, 200000, CREATE INDEX ON t(hits)",
        "NODE, true, 1, DROP INDEX by_status",
        "NODE, true, 200000, ALTER TABLE t ADD note VARCHAR"
    })
    void changeWaitsForRowsOfForUpdate(SqlPlace place, boolean isInOtherProcess, int padChars, String statement)
            throws Exception {
        open(place, isInOtherProcess, padChars);
        rows(application, "SELECT hits FROM t WHERE id = 1 FOR UPDATE");

        FutureTask<String> change = new FutureTask<>(() -> outcome(statement));
        new Thread(change).start();

        assertThrows(TimeoutException.class, () -> change.get(500, TimeUnit.MILLISECONDS));

        rows(application, "UPDATE t SET hits = 7 WHERE id = 1");
        application.commit();

        assertEquals(DONE, change.get());
        assertEquals(List.of("7"), rows(application, "SELECT MAX(hits) FROM t"));
        assertEquals(List.of(), rows(migration, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE"));
    }
}
