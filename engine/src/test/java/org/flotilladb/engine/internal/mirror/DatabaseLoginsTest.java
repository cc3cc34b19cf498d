package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.map;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Logins and open sessions while users, passwords and databases change in another process. */
class DatabaseLoginsTest {
    private final SqlFixture fixture = new SqlFixture();
    private final List<SqlDatabase> databases = new ArrayList<>();
    private final List<SqlSession> sessions = new ArrayList<>();
    private SqlSession admin;

    @BeforeEach
    void createMain() throws SQLException {
        admin = fixture.session();
    }

    @AfterEach
    void close() {
        sessions.forEach(SqlSession::close);
        databases.forEach(SqlDatabase::close);
        fixture.close();
    }

    @Test
    void idleProcessChecksLoginsAgainstNewestUsers() throws SQLException {
        run(admin, "CREATE USER APP PASSWORD 'old'");
        SqlDatabase idle = open("main");
        SqlSession before = connect(idle, "app", "old");
        run(admin, "ALTER USER APP SET PASSWORD 'new'", "CREATE USER JÜRGEN PASSWORD 'x'");

        assertRejected(() -> connect(idle, "app", "old"));
        check(connect(idle, "jürgen", "x"), "SELECT CURRENT_USER", "JÜRGEN");
        connect(idle, "app", "new");
        check(before, "SELECT CURRENT_USER", "APP");
    }

    @Test
    void sessionOpensNextMirrorAfterChangeOfItsPassword() throws SQLException {
        SqlSession other = fixture.session();
        run(admin, "ALTER USER SA SET PASSWORD 'new'", "SET AUTHENTICATOR FALSE", "CREATE TABLE T(ID INT)");
        check(other, "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void sessionEndsWithItsUserAlsoIfAnotherOneHasTheName() throws SQLException {
        run(admin, "CREATE USER APP PASSWORD 'x'");
        SqlSession session = connect(open("main"), "app", "x");
        run(admin, "DROP USER APP");
        assertEquals("08003", fails(session, "SELECT 1").getSQLState());
        run(admin, "CREATE USER APP PASSWORD 'y' ADMIN");
        assertEquals("08003", fails(session, "SELECT 1").getSQLState());
        SqlSession next = connect(open("main"), "app", "y");
        run(admin, "CREATE TABLE T(ID INT)");
        check(next, "SELECT COUNT(*) FROM T", "0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "ADMIN"})
    void sessionEndsWithItsUserInTheSameProcess(String rights) throws SQLException {
        run(admin, "CREATE TABLE T(ID INT)", "CREATE USER APP PASSWORD 'x' " + rights, "GRANT ALL ON T TO APP");
        SqlDatabase process = open("main");
        SqlSession session = connect(process, "app", "x");
        check(session, "SELECT COUNT(*) FROM T", "0");
        run(connect(process, "sa", "secret"), "DROP USER APP");
        for (String sql : List.of("SELECT COUNT(*) FROM T", "INSERT INTO T VALUES 1", "CREATE TABLE U(ID INT)")) {
            assertEquals("08003", fails(session, sql).getSQLState());
        }
    }

    @Test
    void sessionOutlastsAFailedDropOfItsUser() throws SQLException {
        run(admin, "CREATE TABLE T(ID INT)", "CREATE USER APP PASSWORD 'x'", "GRANT ALL ON T TO APP");
        SqlDatabase process = open("main");
        SqlSession session = connect(process, "app", "x");
        SqlSession dropping = connect(process, "sa", "secret");
        check(session, "SELECT COUNT(*) FROM T", "0");
        fixture.cluster.failNextCommit(FailureKind.FULL);
        fails(dropping, "DROP USER APP");
        check(session, "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void administratorsOfMainOpenOtherDatabasesWithTheirPresentPassword() throws SQLException {
        run(admin, "CREATE USER ADA PASSWORD 'old' ADMIN", "CREATE USER GUEST PASSWORD 'guest'");
        SqlDatabase shop = open("shop");
        connect(shop, "ada", "old");
        SqlSession second = connect(shop, "sa", "secret");
        run(second, "CREATE SCHEMA ORDERS");
        check(second, "SELECT CURRENT_USER", "SA");
        assertRejected(() -> connect(shop, "guest", "guest"));

        run(admin, "ALTER USER ADA SET PASSWORD 'new'");
        assertRejected(() -> connect(shop, "ada", "old"));
        connect(shop, "ada", "new");
        run(admin, "DROP USER ADA");
        assertRejected(() -> connect(shop, "ada", "old"));
        assertRejected(() -> connect(shop, "ada", "new"));
        assertRejected(() -> shop.connectAuthenticated("ada", map()));
    }

    @Test
    void userOfDatabaseMayHaveTheNameOfAnAdministrator() throws SQLException {
        SqlDatabase shop = open("shop");
        connect(shop, "sa", "own");
        connect(shop, "sa", "secret");
        connect(shop, "sa", "own");
        assertRejected(() -> connect(shop, "sa", "wrong"));
    }

    /** Earlier releases gave each database such a copy. */
    @Test
    void copyOfPasswordFollowsMainAfterNextLogin() throws SQLException {
        SqlDatabase shop = open("shop");
        connect(shop, "ada", "old");
        run(admin, "CREATE USER ADA PASSWORD 'old' ADMIN");
        connect(shop, "ada", "old");
        run(admin, "ALTER USER ADA SET PASSWORD 'new'");
        assertRejected(() -> connect(shop, "ada", "old"));
    }

    /** As after the restore of a backup into a directory. */
    @Test
    void creatorOpensDatabaseWithFirstPasswordWhereMainHasNoAdministrator() throws SQLException {
        SqlDatabase shop = open("shop");
        connect(shop, "sa", "secret");
        run(admin, "ALTER USER SA ADMIN FALSE");
        connect(shop, "sa", "secret");
        assertRejected(() -> connect(shop, "sa", "wrong"));
    }

    @Test
    void droppedDatabaseEndsItsSessionsAndLosesItsKeys() throws SQLException {
        SqlDatabase shop = open("shop");
        SqlSession writer = connect(shop, "app", "x");
        run(writer, "CREATE TABLE T(ID INT PRIMARY KEY)", "INSERT INTO T VALUES (1)");
        check(admin, "SELECT * FROM FLOTILLA.DATABASES", "main;shop");
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO T VALUES (2)");

        run(admin, "CALL FLOTILLA_DROP_DATABASE('shop')");
        assertThrows(SQLException.class, writer::commit);
        assertEquals("08003", fails(writer, "SELECT * FROM T").getSQLState());
        assertEquals(
                "08003", assertThrows(SQLException.class, writer::checkLogin).getSQLState());
        assertThrows(SQLException.class, () -> connect(shop, "app", "x"));
        check(admin, "SELECT * FROM FLOTILLA.DATABASES", "main");
        fixture.cluster.removeDropped();
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.tables(2)));
        assertEquals(1, fixture.cluster.liveKeysWithPrefix(CatalogKeys.metadata(2)));
        assertEquals(
                42104,
                fails(connect(open("shop"), "other", "y"), "SELECT * FROM T").getErrorCode());
    }

    @Test
    void repeatedDropCompletesInterruptedOne() throws SQLException {
        run(connect(open("shop"), "app", "x"), "CREATE TABLE T(ID INT) AS SELECT 1");
        fixture.cluster.failAfterNextCommit(FailureKind.UNKNOWN_OUTCOME);
        fails(admin, "CALL FLOTILLA_DROP_DATABASE('shop')");
        run(admin, "CALL FLOTILLA_DROP_DATABASE('shop')");
        fixture.cluster.removeDropped();
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.tables(2)));
    }

    @Test
    void dropIsRejectedForMainAndFromOtherDatabases() throws SQLException {
        SqlSession shop = connect(open("shop"), "app", "x");
        open("other");
        assertTrue(fails(shop, "CALL FLOTILLA_DROP_DATABASE('other')")
                .getMessage()
                .contains("connect to the database main"));
        assertTrue(
                fails(admin, "CALL FLOTILLA_DROP_DATABASE('main')").getMessage().contains("cannot be dropped"));
        assertTrue(
                fails(admin, "CALL FLOTILLA_DROP_DATABASE('SHOP')").getMessage().contains("no database SHOP"));
        run(shop, "CALL FLOTILLA_DROP_DATABASE('shop')");
        check(admin, "SELECT * FROM FLOTILLA.DATABASES", "main;other");
    }

    /** Opens a database in an additional process. */
    private SqlDatabase open(String name) throws SQLException {
        SqlDatabase database = SqlDatabases.open(fixture.cluster.process(), name, map());
        databases.add(database);
        return database;
    }

    private SqlSession connect(SqlDatabase database, String user, String password) throws SQLException {
        SqlSession session = database.connect(user, password.toCharArray(), map());
        sessions.add(session);
        return session;
    }

    private static void assertRejected(Executable login) {
        assertEquals("28000", assertThrows(SQLException.class, login).getSQLState());
    }
}
