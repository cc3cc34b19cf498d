package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A setting in the URL has the effect that it has in H2, also after changes of the catalog and in a second connection. */
class H2UrlSettingsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            DEFAULT_LOCK_TIMEOUT=7000;LOCK_TIMEOUT=9 | SELECT LOCK_TIMEOUT()
            DEFAULT_LOCK_TIMEOUT=7000   | SELECT LOCK_TIMEOUT()
            FORBID_CREATION=TRUE        | SELECT 1
            CATALOG='other'             | SELECT 1
            IGNORE_CATALOGS=TRUE        | ALTER TABLE other.public.c ADD x INT DEFAULT 1 NOT NULL
            DROP_RESTRICT=FALSE         | DROP TABLE p
            REFERENTIAL_INTEGRITY=FALSE | INSERT INTO c VALUES (1)
            ALLOW_LITERALS=NUMBERS      | SELECT 'a'
            TRUNCATE_LARGE_LENGTH=TRUE  | CREATE TABLE wide (v VARCHAR(2000000000))
            BUILTIN_ALIAS_OVERRIDE=TRUE | CREATE ALIAS PI FOR 'java.lang.Math.random'
            QUERY_STATISTICS=TRUE       | SELECT COUNT(*) > 0 FROM INFORMATION_SCHEMA.QUERY_STATISTICS
            MAX_QUERY_TIMEOUT=60000     | SELECT SETTING_VALUE FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = 'QUERY_TIMEOUT'
            """)
    void settingActsAsInH2(String setting, String sql) {
        String expected = outcome("jdbc:h2:mem:settings;" + setting, sql);
        assertNotEquals(outcome("jdbc:h2:mem:settings", sql), expected);
        // H2 gives a forbidden creation a code of its own.
        assertEquals(expected.replace("90149", "90146"), outcome("jdbc:flotilla:mem:settings;" + setting, sql));
    }

    private static String outcome(String url, String sql) {
        try (Connection first = DriverManager.getConnection(url);
                Statement definitions = first.createStatement()) {
            definitions.execute("CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT REFERENCES p)");
            definitions.execute("CREATE VIEW v AS TABLE p");
            try (Connection second = DriverManager.getConnection(url);
                    Statement statement = second.createStatement()) {
                statement.execute("TABLE v");
                ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
                return row != null && row.next() ? row.getString(1) : "done";
            }
        } catch (SQLException e) {
            return "error " + e.getErrorCode();
        }
    }
}
