package org.flotilladb.server.cli.shell;

import static org.flotilladb.server.cli.shell.TerminalUser.CTRL_C;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.flotilladb.base.LocalFiles;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InteractiveShellTest {
    private static final String URL = "jdbc:flotilla:mem:port";
    private static final Map<String, String> NO_PAGER = Map.of("PAGER", "");

    private static Connection keeper;

    @TempDir
    private Path folder;

    @BeforeAll
    static void createTables() throws SQLException {
        keeper = DriverManager.getConnection(URL);
        keeper.createStatement().execute("""
                CREATE TABLE ships (id INT PRIMARY KEY, name VARCHAR, "Home Port" VARCHAR);
                CREATE TABLE "my table" ("order" INT);
                CREATE SEQUENCE serials;
                CREATE VIEW sunk AS SELECT 1;
                CREATE SCHEMA harbor;
                CREATE TABLE harbor.berths (depth INT);
                CREATE USER bob PASSWORD 'a!b c'""");
    }

    @AfterAll
    static void closeDatabase() throws SQLException {
        keeper.close();
    }

    private TerminalUser user(Map<String, String> environment) throws Exception {
        return new TerminalUser(URL, folder.resolve("history"), environment);
    }

    @Test
    void promptShowsDatabaseTransactionAndFurtherLines() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.enter("BEGIN;");
            assertEquals("""
                    port=*> SELECT ';
                    port-*> ',
                    port-*> nme FROM ships;
                    Error: Column "NME" not found (did you mean NAME?) [42S22]
                    LINE 3: nme FROM ships
                            ^
                    port=*>""", user.enter("SELECT ';\r',\rnme FROM ships;"));
            assertTrue(user.enter("\\c").contains("a transaction is open"));
            assertTrue(user.enter("SELECT 1\r\\dt").contains("the statement before \\dt has no semicolon"));
            user.type("\004");
            user.awaitEnd();
            user.awaitText("uncommitted changes are rolled back");
        }
    }

    /** A tilde is Tab, and a less-than sign moves the cursor to the left. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            sel~* fro~sh~                              | select * from ships
            SEL~* FRO~SH~WHE~NA~                       | SELECT * FROM SHIPS WHERE NAME
            select * from my~m where m.~               | select * from "my table" m where m."order"
            select * from "my t~                       | select * from "my table"
            select * from "SH~                         | select * from "SHIPS"
            select * from ships, harb~~b where dep~    | select * from ships, harbor.berths b where depth
            select ho from ships<<<<<<<<<<<~           | select "Home Port" from ships
            select 1; update ships set nam~= coales~   | select 1; update ships set name = coalesce(
            insert into ships (nam~                    | insert into ships (name
            create index on sh~                        | create index on ships
            call flotilla_rea~                         | call flotilla_ready(
            select 1 -- from sh~x                      | select 1 -- from shx
            delete ~sh~                                | delete from ships
            update harbor.berths ~d~                   | update harbor.berths set depth
            create ta~                                 | create table
            select * from ships order ~nam~            | select * from ships order by name
            select next value for s~                   | select next value for serials
            drop view s~                               | drop view sunk
            \\wat~                                     | \\watch
            \\d harbor.~                               | \\d harbor.berths
            .mode mar~                                 | .mode markdown
            """)
    void tabCompletesByContext(String keys, String line) throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.type(keys.replace('~', '\t').replace('<', '\002'));
            user.await(text -> text.replaceAll(" +", " ").equals("port=> " + line));
            user.type(CTRL_C);
            user.awaitPrompt();
        }
    }

    @Test
    void pastedTextKeepsItsTabsAndEndsAtItsFirstError() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            assertTrue(user.enter("SELECT\r\t'a\tb' AS t;").contains("\na\\tb\n"));
            assertTrue(user.enter("SELECT 1/0; SELECT 2;").contains("The rest of the input was not run."));
            assertFalse(user.enter("SELECT 2; SELECT 1/0;").contains("The rest"));
        }
    }

    @Test
    void furtherTabChoosesFromTheList() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.type("create u\t");
            user.awaitText("user");
            user.type("\t");
            user.awaitText("create unique");
            user.type("\r");
            user.type(CTRL_C);
            user.awaitPrompt();
        }
    }

    @Test
    void tabCompletesFiles() throws Exception {
        Path script = Files.writeString(folder.resolve("script.sql"), "\\echo included");
        try (TerminalUser user = user(NO_PAGER)) {
            assertTrue(user.enter("\\i " + script.resolveSibling("scr") + "\t").contains("\nincluded\n"));
        }
    }

    @Test
    void colorsFollowNoColor() throws Exception {
        for (String noColor : List.of("", "1")) {
            try (TerminalUser user = user(Map.of("NO_COLOR", noColor))) {
                user.enter("SELECT 'a', NULL; SELECT x;");
                List<Boolean> styles = List.of("\033[36m", "\033[32m", "\033[2mNULL", "\033[1;31mError").stream()
                        .map(user.written()::contains)
                        .distinct()
                        .toList();
                assertEquals(List.of(noColor.isEmpty()), styles);
            }
        }
    }

    @Test
    void historyIsSearchedInLaterSessionsAndHasNoPasswords() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.enter("SELECT 'two  blanks';");
            user.enter("\\set pw geheim");
            user.enter("CREATE USER eve PASWORD 'geheim';");
            user.enter("\\c jdbc:flotilla:mem:none;PASSWORD=geheim");
            user.enter("ALTER USER nobody SET\rpassword 'geheim';");
            assertTrue(user.enter("\020").contains("geheim"));
        }
        assertFalse(Files.readString(folder.resolve("history")).contains("geheim"));
        assertFalse(LocalFiles.exceedsMode(folder.resolve("history"), "rw-------"));
        try (TerminalUser user = user(NO_PAGER)) {
            assertTrue(user.enter("\022TWO").contains("\ntwo  blanks\n"));
        }
    }

    @Test
    void ctrlCCancelsStatementAndWatch() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.start("SELECT COUNT(*) FROM SYSTEM_RANGE(1, 1e12) WHERE RAND() < 2; SELECT 'ne' || 'ver';");
            user.await(text -> isRunningElsewhere());
            user.type(CTRL_C);
            String cancelled = user.awaitPrompt();
            assertTrue(cancelled.contains("[57014]") && !cancelled.contains("never"), cancelled);
            user.start("SELECT 'wat' || 'ched' \\watch 3600");
            user.awaitText("(1 row");
            user.type(CTRL_C);
            user.awaitPrompt();
            assertTrue(user.enter("\\g").contains("\nwatched\n"));
        }
    }

    private static boolean isRunningElsewhere() {
        try (Statement statement = keeper.createStatement()) {
            return statement
                    .executeQuery("SELECT 1 FROM INFORMATION_SCHEMA.SESSIONS"
                            + " WHERE SESSION_ID <> SESSION_ID() AND EXECUTING_STATEMENT LIKE '%RAND%'")
                    .next();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void connectAsksForPasswordAndKeepsConnectionAfterFailure() throws Exception {
        try (TerminalUser user = user(NO_PAGER)) {
            user.enter("SET @kept = 'ke' || 'pt';");
            assertTrue(user.enter("\\c typo").contains("there is no such database"));
            assertTrue(user.enter("SELECT @kept;").contains("\nkept\n"));
            user.start("\\c - bob");
            user.awaitText("Password:");
            user.type("a!b c\r");
            assertEquals("port=> \\c - bob\nPassword:\nConnected to " + URL + ".\nport=>", user.awaitPrompt());
            assertTrue(user.enter("\\nodes").contains("\\nodes is for administrators"));
            assertTrue(user.enter("\\l").contains("\nPORT\n"));
            assertTrue(user.enter("\\sessions").contains("BOB"));
        }
    }

    @Test
    void promptPrecedesConnectionAndEndsWithItsFailure() throws Exception {
        CompletableFuture<Connection> opening = new CompletableFuture<>();
        try (TerminalUser user = new TerminalUser(opening, URL, folder.resolve("history"), NO_PAGER)) {
            SQLException failure = new SQLException("refused");
            opening.completeExceptionally(failure);
            assertSame(
                    failure,
                    assertThrows(ExecutionException.class, user::awaitEnd).getCause());
        }
    }

    @Test
    @Tag("process")
    void pagerGetsOnlyLongResultsAndMayLeaveEarly() throws Exception {
        Path paged = folder.resolve("paged");
        try (TerminalUser user = user(Map.of("PAGER", "head -n 3 > '" + paged + "'", "NO_COLOR", "1"))) {
            user.enter("SELECT X FROM SYSTEM_RANGE(1, 10);");
            assertFalse(Files.exists(paged));
            assertTrue(user.enter("SELECT X FROM SYSTEM_RANGE(1, 200000);").contains("Not all rows were shown"));
            assertEquals("X\n----\n   1\n", Files.readString(paged));
        }
    }

    @Test
    @Tag("process")
    void editorChangesLastStatement() throws Exception {
        Path editor =
                Files.writeString(folder.resolve("editor"), "text=$(sed s/old/new/ \"$1\"); echo \"$text\" > \"$1\"");
        try (TerminalUser user = user(Map.of("EDITOR", "sh '" + editor + "'"))) {
            user.enter("SELECT 'old';");
            user.start("\\e");
            user.awaitText("port=> SELECT 'new';");
            assertTrue(user.enter("").contains("\nnew\n"));
        }
    }
}
