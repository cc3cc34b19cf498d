package org.flotilladb.server.cli.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetaCommandTest {
    private static final String URL = "jdbc:flotilla:mem:commands";

    private static Connection keeper;

    @BeforeAll
    static void createObjects() throws SQLException {
        keeper = DriverManager.getConnection(URL);
        keeper.createStatement().execute("""
                CREATE TABLE a_b (id INT GENERATED ALWAYS AS IDENTITY CONSTRAINT pk PRIMARY KEY);
                CREATE TABLE axb (other INT);
                CREATE SCHEMA "Sales";
                CREATE TABLE "Sales"."it's a table" ("Mixed" DECIMAL(8, 2) DEFAULT 1 CONSTRAINT plus CHECK "Mixed" > 0, ref INT);
                CREATE INDEX "Sales".by_ref ON "Sales"."it's a table" (ref);
                CREATE UNIQUE INDEX "Sales".by_both ON "Sales"."it's a table" ("Mixed" DESC, ref);
                ALTER TABLE "Sales"."it's a table" ADD CONSTRAINT "Sales".fk FOREIGN KEY (ref) REFERENCES public.a_b ON DELETE CASCADE;
                CREATE VIEW v AS SELECT id FROM a_b;
                CREATE SEQUENCE numbers INCREMENT BY 5;
                CREATE USER ann PASSWORD 'x';
                CREATE ROLE reader;
                GRANT reader TO ann""");
    }

    @AfterAll
    static void closeDatabase() throws SQLException {
        keeper.close();
    }

    private static String run(String script) throws Exception {
        return ShellFixture.run(URL, 0, script);
    }

    @Test
    void describeShowsColumnsIndexesAndConstraints() throws Exception {
        assertEquals("""
                Table "Sales"."it's a table"
                Column  | Type          | Nullable | Default
                --------+---------------+----------+--------
                "Mixed" | DECIMAL(8, 2) |          | 1
                REF     | INTEGER       |          |
                Indexes:
                    BY_BOTH UNIQUE ("Mixed" DESC, REF)
                    BY_REF (REF)
                Checks:
                    PLUS CHECK ("Mixed" > CAST(0 AS NUMERIC(1)))
                Foreign keys:
                    FK (REF) REFERENCES A_B (ID) ON DELETE CASCADE

                """, run(".mode table\n\\d sales.it's a table"));
    }

    /** Only the rows are compared. A comma separates columns, and a slash rows. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            \\dt                | PUBLIC,AXB,table,""/PUBLIC,A_B,table,""/Sales,it's a table,table,""
            \\dt a_b;           | PUBLIC,A_B,table,""
            \\dt "a_b"          | ``
            \\dt "Sales".*      | Sales,it's a table,table,""
            \\dt flotilla.j?bs  | FLOTILLA,JOBS,system table,""
            \\d a_b             | ID,INTEGER,not null,identity
            \\dv                | PUBLIC,V,view,""
            .tables %b          | PUBLIC,AXB,table,""/PUBLIC,A_B,table,""
            \\di by_ref         | Sales,BY_REF,it's a table,(REF)
            \\ds                | PUBLIC,NUMBERS,BIGINT,1,5,NO
            \\dn                | PUBLIC/Sales
            \\du ?*             | ANN,user,READER/READER,role,""
            \\l                 | commands
            """)
    void listsShowTheObjectsThatMatch(String command, String rows) throws Exception {
        assertEquals(
                rows,
                String.join("/", run(".mode csv\n" + command).lines().skip(1).toList()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            \\nodes             | memory:1\tUP
            \\regions           | beginning .. end
            \\regions a_b       | beginning .. end
            \\regions "Sales"."it's a table" | beginning .. end
            \\jobs              | JOB_ID
            \\sessions          | RUNNING
            \\h create   index  | CREATE INDEX: Creates
            \\h                 | DROP TABLE
            \\?                 | \\watch [SECONDS]
            \\nope              | Error: there is no command \\nope
            \\d nope            | Error: there is no table, view or sequence nope
            \\d "open           | Error: the quote in "open is not closed
            \\h nope            | Error: there is no help for 'nope'
            \\i                 | Error: \\i wants the name of a file
            \\i absent.sql      | Error: there is no file absent.sql
            \\i .               | Error: . is a directory
            \\e                 | Error: \\e needs the prompt
            \\watch             | Error: there is no statement to run yet
            \\watch -1          | Error: cannot use '-1'; the command is \\watch [SECONDS]
            \\x maybe           | Error: \\x wants on or off
            \\set a-b 1         | Error: 'a-b' is no name for a variable
            \\set a 'open       | Error: a quote after \\set is not closed
            \\set AUTOCOMMIT off | Error: AUTOCOMMIT is a setting of the database
            \\c a;INIT=x        | Error: 'a;INIT=x' is neither the name of a database nor a URL
            .mode xml           | Error: there is no format 'xml'; there are table
            \\copy a_b          | Error: the command is \\copy TABLE FROM FILE
            \\copy a_b from stdin | Error: \\copy wants the name of a file
            \\copy a_b (id) from x.csv | Error: \\copy FROM takes no list of columns
            \\copy a_b to x.csv binary | Error: \\copy has no option binary
            \\copy a_b to x.csv --nope | Error: Unknown option: '--nope'
            """)
    void commandAnswersOrSaysWhatIsWrong(String command, String part) throws Exception {
        String output = run(command);
        assertTrue(output.contains(part), output);
    }

    @Test
    void schemaCreatesTheSameObjectsWithoutUsers() throws Exception {
        String script = run(".schema");
        assertFalse(script.contains("ANN") || script.contains("MEMORY") || script.contains("NOCHECK"), script);
        assertEquals(run("\\d sales.*"), ShellFixture.run("jdbc:flotilla:mem:", 0, script + "\\d sales.*"));
        assertEquals("CREATE TABLE \"PUBLIC\".\"AXB\"(\n    \"OTHER\" INTEGER\n);\n", run(".schema axb"));
    }

    @Test
    void copyWritesAndReadsFilesAndLeavesTheTransaction(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("to and from.csv");
        String output = ShellFixture.run("jdbc:flotilla:mem:", 0, """
                CREATE TABLE "my table" (id INT, t VARCHAR);
                BEGIN;
                INSERT INTO "my table" VALUES (1, 'a;b'), (2, NULL);
                \\copy "my table" (t, id) TO '%1$s' WITH (FORMAT csv, HEADER true, DELIMITER ';')
                \\copy "my table" FROM '%1$s'
                ROLLBACK;
                \\copy "my table" FROM '%1$s' CSV HEADER
                TABLE "my table";
                """.formatted(file));
        assertEquals("T;ID\n\"a;b\";1\n;2\n", Files.readString(file));
        assertEquals("""
                Error: \\copy FROM commits its rows in steps, so it cannot be a part of a transaction
                ID\tT
                1\ta;b
                2\tNULL
                """, output);
    }

    @Test
    void outputGoesToAFileUntilItIsReset(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("my rows");
        assertEquals("B\n2\n", run("\\o " + file + "\nSELECT 1 a;\n\\watch 0 c=2\n\\o\nSELECT 2 b;\n\\q\nSELECT 3;"));
        assertEquals("A\n1\n".repeat(3), Files.readString(file));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jdbc:flotilla://a:1,b:1/x;K=v     | y | jdbc:flotilla://a:1,b:1/y;K=v secret    | y    | jdbc:flotilla://a:1,b:1/y
            jdbc:flotilla://a:1?password=p    | y | jdbc:flotilla://a:1/y?password=p secret | y    | jdbc:flotilla://a:1/y
            jdbc:flotilla:node:./d;DATABASE=x | y | jdbc:flotilla:node:./d;DATABASE=y secret | y   | jdbc:flotilla:node:./d
            jdbc:flotilla:file:./a/shop       | - | jdbc:flotilla:file:./a/shop secret      | shop | jdbc:flotilla:file:./a/shop
            jdbc:flotilla://a:1/x | jdbc:mysql://u:p@b/z | jdbc:mysql://u:p@b/z null        | z    | jdbc:mysql://b/z
            """)
    void connectKeepsSettingsAndGivesThePasswordOnlyToTheSameServer(
            String url, String target, String opened, String name, String publicUrl) throws Exception {
        Properties login = new Properties();
        login.setProperty("password", "secret");
        List<String> attempts = new ArrayList<>();
        try (ShellConnection database =
                new ShellConnection(ShellFixture.open("jdbc:h2:mem:"), url, login, (newUrl, newLogin) -> {
                    attempts.add(newUrl + " " + newLogin.get("password"));
                    return DriverManager.getConnection("jdbc:h2:mem:");
                })) {
            database.connect(target, null, () -> null);
            assertEquals(List.of(opened), attempts);
            assertEquals(name, database.name());
            assertEquals(publicUrl, database.publicUrl());
        }
    }
}
