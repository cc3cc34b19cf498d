package org.flotilladb.sqltests.translation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The translated forms beside other sessions, and through the rest of JDBC. */
@InBothPlaces
@Timeout(120)
class TranslatedJdbcTest {
    private static final String UPSERT =
            "INSERT INTO t (k, n) VALUES (?, ?) ON CONFLICT (k) DO UPDATE SET n = t.n + excluded.n";

    private final String url;
    private final String postgresUrl;
    private Connection db;

    TranslatedJdbcTest(SqlPlace place) {
        url = place.url("translated");
        postgresUrl = place.url("misread") + ";MODE=PostgreSQL";
    }

    @BeforeEach
    void open() throws SQLException {
        db = DriverManager.getConnection(url);
        Answers.of(db, "CREATE TABLE t (id bigserial PRIMARY KEY, k VARCHAR(9) UNIQUE, n INT)");
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " RETURNING id"})
    void batchReturnsKeysOfInsertedAndUpdatedRows(String returning) throws SQLException {
        try (PreparedStatement upsert = db.prepareStatement(UPSERT + returning, Statement.RETURN_GENERATED_KEYS)) {
            for (String key : List.of("a", "b", "a")) {
                upsert.setString(1, key);
                upsert.setInt(2, 1);
                upsert.addBatch();
            }
            assertEquals("[1, 1, 1]", Arrays.toString(upsert.executeBatch()));
            assertEquals(List.of("1", "2", "1"), Answers.read(upsert.getGeneratedKeys()));
            assertEquals(1, upsert.executeUpdate());
            assertEquals(List.of("1"), Answers.read(upsert.getGeneratedKeys()));
        }
        assertEquals("a 3; b 1", Answers.of(db, "SELECT k, n FROM t ORDER BY k"));
    }

    @Test
    void preparedUpsertFollowsChangesOfItsTable() throws SQLException {
        try (PreparedStatement upsert = db.prepareStatement(
                "INSERT INTO t (k, n) VALUES ('a', 1.5) ON CONFLICT (k) DO UPDATE SET n = t.n + excluded.n WHERE t.id = ?")) {
            assertEquals(Types.BIGINT, upsert.getParameterMetaData().getParameterType(1));
            upsert.setInt(1, 1);
            upsert.execute();
            Answers.of(db, "ALTER TABLE t ALTER COLUMN n TYPE DECIMAL(9, 1)");
            Answers.of(db, "ALTER TABLE t ADD x INT FIRST");
            upsert.execute();
        }
        assertEquals("3.5", Answers.of(db, "SELECT n FROM t"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " RETURNING n", " WHERE t.n >= 0"})
    void contendedUpsertsCountEachIncrementOnce(String ending) throws Exception {
        List<Callable<Void>> writers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            boolean autoCommit = i == 0;
            writers.add(() -> {
                try (Connection own = DriverManager.getConnection(url + ";LOCK_TIMEOUT=60000");
                        PreparedStatement upsert = own.prepareStatement(UPSERT + ending)) {
                    own.setAutoCommit(autoCommit);
                    for (int key = 0; key < 60; key++) {
                        upsert.setString(1, "k" + key);
                        upsert.setInt(2, 1);
                        assertEquals(1, upsert.executeUpdate());
                        if (!autoCommit) {
                            own.commit();
                        }
                    }
                }
                return null;
            });
        }
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<Void> each : threads.invokeAll(writers)) {
                each.get();
            }
        }
        assertEquals("60 4 4", Answers.of(db, "SELECT COUNT(*), MIN(n), MAX(n) FROM t"));
    }

    @Test
    void returningNeedsTheRightToRead() throws SQLException {
        Answers.of(db, "CREATE USER writer PASSWORD 'p'; GRANT INSERT ON t TO writer");
        try (Connection writer = DriverManager.getConnection(url, "writer", "p")) {
            assertEquals("1", Answers.of(writer, "INSERT INTO t (k) VALUES ('a') ON CONFLICT DO NOTHING"));
            assertEquals(
                    "90096",
                    assertThrows(
                                    SQLException.class,
                                    () -> Answers.of(writer, "INSERT INTO t (k) VALUES ('b') RETURNING id"))
                            .getSQLState());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO docs (doc) VALUES (?)",
                "INSERT INTO docs (tags) VALUES (?) RETURNING id",
                "INSERT INTO docs (id, doc) VALUES (1, ?) ON CONFLICT (id) DO NOTHING",
                "INSERT INTO docs (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET doc = ?",
                "UPDATE docs SET doc = ?",
                "UPDATE docs SET doc = COALESCE(?, doc)",
                "SELECT id FROM docs WHERE doc = ?"
            })
    void postgresModeRefusesTheTextOfADocumentAsAParameter(String sql) throws SQLException {
        try (Connection postgres = DriverManager.getConnection(postgresUrl)) {
            Answers.of(postgres, "CREATE TABLE docs (id bigserial PRIMARY KEY, doc jsonb, tags text[], note text)");
            Answers.of(postgres, "INSERT INTO docs (doc, note) VALUES ({'[1]'}::jsonb, {'[2]'})");
            try (PreparedStatement statement = postgres.prepareStatement(sql)) {
                statement.setString(1, "{\"a\": 1}");
                SQLException refusal = assertThrows(SQLException.class, statement::execute);
                assertTrue(refusal.getMessage().contains("?::jsonb"), refusal.getMessage());
                if (!sql.startsWith("SELECT") && !sql.contains("RETURNING")) {
                    statement.addBatch();
                    statement.addBatch();
                    assertThrows(SQLException.class, statement::executeBatch);
                }
                assertEquals("[1] [2]", Answers.of(postgres, "SELECT doc, note FROM docs"));
                statement.setString(1, null);
                statement.execute();
            }
        }
    }

    @Test
    void questionMarkAsOperatorNamesItsAlternative() {
        SQLException refusal =
                assertThrows(SQLException.class, () -> db.createStatement().execute("SELECT k ? 'a' FROM t"));
        assertTrue(refusal.getMessage().contains("JSON_EXISTS"), refusal.getMessage());
    }

    @Test
    void advisoryLockEndsWithItsTransaction() throws SQLException {
        String tryLock = "SELECT pg_try_advisory_xact_lock({7})";
        try (Connection other = DriverManager.getConnection(url + ";LOCK_TIMEOUT=20")) {
            db.setAutoCommit(false);
            for (String end : List.of("COMMIT", "ROLLBACK")) {
                Answers.of(db, "SELECT pg_advisory_xact_lock(7)");
                assertEquals("TRUE", Answers.of(db, tryLock));
                assertEquals("FALSE", Answers.of(other, tryLock));
                assertEquals("TRUE", Answers.of(other, "SELECT pg_try_advisory_xact_lock(0, 7)"));
                SQLException timeout =
                        assertThrows(SQLException.class, () -> Answers.of(other, "SELECT pg_advisory_xact_lock(7)"));
                assertEquals("HYT00", timeout.getSQLState());
                assertTrue(timeout.getMessage().contains("The key is in: advisory locks."), timeout.getMessage());
                Answers.of(db, end);
                assertEquals("TRUE", Answers.of(other, tryLock));
            }
        }
    }

    @Test
    void hiddenColumnsShowNeitherInMetadataNorInChanges() throws SQLException {
        Answers.of(db, "CREATE UNIQUE INDEX low ON t (LOWER(k)) WHERE n > 0");
        Answers.of(db, "CREATE UNIQUE INDEX first ON t (n) WHERE k < 'b'");
        String position = Answers.of(db, "CALL FLOTILLA_POSITION()");
        Answers.of(db, "INSERT INTO t VALUES (1, 'A', 1)");
        List<String> indexes = new ArrayList<>();
        try (ResultSet info = db.getMetaData().getIndexInfo(null, null, "T", false, false)) {
            while (info.next()) {
                indexes.add(info.getString("COLUMN_NAME") + ", " + info.getString("FILTER_CONDITION"));
            }
        }
        assertEquals(
                List.of("ID, null", "K, null", "LOWER(K), N > 0", "N, K < 'b'"),
                indexes.stream().sorted().toList());
        assertEquals(
                3,
                Answers.read(db.getMetaData().getColumns(null, null, "T", null)).size());
        assertFalse(Answers.read(db.getMetaData().getPseudoColumns(null, null, "T", null))
                .toString()
                .contains("$"));
        String changes = Answers.of(db, "SELECT * FROM FLOTILLA_CHANGES('" + position + "', '0s', 't')");
        assertTrue(changes.contains("{\"ID\":1,\"K\":\"A\",\"N\":1}"), changes);
    }

    @Test
    void failedIndexLeavesNothingAndScriptKeepsAnIndex() throws SQLException {
        Answers.of(db, "INSERT INTO t (k) VALUES ('a'), ('A')");
        List<String> before = Answers.rows(db, "SCRIPT NODATA");
        assertThrows(SQLException.class, () -> Answers.of(db, "CREATE UNIQUE INDEX low ON t (LOWER(k))"));
        assertEquals(before, Answers.rows(db, "SCRIPT NODATA"));
        Answers.of(db, "CREATE INDEX low ON t (LOWER(k))");
        Answers.of(db, "DROP INDEX low");
        assertFalse(Answers.of(db, "SCRIPT NODATA").contains("$"));
        Answers.of(db, "CREATE UNIQUE INDEX member ON t ((k->>'a')) WHERE n = 1");
        try (Connection copy = DriverManager.getConnection("jdbc:flotilla:mem:")) {
            for (String sql : Answers.rows(db, "SCRIPT")) {
                Answers.of(copy, sql);
            }
            assertEquals(
                    "1",
                    Answers.of(
                            copy,
                            "INSERT INTO t (k, n) VALUES ('{\"a\":1}', 1), ('{\"a\": 1}', 1) ON CONFLICT ((k->>'a')) WHERE n = 1 DO NOTHING"));
        }
    }

    @Test
    void indexIsBuiltAndDroppedBesideAWriter() throws Exception {
        Answers.of(
                db,
                "ALTER TABLE t ADD made uuid DEFAULT gen_random_uuid(); CREATE TABLE child (t BIGINT REFERENCES t); CREATE VIEW v AS TABLE t");
        Answers.of(db, "INSERT INTO t (k, n) SELECT 'K' || x, 0 FROM SYSTEM_RANGE(1, 3000)");
        AtomicBoolean isDone = new AtomicBoolean();
        try (ExecutorService thread = Executors.newSingleThreadExecutor();
                Connection other = DriverManager.getConnection(url)) {
            Future<Integer> writes = thread.submit(() -> {
                int count = 0;
                while (!isDone.get()) {
                    Answers.of(other, UPSERT.replace("?, ?", "{'K" + (++count * 7 % 4000) + "'}, 1"));
                }
                return count;
            });
            try {
                Answers.of(
                        db,
                        "CREATE INDEX gone ON t ((n + 1)); CREATE UNIQUE INDEX low ON t (LOWER(k)) WHERE n >= 0; DROP INDEX gone");
            } finally {
                isDone.set(true);
            }
            assertEquals(
                    writes.get().toString(),
                    Answers.of(db, "SELECT SUM(n) FROM v WHERE LOWER(k) LIKE 'k%' AND n >= 0"));
        }
        assertTrue(Answers.of(db, "SELECT * FROM FLOTILLA_CHECK()").contains("no differences"));
    }

    @Test
    void queriesSearchTheIndexOfAnExpression() throws SQLException {
        Answers.of(db, "CREATE TABLE u (id INT PRIMARY KEY, mail VARCHAR(20), gone INT, doc JSON)");
        Answers.of(
                db,
                "INSERT INTO u SELECT x, 'M' || x, NULL, JSON_OBJECT('a': JSON_OBJECT('b': 'v' || x), 'n': x) FROM SYSTEM_RANGE(1, 2000)");
        Answers.of(db, "INSERT INTO t (k) VALUES ('m5')");
        for (String index :
                List.of("(LOWER(mail)) WHERE gone IS NULL", "(JSON_VALUE(doc, '$.a.b'))", "(((doc->>'n')::int))")) {
            Answers.of(db, "CREATE INDEX ON u " + index);
        }
        for (String sql : List.of(
                "SELECT id FROM u WHERE LOWER(mail) = {'m5'} AND gone IS NULL",
                "SELECT id FROM u x WHERE gone IS NULL AND (LOWER(x.mail) IN ('m5', 'm6') OR id = 7)",
                "SELECT id FROM u WHERE gone IS NULL AND LOWER(mail) LIKE 'm555%'",
                "SELECT id FROM u WHERE gone IS NULL AND LOWER(mail) = 'm5' FOR UPDATE",
                "SELECT id FROM u WHERE gone IS NULL ORDER BY LOWER(mail) DESC LIMIT 3",
                "SELECT u.id FROM t LEFT JOIN u ON LOWER(mail) = k AND gone IS NULL",
                "UPDATE u SET gone = 1 WHERE LOWER(mail) = 'm9' AND gone IS NULL",
                "SELECT id FROM u WHERE JSON_VALUE(doc, 'lax $.a.\"b\"') = 'v5'",
                "SELECT id FROM u WHERE doc->'a'->>'b' = {'v5'}",
                "SELECT id FROM u WHERE STRINGDECODE(REGEXP_REPLACE(NULLIF((u.doc).\"a\".\"b\", JSON'null'), '^\"(.*)\"$', '$1')) = {'v5'}",
                "SELECT id FROM u WHERE CAST(doc->>'n' AS INTEGER) BETWEEN 5 AND 6")) {
            String plan = Answers.of(db, "EXPLAIN ANALYZE " + sql);
            assertTrue(plan.matches("(?s).*/\\* U( X)?: [^\n]*; found [1-9]\\d? rows? in 1 search \\*/.*"), plan);
        }
    }
}
