package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ChangesCommandTest extends TransferFixture {
    private String before;

    @BeforeEach
    void change() throws SQLException {
        execute("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        execute("CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR) AS VALUES (1, 'a')");
        before = rows("SELECT FLOTILLA_POSITION()").get(0);
        execute("UPDATE t SET v = U&'\\00e4\\+01F600\\000a'; DELETE FROM t");
    }

    @Test
    void changesAreJsonLines() {
        CapturedMain result = CapturedMain.run("changes", url, "t", "--from", before, "--to", "0s");

        String row = "{\"ID\":1,\"V\":\"\u00e4\uD83D\uDE00\\n\"}";
        String source = ",\"source\":{\"schema\":\"PUBLIC\",\"table\":\"T\"}}";
        assertEquals(
                List.of(
                        "{\"op\":\"u\",\"key\":{\"ID\":1},\"before\":{\"ID\":1,\"V\":\"a\"},\"after\":" + row + source,
                        "{\"op\":\"d\",\"key\":{\"ID\":1},\"before\":" + row + ",\"after\":null" + source),
                result.out()
                        .replaceAll(",\"position\":\"[\\w-]+\",\"txId\":\"\\d+\",\"ts_ms\":\\d+", "")
                        .lines()
                        .toList(),
                result::toString);
    }

    @Test
    void existingRowsComeFirstAndHalfOfAPairIsEscaped() throws SQLException {
        execute("INSERT INTO t VALUES (2, CHAR(55357))");
        CapturedMain result = CapturedMain.run("changes", url, "t", "--from", before, "--to", "0s", "--existing-rows");

        List<String> lines = result.out().lines().toList();
        assertEquals(
                "rudc", lines.stream().map(line -> line.substring(7, 8)).reduce("", String::concat), result::toString);
        assertTrue(lines.get(3).contains("\"V\":\"\\ud83d\""), lines.get(3));
    }

    @Test
    void startThatIsTooOldIsAnError() {
        CapturedMain result = CapturedMain.run("changes", url, "--from", "2001-01-01");
        assertEquals(1, result.code());
        assertTrue(result.err().contains("the oldest readable moment"), result::toString);
    }

    @Test
    void exportAndBackupReadThePast() throws SQLException {
        String past = url + ";AS_OF=" + before;
        CapturedMain export = CapturedMain.run("export", past, "-", "--table", "t");
        assertEquals(List.of("ID,V", "1,a"), export.out().lines().toList(), export::toString);

        String file = directory.resolve("before.backup").toString();
        String copy = "jdbc:flotilla:file:" + directory.resolve("copy");
        CapturedMain backup = CapturedMain.run("backup", past, file);
        assertEquals(0, backup.code(), backup::toString);
        CapturedMain restore = CapturedMain.run("restore", file, copy);
        assertEquals(0, restore.code(), restore::toString);
        assertEquals(
                export.out(),
                CapturedMain.run("export", copy, "-", "--table", "t").out());
    }
}
