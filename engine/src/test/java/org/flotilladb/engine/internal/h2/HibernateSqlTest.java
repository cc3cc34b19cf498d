package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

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

/** The SQL of Hibernate's dialect for H2 that other modes would reject or misread. */
class HibernateSqlTest {
    private static final String STRING_OF =
            "STRINGDECODE(REGEXP_REPLACE(NULLIF((%s).\"a\", JSON 'null'), '^\"(.*)\"$', '$1'))";
    private static final String CONSTANT = "JSON '{\"a\": \"b\"}'";

    private final SqlFixture sql = new SqlFixture();

    @AfterEach
    void close() {
        sql.close();
    }

    @Test
    void h2MisreadsStringsAndLacksTypes() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:;MODE=PostgreSQL");
                Statement statement = h2.createStatement()) {
            ResultSet row = statement.executeQuery("SELECT " + STRING_OF.formatted(CONSTANT));
            row.next();
            assertEquals("$1", row.getString(1));
            assertThrows(SQLException.class, () -> statement.execute("CREATE TABLE t (e TINYINT)"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MODE=PostgreSQL", "MODE=MySQL", "MODE=Oracle"})
    void stringOfJsonIsReadOrRefused(String mode) throws SQLException {
        SqlSession session = sql.session(mode);
        String string = STRING_OF.formatted("j");
        run(
                session,
                "CREATE TABLE small AS SELECT " + CONSTANT + " AS j",
                "CREATE TABLE large AS SELECT j, REPEAT('x', 50000) AS pad FROM small, SYSTEM_RANGE(1, 30)");

        for (String table : new String[] {"small", "large"}) {
            run(
                    session,
                    "ALTER TABLE " + table + " ADD CHECK (" + string + " = 'b')",
                    "ALTER TABLE " + table + " ADD g VARCHAR GENERATED ALWAYS AS (" + string + ")",
                    "ALTER TABLE " + table + " ADD u VARCHAR USING " + string,
                    "CREATE TABLE copy_" + table + " AS SELECT g, u, " + string + " AS s FROM " + table);
            check(session, "SELECT DISTINCT * FROM copy_" + table, "b,b,b");
        }
        check(session, "SELECT REGEXP_REPLACE(g, '(b)', '$1\\1') FROM small", "$1b");
        assertEquals(
                "0A000",
                fails(session, "SELECT " + STRING_OF.formatted(CONSTANT)).getSQLState());
    }

    @Test
    void modeOfPostgresqlHasTheTypesOfEnumsAndLargeObjects() throws SQLException {
        run(
                sql.session(),
                "SET MODE PostgreSQL",
                "CREATE TABLE t (e TINYINT, b BLOB)",
                "CREATE VIEW w AS SELECT CAST(b AS BLOB) FROM t");

        check(sql.session(), "SELECT COUNT(CAST(e AS TINYINT)) FROM t, w", "0");
    }
}
