package org.flotilladb.engine.internal.definition;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A view gets the new types of the objects that it reads, wherever its query names them. */
class ViewTypesTest {
    private static final String SOURCE = "CREATE VIEW amounts AS SELECT 1 AS amount";
    private static final String REPLACEMENT = "CREATE OR REPLACE VIEW amounts AS SELECT 0.4 AS amount";
    private static final String WITH = "WITH a AS (SELECT amount FROM amounts) SELECT amount FROM a";

    private final SqlFixture sql = new SqlFixture();

    @AfterEach
    void close() {
        sql.close();
    }

    @Test
    void h2KeepsTheOldType() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:");
                Statement statement = h2.createStatement()) {
            statement.execute(SOURCE + "; CREATE VIEW report AS " + WITH + "; " + REPLACEMENT);
            ResultSet sum = statement.executeQuery("SELECT SUM(amount) FROM report");
            sum.next();
            assertEquals("0", sum.getString(1));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                WITH,
                "SELECT amount FROM (SELECT amount FROM amounts)",
                "SELECT (SELECT amount FROM amounts) AS amount",
                "VALUES ((SELECT amount FROM amounts))"
            })
    void viewFollowsReplacedView(String query) throws SQLException {
        checkSumAfter(SOURCE, "CREATE VIEW report(amount) AS " + query, REPLACEMENT);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE amounts ALTER amount SET DATA TYPE DEC(2, 1) USING 0.4",
                "DROP TABLE amounts; CREATE TABLE amounts AS SELECT 0.4 AS amount"
            })
    void viewFollowsChangedTable(String change) throws SQLException {
        checkSumAfter("CREATE TABLE amounts AS SELECT 1 AS amount", "CREATE VIEW report AS " + WITH, change);
    }

    @Test
    void viewFollowsReplacedFunction() throws SQLException {
        checkSumAfter(
                "CREATE ALIAS parse FOR 'java.lang.Integer.parseInt(java.lang.String)'",
                "CREATE VIEW report AS SELECT parse('0.4') AS amount",
                "DROP ALIAS parse; CREATE ALIAS parse FOR 'java.lang.Double.parseDouble'");
    }

    private void checkSumAfter(String source, String report, String change) throws SQLException {
        SqlSession session = sql.session();
        run(session, source, report, "CREATE VIEW total AS SELECT SUM(amount) FROM report", change);

        check(session, "TABLE total", "0.4");
    }
}
