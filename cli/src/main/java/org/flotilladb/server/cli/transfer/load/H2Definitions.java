package org.flotilladb.server.cli.transfer.load;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.TableName;

/** Copies the definitions of an H2 database, and lists those that it leaves out. Used by one thread. */
final class H2Definitions {
    private static final Pattern IRRELEVANT = Pattern.compile("--|SET (CREATE_BUILD|DB_CLOSE_DELAY|DEFAULT_LOCK_TIMEOUT"
            + "|CACHE_SIZE|WRITE_DELAY|RETENTION_TIME|LOCK_MODE|MAX_\\w+|DEFAULT_TABLE_TYPE|TRACE_\\w+)\\b");
    private static final Pattern USER = Pattern.compile("CREATE USER IF NOT EXISTS \"((?:[^\"]|\"\")*+)\"");
    private static final Pattern RIGHTS = Pattern.compile("CREATE ROLE|GRANT");
    private static final Pattern CODE = Pattern.compile("CREATE (FORCE )?(TRIGGER|ALIAS|AGGREGATE)");
    private static final Pattern LINK = Pattern.compile("CREATE (FORCE )?((GLOBAL|LOCAL) TEMPORARY )?LINKED TABLE");
    private static final Pattern OWNER = Pattern.compile(" AUTHORIZATION \"(?:[^\"]|\"\")*+\"$");

    /** The words and the name with which a statement begins. The rest of a linked table contains a password. */
    private static final Pattern HEAD =
            Pattern.compile("[^\"(']*+((\"[^\"]*+\"\\.?)++( ADD CONSTRAINT (\"[^\"]*+\"\\.?)++)?)?");

    /** H2's errors for a table, index, sequence, view, constraint, constant, domain and primary key that exist. */
    private static final Set<Integer> EXISTS = Set.of(42101, 42111, 90035, 90038, 90045, 90114, 90119, 90017);

    /** A foreign key creates an index unless it finds one. */
    private static final Pattern AFTER_ROWS = Pattern.compile("(?s)CREATE INDEX |ALTER TABLE .*? FOREIGN KEY\\(");

    /** The definitions without which rows, a unique rule or a foreign key are lost. */
    private static final Pattern ESSENTIAL = Pattern.compile(
            "CREATE (\\w+ )?TABLE |CREATE UNIQUE |ALTER TABLE (\"[^\"]*+\"|[^\"(])*? (PRIMARY KEY|UNIQUE|FOREIGN KEY)");

    private final boolean acceptsLosses;
    /** The statements that have not succeeded yet. */
    private final List<String> statements = new ArrayList<>();

    private final List<String> leftOut = new ArrayList<>();

    H2Definitions(Connection source, boolean acceptsLosses) throws SQLException {
        this.acceptsLosses = acceptsLosses;
        String ownUser = source.getMetaData().getUserName();
        try (Statement statement = source.createStatement();
                ResultSet script = statement.executeQuery("SCRIPT NODATA NOPASSWORDS")) {
            while (script.next()) {
                add(script.getString(1).strip().replaceFirst(";$", ""), ownUser);
            }
        }
        addSynonyms(source);
    }

    /** H2's script omits them. */
    private void addSynonyms(Connection source) throws SQLException {
        try (Statement statement = source.createStatement();
                ResultSet row = statement.executeQuery("SELECT SYNONYM_SCHEMA, SYNONYM_NAME, SYNONYM_FOR_SCHEMA,"
                        + " SYNONYM_FOR FROM INFORMATION_SCHEMA.SYNONYMS")) {
            while (row.next()) {
                statements.add("CREATE SYNONYM " + new TableName(row.getString(1), row.getString(2)).sql() + " FOR "
                        + new TableName(row.getString(3), row.getString(4)).sql());
            }
        }
    }

    private void add(String sql, String ownUser) {
        Matcher user = USER.matcher(sql);
        boolean isUser = user.lookingAt();
        if (IRRELEVANT.matcher(sql).lookingAt() || (isUser && user.group(1).equalsIgnoreCase(ownUser))) {
            return;
        }
        if (isUser || RIGHTS.matcher(sql).lookingAt()) {
            leaveOut(sql, "create users and rights again");
        } else if (CODE.matcher(sql).lookingAt()) {
            leaveOut(sql, "it runs Java code; create it again");
        } else if (LINK.matcher(sql).lookingAt()) {
            leaveOut(sql, "its rows are in another database");
        } else if (sql.startsWith("SET ")) {
            leaveOut(sql, "it would change the whole database; run it before the import if you need it");
        } else if (sql.startsWith("CREATE SCHEMA")) {
            statements.add(OWNER.matcher(sql).replaceFirst(""));
        } else {
            // With FORCE, a view would be created although it cannot run.
            statements.add(sql.replaceFirst("^CREATE FORCE ", "CREATE "));
        }
    }

    private void leaveOut(String sql, String reason) {
        leftOut.add(head(sql) + ": " + reason);
    }

    /** Shortens a statement for a message. */
    static String head(String sql) {
        Matcher head = HEAD.matcher(sql);
        String shown = head.lookingAt() ? head.group().replace(" FORCE", "").replace(" IF NOT EXISTS", "") : sql;
        return SourceRow.printable(shown.strip());
    }

    /**
     * Creates all but the indexes and foreign keys.
     *
     * @param isRepeated whether an earlier run of this import may have created objects
     */
    void createBeforeRows(Connection target, boolean isRepeated) throws SQLException {
        refuseLosses(create(target, isRepeated, sql -> !AFTER_ROWS.matcher(sql).lookingAt()));
    }

    /** Creates the rest, and lists what the database rejects. */
    void createAfterRows(Connection target, boolean isRepeated) throws SQLException {
        leaveOut(create(target, isRepeated, sql -> true));
    }

    /** Lists the definitions that a database has rejected. Throws if that is a loss which the user has not accepted. */
    void leaveOut(Map<String, SQLException> rejected) {
        refuseLosses(rejected);
        rejected.forEach((sql, cause) -> leaveOut(sql.strip(), ImportJob.message(cause)));
    }

    private void refuseLosses(Map<String, SQLException> rejected) {
        List<String> losses = rejected.keySet().stream()
                .filter(sql -> ESSENTIAL.matcher(sql.strip()).lookingAt())
                .map(sql -> head(sql.strip()) + ": " + ImportJob.message(rejected.get(sql)))
                .toList();
        if (!losses.isEmpty() && !acceptsLosses) {
            throw new CliException("the import would lose tables, unique rules or foreign keys ("
                    + String.join("; ", losses) + "); remove the cause, or add --accept-losses");
        }
    }

    /** Runs statements in rounds, because a definition may need a later one. Returns the errors of the last round. */
    private Map<String, SQLException> create(Connection target, boolean isRepeated, Predicate<String> isDue)
            throws SQLException {
        Map<String, SQLException> failed = new LinkedHashMap<>();
        int before;
        do {
            before = statements.size();
            failed.clear();
            for (String sql : statements.stream().filter(isDue).toList()) {
                try (Statement statement = target.createStatement()) {
                    statement.setEscapeProcessing(false);
                    statement.execute(sql);
                } catch (SQLException e) {
                    if (isTemporary(e)) {
                        throw e;
                    }
                    if (!isRepeated || !EXISTS.contains(e.getErrorCode())) {
                        failed.put(sql, e);
                    }
                }
            }
            statements.removeIf(sql -> isDue.test(sql) && !failed.containsKey(sql));
        } while (statements.size() < before);
        return failed;
    }

    /** Such an error says nothing about the definition, so the import must not leave it out. */
    private static boolean isTemporary(SQLException e) {
        return String.valueOf(e.getSQLState()).matches("(08|40|53|57|HYT).*");
    }

    List<String> leftOut() {
        return leftOut;
    }
}
