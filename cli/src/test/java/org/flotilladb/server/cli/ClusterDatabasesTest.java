package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The selection of a database if a command receives only the addresses of a cluster. */
@Timeout(300)
@Tag("heavy")
class ClusterDatabasesTest {
    @TempDir
    private Path folder;

    private final String address = ReservedPorts.address();
    private ServerNode node;

    private void serve(String directory) {
        node = ServerNode.start(NodeOptions.of(folder.resolve(directory), address), problem -> {}, notice -> {});
        while (!node.hasCluster()) {
            Thread.yield();
        }
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
            node = null;
        }
    }

    private static String run(String... arguments) {
        CapturedMain run = CapturedMain.run(arguments);
        assertEquals("", run.err());
        assertEquals(0, run.code());
        return run.out();
    }

    @Test
    void statusCommandsCreateNoDatabase() {
        serve("new");
        assertTrue(run("status", address).contains(address + "\tregions\t"));
        assertTrue(run("cluster", address).contains("\t" + address + "\tUP\t"));
        assertEquals("gone_after_ms is 60000 from now on.\n", run("cluster", address, "set", "gone_after_ms", "60000"));
        assertTrue(run("cluster", address, "settings").contains("gone_after_ms\t60000\n"));
        CapturedMain check = CapturedMain.run("check", address);
        assertEquals("flotilla: the cluster at " + address + " has no database yet\n", check.err());
        assertEquals(1, check.code());

        String url = "jdbc:flotilla://" + address + "/shop";
        assertEquals("U\nADA\n", run("shell", url, "-u", "ada", "-p", "secret", "-c", "SELECT CURRENT_USER AS u"));
        assertEquals(
                new CapturedMain(
                        1, "", "flotilla: Wrong user name or password [28000]. Log in with --user and --password.\n"),
                CapturedMain.run("status", address));
        assertTrue(run("status", address, "-u", "ada", "-p", "secret").contains(address + "\tregions\t"));
    }

    @Test
    void emptyPasswordOpensOnlyItsOwnDatabasesAndEndsWithAChangeInMain() {
        serve("new");
        String main = "jdbc:flotilla://" + address + "/main";
        run("shell", main, "-u", "sa", "-c", "CREATE USER ada PASSWORD 'secret' ADMIN");
        assertTrue(opens("shop;USER=sa"));
        assertTrue(opens("shop;USER=sa"));
        assertTrue(opens("bank;USER=ada;PASSWORD=secret"));
        assertFalse(opens("bank;USER=sa"));

        run("shell", main, "-u", "sa", "-c", "ALTER USER sa SET PASSWORD 'new'");
        assertFalse(opens("shop;USER=sa"), "the old password");
        assertTrue(opens("shop;USER=sa;PASSWORD=new"));
    }

    private boolean opens(String database) {
        return CapturedMain.run("shell", "jdbc:flotilla://" + address + "/" + database, "-c", "SELECT 1")
                        .code()
                == 0;
    }

    @Test
    void newDatabaseWarnsAboutOlderDatabases() throws IOException {
        String file = "jdbc:flotilla:file:" + folder;
        String count = "SELECT COUNT(*) AS n FROM t";
        CapturedMain first = CapturedMain.run(
                "shell", file + "/ahoy", "-c", "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
        assertEquals("The database in " + folder.toRealPath().resolve("ahoy") + " is new.\n", first.err());
        Files.move(folder.resolve("ahoy"), folder.resolve("shop"));
        serve("shop");
        String url = "jdbc:flotilla://" + address;
        assertEquals(
                new CapturedMain(
                        0, "N\n0\n", "Warning: The database shop is new and empty; older databases: ahoy. [01000]\n"),
                CapturedMain.run("shell", url + "/shop", "-c", "SELECT 0 AS n"));
        assertEquals("N\n0\n", run("shell", url + "/shop", "-c", "SELECT 0 AS n"));
        assertEquals("N\n1\n", run("shell", url + "/ahoy", "-c", count));
        CapturedMain check = CapturedMain.run("check", address);
        assertEquals(0, check.code());
        assertTrue(check.out().startsWith("1 table, 1 row, "), "the oldest");
        assertEquals(
                "Warning: the database shop was not checked. Check it with the URL " + url + "/shop\n", check.err());
        stop();

        CapturedMain shop = CapturedMain.run("shell", file + "/shop", "-c", "SELECT 1");
        assertTrue(
                shop.err().contains("To open an older database, rename the directory to its name: ahoy."), shop.err());
        Files.move(folder.resolve("shop"), folder.resolve("ahoy"));
        assertEquals("N\n1\n", run("shell", file + "/ahoy", "-c", count));
    }
}
