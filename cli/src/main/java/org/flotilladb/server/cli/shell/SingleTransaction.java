package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.shell.output.SqlWords;

/** Refuses the statements that would end the transaction of {@code --single-transaction} and keep a part of a script. */
final class SingleTransaction {
    private static final Set<String> CONTROLS = SqlWords.words("BEGIN START COMMIT END ROLLBACK ABORT");
    /** Other statements commit in a database whose definitions are not transactional. */
    private static final Set<String> TRANSACTIONAL = SqlWords.words(
            "SELECT INSERT UPDATE DELETE MERGE REPLACE WITH VALUES TABLE CALL EXPLAIN SHOW HELP SAVEPOINT RELEASE (");

    private static final Set<String> SESSION_SETTINGS =
            SqlWords.words("@ SCHEMA SCHEMA_SEARCH_PATH LOCK_TIMEOUT QUERY_TIMEOUT TIME");

    private SingleTransaction() {}

    static void check(Connection connection, String sql) throws SQLException {
        List<SqlToken> head = SqlToken.head(sql, 2);
        SqlToken verb = head.get(0);
        boolean stays = verb.isIn(TRANSACTIONAL)
                || (verb.is("ROLLBACK") && head.get(1).is("TO"))
                || (verb.is("SET") && head.get(1).isIn(SESSION_SETTINGS));
        if (!stays && (verb.isIn(CONTROLS) || connection.getMetaData().dataDefinitionCausesTransactionCommit())) {
            throw new CliException(verb.upper() + " is not possible with --single-transaction, because it may end the"
                    + " transaction; run it in a script of its own");
        }
    }
}
