package org.flotilladb.sqltests.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.h2.api.Trigger;

/**
 * Generates the statements of an application that writes, reads and changes a small schema. Some fail. No result depends on
 * a plan, and no literal contains a space, so that {@link #vary} may replace each one.
 */
public final class GeneratedStatements {

    /** What a run adds to plain reads, writes and DDL statements. */
    enum Dimension {
        TRIGGERS,
        FUNCTIONS,
        INSERT_FROM_TARGET,
        DOMAINS,
        LOWER_CASE,
        /** Flotilla loads its catalog again after each DDL statement. */
        REOPENING,
        /** Flotilla receives another text with the same meaning, see {@link #vary}. */
        TEXT,
        /** Two sessions run {@link #nextLocking}. */
        LOCKS
    }

    static final List<String> CONTENTS = List.of("SELECT * FROM item", "SELECT * FROM part", "SELECT * FROM audit");

    private static final String CLASS = GeneratedStatements.class.getName();

    /** The names that a search for keywords in the text would mistake. */
    private static final Map<String, String> NAMES = Map.of(
            "part", "for_update_parts",
            "amount", "updated_at",
            "note", "is_transactional",
            "owner", "next_value",
            "rich", "\"final table\"",
            "extra", "create_nocheck",
            "none", "a@b.org;for(update)--?");

    private static final Pattern NAME = Pattern.compile("\\b(" + String.join("|", NAMES.keySet()) + ")\\b");
    private static final String[] GAPS = {
        "\n", "\t", "  ", "\r\n", "/**/", " /* ; FOR UPDATE @v ' */ ", " -- INSERT; NEXT VALUE FOR ?\n", " // DROP \"\n"
    };

    private final Random random;
    private final Set<Dimension> dimensions;

    GeneratedStatements(long seed, Set<Dimension> dimensions) {
        this.random = new Random(seed);
        this.dimensions = dimensions;
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private int id() {
        return random.nextInt(16);
    }

    private int small() {
        return random.nextInt(5);
    }

    List<String> schema() {
        List<String> schema = new ArrayList<>(List.of(
                "CREATE TABLE item (id INT PRIMARY KEY, amount INT, note VARCHAR(30))",
                "CREATE TABLE part (id INT PRIMARY KEY, owner INT, amount INT)",
                "CREATE TABLE audit (event VARCHAR, id INT, seen BIGINT)",
                "CREATE VIEW rich AS SELECT id, amount FROM item WHERE amount > 1",
                "CREATE SEQUENCE ticket",
                "INSERT INTO item SELECT x, MOD(x, 5), 'n' || MOD(x, 3) FROM SYSTEM_RANGE(0, 9) r(x)",
                "INSERT INTO part SELECT x, x / 2, MOD(x, 4) FROM SYSTEM_RANGE(0, 9) r(x)"));
        if (dimensions.contains(Dimension.FUNCTIONS)) {
            schema.add("CREATE ALIAS twice DETERMINISTIC FOR '" + CLASS + ".twice'");
            schema.add("CREATE ALIAS items_below FOR '" + CLASS + ".itemsBelow'");
            schema.add("CREATE ALIAS copy_audit FOR '" + CLASS + ".copyAudit'");
        }
        if (dimensions.contains(Dimension.DOMAINS)) {
            schema.add("CREATE DOMAIN level AS INT DEFAULT 1 CHECK (VALUE < 50)");
        }
        if (dimensions.contains(Dimension.TRIGGERS)) {
            schema.add("CREATE TRIGGER tr0 AFTER INSERT ON item FOR EACH ROW CALL '" + CLASS + "$Auditor'");
        }
        return schema;
    }

    static boolean defines(String sql) {
        return Stream.of("CREATE", "ALTER", "DROP", "TRUNCATE").anyMatch(sql::startsWith);
    }

    /** Returns the statement that removes what another one has left in H2, or null. Flotilla must leave nothing. */
    static String repairOfH2(String sql, String outcome) {
        if (defines(sql) && sql.contains("DROP ") && !outcome.startsWith("error")) {
            // The plans of views still read a dropped index. H2 forgets them when any view is dropped.
            return "CREATE VIEW unused AS SELECT 1; DROP VIEW unused";
        }
        int at = sql.indexOf(" ADD COLUMN ");
        return at > 0 && outcome.equals("error 23505") ? sql.substring(0, at) + " DROP COLUMN IF EXISTS extra" : null;
    }

    static boolean onlyReads(String sql) {
        return Stream.of("SELECT", "WITH", "(", "TABLE", "VALUES").anyMatch(sql::startsWith)
                && Stream.of("FINAL TABLE", "copy_audit").noneMatch(sql::contains);
    }

    String next() {
        List<Supplier<String>> kinds =
                new ArrayList<>(List.of(this::query, this::write, this::write, this::definition));
        Map<Dimension, Supplier<String>> more = Map.of(
                Dimension.TRIGGERS, this::trigger,
                Dimension.FUNCTIONS, this::function,
                Dimension.INSERT_FROM_TARGET, this::insertFromTarget,
                Dimension.DOMAINS, this::domain,
                Dimension.TEXT, this::query);
        dimensions.stream().sorted().filter(more::containsKey).map(more::get).forEach(kinds::add);
        return kinds.get(random.nextInt(kinds.size())).get();
    }

    /** No index serves a condition other than that on the primary key, so both databases visit the rows in one order. */
    private String condition() {
        return any("id = " + id(), "id > " + id(), "id < " + id(), "MOD(amount, 3) = " + random.nextInt(3));
    }

    private String query() {
        return any(
                "SELECT id, amount FROM item WHERE " + condition(),
                "SELECT note FROM item WHERE note <> 'none' AND amount = " + small(),
                "SELECT i.note, p.amount FROM item i " + any("", "LEFT ") + "JOIN part p ON p.owner = i.id",
                "SELECT owner, SUM(amount) FROM part GROUP BY owner",
                "SELECT id FROM item ORDER BY amount DESC, id OFFSET " + small() + " ROWS FETCH FIRST 3 ROWS ONLY",
                "SELECT id FROM item WHERE id IN (SELECT owner FROM part WHERE " + condition() + ")",
                "SELECT * FROM rich WHERE " + condition(),
                "WITH w AS (SELECT * FROM part WHERE " + condition() + ") SELECT COUNT(*) FROM w",
                "(SELECT id FROM item) EXCEPT (SELECT owner FROM part)",
                "TABLE part",
                "VALUES (SELECT MAX(amount) FROM item)",
                "SELECT id FROM item WHERE id = " + id() + " FOR UPDATE",
                "SELECT TABLE_TYPE FROM INFORMATION_SCHEMA.TABLES WHERE UPPER(TABLE_NAME) IN ('ITEM', 'COPY')");
    }

    private String write() {
        return any(
                "INSERT INTO item (id, amount, note) VALUES (" + id() + ", " + small() + ", 'n1')",
                "INSERT INTO item (id, amount) VALUES (" + id() + ", 1), (" + id() + ", " + small() + ")",
                "INSERT INTO part (id, owner, amount) VALUES (" + id() + ", " + id() + ", " + small() + ")",
                "MERGE INTO item (id, amount) KEY (id) VALUES (" + id() + ", " + small() + ")",
                "MERGE INTO part (id, owner) KEY (id) VALUES (" + id() + ", " + small() + ")",
                "UPDATE " + any("item", "part") + " SET amount = MOD(amount + 1, 7) WHERE " + condition(),
                "UPDATE item SET id = " + id() + " WHERE id = " + id(),
                "SELECT amount FROM FINAL TABLE (UPDATE part SET amount = " + small() + " WHERE " + condition() + ")",
                "DELETE FROM " + any("item", "part") + " WHERE id = " + id(),
                "DELETE FROM " + any("item", "part", "audit") + " WHERE id > 12");
    }

    private String definition() {
        String table = any("item", "part");
        String action = any("CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT");
        return any(
                "CREATE " + any("", "UNIQUE ") + "INDEX by_" + table + " ON " + table + " (amount)",
                "DROP INDEX IF EXISTS by_" + table,
                "ALTER TABLE " + table + " ADD COLUMN " + any("", "IF NOT EXISTS ") + "extra INT"
                        + any("", " DEFAULT 3 NOT NULL", " NOT NULL", " DEFAULT 1 UNIQUE", " AS (amount + 1)"),
                "ALTER TABLE " + table + " DROP COLUMN " + any("", "IF EXISTS ") + "extra",
                "ALTER TABLE part ALTER COLUMN amount SET DATA TYPE " + any("BIGINT", "INT", "DATE"),
                "ALTER TABLE part ADD CONSTRAINT fk FOREIGN KEY (owner) REFERENCES item ON DELETE " + action
                        + " ON UPDATE " + action,
                "ALTER TABLE part ADD CONSTRAINT limited CHECK (amount < " + (3 + small()) + ")",
                "ALTER TABLE part DROP CONSTRAINT " + any("fk", "limited"),
                "CREATE TABLE copy (id INT PRIMARY KEY) AS SELECT " + any("id", "owner") + " FROM part",
                "DROP TABLE IF EXISTS copy",
                "TRUNCATE TABLE audit");
    }

    private String trigger() {
        String name = "tr" + random.nextInt(3);
        return any(
                "CREATE TRIGGER " + name + any(" BEFORE ", " AFTER ") + any("INSERT", "UPDATE", "DELETE")
                        + any(" ON item", " ON part") + any(" FOR EACH ROW", " FOR EACH ROW", "") + " CALL '" + CLASS
                        + any("$Auditor'", "$Auditor'", "$Rejector'"),
                "DROP TRIGGER " + name,
                insertFromTarget());
    }

    private String function() {
        return any(
                "SELECT id, twice(amount) FROM item WHERE " + condition(),
                "SELECT id, items_below(id) FROM part WHERE " + condition(),
                "SELECT copy_audit(id) FROM item WHERE id = " + id(),
                "UPDATE part SET amount = MOD(items_below(id), 7) WHERE " + condition(),
                "UPDATE part SET amount = MOD(copy_audit(id), 7) WHERE id = " + id(),
                "INSERT INTO item (id, amount) VALUES (13, items_below(20)), (14, items_below(20))",
                "INSERT INTO item (id, amount) SELECT id + 10, items_below(id) FROM item WHERE id BETWEEN 3 AND 5",
                "DELETE FROM part WHERE id > 9 AND items_below(id) > " + id());
    }

    private String insertFromTarget() {
        String table = any("item", "part");
        String into = "INSERT INTO " + table + " (id, amount) ";
        return any(
                into + "SELECT id + " + (10 + id()) + ", amount FROM " + table + " WHERE id < 30 AND " + condition(),
                into + "SELECT x + 12, (SELECT COUNT(*) FROM " + table + ") FROM SYSTEM_RANGE(1, 3) r(x)",
                into + "SELECT (SELECT MAX(id) FROM " + table + ") + x, 0 FROM SYSTEM_RANGE(1, 3) r(x)",
                into + "SELECT x, m FROM SYSTEM_RANGE(13, 15) r(x), (SELECT COUNT(*) m FROM " + table + ")",
                into + "SELECT x, 1 FROM SYSTEM_RANGE(8, 14) r(x) WHERE x - 1 IN (SELECT id FROM " + table
                        + ") AND x NOT IN (SELECT id FROM " + table + ")",
                "INSERT INTO item (id, amount) SELECT id + 13, amount FROM rich WHERE id < 20",
                "MERGE INTO part p USING (SELECT id + 1 id FROM part WHERE id < 12) s ON p.id = s.id"
                        + " WHEN MATCHED THEN UPDATE SET amount = 2 WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id)",
                "DELETE FROM " + table + " WHERE id > 12");
    }

    private String domain() {
        String name = any("level", "grade");
        return any(
                "CREATE DOMAIN " + name + " AS "
                        + any("INT", "level", "INT DEFAULT NEXT VALUE FOR ticket", "INT CHECK (VALUE < 6)"),
                "ALTER DOMAIN " + name + any(" SET DEFAULT " + small(), " DROP DEFAULT", " SET ON UPDATE 4"),
                "ALTER DOMAIN " + name + " SET DEFAULT NEXT VALUE FOR ticket",
                "ALTER DOMAIN " + name + " ADD CONSTRAINT bound CHECK (VALUE <> " + small() + ")",
                "ALTER DOMAIN " + name + " DROP CONSTRAINT bound",
                "DROP DOMAIN " + name + any(" RESTRICT", " CASCADE"),
                "ALTER TABLE " + any("item", "part") + " ADD COLUMN extra " + name,
                "VALUES CAST(" + id() * 5 + " AS " + name + ")");
    }

    /** Returns a statement of a transaction that locks rows. It fails if it has to wait. */
    String nextLocking() {
        String lock = " FOR UPDATE " + any("SKIP LOCKED", "SKIP LOCKED", "NOWAIT", "WAIT 0", "");
        // No OFFSET: whether H2 meets the locks of the rows before it depends on its plan.
        String first = " ORDER BY id" + any("", " DESC") + any(" LIMIT 1", " LIMIT 2");
        return any(
                "SELECT id FROM item WHERE id = " + id() + lock,
                "SELECT id FROM item WHERE " + condition() + lock,
                "SELECT id FROM item" + first + lock,
                "SELECT id FROM item WHERE " + condition() + first + lock,
                "UPDATE item SET amount = amount + 1 WHERE id = (SELECT id FROM item" + first + lock + ")",
                "UPDATE item SET amount = " + small() + " WHERE id = " + id(),
                "COMMIT",
                any("COMMIT", "ROLLBACK"));
    }

    /** Returns the statement with other names, comments and white space. All statements get the same names. */
    static String vary(String sql, Random random) {
        Supplier<String> gap = () -> random.nextInt(3) == 0 ? GAPS[random.nextInt(GAPS.length)] : " ";
        String text = Stream.of(sql.split(" "))
                .map(word -> gap.get() + word + (word.endsWith("/") ? " " : ""))
                .collect(Collectors.joining());
        return NAME.matcher(text).replaceAll(name -> Matcher.quoteReplacement(NAMES.get(name.group())))
                + (random.nextBoolean() ? ";" : "")
                + gap.get();
    }

    public static Integer twice(Integer value) {
        return value == null ? null : 2 * value;
    }

    public static int itemsBelow(Connection connection, int id) throws SQLException {
        return RemoteDatabase.rows(connection, "SELECT id FROM item WHERE id < " + id)
                .size();
    }

    /** Writes a table while a query on it is open, and returns how many rows the query had. */
    public static int copyAudit(Connection connection, int id) throws SQLException {
        int count = 0;
        try (PreparedStatement query = connection.prepareStatement("SELECT seen FROM audit WHERE id = " + id)) {
            for (var rows = query.executeQuery(); count < 3 && rows.next(); count++) {
                RemoteDatabase.rows(connection, "INSERT INTO audit VALUES ('copy', " + id + ", " + count + ")");
            }
        }
        RemoteDatabase.rows(connection, "INSERT INTO audit VALUES ('call', " + id + ", " + count + ")");
        return count;
    }

    /** Records each call with the number of items that it sees. */
    public static final class Auditor implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            Object id = newRow != null ? newRow[0] : oldRow != null ? oldRow[0] : -1;
            RemoteDatabase.rows(connection, "INSERT INTO audit SELECT 'fired', " + id + ", COUNT(*) FROM item");
        }
    }

    /** Fails for some rows, after it has written. */
    public static final class Rejector implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            RemoteDatabase.rows(connection, "INSERT INTO audit VALUES ('asked', 13, 0)");
            if (newRow != null && (Integer) newRow[0] % 4 == 3) {
                throw new SQLException("rejected by the trigger", "45000");
            }
        }
    }
}
