package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.Map;
import java.util.Set;

/**
 * The settings of H2 that Flotilla does not have. An application may keep one in its URL, unless it would then rely on something that
 * does not happen. Stateless.
 */
final class ForeignSettings {
    /** They concern only the files, logs, server and plans of H2, so no result depends on them. */
    static final Set<String> IGNORED = Set.of("""
            ANALYZE_AUTO ANALYZE_SAMPLE AUTO_COMPACT_FILL_RATE AUTO_RECONNECT AUTO_SERVER_PORT CACHE_SIZE CACHE_TYPE COMPRESS CREATE
            CREATE_BUILD DEFAULT_TABLE_TYPE DEFRAG_ALWAYS ESTIMATED_FUNCTION_TABLE_ROWS FILE_LOCK JMX LOB_TIMEOUT LOCK_MODE
            MAX_COMPACT_TIME MAX_LENGTH_INPLACE_LOB MAX_LOG_SIZE MAX_MEMORY_ROWS MAX_MEMORY_UNDO MAX_OPERATION_MEMORY MV_STORE
            NETWORK_TIMEOUT NO_UPGRADE OPTIMIZE_DISTINCT OPTIMIZE_EVALUATABLE_SUBQUERIES OPTIMIZE_INSERT_FROM_SELECT OPTIMIZE_IN_LIST
            OPTIMIZE_IN_SELECT OPTIMIZE_OR OPTIMIZE_SIMPLE_SINGLE_ROW_SUBQUERIES OPTIMIZE_TWO_EQUALS PAGE_SIZE QUERY_CACHE_SIZE
            QUERY_STATISTICS_MAX_ENTRIES RECOMPILE_ALWAYS RECOVER RECOVER_TEST REDO_LOG_BINARY RETENTION_TIME REUSE_SPACE
            SHARE_LINKED_CONNECTIONS TRACE_LEVEL_FILE TRACE_LEVEL_SYSTEM_OUT TRACE_MAX_FILE_SIZE WRITE_DELAY
            """.strip().split("\\s+"));

    private static final String USERS = "the database stores its users and passwords";
    private static final String READERS = "connect as a user with only the right to SELECT";

    /** What to do instead. */
    static final Map<String, String> REFUSED = Map.ofEntries(
            Map.entry("ACCESS_MODE_DATA", READERS),
            Map.entry("AUTHENTICATOR", USERS),
            Map.entry("AUTHREALM", USERS),
            Map.entry("AUTHZPWD", USERS),
            Map.entry("CIPHER", "keep the directory on an encrypted file system"),
            Map.entry("CLUSTER", "use a jdbc:flotilla:node: URL for replication"),
            Map.entry("DATABASE_EVENT_LISTENER", "Flotilla would not call the listener"),
            Map.entry("DEFAULT_CONNECTION", "give the function a first parameter of the type Connection"),
            Map.entry("DEFAULT_TABLE_ENGINE", "Flotilla has only one table engine"),
            Map.entry("EXCLUSIVE", "other processes could still connect, so lock a row instead"),
            Map.entry("JAVA_OBJECT_SERIALIZER", "run SET JAVA_OBJECT_SERIALIZER once in the new database"),
            Map.entry("OPEN_NEW", "use another name for another database"),
            Map.entry("PASSWORD_HASH", "give the password itself"),
            Map.entry("READONLY", READERS));

    /** Values that switch a refused setting off, besides those for FALSE. Those from RW on belong to ACCESS_MODE_DATA. */
    private static final Set<String> OFF = Set.of("", "NULL", "RW", "RWD", "RWS");

    private ForeignSettings() {}

    /**
     * Whether the key belongs to such a setting, so that the caller skips it.
     *
     * @param key in upper case
     * @throws SQLException with an alternative, if it would be unsafe to skip it
     */
    static boolean skips(String key, String value) throws SQLException {
        String instead = REFUSED.get(key);
        if (instead != null
                && !OFF.contains(UrlValues.word(value))
                && UrlValues.flag(value).orElse(true)) {
            throw UrlSettings.unsupported("The setting " + key + " of H2 is not supported: " + instead + ".");
        }
        return instead != null || IGNORED.contains(key);
    }
}
