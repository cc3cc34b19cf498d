package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.beans.Introspector;
import java.beans.PropertyDescriptor;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.flotilladb.Driver;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.region.client.common.ClientSettings;
import org.h2.engine.ConnectionInfo;
import org.h2.engine.DbSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The parser, the property info, the documentation and the errors use the same definition of each setting. */
class UrlSettingsTest {

    private static Map<String, DriverPropertyInfo> infos(String url) {
        Map<String, DriverPropertyInfo> infos = new TreeMap<>();
        for (DriverPropertyInfo info : new Driver().getPropertyInfo(url, new Properties())) {
            infos.put(info.name, info);
        }
        return infos;
    }

    @Test
    void defaultLockTimeoutOutlastsTheLocksOfDeadClient() throws SQLException {
        long timeoutMs = JdbcUrl.parse("jdbc:flotilla:mem:x", null).number(UrlSetting.LOCK_TIMEOUT);
        assertTrue(ClientSettings.of(List.of()).lockTtlMs() + 400 < timeoutMs);
    }

    @Test
    void referencePageListsAllSettings() throws Exception {
        List<String> page = Files.readAllLines(Path.of(System.getProperty("flotilla.root"), "docs", "reference.md"));
        List<String> table = table();
        int at = page.indexOf(table.get(0));
        assertTrue(at >= 0, "docs/reference.md should have this table:\n" + String.join("\n", table));
        assertEquals(
                String.join("\n", table),
                String.join("\n", page.subList(at, Math.min(page.size(), at + table.size()))));
        assertTrue(
                at + table.size() == page.size() || page.get(at + table.size()).isEmpty());
    }

    @ParameterizedTest
    @EnumSource(UrlSetting.class)
    void keysIgnoreCaseAndHaveDescriptions(UrlSetting setting) throws SQLException {
        assertEquals(setting, UrlSettings.find(setting.key()));
        assertEquals(setting, UrlSettings.find(setting.key().toLowerCase(Locale.ROOT)));
        assertFalse(setting.description().isBlank());
        assertFalse(setting.description().endsWith("."));
        Map<String, DriverPropertyInfo> infos = infos(null);
        DriverPropertyInfo info =
                infos.getOrDefault(setting.key(), infos.get(setting.key().toLowerCase(Locale.ROOT)));
        assertNotNull(info, "getPropertyInfo does not have it");
        assertEquals(setting.defaultValue(), info.value);
        assertEquals(setting.description(), info.description);
        assertEquals(setting.choices(), info.choices == null ? List.of() : Arrays.asList(info.choices));
        if (!setting.defaultValue().isEmpty()) {
            assertEquals(
                    setting.defaultValue(), setting.checked(setting.defaultValue()), "its default is no value of it");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        AUTOCOMMIT | ON | TRUE
        AUTOCOMMIT | off | FALSE
        AUTOCOMMIT | 2 | TRUE
        IGNORECASE | 'true' | TRUE
        IFEXISTS | no | FALSE
        DATABASE_TO_LOWER | y | TRUE
        DATABASE_TO_UPPER | F | FALSE
        LOCK_TIMEOUT | 60*1000 | 60000
        LOCK_TIMEOUT | 10_000 | 10000
        LOCK_TIMEOUT | 1e4 | 10000
        LOCK_TIMEOUT | '5000' | 5000
        QUERY_TIMEOUT | 500L | 500
        MAX_QUERY_TIMEOUT | 0x100 | 256
        ALLOW_LITERALS | 1 | NUMBERS
        DEFAULT_ESCAPE | \\\\ | \\
        PASSWORD | a\\;b | a;b
        """)
    void valueHasEachSpellingOfH2(UrlSetting setting, String spelling, String value) throws SQLException {
        String settings = ";" + setting.key() + "=" + spelling;
        DriverManager.getConnection("jdbc:h2:mem:" + settings).close();
        assertEquals(
                value, JdbcUrl.parse("jdbc:flotilla:mem:x" + settings, null).text(setting));
    }

    @Test
    void dataSourceHasPropertyForEachNodeSetting() {
        Set<String> setters = Arrays.stream(FlotillaDataSource.class.getMethods())
                .map(method -> method.getName().toUpperCase(Locale.ROOT))
                .collect(Collectors.toSet());
        for (UrlSetting setting : UrlSetting.values()) {
            if (setting.scope().isFromProcess()) {
                String setter = "SET" + setting.key().replace("_", "");
                assertTrue(setters.contains(setter), setter);
            }
        }
    }

    @Test
    void propertyInfoContainsSettingsOfUrlForm() {
        Map<String, DriverPropertyInfo> memory = infos("jdbc:flotilla:mem:x;nodes=3");
        assertEquals("3", memory.get("NODES").value);
        assertFalse(memory.containsKey("LISTEN"));
        assertTrue(infos("jdbc:flotilla:node:x;LISTEN=a:1;JOIN=b:1").containsKey("LISTEN"));
        // The user may still be entering the URL.
        assertEquals(UrlSetting.values().length, infos("jdbc:flotilla:").size());
    }

    @ParameterizedTest
    @CsvSource({
        "LOCK_TIMEOUTS, LOCK_TIMEOUT",
        "lok_timeout, LOCK_TIMEOUT",
        "NODE, NODES",
        "DB_CLOSE_DELY, DB_CLOSE_DELAY",
        "usr, USER",
        "IF_EXISTS, IFEXISTS",
        "TIMEZONE, TIME ZONE"
    })
    void unknownKeyReportsNearestKey(String key, String nearest) {
        SQLException e =
                assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:mem:x;" + key + "=1", null));
        assertEquals(90113, e.getErrorCode());
        assertEquals(
                "There is no setting " + key.toUpperCase(Locale.ROOT) + "; did you mean " + nearest + "?",
                e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"XYZZY", "Q", "SOMETHING_ELSE_ALTOGETHER"})
    void dissimilarKeyReportsAllKeys(String key) {
        SQLException e =
                assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:mem:x;" + key + "=1", null));
        assertTrue(e.getMessage().startsWith("There is no setting " + key + "; there are "), e.getMessage());
        for (UrlSetting setting : UrlSetting.values()) {
            assertTrue(e.getMessage().contains(setting.key()), e.getMessage());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"readonly=1", "CIPHER=AES", "ACCESS_MODE_DATA=r", "CLUSTER='a,b'"})
    void unsafeH2SettingReportsAlternative(String setting) {
        SQLException e = assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:mem:x;" + setting, null));
        String key = setting.substring(0, setting.indexOf('=')).toUpperCase(Locale.ROOT);
        assertTrue(e.getMessage().startsWith("The setting " + key + " of H2 is not supported: "), e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "AUTO_SERVER=false",
                "ACCESS_MODE_DATA=rw",
                "trace_level_file=0",
                "CLUSTER=''",
                "WHATEVER=1;IGNORE_UNKNOWN_SETTINGS=TRUE"
            })
    void harmlessH2SettingIsSkipped(String setting) throws SQLException {
        assertEquals("x", JdbcUrl.parse("jdbc:flotilla:mem:x;" + setting, null).name());
    }

    @Test
    void eachSettingOfH2IsInOneGroupAndInTheReference() throws Exception {
        Field known = ConnectionInfo.class.getDeclaredField("KNOWN_SETTINGS");
        known.setAccessible(true);
        Set<Object> keys = new HashSet<>((Set<?>) known.get(null));
        keys.addAll(DbSettings.DEFAULT.getSettings().keySet());
        keys.remove("@");
        String reference = Files.readString(Path.of(System.getProperty("flotilla.root"), "docs/reference.md"));
        for (Object each : keys) {
            String key = (String) each;
            List<Boolean> groups = List.of(
                    UrlSettings.withKey(key) != null,
                    ForeignSettings.IGNORED.contains(key),
                    ForeignSettings.REFUSED.containsKey(key));
            assertEquals(1, Collections.frequency(groups, true), key);
            assertTrue(reference.contains("`" + key + "`"), key);
        }
    }

    @Test
    void propertiesOfOtherDriversAreIgnored() throws SQLException {
        Properties properties = new Properties();
        for (String key : List.of(
                "cachePrepStmts",
                "ApplicationName",
                "useSSL",
                "ssl",
                "loginTimeout",
                "socketTimeout",
                "url",
                "username",
                "serverTimezone",
                "currentSchema",
                "autoReconnect",
                "connectTimeout",
                "databaseName",
                "pool_size")) {
            properties.setProperty(key, "true");
        }
        assertEquals(Map.of(), JdbcUrl.parse("jdbc:flotilla:mem:x", properties).settings());

        properties.setProperty("cipher", "AES");
        assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:mem:x", properties));
    }

    @ParameterizedTest
    @CsvSource({
        "BACKUP, BACKUPS",
        "bakcups, BACKUPS",
        "flotilla.backups, BACKUPS",
        "backupLocation, BACKUPS",
        "restore-required, RESTORE_REQUIRED",
        "dbCloseOnExit, DB_CLOSE_ON_EXIT",
        "lockTimeout, LOCK_TIMEOUT"
    })
    void propertyThatIsNearlyASettingIsRefused(String key, String meant) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty(key, "1");
        SQLException e = assertThrows(SQLException.class, () -> JdbcUrl.parse("jdbc:flotilla:file:x", properties));
        assertTrue(e.getMessage().contains(key + " is no setting; did you mean " + meant + "?"), e.getMessage());
        assertEquals(
                "x",
                JdbcUrl.parse("jdbc:flotilla:file:x;IGNORE_UNKNOWN_SETTINGS=TRUE", properties)
                        .name());
    }

    @Test
    void backupsAreNotIgnoredAsAPathOrInTheEnvironment() throws SQLException {
        Properties properties = new Properties();
        properties.put("BACKUPS", Path.of("place"));
        assertEquals("place", JdbcUrl.parse("jdbc:flotilla:file:x", properties).text(UrlSetting.BACKUPS));

        Map<String, String> environment = Map.of("FLOTILLA_BACKUPS", "place");
        SQLException e = assertThrows(
                SQLException.class, () -> UrlSettings.addFromProcess(new HashMap<>(), name -> null, environment::get));
        assertTrue(e.getMessage().contains("add BACKUPS to the URL"), e.getMessage());
    }

    @ParameterizedTest
    @CsvSource({
        "LOCK_TIMEOUT, soon, a whole number",
        "IFEXISTS, perhaps, TRUE or FALSE",
        "MODE, Postgres, POSTGRESQL",
        "TIME ZONE, Mars, Europe/Rome or +02:00"
    })
    void invalidValueReportsValidValues(String key, String value, String right) {
        SQLException e =
                assertThrows(SQLException.class, () -> UrlSettings.find(key).checked(value));
        assertTrue(e.getMessage().startsWith("The setting " + key + " must be "), e.getMessage());
        assertTrue(e.getMessage().contains(right) && e.getMessage().endsWith("it is '" + value + "'."), e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Europe/Rome", "+02:00", "UTC", "UTC+2", "CET"})
    void timeZonesOfH2AreValid(String zone) throws SQLException {
        assertEquals(zone, UrlSetting.TIME_ZONE.checked(zone));
    }

    /** Returns the lines of the table of settings in docs/reference.md. */
    private static List<String> table() {
        List<String> lines = new ArrayList<>(List.of("| setting | default | what it does |", "| --- | --- | --- |"));
        for (UrlSetting setting : UrlSetting.values()) {
            String only = setting.scope().forms("`", "`");
            String defaultValue = setting.defaultValue().isEmpty() ? "" : "`" + setting.defaultValue() + "`";
            lines.add("| `" + setting.key() + "` | " + defaultValue + " | " + setting.description()
                    + (only.isEmpty() ? "" : " (" + only + " only)") + " |");
        }
        return lines;
    }

    @Test
    void dataSourceSetsAndReturnsEachSetting() throws Exception {
        FlotillaDataSource source = new FlotillaDataSource("jdbc:flotilla:node:x;expect=5", "", "");
        assertEquals(5, source.getExpect());
        assertEquals("main", source.getDatabase());
        for (PropertyDescriptor property :
                Introspector.getBeanInfo(FlotillaDataSource.class).getPropertyDescriptors()) {
            Object value = Map.of(String.class, "x", int.class, 7, long.class, 8L, boolean.class, true)
                    .get(property.getPropertyType());
            if (property.getWriteMethod() != null
                    && value != null
                    && !property.getName().equals("password")) {
                property.getWriteMethod().invoke(source, value);
                assertEquals(value, property.getReadMethod().invoke(source), property.getName());
            }
        }
        for (UrlSetting setting : UrlSetting.values()) {
            source.setSetting(setting.key().toLowerCase(Locale.ROOT), "1");
            assertEquals("1", source.getSetting(setting.key()));
        }
        assertThrows(IllegalArgumentException.class, () -> source.setSetting("MODUS", "MySQL"));
    }
}
