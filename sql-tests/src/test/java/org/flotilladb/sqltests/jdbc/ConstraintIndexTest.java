package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import liquibase.command.CommandScope;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.diff.DiffGeneratorFactory;
import liquibase.diff.DiffResult;
import liquibase.diff.compare.CompareControl;
import liquibase.exception.PreconditionFailedException;
import liquibase.precondition.core.IndexExistsPrecondition;
import liquibase.structure.core.Index;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata list the index of a named unique constraint under that name, where Hibernate looks for it. */
@InBothPlaces
class ConstraintIndexTest {
    private static final String SCHEMA = """
            CREATE TABLE member (id INT PRIMARY KEY, mail VARCHAR, club INT, number INT, phone VARCHAR UNIQUE, card INT, nick VARCHAR UNIQUE,
                CONSTRAINT uk_number UNIQUE (club, number));
            ALTER TABLE member ADD CONSTRAINT uk_mail UNIQUE (mail);
            ALTER TABLE member ADD CONSTRAINT "ukPhone" UNIQUE (phone);
            CREATE UNIQUE INDEX by_card ON member (card);
            ALTER TABLE member ADD CONSTRAINT uk_card UNIQUE (card);
            CREATE INDEX by_number ON member (number)""";

    private final SqlPlace place;
    private final String url;
    private Connection connection;

    ConstraintIndexTest(SqlPlace place) {
        this.place = place;
        url = place.url("constraints");
    }

    @BeforeEach
    void createSchema() throws SQLException {
        connection = DriverManager.getConnection(url);
        execute(connection, SCHEMA);
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @Test
    void metadataListEachNamedConstraintAndEachIndexOfTheUser() throws SQLException {
        List<String> expected = List.of(
                "BY_CARD CARD",
                "CONSTRAINT_n NICK",
                "PRIMARY_KEY_n ID",
                "UK_CARD CARD",
                "UK_MAIL MAIL",
                "UK_NUMBER CLUB",
                "UK_NUMBER NUMBER",
                "ukPhone PHONE",
                "BY_NUMBER NUMBER");
        assertEquals(expected, indexes(""));
        execute(connection, "ALTER TABLE member ALTER COLUMN mail SET DATA TYPE VARCHAR(99) USING mail");
        // In a copy H2 has named each index after its constraint, so a generated name looks like a chosen one.
        List<String> copied = new ArrayList<>(indexes(""));
        copied.remove("CONSTRAINT_n PHONE");
        assertEquals(expected, copied);
    }

    @Test
    void metadataFollowTheNameOfTheConstraint() throws SQLException {
        execute(connection, "ALTER TABLE member RENAME CONSTRAINT uk_mail TO one_mail");
        assertEquals(List.of("ONE_MAIL MAIL"), indexes("MAIL"));
        execute(connection, "ALTER TABLE member DROP CONSTRAINT one_mail");
        assertEquals(List.of(), indexes("MAIL"));
        execute(connection, "ALTER TABLE member ADD CONSTRAINT uk_id UNIQUE (id)");
        assertEquals(List.of("PRIMARY_KEY_n ID", "UK_ID ID"), indexes("ID"));
    }

    @Test
    void indexWithTheNameOfAConstraintKeepsIt() throws SQLException {
        execute(connection, "CREATE INDEX uk_mail ON member (mail)");
        assertEquals(List.of("UK_MAIL_n MAIL", "UK_MAIL MAIL"), indexes("MAIL"));
        execute(connection, "DROP INDEX uk_mail");
        assertEquals(List.of("UK_MAIL MAIL"), indexes("MAIL"));
    }

    @Test
    void hintAcceptsTheListedName() throws SQLException {
        try (Statement sql = connection.createStatement();
                ResultSet plan =
                        sql.executeQuery("EXPLAIN SELECT id FROM member USE INDEX (uk_mail) WHERE mail = ''")) {
            assertTrue(plan.next() && plan.getString(1).contains("/* PUBLIC.UK_MAIL_INDEX_"));
        }
    }

    @Test
    void statementsOnAnIndexAcceptTheListedName() throws SQLException {
        execute(connection, "COMMENT ON INDEX uk_mail IS 'for the login'");
        try (Statement sql = connection.createStatement();
                ResultSet rows =
                        sql.executeQuery("SELECT 1 FROM information_schema.indexes WHERE remarks IS NOT NULL")) {
            assertTrue(rows.next());
        }
        assertEquals(
                "90085",
                assertThrows(SQLException.class, () -> execute(connection, "DROP INDEX uk_mail"))
                        .getSQLState());
        // Migrations that were written for H2 or for several databases rely on this.
        execute(connection, "DROP INDEX IF EXISTS uk_mail");
        // A session at a node may not compute its statements.
        String rename = "ALTER INDEX public.uk_mail RENAME TO by_mail";
        execute(connection, place == SqlPlace.NODE ? rename : "EXECUTE IMMEDIATE '" + rename + "'");
        assertEquals(List.of("BY_MAIL MAIL", "UK_MAIL MAIL"), indexes("MAIL"));
    }

    @Test
    @Tag("slow")
    void liquibaseSeesTheIndexesOfH2AndBothToolsDropEverything(@TempDir Path folder) throws Exception {
        try (Connection plain = DriverManager.getConnection("jdbc:h2:mem:" + connection.getCatalog())) {
            execute(plain, SCHEMA);
            Database ours = databaseOf(connection);
            Database h2 = databaseOf(plain);
            DiffResult diff = DiffGeneratorFactory.getInstance().compare(h2, ours, new CompareControl());
            assertEquals(List.of(), List.copyOf(diff.getMissingObjects(Index.class)));
            assertEquals(List.of(), List.copyOf(diff.getUnexpectedObjects(Index.class)));
            assertEquals(changeLog(h2, folder.resolve("h2.yaml")), changeLog(ours, folder.resolve("ours.yaml")));

            // Otherwise a change set with this precondition would go on to drop the index, and fail.
            assertThrows(PreconditionFailedException.class, () -> requireIndex(ours, "uk_mail"));
            requireIndex(ours, "by_card");

            new CommandScope("dropAll").addArgumentValue("database", ours).execute();
            assertEquals(List.of(), indexes(""));
        }
        execute(connection, SCHEMA);
        Flyway.configure().dataSource(url, "", "").cleanDisabled(false).load().clean();
        assertEquals(List.of(), indexes(""));
    }

    private static Database databaseOf(Connection connection) throws Exception {
        return DatabaseFactory.getInstance().findCorrectDatabaseImplementation(new JdbcConnection(connection));
    }

    private static List<String> changeLog(Database database, Path file) throws Exception {
        new CommandScope("generateChangeLog")
                .addArgumentValue("database", database)
                .addArgumentValue("changelogFile", file.toString())
                .execute();
        return Files.readAllLines(file).stream()
                .map(line -> withoutNumbers(line).replaceAll("id: .*", ""))
                .toList();
    }

    private static void requireIndex(Database database, String name) throws Exception {
        IndexExistsPrecondition precondition = new IndexExistsPrecondition();
        precondition.setTableName("member");
        precondition.setIndexName(name);
        precondition.check(database, null, null, null);
    }

    @Test
    void nameThatLooksGeneratedIsListedToo() throws SQLException {
        execute(connection, "ALTER TABLE member ADD CONSTRAINT constraint_1 UNIQUE (club)");
        try (ResultSet rows = connection.getMetaData().getIndexInfo(null, "PUBLIC", "MEMBER", true, true)) {
            List<String> names = new ArrayList<>();
            while (rows.next()) {
                names.add(rows.getString("INDEX_NAME"));
            }
            assertTrue(names.contains("CONSTRAINT_1"), names::toString);
        }
    }

    private List<String> indexes(String endOfColumn) throws SQLException {
        List<String> found = new ArrayList<>();
        try (ResultSet rows = connection.getMetaData().getIndexInfo(null, "PUBLIC", "MEMBER", false, true)) {
            while (rows.next()) {
                found.add(withoutNumbers(rows.getString("INDEX_NAME")) + " " + rows.getString("COLUMN_NAME"));
            }
        }
        return found.stream().filter(each -> each.endsWith(endOfColumn)).toList();
    }

    private static String withoutNumbers(String text) {
        return text.replaceAll("(_(INDEX_)?[0-9A-F]+)+\\b", "_n");
    }

    private static void execute(Connection on, String sql) throws SQLException {
        try (Statement statement = on.createStatement()) {
            statement.execute(sql);
        }
    }
}
