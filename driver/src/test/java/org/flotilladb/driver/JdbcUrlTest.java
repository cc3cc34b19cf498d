package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.flotilladb.driver.JdbcUrl.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parsing of URLs in their four forms, and the messages for invalid URLs. */
class JdbcUrlTest {

    @Test
    void memoryUrlHasName() throws SQLException {
        JdbcUrl url = parse("mem:test;NODES=3");
        assertEquals(Kind.MEMORY, url.kind());
        assertEquals("test", url.name());
        assertEquals(3, url.number(UrlSetting.NODES));
        assertEquals("jdbc:flotilla:mem:test", url.plain());
    }

    @Test
    void unnamedMemoryUrlsAreDistinct() throws SQLException {
        assertNotEquals(parse("mem:").name(), parse("mem:").name());
    }

    @Test
    void fileUrlTakesNameOfDirectory(@TempDir Path folder) throws Exception {
        JdbcUrl url = parse("file:" + folder.resolve("shop"));
        assertEquals(Kind.FILE, url.kind());
        assertEquals("shop", url.name());
        assertEquals(folder.toRealPath().resolve("shop"), url.path());
    }

    @Test
    void relativeAndHomePathsAreResolved() throws Exception {
        Path here = Path.of("").toRealPath();
        assertEquals(here.resolve("data/x"), parse("file:./data/../data/x").path());
        assertEquals(here.resolve("x"), parse("file:x").path());
        Path home = Path.of(System.getProperty("user.home")).toRealPath();
        assertEquals(home.resolve("x"), parse("file:~/x").path());
        assertEquals(home.resolve("x"), parse("file:~" + File.separator + "x").path());
        assertEquals(here.resolve("~x"), parse("file:~x").path(), "only ~ and ~/ are the home directory");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links need a privilege")
    void symbolicLinkIsSameDatabase(@TempDir Path folder) throws Exception {
        Path real = Files.createDirectory(folder.resolve("real"));
        Path link = Files.createSymbolicLink(folder.resolve("link"), real);
        assertEquals(parse("file:" + real), parse("file:" + link));
        assertEquals("new", parse("file:" + link.resolve("new")).name());
        assertEquals(
                real.toRealPath().resolve("new"),
                parse("file:" + link.resolve("new")).path());
    }

    @Test
    void escapedSeparatorBelongsToInit() throws SQLException {
        JdbcUrl url = parse("mem:x;INIT=A\\;B='\\n'\\;C;DEFAULT_ESCAPE=\\;MODE=MYSQL");
        assertEquals("A;B='\\n';C", url.text(UrlSetting.INIT));
        assertEquals("\\", url.text(UrlSetting.DEFAULT_ESCAPE));
        assertEquals("MYSQL", url.text(UrlSetting.MODE));
        assertEquals("A&B", parse("mem:x?INIT=A\\&B&MODE=MYSQL").text(UrlSetting.INIT));
    }

    @Test
    void clusterUrlHasHosts() throws SQLException {
        JdbcUrl url = parse("//a:1,b:2,c/shop");
        assertEquals(Kind.CLUSTER, url.kind());
        assertEquals(List.of("a:1", "b:2", "c:7411"), url.hosts());
        assertEquals("shop", url.name());
        assertEquals("jdbc:flotilla://a:1,b:2,c:7411/shop", url.plain());
    }

    @ParameterizedTest
    @CsvSource({
        "//localhost, localhost:7411, main",
        "//localhost/, localhost:7411, main",
        "//127.0.0.1:7000/x, 127.0.0.1:7000, x",
        "//[::1]/x, [::1]:7411, x",
        "//[::1]:7000/x, [::1]:7000, x"
    })
    void portAndDatabaseHaveDefaults(String rest, String host, String name) throws SQLException {
        assertEquals(List.of(host), parse(rest).hosts());
        assertEquals(name, parse(rest).name());
    }

    @Test
    void forwardedHostStandsForItsNode() throws SQLException {
        JdbcUrl url = parse("//localhost:1,db2,db3/x;ADDRESS_MAP=db1=localhost:1, db2:7411 = [::1]:2");
        assertEquals(Map.of("db1:7411", "localhost:1", "db2:7411", "[::1]:2"), url.addressMap());
        assertEquals(List.of("db1:7411", "db2:7411", "db3:7411"), url.advertisedHosts());
        // Tools tell databases apart by this URL, and nodes in different containers advertise the same address.
        assertEquals("jdbc:flotilla://localhost:1,db2:7411,db3:7411/x", url.plain());
    }

    @Test
    void nodeUrlHasNodeSettings() throws SQLException {
        JdbcUrl url = parse("node:./n1;LISTEN=127.0.0.1;JOIN=127.0.0.1:7412,127.0.0.1:7413");
        assertEquals(Kind.NODE, url.kind());
        assertEquals("main", url.name());
        assertEquals(List.of("127.0.0.1:7412", "127.0.0.1:7413"), url.node().list(UrlSetting.JOIN));
        assertEquals(List.of(), url.node().list(UrlSetting.PEERS));
        assertEquals("127.0.0.1:7411", url.node().listen());
        assertEquals("127.0.0.1:7411", url.node().advertise());
        assertTrue(errorMessage("node:./n1;LISTEN=127.0.0.1:x;JOIN=a").contains("127.0.0.1:x"));
        assertTrue(errorMessage("node:./n1;PEERS=a;JOIN=a").contains("use only one of them"));
    }

    @Test
    void nodeUrlHasPeersAndDatabase() throws SQLException {
        JdbcUrl url =
                parse("node:n1;LISTEN=127.0.0.1:1;PEERS=h:1,h:2,h:3;ADVERTISE=h:1;LABEL=zone=a,host=b;DATABASE=shop");
        assertEquals(List.of("h:1", "h:2", "h:3"), url.node().list(UrlSetting.PEERS));
        assertEquals("h:1", url.node().advertise());
        assertEquals("zone=a,host=b", url.node().text(UrlSetting.LABEL));
        assertEquals("shop", url.name());
        assertEquals(url.name(), JdbcUrl.parse(url.plain(), null).name());
        assertEquals("127.0.0.1:7411", parse("node:n1").node().listen());
    }

    @Test
    void nodeSettingsComeFromUrlThenPropertiesThenEnvironment() throws SQLException {
        Map<UrlSetting, String> settings = new EnumMap<>(Map.of(UrlSetting.LISTEN, "url", UrlSetting.JOIN, "url"));
        Map<String, String> properties = Map.of("flotilla.listen", "property", "flotilla.database", "property");
        Map<String, String> environment = Map.of(
                "FLOTILLA_DATABASE", "environment", "FLOTILLA_LABEL", "environment", "FLOTILLA_PEERS", "environment");
        UrlSettings.addFromProcess(settings, properties::get, environment::get);
        assertEquals(
                Map.of(
                        UrlSetting.LISTEN, "url",
                        UrlSetting.JOIN, "url",
                        UrlSetting.DATABASE, "property",
                        UrlSetting.LABEL, "environment"),
                settings,
                "PEERS would contradict the JOIN of the URL");
    }

    @Test
    void bothSeparatorsAreEquivalent() throws SQLException {
        assertEquals(parse("mem:x;MODE=MySQL;LOCK_TIMEOUT=5"), parse("mem:x?mode=mysql&lock_timeout=5"));
        assertEquals(Map.of(), parse("mem:x;").settings());
        assertEquals(Map.of(), parse("mem:x?").settings());
        assertEquals("Europe/Berlin", parse("mem:x;TIME ZONE=Europe/Berlin").text(UrlSetting.TIME_ZONE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"mem:x;MODE=MySQL?lock_timeout=5", "mem:x?mode=MySQL;LOCK_TIMEOUT=5"})
    void mixedSeparatorsAreRejected(String rest) {
        assertTrue(errorMessage(rest).contains("mixes ';' and '?'"), errorMessage(rest));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "\"\" | comes mem:, file:, node: or //",
                "tape:x | comes mem:, file:, node: or //",
                "file: | the path of a directory is missing",
                "file:/ | below the root",
                "// | a host is missing",
                "//a,,b/x | a host is missing",
                "//a:0/x | port from 1 to 65535",
                "//a:65536/x | port from 1 to 65535",
                "//a:b/x | 'a:b' is not host:port",
                "//::1/x | '::1' is not host:port",
                "//a/x/y | must not contain '/'",
                "//a/x;ADDRESS_MAP=a:1 | 'a:1' in ADDRESS_MAP is not a pair",
                "//a/x;ADDRESS_MAP=a=b, | '' in ADDRESS_MAP is not a pair",
                "//a/x;ADDRESS_MAP=a=b:0 | 'b:0' is not host:port",
                "//a/x;ADDRESS_MAP=a=b,a:7411=c | ADDRESS_MAP has a:7411 twice",
                "mem:x;=1 | '=1' is not KEY=VALUE",
                "mem:x;MODE | 'MODE' is not KEY=VALUE",
                "mem:x;NODES=1;NODES=2 | NODES is given twice, as 1 and as 2",
                "mem:x;NODES=many | must be a whole number, it is 'many'",
                "mem:x;IFEXISTS=maybe | must be TRUE or FALSE, it is 'maybe'",
                "mem:x;MODE=dBase | must be one of REGULAR, STRICT",
                "mem:x;LISTEN=a:1 | is for jdbc:flotilla:node: URLs only",
                "//h/x;NODES=3 | is for jdbc:flotilla:mem: and jdbc:flotilla:file: URLs only",
                "mem:x;OPERATION_TIMEOUT_MS=5 | is for jdbc:flotilla:// and jdbc:flotilla:node: URLs only"
            })
    void invalidUrlIsReported(String rest, String words) {
        assertTrue(errorMessage(rest).contains(words), errorMessage(rest));
    }

    @Test
    void urlOfOtherDatabaseIsReported() {
        SQLException e = assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:h2:mem:x", null));
        assertTrue(e.getMessage().contains("must begin with jdbc:flotilla:"), e.getMessage());
    }

    @Test
    void propertiesMustNotContradictUrl() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", "ada");
        properties.setProperty("lock_timeout", "7");
        JdbcUrl url = JdbcUrl.parse("jdbc:flotilla:mem:x;USER=ada;PASSWORD=secret", properties);
        assertEquals("ada", url.text(UrlSetting.USER));
        assertEquals("secret", url.text(UrlSetting.PASSWORD));
        assertEquals(7, url.number(UrlSetting.LOCK_TIMEOUT));
        SQLException e =
                assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:mem:x;LOCK_TIMEOUT=8", properties));
        assertTrue(e.getMessage().contains("LOCK_TIMEOUT is given twice"), e.getMessage());
    }

    @Test
    void messagesHidePassword() throws SQLException {
        for (String rest : List.of(
                "//app:hush@/main",
                "//app:hush@db:7411/main",
                "//app:a/hush;x@db/main",
                "//app:hush?x@db/main",
                "other://app:hush@db/main",
                "mem:x;PASSWORD:hush",
                "mem:x;PASSWORDhush",
                "mem:x;LOCK_TIMEOUT=5&password=hush",
                "mem:x;MODE=MySQL,PASSWORD=hush",
                "app/hush@db:7411",
                "//db:7411:password=hush;",
                "//db:7411,password=hush",
                "node:n;LISTEN=app:hush@db:7411",
                "mem:x;PASWORD=hush;=1",
                "mem:x?pwd=hush&=1",
                "mem:x;PASSWORD=hush;NODES=many;=1",
                "mem:x?password=hush&=1",
                "mem:x;PASSWORD=hush;=1",
                "mem:x;PASSWORD=ab;hush",
                "mem:x;PASSWORD=ab;hush;NODES=many",
                "mem:x?password=ab&hush&nodes=3",
                "mem:x;PASSWORD=hush;PASSWORD=hush2")) {
            assertFalse(errorMessage(rest).contains("hush"), errorMessage(rest));
        }
        assertFalse(parse("mem:x;PASSWORD=hush").toString().contains("hush"));
    }

    private static JdbcUrl parse(String rest) throws SQLException {
        return JdbcUrl.parse("jdbc:flotilla:" + rest, null);
    }

    private static String errorMessage(String rest) {
        SQLException e = assertThrows(SQLException.class, () -> parse(rest));
        assertEquals("08001", e.getSQLState(), e.getMessage());
        assertNotEquals(0, e.getErrorCode());
        assertTrue(e.getMessage().endsWith("."), e.getMessage());
        assertFalse(e.getMessage().contains("\n"), e.getMessage());
        return e.getMessage();
    }

    @Test
    void mistakenPathIsRefusedUnlessItHasADatabase(@TempDir Path folder) throws Exception {
        for (String path : List.of(
                "${DATA}/shop",
                "/srv/$DATA_DIR/shop",
                "%DATA%/shop",
                "./shop,MODE=MySQL",
                "//db1:7411/shop",
                "db1:7411")) {
            for (String form : List.of("file:", "node:")) {
                assertTrue(
                        assertThrows(SQLException.class, () -> parse(form + path))
                                .getMessage()
                                .contains("its path"),
                        path);
            }
        }
        assertEquals("a,b", parse("file:./Outer$Inner/a,b").name());
        Files.createFile(Files.createDirectory(folder.resolve("${DATA}")).resolve("FLOTILLA"));
        assertEquals("${DATA}", parse("file:" + folder.resolve("${DATA}")).name());
    }
}
