package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Uses the console of a node with certificates in Chromium, over HTTPS. */
@Tag("console")
@Timeout(600)
class EncryptedConsoleTest {
    private static final String STORE_PASSWORD = "only for this test";

    @TempDir
    Path folder;

    private void createKey(String alias, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1"));
        command.addAll(List.of("-keystore", folder.resolve("keys").toString(), "-storepass", STORE_PASSWORD));
        command.addAll(List.of("-alias", alias, "-dname", "CN=" + alias, "-startdate", "-1d"));
        command.addAll(List.of(options));
        Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, keytool.waitFor(), output);
    }

    private void writePem(String file, String label, byte[] content) throws IOException {
        Files.writeString(
                folder.resolve(file),
                "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                        .formatted(label, Base64.getMimeEncoder().encodeToString(content)));
    }

    /** The command {@code certs} is in a module that depends on this one. Returns the hash by which the browser trusts the node's key. */
    private String createCertificates() throws Exception {
        createKey("authority", "-ext", "bc:c");
        createKey("node", "-signer", "authority", "-ext", "san=ip:127.0.0.1", "-ext", "eku=serverAuth,clientAuth");
        KeyStore keys = KeyStore.getInstance(folder.resolve("keys").toFile(), STORE_PASSWORD.toCharArray());
        writePem("ca.crt", "CERTIFICATE", keys.getCertificate("authority").getEncoded());
        writePem("node.crt", "CERTIFICATE", keys.getCertificate("node").getEncoded());
        writePem(
                "node.key",
                "PRIVATE KEY",
                keys.getKey("node", STORE_PASSWORD.toCharArray()).getEncoded());
        byte[] key = keys.getCertificate("node").getPublicKey().getEncoded();
        return Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("SHA-256").digest(key));
    }

    @Test
    void userLogsInOverHttpsAndKeepsItsSchemaAtTheNode() throws Exception {
        String trusted = "--ignore-certificate-errors-spki-list=" + createCertificates();
        int port = ReservedPorts.port();
        String url = "jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + ReservedPorts.address() + ";CERTS="
                + folder + ";SERVE_SESSIONS=TRUE;CONSOLE=TRUE;HTTP=0.0.0.0:" + port;
        try (FlotillaDataSource node = new FlotillaDataSource(url, "ann", "first secret");
                Connection owner = node.getConnection();
                ConsoleBrowser browser = new ConsoleBrowser(folder, trusted)) {
            owner.createStatement().execute("""
                    CREATE SCHEMA shop; CREATE TABLE shop."USER" AS SELECT 'Cleo' name; CREATE TABLE salaries (n INT);
                    CREATE USER bob PASSWORD 'second secret'; GRANT SELECT ON shop."USER" TO bob""");
            browser.open("https://127.0.0.1:" + port + "/");
            browser.await("//input[@name = 'user']").sendKeys("bob", Keys.TAB, "wrong", Keys.ENTER);
            browser.await("//p[@class = 'error']");
            browser.await("//input[@name = 'password']").clear();
            browser.await("//input[@name = 'password']").sendKeys("second secret", Keys.ENTER);
            browser.awaitText("Only administrators see disks");

            browser.click("SQL");
            browser.run("TABLE salaries");
            browser.awaitText("90096");
            browser.await("//summary[. = 'SHOP.USER']").click();
            browser.click("Query this table");
            browser.click("Run");
            browser.await("//td[. = 'Cleo']");
            browser.run("SET SCHEMA shop");
            browser.awaitText("Schema SHOP");
            browser.write("TABLE \"USER\"");
            browser.reload();
            browser.click("Run");
            browser.await("//td[. = 'Cleo']");
            browser.picture("https");

            browser.click("Log out");
            browser.await("//input[@name = 'user']").sendKeys("ann", Keys.TAB, "first secret", Keys.ENTER);
            assertEquals("", browser.text());
            browser.click("Overview");
            browser.awaitText("All is well: the node answers");
            browser.assertNoErrors();
        }
    }
}
