package org.flotilladb.engine.internal.lob;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Random;
import java.util.zip.CRC32;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.h2.value.Value;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** LOBs that are too large for their row. Their chunks exist as long as the row that refers to them. */
@Tag("heavy")
class LargeLobTest {
    private static final int SIZE_BYTES = LobValues.MAX_MEMORY_BYTES + 700_001;
    private static final String LOBS = "l";

    private final SqlFixture fixture = new SqlFixture();
    private SqlDatabase database;
    private SqlSession session;

    @BeforeEach
    void open() throws SQLException {
        database = fixture.process();
        session = fixture.session(database);
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY, B BLOB, NAME VARCHAR)");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void lobIsReadableInOtherProcesses() throws SQLException {
        insert(session, 1);
        SqlSession other = fixture.session();
        checkLob(other, "SELECT B FROM T", 1);
        check(other, "SELECT OCTET_LENGTH(B) FROM T", "" + SIZE_BYTES);
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(other, "SELECT B FROM T", 1);
    }

    private static byte[] bytes(int seed) {
        byte[] bytes = new byte[SIZE_BYTES];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static void insert(SqlSession session, int id) throws SQLException {
        set(session, "INSERT INTO T(ID, B) VALUES (" + id + ", ?)", id);
    }

    private static void set(SqlSession session, String sql, int seed) throws SQLException {
        Value value = blob(seed);
        session.execute(sql, h2 -> {
            try (PreparedStatement statement = h2.prepareStatement(sql)) {
                statement.setObject(1, value);
                return statement.executeUpdate();
            }
        });
    }

    private static Value blob(int seed) {
        try {
            return LobValues.blob(new ByteArrayInputStream(bytes(seed)), -1);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static long sum(byte[] bytes) {
        CRC32 sum = new CRC32();
        sum.update(bytes);
        return sum.getValue();
    }

    private static void checkLob(SqlSession session, String query, int seed) throws SQLException {
        try (InputStream in = stream(session, query)) {
            assertEquals(sum(bytes(seed)), sum(in.readAllBytes()), query);
        } catch (IOException e) {
            throw new AssertionError(query, e);
        }
    }

    /** The stream of one value, after the end of the statement's transaction. */
    private static InputStream stream(SqlSession session, String query) throws SQLException {
        return session.execute(query, h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery(query)) {
                assertTrue(rows.next(), query);
                return rows.getBinaryStream(1);
            }
        });
    }

    /** The number of existing chunks and of the cleaner's metadata keys. */
    private long keysAfterCleaning() {
        ((FlotillaDatabase) database).lobs().cleaner().run();
        ((FlotillaDatabase) database).lobs().cleaner().run();
        fixture.cluster.removeDropped();
        // The counter of LOB ids remains.
        return fixture.cluster.liveKeysWithPrefix(LOBS.getBytes(StandardCharsets.US_ASCII)) - 1;
    }

    private static long chunks(int lobs) {
        return (long) lobs * (SIZE_BYTES / (512 << 10) + 1);
    }

    @Test
    void clobLengthIsNumberOfCharacters() throws SQLException, IOException {
        String text = "Ærøskøbing 船 🚢 ".repeat(SIZE_BYTES / 16);
        run(session, "CREATE TABLE C(T CLOB)");
        Value value = LobValues.clob(new StringReader(text), -1);
        session.execute("INSERT INTO C VALUES (?)", h2 -> {
            try (PreparedStatement statement = h2.prepareStatement("INSERT INTO C VALUES (?)")) {
                statement.setObject(1, value);
                return statement.executeUpdate();
            }
        });
        SqlSession other = fixture.session();
        check(
                other,
                "SELECT CHAR_LENGTH(T), SUBSTRING(T, 17, 10) FROM C",
                text.length() + "," + text.substring(16, 26));
        Reader reader = other.execute("SELECT T FROM C", h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT T FROM C")) {
                rows.next();
                return rows.getCharacterStream(1);
            }
        });
        java.io.StringWriter read = new java.io.StringWriter();
        reader.transferTo(read);
        reader.close();
        assertEquals(text, read.toString());
    }

    @Test
    void cleanerRemovesLobsOfRolledBackTransactionsOnly() throws SQLException {
        session.setAutoCommit(false);
        insert(session, 1);
        assertTrue(keysAfterCleaning() >= chunks(1), "its transaction runs");
        checkLob(session, "SELECT B FROM T", 1);
        session.commit();
        assertEquals(chunks(1), keysAfterCleaning());
        insert(session, 2);
        session.rollback();
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 1);
    }

    @Test
    void rolledBackStatementLeavesNoChunks() throws SQLException {
        session.setAutoCommit(false);
        run(session, "SAVEPOINT S");
        insert(session, 1);
        run(session, "ROLLBACK TO SAVEPOINT S", "INSERT INTO T(ID) VALUES (5)");
        session.commit();
        assertEquals(0, keysAfterCleaning());
        check(session, "SELECT ID FROM T", "5");
    }

    @Test
    void otherProcessRemovesChunksOfKilledProcess() throws SQLException {
        SqlSession dying = fixture.session();
        dying.setAutoCommit(false);
        insert(dying, 1);
        fixture.closeSessionsExcept(session);
        assertEquals(0, keysAfterCleaning());
    }

    @Test
    void transactionFailsAfterLosingLobLock() throws SQLException {
        session.setAutoCommit(false);
        insert(session, 1);
        fixture.cluster.loseLocks();
        keysAfterCleaning();
        SQLException e = assertThrows(SQLException.class, session::commit);
        assertEquals("40001", e.getSQLState());
        check(session, "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void insertOfLobIsRetriedAfterConflict() throws SQLException {
        fixture.cluster.failNextCommit(FailureKind.CONFLICT);
        insert(session, 1);
        checkLob(session, "SELECT B FROM T", 1);
        assertEquals(chunks(1), keysAfterCleaning());
    }

    @Test
    void olderSnapshotReadsDeletedOrReplacedLob() throws SQLException {
        insert(session, 1);
        insert(session, 2);
        SqlSession reader = fixture.session();
        reader.setAutoCommit(false);
        reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        check(reader, "SELECT COUNT(*) FROM T", "2");
        run(session, "DELETE FROM T WHERE ID = 1");
        set(session, "UPDATE T SET B = ? WHERE ID = 2", 3);
        checkLob(reader, "SELECT B FROM T WHERE ID = 1", 1);
        checkLob(reader, "SELECT B FROM T WHERE ID = 2", 2);
        reader.commit();
        checkLob(session, "SELECT B FROM T", 3);
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 3);
    }

    @Test
    void streamFailsAfterLobWasDeleted() throws SQLException, IOException {
        insert(session, 1);
        try (InputStream in = stream(session, "SELECT B FROM T")) {
            assertEquals(bytes(1)[0], (byte) in.read());
            run(session, "DELETE FROM T");
            keysAfterCleaning();
            // A real cluster would keep the versions that this stream's transaction can read.
            IOException e = assertThrows(IOException.class, in::readAllBytes);
            assertTrue(e.getMessage().contains("deleted or overwritten"), e.getMessage());
        }
    }

    @Test
    void updateOfOtherColumnsWritesNoChunks() throws SQLException {
        insert(session, 1);
        assertEquals(chunks(1), keysAfterCleaning());
        long before = fixture.cluster.writes();
        run(session, "UPDATE T SET NAME = 'Adventure'");
        assertTrue(fixture.cluster.writes() - before < 5);
        checkLob(session, "SELECT B FROM T", 1);
        run(session, "UPDATE T SET ID = 2");
        checkLob(session, "SELECT B FROM T", 1);
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 1);
    }

    @Test
    void copiedRowHasItsOwnLob() throws SQLException {
        insert(session, 1);
        run(
                session,
                "CREATE TABLE U AS SELECT * FROM T",
                "INSERT INTO T SELECT 2, B, 'copy' FROM T",
                "DELETE FROM T WHERE ID = 1");
        assertEquals(chunks(2), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 1);
        checkLob(session, "SELECT B FROM U", 1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE T ADD COLUMN MORE INT DEFAULT 7",
                "ALTER TABLE T ALTER COLUMN ID BIGINT",
                "ALTER TABLE T DROP COLUMN NAME",
                "ALTER TABLE T ALTER COLUMN ID INT USING ID",
                "ALTER TABLE T RENAME COLUMN NAME TO CALLED"
            })
    void alteredTableKeepsLobs(String alter) throws SQLException {
        insert(session, 1);
        run(session, alter);
        checkLob(session, "SELECT B FROM T", 1);
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 1);
        check(session, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DROP TABLE T", "TRUNCATE TABLE T", "DELETE FROM T", "UPDATE T SET B = NULL"})
    void removedValueHasNoChunks(String statement) throws SQLException {
        insert(session, 1);
        insert(session, 2);
        run(session, statement);
        assertEquals(0, keysAfterCleaning());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE T SET NAME = NAME",
                "UPDATE T SET ID = 2",
                "MERGE INTO T VALUES (1, 'merged')",
                "DELETE FROM T",
                "TRUNCATE TABLE T",
                "DROP TABLE T",
                "ALTER TABLE T ALTER COLUMN ID INT USING ID"
            })
    void lobOfADroppedColumnStaysUntilItsRowIsWritten(String statement) throws SQLException {
        insert(session, 1);
        run(session, "ALTER TABLE T DROP COLUMN B");
        assertEquals(chunks(1), keysAfterCleaning());
        check(session, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");

        run(session, statement);
        assertEquals(0, keysAfterCleaning());
    }

    @Test
    void truncateRemovesLobsOfLargeTable() throws SQLException {
        insert(session, -1);
        run(session, "INSERT INTO T(ID) SELECT X FROM SYSTEM_RANGE(1, 2000)", "TRUNCATE TABLE T");
        insert(session, 3);
        assertEquals(chunks(1), keysAfterCleaning());
        checkLob(session, "SELECT B FROM T", 3);
    }

    @Test
    void temporaryTablesAndVariablesKeepLobAfterDelete() throws SQLException {
        insert(session, 1);
        run(
                session,
                "CREATE LOCAL TEMPORARY TABLE L AS SELECT * FROM T",
                "SET @V = SELECT B FROM T",
                "DELETE FROM T",
                "CREATE TABLE ANOTHER_CATALOG(ID INT)");
        assertEquals(0, keysAfterCleaning());
        checkLob(session, "SELECT B FROM L", 1);
        checkLob(session, "SELECT @V", 1);
        run(session, "INSERT INTO T SELECT * FROM L", "DROP TABLE L");
        checkLob(session, "SELECT B FROM T", 1);
    }

    @Test
    void fileFunctionsReadAndWriteLobs(@TempDir Path directory) throws SQLException, IOException {
        Path in = Files.write(directory.resolve("in"), bytes(4));
        Path out = directory.resolve("out");
        run(session, "INSERT INTO T(ID, B) VALUES (4, FILE_READ('" + in + "'))");
        checkLob(session, "SELECT B FROM T", 4);
        query(session, "SELECT FILE_WRITE(B, '" + out + "') FROM T");
        assertEquals(-1, Files.mismatch(in, out));
    }

    @Test
    @Tag("slow")
    void scriptRestoresLob(@TempDir Path directory) throws SQLException {
        insert(session, 1);
        query(session, "SCRIPT TO '" + directory.resolve("script.sql") + "'");
        run(session, "DROP ALL OBJECTS", "RUNSCRIPT FROM '" + directory.resolve("script.sql") + "'");
        checkLob(session, "SELECT B FROM T", 1);
    }

    @Test
    void lobsAreComparedByTheirBytes() throws SQLException {
        insert(session, 1);
        insert(session, 2);
        run(session, "INSERT INTO T SELECT 3, B, NULL FROM T WHERE ID = 1");
        check(session, "SELECT A.ID, C.ID FROM T A JOIN T C ON A.B = C.B AND A.ID < C.ID", "1,3");
    }

    @Test
    void rowContainsSmallLobs() throws SQLException {
        run(session, "INSERT INTO T VALUES (1, X'00FF', 'small')");
        assertFalse(fixture.cluster.everHadPrefix(LOBS.getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    void rowWithLobReferenceHasNewFormat() throws SQLException {
        insert(session, 1);
        byte[] row = session.execute("SELECT B FROM T", h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT B FROM T")) {
                rows.next();
                Value value = ((org.h2.jdbc.JdbcResultSet) rows).getInternal(1);
                return RowCodec.encode(new Value[] {value});
            }
        });
        assertEquals(2, row[0]);
        assertEquals(1, RowCodec.encode(new Value[] {null})[0]);
    }

    @Test
    void arrayOfLargeLobsIsRejected() throws SQLException {
        insert(session, 1);
        run(session, "CREATE TABLE A(V BLOB ARRAY)");
        SQLException e = fails(session, "INSERT INTO A SELECT ARRAY[B] FROM T");
        assertTrue(e.getMessage().contains("" + LobValues.MAX_MEMORY_BYTES), e.getMessage());
        assertNull(e.getNextException());
    }
}
