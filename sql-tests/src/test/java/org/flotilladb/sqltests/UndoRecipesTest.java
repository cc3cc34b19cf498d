package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each statement and command of docs/undo.md. In the slow tests, the table is larger than the heap. */
class UndoRecipesTest {
    private static final Path PAGE = Path.of(System.getProperty("flotilla.root", ""), "docs/undo.md");
    private static final List<String> SMALL_HEAP = JavaProcess.usualOptionsAnd("-Xmx64m");
    private static final long LIMIT_MS = 1_800_000;

    @TempDir
    Path folder;

    @Test
    @Tag("heavy")
    void recipesBringAFewRowsBack() throws Exception {
        Recipes.main(new String[] {PAGE.toString(), "jdbc:flotilla:mem:recipes", "50", "10"});
    }

    @Test
    @Tag("slow")
    void recipesBringWideRowsBack() throws Exception {
        runRecipes(1100, 64_000);
    }

    /** Even the keys do not fit into the heap. */
    @Test
    @Tag("slow")
    void recipesBringManyRowsBackAndCommandsOpenThePast() throws Exception {
        String past = runRecipes(500_000, 140);
        List<String> commands = Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("./flotilla "))
                .toList();
        for (String command : commands) {
            List<String> words = Stream.of(command.split(" +"))
                    .skip(1)
                    .map(word -> word.startsWith("'jdbc:") ? past : word)
                    .toList();
            run(Main.class, words);
        }
        try (Stream<String> lines = Files.lines(folder.resolve("orders.csv"))) {
            assertEquals(1 + 500_000, lines.count());
        }
        run(Main.class, List.of("restore", "before.backup", "--verify"));
    }

    /** Returns the URL of the moment before the errors. */
    private String runRecipes(int rows, int rowChars) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("shop");
        List<String> output = run(Recipes.class, List.of(PAGE.toString(), url, "" + rows, "" + rowChars));
        return url + ";AS_OF=" + output.get(output.size() - 1);
    }

    private List<String> run(Class<?> main, List<String> arguments) throws Exception {
        try (JavaProcess process =
                JavaProcess.start(folder, SMALL_HEAP, main.getName(), arguments, System.out::println)) {
            process.endInput();
            assertEquals(0, process.waitFor(LIMIT_MS), process::toString);
            return process.output();
        }
    }

    /** Makes the errors that the page describes, in its order. Prints the position before them. */
    public static final class Recipes {
        private static final String STATE = "SELECT COUNT(*), SUM(id), SUM(total), SUM(LENGTH(note)) FROM ";

        private final Statement statement;
        private final Deque<String> recipes = new ArrayDeque<>();
        private String before = "";

        private Recipes(Statement statement, Path page) throws IOException {
            this.statement = statement;
            Pattern.compile("```sql\n(.*?);\n```", Pattern.DOTALL)
                    .matcher(Files.readString(page))
                    .results()
                    .forEach(block -> recipes.addAll(List.of(block.group(1).split(";\n"))));
        }

        public static void main(String[] args) throws Exception {
            try (Connection connection = DriverManager.getConnection(args[1]);
                    Statement statement = connection.createStatement()) {
                Recipes recipes = new Recipes(statement, Path.of(args[0]));
                recipes.followPage(Integer.parseInt(args[2]), Integer.parseInt(args[3]));
                System.out.println(recipes.before);
            }
        }

        private void followPage(int rows, int rowChars) throws SQLException {
            next();
            run("CREATE TABLE orders (id BIGINT PRIMARY KEY, total INT, note VARCHAR)");
            run("INSERT INTO orders SELECT x, x, SPACE(" + rowChars + ") FROM SYSTEM_RANGE(1, " + rows + ")");
            List<String> whole = run(STATE + "orders");
            before = run("CALL FLOTILLA_POSITION()").get(0);

            run("DELETE FROM orders WHERE id > 10");
            assertEquals(List.of("" + rows), next());
            assertTrue(next().get(0).endsWith("|DELETE|" + (rows - 10)));
            next();
            assertEquals(whole, run(STATE + "orders"));

            run("UPDATE orders SET total = 0");
            next();
            assertEquals(whole, run(STATE + "orders"));

            run("DROP TABLE orders");
            for (String definition : next()) {
                if (definition.contains("\"ORDERS\"")) {
                    run(definition);
                }
            }
            next();
            assertEquals(whole, run(STATE + "orders"));

            run("INSERT INTO orders (id) VALUES (0)");
            next();
            assertEquals(whole, run(STATE + "saved"));
            assertEquals(List.of("1"), next());
            assertEquals(List.of(), List.copyOf(recipes), "these statements of the page have no test");

            String past = "FLOTILLA_AS_OF('" + before + "', 'TABLE orders')";
            assertEquals(
                    List.of("" + rows),
                    run("SELECT COUNT(p.note) FROM orders o LEFT JOIN " + past + " p ON p.total = " + (rows + 1)
                            + " - o.id"));
        }

        /** Runs the next statement of the page. Its times and ages name the moment before the errors. */
        private List<String> next() throws SQLException {
            return run(recipes.remove().replaceAll("'(2027-[^']*|\\d+min)'", "'" + before + "'"));
        }

        private List<String> run(String sql) throws SQLException {
            List<String> rows = new ArrayList<>();
            if (statement.execute(sql)) {
                try (ResultSet result = statement.getResultSet()) {
                    while (result.next()) {
                        List<String> row = new ArrayList<>();
                        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                            row.add(result.getString(i));
                        }
                        rows.add(String.join("|", row));
                    }
                }
            }
            return rows;
        }
    }
}
