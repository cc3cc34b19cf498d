package org.flotilladb.driver.jdbc;

import static org.flotilladb.engine.SqlText.contains;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;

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

    private static final List<String> SHUTDOWN_OPTIONS = List.of("IMMEDIATELY", "COMPACT", "DEFRAG");

    private UnsupportedStatements() {}

    /** Whether the text is one SHUTDOWN. The only connection of a database in memory may run it. */
    static boolean isShutdown(String sql) {
        if (sql == null || !contains(sql, "SHUTDOWN")) {
            return false;
        }
        List<List<Token>> statements = SqlTokens.statements(sql);
        return statements.size() == 1
                && SqlTokens.begins(statements.get(0), "SHUTDOWN")
                && statements.get(0).size() <= 2
                && statements.get(0).stream().skip(1).allMatch(word -> SHUTDOWN_OPTIONS.contains(word.text()));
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
        for (List<Token> statement : SqlTokens.statements(sql)) {
            for (Map.Entry<String, String> rejected : REJECTED.entrySet()) {
                if (SqlTokens.begins(statement, rejected.getKey().split(" "))) {
                    throw new SQLException(
                            rejected.getKey() + " does not exist here: " + rejected.getValue() + ".",
                            "HYC00",
                            FEATURE_NOT_SUPPORTED);
                }
            }
        }
    }
}
