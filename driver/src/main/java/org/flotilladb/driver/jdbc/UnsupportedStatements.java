package org.flotilladb.driver.jdbc;

import static org.flotilladb.engine.SqlText.contains;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;

/**
 * Rejects statements of H2 that would change only the catalog mirror of this process: they would close it or lock it
 * for all connections.
 */
final class UnsupportedStatements {
    private static final int FEATURE_NOT_SUPPORTED = 50100;

    /** The first words of a rejected statement, and the alternative. */
    private static final Map<String, String> REJECTED = Map.of(
            "SHUTDOWN",
            "a database in this process closes with its last connection (first run SET DB_CLOSE_DELAY 0 if it has a"
                    + " delay); SIGTERM stops a node",
            "SET EXCLUSIVE",
            "use transactions and locks",
            "SET AUTHENTICATOR",
            "users log in with the password of CREATE USER",
            "SET CLUSTER",
            "start the nodes of a cluster with ./flotilla server");

    private static final Pattern FIRST_WORDS = Pattern.compile(
            "(?:^|;) *(SHUTDOWN|SET +(?:EXCLUSIVE|AUTHENTICATOR|CLUSTER))\\b", Pattern.CASE_INSENSITIVE);

    private static final Pattern SHUTDOWN =
            Pattern.compile("\\s*+SHUTDOWN(\\s+(IMMEDIATELY|COMPACT|DEFRAG))?[\\s;]*", Pattern.CASE_INSENSITIVE);

    private UnsupportedStatements() {}

    /** Whether the text is one SHUTDOWN. The only connection of a database in memory may run it. */
    static boolean isShutdown(String sql) {
        return sql != null && SHUTDOWN.matcher(sql).matches();
    }

    /** Throws if the text contains a rejected statement. Checks the first words of each statement. */
    static void check(String sql) throws SQLException {
        if (sql == null
                || !(contains(sql, "SHUTDOWN")
                        || contains(sql, "EXCLUSIVE")
                        || contains(sql, "AUTHENTICATOR")
                        || contains(sql, "CLUSTER"))) {
            return;
        }
        Matcher found = FIRST_WORDS.matcher(SqlScanner.code(sql));
        if (found.find()) {
            String words = found.group(1).toUpperCase(Locale.ROOT).replaceAll(" +", " ");
            throw new SQLException(
                    words + " does not exist here: " + REJECTED.get(words) + ".", "HYC00", FEATURE_NOT_SUPPORTED);
        }
    }
}
