package org.flotilladb.sqltests.translation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each line of {@code forms.sql} is a statement, with its result or a part of its error after {@code =>}. */
class PostgresFormsTest {
    @RegisterExtension
    static final SqlPlace.NodeStop STOP = new SqlPlace.NodeStop();

    static List<String> lines() throws IOException {
        try (InputStream in = PostgresFormsTest.class.getResourceAsStream("/translation/forms.sql")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    static Stream<Arguments> stories() throws IOException {
        return Stream.of(String.join("\n", lines()).split("\n\n", -1))
                .map(each -> each.lines().toList())
                .flatMap(lines -> Stream.of(
                                "",
                                ";MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE",
                                ";MODE=MySQL;CASE_INSENSITIVE_IDENTIFIERS=TRUE",
                                "NODE")
                        .map(mode -> Arguments.of(Named.of(lines.getFirst(), lines.subList(1, lines.size())), mode)));
    }

    @Test
    void textWithoutACastIsNotTakenForOneValueInTheModeOfPostgres() throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:;MODE=PostgreSQL")) {
            Answers.of(db, "CREATE TABLE t (d jsonb, l text[], s text)");
            for (String sql : List.of(
                    "INSERT INTO t (d) VALUES ('{}')",
                    "UPDATE t SET l = '{a,b}'",
                    "DELETE FROM t WHERE d <> '[1]'",
                    "SELECT COALESCE(d, '{}') FROM t")) {
                assertEquals(
                        "HYC00",
                        assertThrows(SQLException.class, () -> Answers.of(db, sql), sql)
                                .getSQLState());
            }
            Answers.of(
                    db,
                    "ALTER TABLE t ALTER COLUMN d SET DEFAULT '{\"a\": 1}'; ALTER TABLE t ALTER l SET DEFAULT '{}'");
            assertEquals(
                    "1 0 {}", Answers.of(db, "INSERT INTO t (s) VALUES ('{}') RETURNING d->>'a', CARDINALITY(l), s"));
        }
    }

    @ParameterizedTest
    @MethodSource("stories")
    void statementsHaveTheirResults(List<String> lines, String mode) throws SQLException {
        List<String> wrong = new ArrayList<>();
        try (Connection db = DriverManager.getConnection(
                mode.equals("NODE") ? SqlPlace.NODE.url("forms") : SqlPlace.CLIENT.url("forms") + mode)) {
            for (String line : lines) {
                String[] parts = line.split(" => ?", 2);
                try {
                    String answer = Answers.of(db, parts[0]);
                    if (parts.length > 1 && !answer.equals(parts[1])) {
                        wrong.add(line + " gave " + answer);
                    }
                } catch (SQLException e) {
                    String error = e.getSQLState() + " " + e.getMessage();
                    if (parts.length == 1
                            || !parts[1].startsWith("!")
                            || !error.contains(parts[1].substring(1))
                            || error.contains("FLOTILLA$")) {
                        wrong.add(line + " failed with " + error);
                    }
                }
            }
        }
        assertEquals("", String.join("\n", wrong));
    }
}
