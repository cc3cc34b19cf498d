package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client of a cluster reads the inner rows of a join in batches. */
@Timeout(300)
@Tag("heavy")
class RemoteJoinsTest {
    private static RemoteDatabase database;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        database.assertSame(
                "CREATE TABLE big (id INT PRIMARY KEY, other INT, v VARCHAR)",
                "INSERT INTO big SELECT x, NULLIF(MOD(x * 7, 3100), 7), 'v' || x FROM SYSTEM_RANGE(1, 3000)",
                "CREATE TABLE small (id INT PRIMARY KEY, big INT, n INT)",
                "CREATE INDEX ON small (n)",
                "INSERT INTO small SELECT x, CASE WHEN x < 5 THEN x ELSE NULLIF(x * 11, 110) END, MOD(x, 3) FROM SYSTEM_RANGE(1, 300)",
                "CREATE INDEX ON big (other)",
                "CREATE UNIQUE INDEX ON big (v)",
                "CREATE TABLE copy (v VARCHAR)");
    }

    @AfterAll
    static void close() throws SQLException {
        database.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT s.id, b.v FROM small s LEFT JOIN big b ON b.id = s.big ORDER BY 1",
                "SELECT s.id, b.v FROM small s LEFT JOIN big b ON b.id = s.big WHERE s.n = 1 ORDER BY 1",
                "SELECT s.id, t.n FROM small s LEFT JOIN big b ON b.id = s.id LEFT JOIN small t ON t.id = b.other ORDER BY 1",
                "SELECT s.id, b.v FROM small s LEFT JOIN big b ON b.other = s.big ORDER BY 1",
                "SELECT a.id, b.other FROM big a LEFT JOIN big b ON b.v = a.v WHERE a.id < 300 ORDER BY 1",
                "SELECT id FROM small s WHERE NOT EXISTS (SELECT * FROM big WHERE other = s.big) ORDER BY 1",
                "SELECT v FROM big WHERE id IN (SELECT big FROM small) ORDER BY 1",
                "INSERT INTO copy SELECT b.v FROM small s LEFT JOIN big b ON b.id = s.big"
            })
    void joinNeedsFewRequests(String sql) throws SQLException {
        long requests = database.requests(sql);
        assertTrue(requests < 30, requests + " requests");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SYSTEM_RANGE(2851, 3150)",
                "(SELECT MOD(id * 77, 3101) x FROM big WHERE id <= 300)",
                "(SELECT big x FROM small WHERE big > 0 UNION VALUES 9000, 17)"
            })
    void mergeNeedsFewRequestsWhateverItsSourceIs(String source) throws SQLException {
        database.assertSame("CREATE TABLE merged (id INT PRIMARY KEY, n INT) AS SELECT id, 0 FROM big");
        long requests = database.requests("MERGE INTO merged USING " + source + " s ON id = s.x"
                + " WHEN MATCHED THEN UPDATE SET n = n + s.x"
                + " WHEN NOT MATCHED THEN INSERT VALUES (s.x, -1)");
        database.assertSame("SELECT * FROM merged ORDER BY id", "DROP TABLE merged");
        assertTrue(requests < 40, requests + " requests");
    }

    /** The first attempt fails at its second read, within the recursion. */
    @Test
    void recursiveQueryIsCompleteWhenItRunsAgain() throws SQLException {
        try (PreparedStatement statement = database.flotilla.prepareStatement(
                        "WITH RECURSIVE r(i) AS (SELECT id FROM small WHERE id = 1 UNION ALL SELECT id FROM r JOIN small ON id = i + 1 WHERE i < 5) SELECT COUNT(*) FROM r");
                ResultSet rows = statement.executeQuery()) {
            assertTrue(rows.next());
            assertEquals(5, rows.getInt(1));
        }
    }

    @Test
    void joinsSeeOwnWritesAndMayReturnToTheirTables() throws SQLException {
        database.assertSame(
                "SET AUTOCOMMIT OFF",
                "UPDATE big SET v = 'mine' || id WHERE MOD(id, 33) = 0",
                "DELETE FROM big WHERE MOD(id, 55) = 0",
                "INSERT INTO big VALUES (3003, 1, 'new')",
                "SELECT s.id, b.v, c.v FROM small s LEFT JOIN big b ON b.id = s.big LEFT JOIN small t ON t.id = b.other LEFT JOIN big c ON c.id = t.big ORDER BY 1",
                "MERGE INTO big b USING small s ON b.id = s.big WHEN MATCHED THEN UPDATE SET v = v || '-' || s.id",
                "SELECT s.id, (SELECT v FROM big WHERE id = s.big) FROM small s ORDER BY 1",
                "SELECT s.id, b.v FROM small s LEFT JOIN big b ON b.other = s.big ORDER BY 1",
                "ROLLBACK",
                "SET AUTOCOMMIT ON");
    }
}
