package org.flotilladb.sqltests.comparison;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.flotilladb.sqltests.comparison.StatementGrammar.Form;
import org.flotilladb.sqltests.comparison.StatementGrammar.Generated;
import org.h2.api.Trigger;

/**
 * Generates writes that cause other writes: of tables with foreign keys, also to themselves, and with triggers that write their own table.
 * The effects depend on the order of the rows, so each statement finds its rows by their keys. A few keys make it likely that a statement
 * meets a row that its transaction has written, or that its own cascades and triggers have changed.
 */
public final class LinkedGrammar {
    /** The column {@code a} of {@code tree} and {@code fired} is the parent in the same table. {@code leaf} refers to {@code tree}. */
    static final List<String> TABLES = List.of("tree", "leaf", "fired");

    private static final List<String> ACTIONS = List.of("CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT", "NO ACTION");
    private static final int KEYS = 12;
    private static final int CHAIN_ROWS = 4;

    private final Random random;
    private final boolean hasJava;

    /** The first key of the rows that the statements prefer. */
    private int focus;

    LinkedGrammar(Random random, boolean hasJava) {
        this.random = random;
        this.hasJava = hasJava;
    }

    /** A row whose {@code b} has one of a few values makes its table change a row next to it. No such change causes itself again. */
    public static final class Before implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) throws SQLException {
            if (before == null && b(after) == 1) {
                run(connection, "DELETE FROM fired WHERE id = %d + 1", after);
            } else if (after == null && b(before) == 1) {
                // H2 would run its DELETE twice if the trigger changed a row that it has already collected.
                run(connection, "UPDATE fired SET b = 0, s = NULL WHERE id = %d + 1", before);
            }
        }
    }

    /** As {@link Before}. */
    public static final class After implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) throws SQLException {
            if (before == null && b(after) == 2) {
                run(connection, "DELETE FROM fired WHERE id = %d", after);
            } else if (after == null && b(before) == 3) {
                run(connection, "MERGE INTO fired (id, a, b) KEY (id) VALUES (%d, NULL, 0)", before);
            } else if (before != null && after != null && b(before) != b(after) && b(after) >= 4) {
                run(
                        connection,
                        b(after) < 6
                                ? "DELETE FROM fired WHERE id = %d + 1"
                                : "UPDATE fired SET b = 0, s = NULL WHERE id = %d + 1",
                        after);
            }
        }
    }

    /**
     * H2 checks a foreign key in the snapshot of its statement, and so refuses to delete a whole chain of rows that refer to each other. Any
     * statement of a trigger ends this snapshot.
     */
    public static final class EndsSnapshot implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) throws SQLException {
            run(connection, "CALL %d", before == null ? after : before);
        }
    }

    static String triggersOfReference() {
        return TABLES.stream()
                .map(table -> "CREATE TRIGGER " + table + " AFTER INSERT, UPDATE, DELETE ON " + table
                        + " FOR EACH ROW CALL '" + EndsSnapshot.class.getName() + "'")
                .collect(Collectors.joining("; "));
    }

    private static int b(Object[] row) {
        return row[2] == null ? 0 : (Integer) row[2];
    }

    private static void run(Connection connection, String sql, Object[] row) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql.replace("%d", row[0].toString()));
        }
    }

    /** @param turn which actions the foreign keys have. Five turns give each action to each key of {@code leaf} */
    List<String> schema(long turn) {
        String columns = ", a INT DEFAULT 0, b INT, s VARCHAR(20) UNIQUE, touched INT DEFAULT 0";
        String mostlyCascade = random.nextInt(3) > 0 ? " ON DELETE CASCADE ON UPDATE CASCADE" : actions(turn + 1);
        List<String> schema = new ArrayList<>(List.of(
                "CREATE TABLE tree (id INT PRIMARY KEY" + columns + ", FOREIGN KEY (a) REFERENCES tree (id)"
                        + mostlyCascade + ")",
                "CREATE TABLE leaf (id INT NOT NULL UNIQUE" + columns + ", FOREIGN KEY (a) REFERENCES tree (id)"
                        + actions(turn) + ", FOREIGN KEY (s) REFERENCES tree (s)" + actions(turn + 3) + ")",
                "CREATE TABLE fired (id INT PRIMARY KEY" + columns + ", FOREIGN KEY (a) REFERENCES fired (id)"
                        + actions(random.nextInt(3)) + ")",
                "GRANT ALL ON tree, leaf, fired TO " + StatementGrammar.USER));
        // The row for SET DEFAULT. No statement names its key.
        TABLES.forEach(table -> schema.add("INSERT INTO " + table + " (id, a) VALUES (0, NULL)"));
        if (hasJava) {
            schema.add("CREATE TRIGGER earlier BEFORE INSERT, DELETE ON fired FOR EACH ROW CALL '"
                    + Before.class.getName() + "'");
            schema.add("CREATE TRIGGER later AFTER INSERT, UPDATE, DELETE ON fired FOR EACH ROW CALL '"
                    + After.class.getName() + "'");
        }
        return schema;
    }

    /** The triggers read the first columns by their indexes, so those stay. */
    List<String> changeColumns() {
        String alter = "ALTER TABLE " + TABLES.get(random.nextInt(TABLES.size()));
        return List.of(
                alter + " DROP COLUMN IF EXISTS spare",
                alter + " ADD COLUMN spare INT DEFAULT 1 AFTER b",
                alter + " ALTER COLUMN " + oneOf("id", "a") + " SET DATA TYPE BIGINT");
    }

    private static String actions(long turn) {
        return " ON DELETE " + ACTIONS.get(Math.floorMod(turn, ACTIONS.size())) + " ON UPDATE "
                + ACTIONS.get(Math.floorMod(2 * turn, ACTIONS.size()));
    }

    /** Returns the tables whose rows a write of this one may change. */
    static List<String> reachedBy(String table) {
        return table.equals("tree") ? List.of("tree", "leaf") : List.of(table);
    }

    /** Returns statements that replace a few rows of a table with a chain of parents and children, and then work on them. */
    List<Generated> story() {
        String table = oneOf("tree", "tree", "fired");
        focus = 1 + random.nextInt(KEYS - CHAIN_ROWS);
        List<Generated> story = new ArrayList<>();
        boolean hasLeaves = table.equals("tree") && random.nextBoolean();
        if (table.equals("tree")) {
            story.add(write("leaf", "DELETE FROM leaf WHERE id > " + (hasLeaves ? focus - 1 : 0)));
        }
        story.add(write(table, "DELETE FROM " + table + " WHERE id >= " + focus));
        story.add(chain(table));
        if (hasLeaves) {
            story.add(chain("leaf"));
        }
        for (int i = 0; i < 3; i++) {
            story.add(next(hasLeaves && random.nextInt(4) == 0 ? "leaf" : table));
        }
        return story;
    }

    private Generated chain(String table) {
        StringJoiner rows = new StringJoiner(", ");
        for (int id = focus; id < focus + CHAIN_ROWS; id++) {
            String parent = id == focus ? oneOf("0", "NULL") : Integer.toString(id - 1);
            rows.add("(" + id + ", " + parent + ", " + value() + ", " + oneOf("'s" + id + "'", "'s" + id + "'", "NULL")
                    + ")");
        }
        return write(table, "INSERT INTO " + table + " (id, a, b, s) VALUES " + rows);
    }

    private Generated next(String table) {
        String where = " WHERE id " + (random.nextBoolean() ? "= " + key() : "BETWEEN " + key() + " AND " + KEYS);
        String row = "(" + key() + ", " + oneOf(key(), "NULL") + ", " + value() + ", " + text() + ")";
        return switch (random.nextInt(14)) {
            case 0, 1 -> write(table, "DELETE FROM " + table + where);
            case 2 -> write(table, "UPDATE " + table + " SET id = id + " + (1 + random.nextInt(CHAIN_ROWS)) + where);
            case 3, 4 -> write(table, "UPDATE " + table + " SET " + assignment() + where);
            case 5 -> write(table, "INSERT INTO " + table + " (id, a, b, s) VALUES " + row);
            case 6 -> write(table, "MERGE INTO " + table + " (id, a, b, s) KEY (id) VALUES " + row);
            case 7 ->
                new Generated(
                        oneOf("DELETE FROM " + table, "UPDATE " + table + " SET " + assignment()) + " WHERE id = "
                                + focus + " + MOD(?, " + CHAIN_ROWS + ")",
                        Form.BATCH,
                        table);
            default -> merge(table);
        };
    }

    /** A MERGE writes each row at once, so its cascades and triggers reach the rows that it matches later. */
    private Generated merge(String table) {
        List<Integer> ids = new ArrayList<>();
        for (int id = focus; id <= focus + CHAIN_ROWS; id++) {
            if (ids.isEmpty() || random.nextInt(4) > 0) {
                ids.add(id);
            }
        }
        if (random.nextInt(4) == 0) {
            Collections.shuffle(ids, random);
        }
        StringJoiner rows = new StringJoiner(", ");
        ids.forEach(id -> rows.add("(" + id + ", " + value() + ")"));
        return write(
                table,
                "MERGE INTO " + table + " t USING (VALUES " + rows + ") u(id, b) ON t.id = u.id"
                        + " WHEN MATCHED AND u.b < 3 THEN DELETE WHEN MATCHED THEN UPDATE SET b = u.b"
                        + oneOf("", "", ", s = NULL", ", a = NULL", ", s = 'm' || u.id", ", id = u.id + " + 2 * KEYS)
                        + oneOf("", " WHEN NOT MATCHED THEN INSERT (id, a, b, s) VALUES (u.id, NULL, 0, 's' || u.id)"));
    }

    private String assignment() {
        return oneOf("b = " + value(), "b = MOD(b + 3, 8)", "a = " + key(), "s = " + text(), "s = 'u' || id");
    }

    private static Generated write(String table, String sql) {
        return new Generated(sql, Form.WRITE, table);
    }

    private String key() {
        return Integer.toString(random.nextInt(5) == 0 ? 1 + random.nextInt(KEYS) : focus + random.nextInt(CHAIN_ROWS));
    }

    private int value() {
        return random.nextInt(8);
    }

    private String text() {
        return oneOf("'s" + key() + "'", "NULL");
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
