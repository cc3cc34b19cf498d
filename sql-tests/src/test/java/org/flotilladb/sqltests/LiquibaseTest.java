package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import liquibase.Liquibase;
import liquibase.Scope;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.exception.DatabaseException;
import liquibase.listener.SqlListener;
import liquibase.lockservice.LockService;
import liquibase.lockservice.LockServiceFactory;
import liquibase.resource.DirectoryResourceAccessor;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Several instances of an application migrate an empty database concurrently. */
@Tag("process")
class LiquibaseTest {
    private static final int INSTANCES = 4;
    private static final int ROUNDS = 3;
    private static final long TIMEOUT_MS = 60_000;
    private static final String CHANGES = """
            <databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog
                    http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd">
              <changeSet id="1" author="harbor">
                <createTable tableName="boat"><column name="id" type="int"/></createTable>
              </changeSet>
              <changeSet id="2" author="harbor"><sql>INSERT INTO boat VALUES (1)</sql></changeSet>
            </databaseChangeLog>
            """;

    @Test
    @Timeout(300)
    @Tag("slow")
    void concurrentMigrationsApplyEachChangeOnce(@TempDir Path folder) throws Exception {
        Files.writeString(folder.resolve("changes.xml"), CHANGES);
        List<JavaProcess> instances = new ArrayList<>();
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 1)) {
            for (int i = 0; i < INSTANCES; i++) {
                // An instance that waits for the lock of another one checks it once a second.
                instances.add(JavaProcess.start(
                        folder,
                        JavaProcess.usualOptionsAnd("-Xmx256m", "-Dliquibase.changelogLockPollRate=1"),
                        Instance.class.getName(),
                        List.of(folder.toString()),
                        line -> {}));
            }
            for (JavaProcess instance : instances) {
                instance.awaitOutput("ready"::equals, TIMEOUT_MS);
            }
            for (int round = 0; round < ROUNDS; round++) {
                String url = cluster.url("harbor" + round);
                for (JavaProcess instance : instances) {
                    instance.send(url + "\n");
                }
                for (JavaProcess instance : instances) {
                    instance.awaitOutput(("migrated " + url)::equals, TIMEOUT_MS);
                }
                try (Connection connection = DriverManager.getConnection(url);
                        ResultSet rows = connection.createStatement().executeQuery("SELECT COUNT(*) FROM boat")) {
                    rows.next();
                    assertEquals(1, rows.getInt(1));
                }
            }
        } finally {
            instances.forEach(JavaProcess::close);
        }
    }

    @Test
    void instanceThatFoundNoLockRowLeavesTheLockOfAnother() throws Exception {
        try (Connection first = DriverManager.getConnection("jdbc:flotilla:mem:lock");
                Connection second = DriverManager.getConnection("jdbc:flotilla:mem:lock")) {
            LockService early = LockServiceFactory.getInstance().getLockService(databaseOf(first));
            LockService late = LockServiceFactory.getInstance().getLockService(databaseOf(second));
            early.init();
            first.createStatement().execute("DELETE FROM databasechangeloglock");
            first.commit();

            // The late instance has counted the rows, and is about to write.
            SqlListener overtaker = new SqlListener() {
                private boolean hasRun;

                @Override
                public void writeSqlWillRun(String sql) {
                    if (!hasRun) {
                        hasRun = true;
                        assertTrue(assertDoesNotThrow(early::acquireLock));
                    }
                }
            };
            Scope.child(overtaker, () -> assertFalse(late.acquireLock()));

            early.releaseLock();
            assertTrue(late.acquireLock());
        }
    }

    @Test
    void instanceThatPausesWithTheRowOfTheLockFailsNoOther() throws Exception {
        try (Connection paused = DriverManager.getConnection("jdbc:flotilla:mem:pause");
                Connection other = DriverManager.getConnection("jdbc:flotilla:mem:pause;LOCK_TIMEOUT=1")) {
            LockService lock = LockServiceFactory.getInstance().getLockService(databaseOf(other));
            lock.init();
            paused.setAutoCommit(false);
            String holdRow = "UPDATE databasechangeloglock SET lockedby = 'paused'";

            paused.createStatement().execute(holdRow);
            assertFalse(lock.acquireLock());
            paused.rollback();
            assertTrue(lock.acquireLock());

            paused.createStatement().execute(holdRow);
            SqlListener endOfPause = new SqlListener() {
                private int attempts;

                @Override
                public void writeSqlWillRun(String sql) {
                    if (++attempts == 3) {
                        assertDoesNotThrow(() -> paused.rollback());
                    }
                }
            };
            Scope.child(endOfPause, lock::releaseLock);
            assertEquals(0, lock.listLocks().length);
        }
    }

    private static Database databaseOf(Connection connection) throws DatabaseException {
        return DatabaseFactory.getInstance().findCorrectDatabaseImplementation(new JdbcConnection(connection));
    }

    /** Migrates each database whose URL it reads from its input. */
    static final class Instance {
        private Instance() {}

        public static void main(String[] folder) throws Exception {
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            System.out.println("ready");
            for (String url = in.readLine(); url != null; url = in.readLine()) {
                try (Connection connection = DriverManager.getConnection(url)) {
                    Database database = databaseOf(connection);
                    new Liquibase("changes.xml", new DirectoryResourceAccessor(Path.of(folder[0])), database)
                            .update("");
                }
                System.out.println("migrated " + url);
            }
        }
    }
}
