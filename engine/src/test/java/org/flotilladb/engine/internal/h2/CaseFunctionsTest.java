package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** LOWER and UPPER in processes whose default locale has other rules for the letter I. */
class CaseFunctionsTest {
    private static final Locale TURKISH = Locale.of("tr");

    private final Locale before = Locale.getDefault();
    private final SqlFixture sql = new SqlFixture();

    @AfterEach
    void close() {
        Locale.setDefault(before);
        sql.close();
    }

    @Test
    void h2FollowsTheLocale() throws SQLException {
        Locale.setDefault(TURKISH);
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:");
                ResultSet row = h2.createStatement().executeQuery("SELECT LOWER('I')")) {
            row.next();
            assertEquals("ı", row.getString(1));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "tr, MODE=REGULAR",
        "az, DATABASE_TO_LOWER=TRUE",
        "lt, DATABASE_TO_UPPER=FALSE",
        "tr, CASE_INSENSITIVE_IDENTIFIERS=TRUE",
        "tr, BUILTIN_ALIAS_OVERRIDE=FALSE"
    })
    void queriesAndDefinitionsIgnoreTheLocale(String language, String setting) throws SQLException {
        Locale.setDefault(Locale.of(language));
        SqlSession session = sql.session(setting);
        run(
                session,
                "CREATE SCHEMA s",
                "SET SCHEMA s",
                "CREATE DOMAIN d AS VARCHAR CHECK (lower(VALUE) = 'iì')",
                "CREATE TABLE t (a d DEFAULT Upper('iì'), b VARCHAR AS (LCASE(a)), CHECK (UCASE(b) = a))",
                "CREATE VIEW w AS SELECT LOWER(a) AS l, LOWER('IÌ') AS c FROM t",
                "INSERT INTO t DEFAULT VALUES",
                "ALTER TABLE t ADD n INT USING 1");

        for (Locale locale : List.of(Locale.of(language), Locale.US)) {
            Locale.setDefault(locale);
            SqlSession other = sql.session(setting);
            check(other, "SELECT a, b, l, c FROM s.t, s.w WHERE b LIKE LOWER('I%')", "IÌ,iì,iì,iì");
            check(other, "SELECT UPPER(b), COUNT(*) FROM s.t GROUP BY UPPER(b)", "IÌ,1");
        }
    }

    @Test
    void openTransactionNoticesAnotherLocale() throws SQLException {
        Locale.setDefault(Locale.US);
        SqlSession session = sql.session();
        String insert = "INSERT INTO t (a) VALUES 'I'";
        run(session, "CREATE TABLE t (a VARCHAR, b VARCHAR AS (LOWER(a)) UNIQUE)", "BEGIN", insert);

        Locale.setDefault(TURKISH);

        assertEquals("23505", fails(session, insert).getSQLState());
        check(session, "SELECT LOWER(a) FROM t", "i");
    }

    @Test
    void userNoticesNoOverride() throws SQLException {
        Locale.setDefault(TURKISH);
        SqlSession session = sql.session();
        String alias = "CREATE ALIAS abs FOR 'java.lang.Integer.reverse'";

        run(session, "SET BUILTIN_ALIAS_OVERRIDE FALSE", "SET SCHEMA_SEARCH_PATH missing");
        check(session, "SELECT LOWER('I'), ABS(-1), COUNT(*) FROM INFORMATION_SCHEMA.ROUTINES", "i,1,0");
        assertEquals("90076", fails(session, alias).getSQLState());

        run(session, "SET BUILTIN_ALIAS_OVERRIDE TRUE", alias);
        check(session, "SELECT LOWER('I'), ABS(-1)", "i,-1");
    }
}
