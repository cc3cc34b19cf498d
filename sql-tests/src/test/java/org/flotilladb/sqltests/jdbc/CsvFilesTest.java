package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code CSVREAD} with files of spreadsheets and editors. */
class CsvFilesTest {
    private static final String ROWS = "name,town\nZoë,Łódź\nAnn,Rome\n";

    @TempDir
    private Path directory;

    private Connection connection;

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection("jdbc:flotilla:mem:csv");
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void byteOrderMarkDeterminesEncoding(String charset) throws Exception {
        Path file = file("\uFEFF" + ROWS, Charset.forName(charset));
        assertEquals("Zoë,Łódź;Ann,Rome;", read("SELECT NAME, TOWN FROM CSVREAD('" + file + "')"));
        try (PreparedStatement prepared =
                        connection.prepareStatement("SELECT TOWN FROM CSVREAD('" + file + "') WHERE NAME = ?");
                ResultSet rows = bound(prepared, "Ann")) {
            assertEquals("Rome;", text(rows));
        }
    }

    @Test
    void namesAndTextsOfTheStatementDoNotMatter() throws Exception {
        String call = "CSVREAD('" + file("\uFEFF" + ROWS, StandardCharsets.UTF_16LE) + "')";
        assertEquals("Zoë;Ann;", read("SELECT NAME FROM " + call + " reviews /* CREATE VIEW */"));
        assertEquals(call + ";", read("SELECT $$" + call + "$$"));
    }

    private static ResultSet bound(PreparedStatement prepared, String value) throws SQLException {
        prepared.setString(1, value);
        return prepared.executeQuery();
    }

    @Test
    void otherEncodingReportsOption() throws Exception {
        Path file = file("name,town\nZoë,Rome\n", Charset.forName("windows-1252"));
        String message = message("SELECT * FROM CSVREAD('" + file + "')");
        assertTrue(message.contains("line 2 is not in UTF-8"), message);
        String advised = message.substring(message.indexOf("CSVREAD("), message.lastIndexOf(')') + 1);
        assertEquals("Zoë,Rome;", read("SELECT * FROM " + advised));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT * FROM CSVREAD('' || 'PATH')",
                "SELECT * FROM CSVREAD('PATH', NULL, 'charset=UTF-8 fieldSeparator=,')",
                "SELECT * FROM CSVREAD('PATH', NULL, 'US-ASCII')",
                "CALL CSVREAD(TRIM('PATH'))",
                "SELECT * FROM people",
                "SELECT (SELECT MAX(name) FROM (SELECT * FROM people))",
                "CREATE TABLE t AS SELECT * FROM (SELECT * FROM people) JOIN (SELECT 1 a) ON TRUE",
                "SET @name = (SELECT MAX(name) FROM people)",
                "EXECUTE IMMEDIATE $$CREATE TABLE t AS SELECT * FROM CSVREAD('PATH')$$",
                "SELECT FILE_READ('PATH', NULL)",
                "CREATE TABLE t AS SELECT FILE_READ(f, 'UTF-8') c FROM (SELECT 'PATH' f)"
            })
    void noFormOfACallReplacesCharacters(String form) throws Exception {
        Path file = file(ROWS, Charset.forName("windows-1250"));
        String sql = form.replace("PATH", file.toString());
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE VIEW people AS SELECT * FROM CSVREAD('" + file + "')");
            try {
                String message = assertThrows(SQLException.class, () -> statement.execute(sql))
                        .getMessage();
                assertTrue(message.contains("line 2 is not in "), message);
                file("name,town\nAnn,Rome\n", StandardCharsets.UTF_8);
                statement.execute(sql);
            } finally {
                statement.execute("DROP ALL OBJECTS");
            }
        }
    }

    @Test
    void utf16WithoutAMarkNeedsItsName() throws Exception {
        Path file = file("name,town\nAnn,Rome\n", StandardCharsets.UTF_16LE);
        assertTrue(message("SELECT * FROM CSVREAD('" + file + "')").contains("line 1 is not in UTF-8"));
        assertEquals("Ann,Rome;", read("SELECT * FROM CSVREAD('" + file + "', NULL, 'charset=UTF-16LE')"));
    }

    @Test
    void invalidByteLateInLargeFileIsReported() throws Exception {
        Path file = file("name,town\n" + "Zoë,Łódź\n".repeat(20_000), StandardCharsets.UTF_8);
        assertEquals("20000;", read("SELECT COUNT(*) FROM CSVREAD('" + file + "') WHERE TOWN = 'Łódź'"));
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 2] = (byte) 0xFF;
        Files.write(file, bytes);
        String message = message("SELECT COUNT(*) FROM CSVREAD('" + file + "')");
        assertTrue(message.contains("line 20001 is not in UTF-8"), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {";", "\t", "|"})
    void otherSeparatorReportsOption(String separator) throws Exception {
        Path file = file("name;price\nZoë;1,5\nAnn;2,5\n".replace(";", separator), StandardCharsets.UTF_8);
        String message = message("SELECT * FROM CSVREAD('" + file + "')");
        String advised = message.substring(message.indexOf("CSVREAD("), message.lastIndexOf(')') + 1);
        assertEquals("Zoë,1,5;Ann,2,5;", read("SELECT NAME, PRICE FROM " + advised));
    }

    @ParameterizedTest
    @CsvSource({
        "',', 'next lines have 2: remove the title above the header.'",
        ";, and add the option 'fieldSeparator=;'"
    })
    void titleAboveHeaderIsReported(String separator, String advice) throws Exception {
        Path file = file("Our people\n\n" + ROWS.replace(",", separator), StandardCharsets.UTF_8);
        String message = message("SELECT * FROM CSVREAD('" + file + "')");
        assertTrue(message.contains(advice.replace("'", "")) || message.contains(advice), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"word\nBerlin\nRome\n", "word\n\"a; b\"\n", "a,b\n1;2,3\n", "word\n", "\"x;y\"\n1\n"})
    void ordinaryFileIsRead(String text) throws Exception {
        Path file = file(text, StandardCharsets.UTF_8);
        assertEquals(
                read("SELECT * FROM CSVREAD('" + file + "', NULL, 'charset=UTF-8')"),
                read("SELECT * FROM CSVREAD('" + file + "')"));
    }

    @Test
    void missingFileIsReportedWithGivenPath() {
        String message = message("SELECT * FROM CSVREAD('" + directory + "/none.csv')");
        assertTrue(message.contains("none.csv") && !message.contains("flotilla-csv"), message);
    }

    private Path file(String text, Charset charset) throws Exception {
        return Files.write(directory.resolve("people.csv"), text.getBytes(charset));
    }

    private String read(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return text(rows);
        }
    }

    private static String text(ResultSet rows) throws SQLException {
        StringBuilder text = new StringBuilder();
        while (rows.next()) {
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                text.append(rows.getString(i)).append(i == rows.getMetaData().getColumnCount() ? ';' : ',');
            }
        }
        return text.toString();
    }

    private String message(String sql) {
        return assertThrows(SQLException.class, () -> read(sql)).getMessage();
    }
}
