package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A view works as long as the owner of its schema may read its tables, in the process that changes the rights and in all others. */
class ViewRightsTest {
    private final SqlFixture fixture = new SqlFixture();
    private final List<SqlSession> ofAnn = new ArrayList<>();
    private SqlSession admin;

    @BeforeEach
    void createUser() throws SQLException {
        SqlDatabase first = fixture.process();
        admin = fixture.session(first);
        run(
                admin,
                "CREATE TABLE salary (amount INT) AS SELECT 5",
                "CREATE USER ann PASSWORD 'a'",
                "CREATE ROLE clerk",
                "GRANT SELECT ON salary TO clerk",
                "CREATE SCHEMA reports AUTHORIZATION ann");
        for (SqlDatabase process : List.of(first, fixture.process())) {
            ofAnn.add(process.connect("ANN", "a".toCharArray(), Map.of()));
        }
    }

    @AfterEach
    void close() {
        ofAnn.forEach(SqlSession::close);
        fixture.close();
    }

    private void assertReadable() throws SQLException {
        for (SqlSession ann : ofAnn) {
            check(ann, "SELECT amount FROM reports.pay WHERE amount > 0", "5");
        }
    }

    private void assertUnreadable() {
        for (SqlSession ann : ofAnn) {
            SQLException e = fails(ann, "SELECT * FROM reports.pay");
            assertTrue(e.getMessage().contains("Not enough rights"), e::toString);
            fails(ann, "SELECT amount FROM reports.pay WHERE amount > 0");
            fails(ann, "SELECT COUNT(*) FROM reports.pay");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT * FROM public.salary",
                "SELECT * FROM (SELECT * FROM public.salary)",
                "SELECT (SELECT amount FROM public.salary) amount",
                "SELECT 5 amount WHERE EXISTS (TABLE public.salary)",
                "WITH w AS (TABLE public.salary) TABLE w",
                "WITH RECURSIVE r (amount) AS (SELECT 0 UNION SELECT s.amount FROM r, public.salary s) SELECT MAX(amount) amount FROM r",
                "SELECT 0 amount UNION TABLE public.salary"
            })
    void viewFollowsRevokeAndGrant(String query) throws SQLException {
        run(admin, "GRANT SELECT ON salary TO ann");
        run(ofAnn.get(0), "CREATE VIEW reports.pay AS " + query);
        assertReadable();
        run(admin, "REVOKE SELECT ON salary FROM ann");
        assertUnreadable();
        run(admin, "GRANT SELECT ON salary TO ann");
        assertReadable();
    }

    @ParameterizedTest
    @CsvSource({
        "GRANT clerk TO ann, REVOKE clerk FROM ann",
        "GRANT clerk TO ann, DROP ROLE clerk",
        "GRANT SELECT ON SCHEMA public TO PUBLIC, REVOKE SELECT ON SCHEMA public FROM PUBLIC",
        "ALTER USER ann ADMIN TRUE, ALTER USER ann ADMIN FALSE"
    })
    void viewFollowsEachWayToLoseARight(String grant, String loss) throws SQLException {
        run(admin, grant);
        run(ofAnn.get(0), "CREATE VIEW reports.pay AS SELECT (TABLE public.salary) amount");
        assertReadable();
        run(admin, loss);
        assertUnreadable();
    }

    @Test
    void forcedViewDoesNotGainTheTableThatIsCreatedLater() throws SQLException {
        run(ofAnn.get(0), "CREATE FORCE VIEW reports.pay (amount) AS SELECT amount FROM public.bonus");
        run(admin, "CREATE TABLE bonus (amount INT) AS SELECT 5");
        assertUnreadable();
    }

    @Test
    void viewOfAnAdministratorPassesItsRowsOn() throws SQLException {
        run(admin, "CREATE VIEW total AS SELECT SUM(amount) amount FROM salary", "GRANT SELECT ON total TO ann");
        run(ofAnn.get(0), "CREATE VIEW reports.pay AS SELECT (TABLE public.total) amount");
        assertReadable();
    }

    @Test
    void constraintOnAViewThatNeedsARightLoads() throws SQLException {
        run(
                admin,
                "GRANT SELECT ON salary TO ann",
                "CREATE VIEW reports.pay AS TABLE public.salary",
                "CREATE TABLE paid (amount INT CHECK (amount IN (SELECT amount FROM reports.pay)))");
        SqlSession other = fixture.session();
        run(other, "INSERT INTO paid VALUES 5");
        assertEquals("23513", fails(other, "INSERT INTO paid VALUES 6").getSQLState());
    }
}
