package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.ref.WeakReference;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.session.FlotillaSession;
import org.h2.engine.Database;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The garbage collector frees the H2 database of a mirror that was closed or has no sessions. */
class MirrorMemoryTest {
    private static final int MAX_COLLECTIONS = 10;
    /** More than the number of older mirrors whose results a session keeps readable. */
    private static final int CHANGES = 6;

    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void closingDatabaseFreesItsMirror() throws SQLException {
        assertCollected(List.of(openAndClose(), openAndClose()));
    }

    private static WeakReference<Database> h2Database(SqlSession session) {
        return new WeakReference<>(((FlotillaSession) session).h2Session().getDatabase());
    }

    private static void assertCollected(List<? extends WeakReference<?>> objects) {
        for (int i = 0; i < MAX_COLLECTIONS && reachable(objects) > 0; i++) {
            System.gc();
        }
        assertEquals(0, reachable(objects), "objects that are still reachable, of " + objects.size());
    }

    private static long reachable(List<? extends WeakReference<?>> objects) {
        return objects.stream().filter(each -> each.get() != null).count();
    }

    private WeakReference<Database> openAndClose() throws SQLException {
        SqlDatabase database = fixture.process();
        SqlSession session = database.connect(SqlFixture.USER, "secret".toCharArray(), Map.of());
        run(session, "CREATE TABLE IF NOT EXISTS T(ID INT PRIMARY KEY)");
        WeakReference<Database> used = h2Database(session);
        session.close();
        database.close();
        return used;
    }

    @Test
    void failedDdlFreesRetiredMirrors() throws SQLException {
        SqlSession session = fixture.session();
        run(session, "CREATE DOMAIN D AS INT", "CREATE TABLE T(V D)", "INSERT INTO T VALUES 1");
        List<WeakReference<Database>> retired = new ArrayList<>();
        for (int i = 0; i < CHANGES; i++) {
            retired.add(h2Database(session));
            assertEquals(
                    "23513",
                    fails(session, "ALTER DOMAIN D ADD CHECK (VALUE > 1)").getSQLState());
            check(session, "SELECT COUNT(*) FROM T", "1");
        }
        assertCollected(retired.subList(0, 2));
    }

    @Test
    void idleSessionsKeepNoTablesOfFormerMirrors() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession session = fixture.session(process);
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY)", "CREATE TABLE U(ID INT REFERENCES T)");
        List<SqlSession> pool = new ArrayList<>();
        List<WeakReference<?>> tables = new ArrayList<>();
        for (int i = 0; i < CHANGES; i++) {
            pool.add(fixture.session(process));
            check(pool.getLast(), "SELECT COUNT(*) FROM T", "0");
            tables.add(new WeakReference<>(
                    h2Database(session).get().getMainSchema().findTableOrView(null, "U")));
            // No mirror can follow a setting.
            run(fixture.session(), "SET DEFAULT_LOCK_TIMEOUT " + (1000 + i));
            check(session, "SELECT COUNT(*) FROM T", "0");
        }
        assertCollected(tables);
        for (SqlSession idle : pool) {
            check(idle, "SELECT COUNT(*) FROM U", "0");
        }
    }

    @Test
    void shutdownOfH2FreesMirrorAfterItsSessionsHaveMoved() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession here = fixture.session(process);
        SqlSession idle = fixture.session(process);
        run(here, "CREATE TABLE T(ID INT PRIMARY KEY)");
        check(idle, "SELECT COUNT(*) FROM T", "0");
        WeakReference<Database> shutDown = h2Database(here);
        fails(here, "EXECUTE IMMEDIATE 'SHUT' || 'DOWN'");
        check(here, "SELECT COUNT(*) FROM T", "0");
        check(idle, "SELECT COUNT(*) FROM T", "0");
        assertCollected(List.of(shutDown));
    }
}
