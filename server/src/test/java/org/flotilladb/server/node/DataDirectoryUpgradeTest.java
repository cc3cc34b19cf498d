package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens data directories that commit 21339fb has written. They were created with a build of that commit and {@code
 * rows.sql} from the archive:
 *
 * <pre>
 * ./flotilla shell jdbc:flotilla:file:/tmp/file &lt; rows.sql
 * ./flotilla server --data /tmp/server --listen 127.0.0.1:22301 &amp;
 * ./flotilla shell jdbc:flotilla://127.0.0.1:22301/main &lt; rows.sql
 * </pre>
 *
 * Then both shells ran {@code UPDATE customers SET balance = balance + 1 WHERE id > 190}, and the server was ended by
 * kill -9, so that the rows of its directory are in the logs of RocksDB only.
 */
@Timeout(300)
class DataDirectoryUpgradeTest {
    private static final String ARCHIVE = "/directories-of-21339fb.zip";

    @TempDir
    private Path folder;

    @BeforeEach
    void unpack() throws IOException {
        try (InputStream archive = DataDirectoryUpgradeTest.class.getResourceAsStream(ARCHIVE);
                ZipInputStream zip = new ZipInputStream(archive)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path path = folder.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }

    @Test
    void directoryOfApplicationIsComplete() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("file");
        assertWhole(url);
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            assertEquals("901", value(statement, "SELECT COUNT(*) FROM orders"), "after it was opened again");
        }
    }

    @Test
    @Tag("heavy")
    void directoryOfKilledServerIsComplete() throws Exception {
        String address = ReservedPorts.address();
        try (ServerNode node =
                ServerNode.start(NodeOptions.of(folder.resolve("server"), address), errorMessage -> {}, notice -> {})) {
            assertWhole("jdbc:flotilla://" + address + "/main");
        }
    }

    private static String value(Statement statement, String sql) throws SQLException {
        try (ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next(), sql);
            return rows.getString(1);
        }
    }

    private static void assertWhole(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            assertEquals(
                    "200 30135.00 400 1970-07-20",
                    value(
                            statement,
                            "SELECT COUNT(*) || ' ' || SUM(balance) || ' ' || SUM(LENGTH(photo)) || ' ' || MAX(born)"
                                    + " FROM customers"));
            assertEquals(
                    "900 85550 900",
                    value(statement, "SELECT COUNT(*) || ' ' || SUM(customer) || ' ' || MAX(id) FROM orders"));
            assertEquals("customer 7", value(statement, "SELECT name FROM customers WHERE name = 'customer 7'"));
            assertEquals("900", value(statement, "SELECT SUM(orders) FROM totals"));
            assertEquals(
                    "2 tables, 1,100 rows, 2,000 index entries: no differences.",
                    value(statement, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING = 'SUMMARY'"));
            assertTrue(Long.parseLong(value(statement, "SELECT NEXT VALUE FOR numbers")) > 1000);
            statement.execute("INSERT INTO orders(customer, note) VALUES (7, 'new')");
            assertEquals("901", value(statement, "SELECT COUNT(*) FROM orders"));
        }
    }
}
