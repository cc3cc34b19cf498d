package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A schedule that also stores the changes, on real Stores. */
@Tag("heavy")
@Timeout(120)
class LogOfChangesTest {
    private static final String IDS = "SELECT LISTAGG(id) WITHIN GROUP (ORDER BY id) FROM t";

    @TempDir
    private Path folder;

    private Path backups;
    private Connection shop;

    @BeforeEach
    void schedule() throws SQLException {
        backups = folder.resolve("backups");
        shop = DriverManager.getConnection(url("first"));
        run("CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1");
        run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 2, '1s')");
        awaitStatus("STATE = 'DONE'");
    }

    @AfterEach
    void close() throws SQLException {
        shop.close();
    }

    private String url(String directory) {
        return "jdbc:flotilla:file:" + folder.resolve(directory).resolve("shop");
    }

    private void replaceBy(String url) throws SQLException {
        shop.close();
        shop = DriverManager.getConnection(url);
    }

    /** The first column of the first statement. */
    private String run(String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = shop.createStatement()) {
            for (ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
                    rows != null && rows.next(); ) {
                values.add(rows.getString(1));
            }
        }
        return String.join("\n", values);
    }

    private void awaitStatus(String condition) throws SQLException {
        while (!run("SELECT " + condition + " FROM FLOTILLA_BACKUP_STATUS()").equals("TRUE")) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> all = Files.walk(backups)) {
            return all.filter(file -> file.toString().endsWith(suffix))
                    .sorted(Comparator.comparing(Path::getFileName))
                    .toList();
        } catch (UncheckedIOException renamedMeanwhile) {
            return files(suffix);
        }
    }

    private void awaitFiles(String suffix, int count) throws IOException {
        while (files(suffix).size() < count) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    private String restore(String... arguments) {
        CapturedMain run =
                CapturedMain.run(Stream.concat(Stream.of("restore", backups.toString()), Stream.of(arguments))
                        .toArray(String[]::new));
        return run.code() + " " + run.out() + run.err();
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    @Test
    void restoreToAPositionEqualsThePast() throws Exception {
        Map<String, String> scripts = new LinkedHashMap<>();
        for (String sql : List.of(
                "CREATE TABLE big (id INT PRIMARY KEY, n INT, text CLOB) AS SELECT x, x, NULL FROM SYSTEM_RANGE(1, 1100);"
                        + " UPDATE big SET text = REPEAT('c', 3000) WHERE id = 1; CREATE USER clerk PASSWORD 'p'",
                "CREATE INDEX ON big (n); DELETE FROM t; ALTER TABLE big DROP COLUMN n; INSERT INTO t VALUES 2;"
                        + " ALTER TABLE big ADD kind INT DEFAULT 7 FIRST; UPDATE big SET kind = id WHERE id < 3",
                "DROP TABLE big; DROP USER clerk")) {
            run(sql);
            scripts.put(run("CALL FLOTILLA_POSITION()"), run("SCRIPT NOPASSWORDS NOVERSION"));
        }
        run("INSERT INTO t VALUES 3");
        shop.close();

        for (Map.Entry<String, String> each : scripts.entrySet()) {
            assertContains("0 Restored", restore(url(each.getKey()), "--at", each.getKey()));
            replaceBy(url(each.getKey()));
            assertEquals(statements(each.getValue()), statements(run("SCRIPT NOPASSWORDS NOVERSION")));
            assertEquals("", run("SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'"));
        }
        // An earlier state does not displace the later ones.
        assertContains(
                "may not write backups",
                assertThrows(SQLException.class, () -> run("BACKUP TO '" + backups + "'"))
                        .getMessage());
    }

    /** Without the estimates of the planner. */
    private static List<String> statements(String script) {
        return script.lines()
                .filter(line -> !line.startsWith("--"))
                .map(line -> line.replaceAll(" SELECTIVITY \\d+", ""))
                .toList();
    }

    @Test
    void successorHasAllCommitsAndItsSubscriptionsBeginWithAReset() throws Exception {
        run("CALL FLOTILLA_SUBSCRIBE('mailer', 't'); INSERT INTO t VALUES 2");
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2", run(IDS));

        BlockingQueue<Changes.Kind> heard = new LinkedBlockingQueue<>();
        Changes mailer = Changes.of(() -> DriverManager.getConnection(url("second")))
                .tables("t")
                .subscription("mailer");
        try (Changes.Registration unused = mailer.listen(batch -> batch.forEach(change -> heard.add(change.kind())))) {
            assertEquals(Changes.Kind.RESET, heard.take());
            run("INSERT INTO t VALUES 3");
            assertEquals(Changes.Kind.INSERT, heard.take());
        }
        replaceBy(url("third") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2,3", run(IDS));
        assertEquals(1, files(".backup").size());
    }

    @Test
    void shortSessionOfASuccessorIsSaved() throws SQLException {
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        run("INSERT INTO t VALUES 2");
        replaceBy(url("third") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2", run(IDS));
    }

    @Test
    void logContinuesWithoutTheFilesBeforeTheNewestBackup() throws Exception {
        run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 9, '30s')");
        awaitStatus("STATE = 'DONE'");
        run("INSERT INTO t VALUES 2");
        replaceBy(url("first"));
        int before = files(".changes").size();
        run("INSERT INTO t VALUES 3");
        // The next file is due only in 30 s.
        awaitFiles(".changes", before + 1);
        run("BACKUP TO '" + backups + "'");
        for (Path file : files(".changes")) {
            Files.delete(file);
        }
        run("INSERT INTO t VALUES 4");
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2,3,4", run(IDS));
    }

    @Test
    void scheduleThatKeepsOneBackupDeletesTheOldLogAndLosesNothing() throws Exception {
        backups = folder.resolve("only one");
        run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '2s', 1, '1s')");
        awaitStatus("STATE = 'DONE'");
        awaitFiles(".changes", 1);
        Path oldest = files(".changes").get(0);
        int id = 1;
        while (Files.exists(oldest)) {
            run("INSERT INTO t VALUES " + ++id);
            LockSupport.parkNanos(20_000_000);
        }
        run("INSERT INTO t VALUES " + ++id);
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals(String.valueOf(id), run("SELECT COUNT(*) FROM t"));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with an open file cannot be moved")
    void unreachablePlaceIsReportedAndTheLogCatchesUp() throws Exception {
        Path away = Files.move(backups, folder.resolve("away"));
        run("INSERT INTO t VALUES 2");
        awaitStatus("STATE = 'FAILED'");
        String between = run("CALL CURRENT_TIMESTAMP");
        // Only the log keeps the first version of this row.
        run("CALL FLOTILLA_COMPACT(); DELETE FROM t WHERE id = 2; CALL FLOTILLA_COMPACT()");
        awaitStatus("UNSAVED_SECONDS IS NULL");
        assertContains(
                "backup_unsaved_seconds\teverything",
                CapturedMain.run("status", url("first")).out());
        Files.move(away, backups);
        shop.close();

        assertContains("0 Restored", restore(url("earlier"), "--at", between));
        replaceBy(url("earlier"));
        assertEquals("1,2", run(IDS));
    }

    @Test
    void missingFileIsNamedAndFailsTheSchedule() throws Exception {
        for (int id = 2; id <= 4; id++) {
            int before = files(".changes").size();
            run("INSERT INTO t VALUES " + id);
            awaitFiles(".changes", before + 1);
        }
        shop.close();
        assertContains("each second up to", restore("--list"));
        assertContains("and its changes up to", restore("--verify"));
        String file = files(".backup").get(0).toString();
        assertContains(
                "Name the directory",
                CapturedMain.run("restore", file, "--verify", "--at", "2999-01-01 00:00")
                        .err());

        List<Path> log = files(".changes");
        Files.delete(log.get(1));
        String position = log.get(1).getFileName().toString().replaceAll(".*_|\\.changes", "");
        for (String result : List.of(restore("--list"), restore("--verify"), restore(url("none")))) {
            assertTrue(result.startsWith("1 ") && result.contains("missing, whose name has _" + position), result);
        }
        assertThrows(SQLException.class, () -> DriverManager.getConnection(url("none") + ";RESTORE_FROM=" + backups));

        replaceBy(url("first"));
        awaitStatus("STATE = 'FAILED' AND MESSAGE LIKE '%missing, whose name has _" + position + "%'");
        run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 3, '1s')");
        awaitStatus("MESSAGE LIKE '%000002-%'");
    }

    @Test
    void lostLastFileCausesABackup() throws Exception {
        awaitFiles(".changes", 1);
        run("INSERT INTO t VALUES 2, 3, 4");
        shop.close();
        Files.delete(files(".changes").get(files(".changes").size() - 1));
        replaceBy(url("first"));
        run("INSERT INTO t VALUES 5");
        awaitStatus("MESSAGE LIKE '%000002-%'");
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2,3,4,5", run(IDS));
    }

    @Test
    void droppedDatabaseKeepsItsLastStateInTheLog() throws Exception {
        backups = folder.resolve("of the cluster");
        String address = ReservedPorts.address();
        NodeOptions options = NodeOptions.of(folder.resolve("node"), address).withTiming(NodeTiming.FAST);
        try (ServerNode unused = ServerNode.start(options, problem -> {}, notice -> {})) {
            replaceBy("jdbc:flotilla://" + address + "/shop");
            run("CREATE TABLE t (id INT); CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 2, '1s')");
            awaitStatus("STATE = 'DONE'");
            run("INSERT INTO t VALUES 7");
            String position = run("CALL FLOTILLA_POSITION()");
            run("CREATE TABLE later (id INT)");
            while (!restore("--verify", "--at", position).startsWith("0")) {
                LockSupport.parkNanos(100_000_000);
            }
            replaceBy("jdbc:flotilla://" + address + "/main");
            run("CALL FLOTILLA_DROP_DATABASE('shop'); CALL FLOTILLA_COMPACT()");
            shop.close();
        }
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals("7", run(IDS));
    }

    @Test
    void intervalHasALimitAndAScheduleWithoutOneKeepsTheLog() throws SQLException {
        String call = "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 2";
        assertContains(
                "from 1s to 30s",
                assertThrows(SQLException.class, () -> run(call + ", '1min')")).getMessage());
        run(call + "1)");
        awaitStatus("STATE = 'DONE'");
        run("INSERT INTO t VALUES 2");
        replaceBy(url("second") + ";RESTORE_FROM=" + backups);
        assertEquals("1,2", run(IDS));
    }

    @Test
    void stepsOfARestoreLeadToADatabaseThatStartsUnderBothNames() throws Exception {
        String setting = ";BACKUPS=" + backups;
        String good = run("CALL FLOTILLA_POSITION()");
        run("DELETE FROM t");
        shop.close();
        String earlier = "jdbc:flotilla:file:" + folder.resolve("before the mistake");
        String takeOver = "CALL FLOTILLA_TAKE_OVER_BACKUPS('" + backups + "')";
        assertContains(
                takeOver + " in this one, and open this one with BACKUPS=" + backups, restore(earlier, "--at", good));
        replaceBy(earlier);
        assertContains("open it with BACKUPS=" + backups, run(takeOver));
        replaceBy(earlier + setting);
        run("INSERT INTO t VALUES 2");

        replaceBy("jdbc:flotilla:file:" + folder.resolve("second/before the mistake") + setting);
        run("INSERT INTO t VALUES 3");
        replaceBy(url("third") + setting);
        assertEquals("1,2,3", run(IDS));
        assertContains("keeping 2, and its changes every 1 s", run("SELECT SCHEDULE FROM FLOTILLA_BACKUP_STATUS()"));
        awaitStatus("STATE = 'DONE'");
    }

    @Test
    void oneSettingKeepsTheDataAndTheSettingsWhileCopiesComeAndGo() throws Exception {
        backups = Files.createDirectory(folder.resolve("shop.example"));
        String setting = ";BACKUPS=" + backups;
        replaceBy(url("second"));
        // A later connection may bring the setting.
        DriverManager.getConnection(url("second") + setting).close();
        run(
                "CREATE TABLE t AS SELECT 5 id; CALL FLOTILLA_SET_PLACEMENT('retention_ms', 7200000); CALL FLOTILLA_SET_PLACEMENT('allow_java', 'true')");
        replaceBy(url("staging") + setting + ";COPY=TRUE");
        run("UPDATE t SET id = 6");
        assertEquals("", run("SELECT STATE FROM FLOTILLA_BACKUP_STATUS()"));
        assertContains(
                "COPY=TRUE",
                assertThrows(SQLException.class, () -> DriverManager.getConnection(url("third") + "2" + setting))
                        .getMessage());
        replaceBy(url("third") + setting + ";RESTORE_REQUIRED=TRUE");
        assertEquals("5", run(IDS));
        assertEquals(
                "false\n7200000",
                run(
                        "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME IN ('allow_java', 'retention_ms') ORDER BY SETTING_NAME"));
        assertContains("keeping 8, and its changes every 10 s", run("SELECT SCHEDULE FROM FLOTILLA_BACKUP_STATUS()"));
    }

    @Test
    void runningDatabaseGoesBackAndKeepsItsAbandonedCommits() throws Exception {
        String address = ReservedPorts.address();
        String node = "jdbc:flotilla:node:" + folder.resolve("node") + ";DATABASE=shop;EPHEMERAL=TRUE;LISTEN=" + address
                + ";BACKUPS=" + backups;
        String good = run("CALL FLOTILLA_POSITION()");
        shop.close();
        String abandoned;
        try (FlotillaDataSource instance = new FlotillaDataSource(node, "", "")) {
            shop = instance.getConnection();
            run("UPDATE t SET id = 9");
            assertContains("add --replace", restore(address, "--at", good));
            run("INSERT INTO t VALUES 10");
            abandoned = run("CALL FLOTILLA_POSITION()");
            assertContains("0 Restored", restore(address, "--at", good, "--replace"));
            assertEquals(
                    "08003",
                    assertThrows(SQLException.class, () -> run("INSERT INTO t VALUES 11"))
                            .getSQLState());
            replaceBy(node);
            run("INSERT INTO t VALUES 2");
            shop.close();
        }
        assertContains("is in the future", restore("--choose", "2999-01-01"));
        assertContains("no database shop to replace", restore(url("typo"), "--replace"));
        assertContains("does not keep its backups in", restore(url("first"), "--replace"));
        replaceBy(url("second") + ";BACKUPS=" + backups);
        assertEquals("1,2", run(IDS));
        shop.close();
        assertContains("0 The next start", restore("--choose", abandoned));
        assertContains("from a state of run", restore("--list"));
        replaceBy(url("third") + ";COPY=TRUE;BACKUPS=" + backups);
        assertEquals("9,10", run(IDS));
        assertEquals(1, files(".backup").size());
    }
}
