package org.flotilladb.engine.internal.earlier;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Definitions that H2 2.5 has stored keep working. Each test defines a valid one, and then edits its stored text into the earlier form. */
class EarlierSyntaxTest {
    private final SqlFixture fixture = new SqlFixture();
    private final StoredCatalog catalog = new StoredCatalog(fixture);
    private SqlSession session;

    @BeforeEach
    void createTables() throws SQLException {
        session = fixture.session();
        run(
                session,
                "CREATE TABLE orders (id INT, customer INT) AS VALUES (1, 10), (2, 20), (3, 20)",
                "CREATE TABLE items (of_order INT, price INT) AS VALUES (1, 5), (2, 7), (2, 9)",
                "CREATE TABLE x (nr INT, name VARCHAR) AS VALUES (10, 'a'), (20, 'b')",
                "CREATE SEQUENCE s");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    /** The alias {@code twin} is stored as {@code x}. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT x.id, twin.price FROM orders x JOIN items twin ON twin.of_order = x.id",
                "SELECT * FROM orders x LEFT JOIN items twin ON of_order = id",
                "SELECT twin.id, x.name FROM x JOIN orders twin ON x.nr = twin.customer",
                "SELECT twin.id, public.x.name FROM orders twin, x WHERE nr = twin.customer",
                "SELECT x.id, twin.total FROM orders x JOIN (SELECT x.of_order, SUM(x.price) total FROM items x GROUP BY x.of_order) twin"
                        + " ON twin.of_order = x.id",
                "SELECT x.id, (SELECT MAX(x.id + twin.price) FROM orders x WHERE x.id = 3) n FROM orders x, items twin",
                "SELECT id FROM orders WHERE EXISTS (SELECT 1 FROM items x, x twin WHERE x.of_order = id AND twin.nr = customer)",
                "SELECT x.id, twin.price FROM orders x, items twin UNION SELECT twin.id, x.price FROM items x, orders twin",
                "WITH w AS (SELECT x.id, twin.price FROM orders x, items twin) SELECT x.price, twin.nr FROM w x, x twin",
                "SELECT x.id AS x_1, twin.n FROM orders x, SYSTEM_RANGE(1, 2) twin (n)"
            })
    void viewWithOneAliasForTwoTablesKeepsItsRows(String query) throws SQLException {
        run(session, "CREATE VIEW v AS " + query, "CREATE VIEW above AS TABLE v");
        String rows = query(session, "SELECT * FROM above ORDER BY 1");
        catalog.replace("\"TWIN\"", "\"X\"");
        List<String> stored = catalog.definitions();
        SqlSession upgraded = fixture.session();
        check(upgraded, "SELECT * FROM above ORDER BY 1", rows);
        assertEquals(stored, catalog.definitions());

        run(upgraded, "ALTER TABLE orders ADD note INT USING 1", "ALTER VIEW above RENAME TO later");
        check(fixture.session(), "SELECT * FROM later ORDER BY 1", rows);
    }

    @Test
    void checkAndDefaultWithOneAliasForTwoTablesLoad() throws SQLException {
        String highest = "(SELECT MAX(x.id + twin.price) FROM orders x, items twin)";
        run(session, "CREATE TABLE t (id INT, n INT DEFAULT " + highest + " CHECK (n <= " + highest + "))");
        catalog.replace("\"TWIN\"", "\"X\"");
        SqlSession upgraded = fixture.session();
        run(upgraded, "INSERT INTO t (id) VALUES 1", "ALTER TABLE t ADD later INT");
        check(upgraded, "SELECT n FROM t", "12");
        assertEquals("23513", fails(upgraded, "INSERT INTO t (n) VALUES 13").getSQLState());
    }

    @Test
    void groupedViewWithNextValueGivesEachGroupItsOwn() throws SQLException {
        run(
                session,
                "CREATE VIEW v (n, total) AS SELECT 4711, SUM(twin.price) FROM orders x, items twin GROUP BY x.customer");
        catalog.replace("4711", "NEXT VALUE FOR \"PUBLIC\".\"S\"");
        check(fixture.session(), "SELECT COUNT(DISTINCT n), SUM(total) FROM v", "2,63");
        catalog.replace("\"TWIN\"", "\"X\"");
        check(fixture.session(), "SELECT COUNT(DISTINCT n), SUM(total) FROM v", "2,63");
    }

    @Test
    void viewThatAlsoLacksAColumnKeepsItsText() throws SQLException {
        run(session, "CREATE VIEW v AS SELECT x.id, twin.price FROM orders x, items twin");
        catalog.replace("\"TWIN\".\"PRICE\"", "\"X\".\"GONE\"");
        catalog.replace("\"TWIN\"", "\"X\"");
        SqlSession upgraded = fixture.session();
        assertEquals("90109", fails(upgraded, "TABLE v").getSQLState());
        check(
                upgraded,
                "SELECT VIEW_DEFINITION LIKE '%X\\_%' FROM INFORMATION_SCHEMA.VIEWS WHERE TABLE_NAME = 'V'",
                "FALSE");
    }
}
