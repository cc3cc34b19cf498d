package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Schema changes among other statements. The table does not fit a transaction, so each change must run as a job. */
class ScriptsWithDdlTest {
    private static final String SCRIPT = "UPDATE mails SET body = 'a;' WHERE id <= 2; /* ; */ ALTER TABLE mails ADD"
            + " is_transactional INT DEFAULT 1; CREATE TABLE copied AS SELECT * FROM mails; DELETE FROM copied WHERE id = 1;";

    private Connection connection;
    private Statement statement;

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection("jdbc:flotilla:mem:scripts;MAX_TRANSACTION_BYTES=1000000");
        statement = connection.createStatement();
        statement.execute("CREATE TABLE mails(id INT PRIMARY KEY, body VARCHAR)");
        for (int i = 0; i < 200; i += 50) {
            statement.execute("INSERT INTO mails SELECT X + " + i + ", REPEAT('x', 8000) FROM SYSTEM_RANGE(1, 50)");
        }
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    private int number(String query) throws SQLException {
        try (ResultSet rows = statement.executeQuery(query)) {
            rows.next();
            return rows.getInt(1);
        }
    }

    @Test
    void textReturnsCountOfItsFirstStatement() throws SQLException {
        statement.execute(SCRIPT);
        assertEquals(2, statement.getUpdateCount());
        assertEquals(199, number("SELECT SUM(is_transactional) FROM copied"));
    }

    @Test
    void preparedTextRunsItsChangesAsJobs() throws SQLException {
        try (PreparedStatement script = connection.prepareStatement(SCRIPT)) {
            assertEquals(2, script.executeUpdate());
        }
        assertEquals(199, number("SELECT SUM(is_transactional) FROM copied"));
    }

    @Test
    void fileReturnsNumberOfItsStatements(@TempDir Path directory) throws SQLException, IOException {
        Path file = Files.writeString(directory.resolve("change.sql"), "\ufeff" + SCRIPT);
        assertEquals(4, statement.executeUpdate("RUNSCRIPT FROM '" + file + "';"));
        assertEquals(199, number("SELECT SUM(is_transactional) FROM copied"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RUNSCRIPT FROM 'FILE'%s",
                "RUNSCRIPT FROM ?%s",
                "RUNSCRIPT FROM '' || ?%s QUIRKS_MODE",
                "RUNSCRIPT FROM 'FILE'%s VARIABLE_BINARY",
                "RUNSCRIPT FROM 'FILE'%s FROM_1X",
                "EXECUTE IMMEDIATE $$RUNSCRIPT FROM 'FILE'%s$$"
            })
    void fileNeedsAByteOrderMarkOrItsCharsetUnlessItIsUtf8(String form, @TempDir Path directory)
            throws SQLException, IOException {
        String script = "DELETE FROM mails WHERE id < 0;\nUPDATE mails\nSET body = 'Łódź' WHERE id = %d;";
        Path file = directory.resolve("a.sql");
        Files.writeString(file, script.formatted(1), Charset.forName("windows-1250"));
        String message = assertThrows(SQLException.class, () -> runScript(form.formatted(""), file))
                .getMessage();
        assertTrue(message.contains("line 3 is not in UTF-8") && message.contains("CHARSET"), message);
        assertEquals(0, number("SELECT COUNT(*) FROM mails WHERE body LIKE '_%d_' AND LENGTH(body) = 4"));

        runScript(form.formatted(" CHARSET 'windows-1250'"), file);
        Files.writeString(file, script.formatted(2), StandardCharsets.UTF_16);
        runScript(form.formatted(""), file);
        assertEquals(2, number("SELECT COUNT(*) FROM mails WHERE body = 'Łódź'"));
    }

    private void runScript(String sql, Path file) throws SQLException {
        try (PreparedStatement run = statement.getConnection().prepareStatement(sql.replace("FILE", file.toString()))) {
            if (sql.contains("?")) {
                run.setString(1, file.toString());
            }
            run.execute();
        }
    }

    @Test
    void preparedScriptRunsTheFileOfEachExecution(@TempDir Path directory) throws SQLException, IOException {
        String body = "\ufffd" + Character.toString(0x1f3ff).repeat(5_000);
        try (PreparedStatement run = statement.getConnection().prepareStatement("RUNSCRIPT FROM ?")) {
            for (int id = 1; id <= 2; id++) {
                String sql = "UPDATE mails SET body = '" + body + "' WHERE id = " + id;
                run.setString(
                        1,
                        Files.writeString(directory.resolve(id + ".sql"), sql).toString());
                run.execute();
            }
        }
        assertEquals(2, number("SELECT COUNT(*) FROM mails WHERE body = '" + body + "'"));
    }

    @Test
    void textEndsAtItsFirstError() throws SQLException {
        SQLException failure = assertThrows(
                SQLException.class,
                () -> statement.execute("CREATE TABLE a(id INT); INSERT INTO a VALUES 1; DROP TABLE b; DROP TABLE a"));
        assertEquals("42S02", failure.getSQLState());
        assertEquals(1, number("SELECT COUNT(*) FROM a"));
    }

    @Test
    void preparingDdlCommitsNothing() throws SQLException {
        connection.setAutoCommit(false);
        statement.execute("DELETE FROM mails WHERE id = 1");
        connection.prepareStatement("CREATE TABLE a(id INT)").close();
        connection.rollback();
        assertEquals(200, number("SELECT COUNT(*) FROM mails"));
    }
}
