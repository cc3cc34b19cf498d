package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A database in memory, a directory for files, and the two commands. */
abstract class TransferFixture {
    @TempDir
    Path directory;

    String url;
    Connection database;

    @BeforeEach
    void openDatabase() throws SQLException {
        url = "jdbc:flotilla:mem:" + getClass().getSimpleName();
        database = DriverManager.getConnection(url);
    }

    @AfterEach
    void closeDatabase() throws SQLException {
        execute("DROP ALL OBJECTS");
        database.close();
    }

    Path file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    CapturedMain run(String command, Path file, String... options) {
        return CapturedMain.run(Stream.concat(Stream.of(command, url, file.toString()), Stream.of(options))
                .toArray(String[]::new));
    }

    CapturedMain succeeds(String command, Path file, String... options) {
        CapturedMain result = run(command, file, options);
        assertEquals(0, result.code(), result.toString());
        return result;
    }

    void importFails(Path file, String message, String... options) {
        CapturedMain result = run("import", file, options);
        assertEquals(1, result.code(), result.toString());
        assertContains(result.err(), message);
    }

    static void assertContains(String text, String part) {
        assertTrue(text.contains(part), "'" + part + "' is missing in: " + text);
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = database.createStatement()) {
            statement.execute(sql);
        }
    }

    List<String> rows(String sql) throws SQLException {
        return rows(database, sql);
    }

    /** Returns each row as its values with bars between them. */
    static List<String> rows(Connection connection, String sql) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            while (result.next()) {
                List<String> values = new ArrayList<>();
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    values.add(result.getString(i));
                }
                rows.add(String.join("|", values));
            }
        }
        return rows;
    }
}
