package org.flotilladb.engine.internal;

import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** docs/reference.md lists exactly the existing SQL functions, tables, columns and SQLStates. */
class ReferencePageTest {
    private static final Path ROOT = Path.of(System.getProperty("flotilla.root"));

    @Test
    void pageListsTheSqlFunctions() throws Exception {
        Set<String> functions = AdminSchema.FUNCTIONS.stream()
                .map(AdminSchema.Function::name)
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(functions, listed("SQL functions", "(FLOTILLA_[A-Z_]+)\\("));
    }

    /** The first group of each match of the pattern in a section. */
    private static Set<String> listed(String section, String pattern) throws Exception {
        String page = Files.readString(ROOT.resolve("docs/reference.md"));
        int start = page.indexOf("\n## " + section + "\n");
        assertFalse(start < 0, "docs/reference.md has no section " + section);
        int end = page.indexOf("\n## ", start + 4);
        return found(page.substring(start, end < 0 ? page.length() : end), pattern);
    }

    private static Set<String> found(String text, String pattern) {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void pageListsTheTablesAndTheirColumns() throws Exception {
        try (SqlFixture fixture = new SqlFixture()) {
            String columns = query(
                    fixture.session(),
                    "SELECT TABLE_NAME || '.' || COLUMN_NAME FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_SCHEMA = 'FLOTILLA'");
            Set<String> listed = new TreeSet<>();
            for (String paragraph : listed("Tables", "^\\*\\*([A-Z]+:\\*\\* [^.]+)\\.")) {
                String table = paragraph.substring(0, paragraph.indexOf(':'));
                found(paragraph, "`([A-Z_]+)`").forEach(column -> listed.add(table + "." + column));
            }
            assertEquals(new TreeSet<>(Set.of(columns.split(";"))), listed);
        }
    }

    /** A SQLState is a literal of five characters that the source passes to an exception or compares. */
    @Test
    void pageListsTheSqlStates() throws Exception {
        Set<String> states = new TreeSet<>();
        for (String module : new String[] {"engine", "driver", "server"}) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src/main/java/org/flotilladb"))) {
                for (Path file :
                        files.filter(each -> each.toString().endsWith(".java")).toList()) {
                    states.addAll(found(
                            Files.readString(file), "\"((?:0[0-9]|2[2578]|38|40|42(?=5)|5[3457]|H[YZ])[0-9A-Z]{3})\""));
                }
            }
        }
        assertEquals(states, listed("SQLStates", "^\\| `([0-9A-Z]{5})` \\|"));
    }
}
