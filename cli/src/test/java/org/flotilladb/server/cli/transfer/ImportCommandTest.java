package org.flotilladb.server.cli.transfer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.junit.jupiter.api.Test;

class ImportCommandTest extends TransferFixture {

    private static String numbers(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> i + "\n").collect(Collectors.joining("", "id\n", ""));
    }

    @Test
    void importCreatesTableAndShowsWhatItDetected() throws Exception {
        String out = succeeds("import", file("my orders.csv", "Id;First name;Price;Zip\n1;Ann;1.234,5;01234\n"))
                .out();
        assertContains(out, "CSV, UTF-8, separator ';', header in line 1, 1 row");
        assertContains(out, "decimal comma");
        assertContains(out, "text, because line 2 has '01234'");
        assertEquals(List.of("1|Ann|1234.5|01234"), rows("SELECT id, first_name, price, zip FROM my_orders"));
        assertEquals(
                List.of("IMPORT|DONE"),
                rows("SELECT kind, state FROM FLOTILLA.JOBS WHERE description LIKE '%my orders%'"));
    }

    @Test
    void booleanColumnAcceptsTheWordsOfDatabases() throws Exception {
        execute("CREATE TABLE t (id INT PRIMARY KEY, b BOOLEAN)");
        succeeds("import", file("t.csv", "id,b\n1,on\n2,OFF\n3,t\n4,no\n"));
        assertEquals(List.of("TRUE", "FALSE", "TRUE", "FALSE"), rows("SELECT b FROM t ORDER BY id"));
    }

    @Test
    void headersStayNames() throws Exception {
        succeeds("import", file("t.csv", "\"a\"\");DROP_TABLE\",select,Select\n1,2,3\n"));
        assertEquals(List.of("1|2|3"), rows("SELECT \"A\"\");DROP_TABLE\", \"SELECT\", select_2 FROM t"));
    }

    @Test
    void existingTableMatchesNamesAndAdvancesItsIdentity() throws Exception {
        execute("CREATE TABLE t (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, first_name VARCHAR, n INT DEFAULT 7,"
                + " twice INT AS (id * 2))");
        Path file = file("t.csv", "FirstName,twice,id,note\nAnn,82,41,x\n");
        importFails(file, "table T has no column 'note'");
        succeeds("import", file, "--skip-column", "note");
        execute("INSERT INTO t (first_name) VALUES ('Bob')");
        assertEquals(List.of("41|Ann|7|82", "42|Bob|7|84"), rows("SELECT * FROM t ORDER BY id"));
    }

    @Test
    void importRejectsValuesThatTheDatabaseWouldChange() throws Exception {
        execute("CREATE TABLE t (i INT, n NUMERIC(4, 2), d DATE, s TIMESTAMP(0), v VARCHAR(2))");
        Path errors = directory.resolve("errors.csv");
        Path file = file("t.csv", """
                i,n,d,s,v
                1.5,,,,
                2147483648,,,,
                ,1.239,,,
                ,,2024-01-01 10:00,,
                ,,,2024-01-01 10:00:00.5,
                ,,,2024-01-01T10:00:00+02:00,
                ,,,,"ab "
                12.0,1.230,2024-01-01 00:00,2024-01-01T10:00:00Z,ab
                """);
        importFails(file, "line 2, column I: '1.5' is not a whole number");
        assertEquals(List.of(), rows("SELECT * FROM t"));
        assertEquals(3, run("import", file, "--errors", errors.toString()).code());
        assertEquals(List.of("12|1.23|2024-01-01|2024-01-01 10:00:00|ab"), rows("SELECT * FROM t"));
        succeeds("import", errors);
        assertEquals(
                List.of("2|I", "3|I", "4|N", "5|D", "6|S", "7|S", "8|V"),
                rows("SELECT error_line, error_column FROM errors ORDER BY 1"));
    }

    @Test
    void errorFileCollectsViolatedConstraints() throws Exception {
        execute("CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1);"
                + " CREATE TABLE t (id INT PRIMARY KEY, p INT NOT NULL REFERENCES p); INSERT INTO t VALUES (9, 1)");
        Path errors = directory.resolve("errors.csv");
        Path file = file("t.csv", "id,p\n1,1\n1,1\n2,5\n3,\n9,1\n4\n5,1\n");
        importFails(file, "more than 2 rows would be rejected", "--errors", errors.toString(), "--max-errors", "2");
        assertEquals(3, run("import", file, "--errors", errors.toString()).code());
        assertEquals(List.of("1", "5", "9"), rows("SELECT id FROM t ORDER BY id"));
        succeeds("import", errors);
        assertEquals(List.of("3", "4", "5", "6", "7"), rows("SELECT error_line FROM errors ORDER BY 1"));
    }

    @Test
    void errorFileDoesNotReplaceAnotherFile() throws Exception {
        Path other = file("other.csv", "a\n1\n");
        importFails(file("t.csv", "a\n1\n"), "is not a file of errors", "--errors", other.toString());
        assertEquals("a\n1\n", Files.readString(other));
    }

    @Test
    void failedImportRemovesItsEmptyTable() throws Exception {
        importFails(file("t.csv", "id\n1\n1\n"), "line 3: Unique index or primary key", "--primary-key", "id");
        assertThrows(SQLException.class, () -> rows("SELECT * FROM t"));
    }

    @Test
    void sameCommandContinuesOnlyAfterUnchangedRows() throws Exception {
        execute("CREATE TABLE t (id INT)");
        importFails(file("t.csv", numbers(4100) + "x\n"), "has committed 4,000 rows");
        importFails(file("t.csv", numbers(4101).replace("\n7\n", "\n8\n")), "these rows of the file have changed");
        assertContains(succeeds("import", file("t.csv", numbers(4101))).out(), "after 4,000 rows");
        assertEquals(List.of("4101|4101"), rows("SELECT COUNT(*), COUNT(DISTINCT id) FROM t"));
    }

    @Test
    void importBeginsAgainInAnEmptiedTable() throws Exception {
        execute("CREATE TABLE t (id INT)");
        importFails(file("t.csv", numbers(4000) + "x\n"), "line 4002");
        execute("DELETE FROM t WHERE id = 1");
        importFails(file("t.csv", numbers(4001)), "the table has only 3,999 rows");
        execute("TRUNCATE TABLE t");
        succeeds("import", directory.resolve("t.csv"));
        assertEquals(List.of("4001"), rows("SELECT COUNT(*) FROM t"));
    }

    @Test
    void cancelledJobCommitsNoMoreRows() throws Exception {
        execute("CREATE TABLE t (id INT)");
        JobInserts inserts = database.unwrap(JobInserts.class);
        List<Object[]> batch = List.<Object[]>of(new Object[] {1});
        try (OwnedJob job = database.unwrap(DatabaseJobs.class).start(JobKind.IMPORT, "test")) {
            inserts.commit(JobInserts.Insert.of("INSERT INTO t", 1), batch, job, refused -> new byte[] {7});
            assertArrayEquals(new byte[] {7}, job.checkpoint());
            execute("CALL FLOTILLA_CANCEL_JOB(" + job.id() + ")");
            SQLException e = assertThrows(
                    SQLException.class,
                    () -> inserts.commit(
                            JobInserts.Insert.of("INSERT INTO t", 1), batch, job, refused -> new byte[] {8}));
            assertEquals("57014", e.getSQLState());
        }
        assertEquals(List.of("1"), rows("SELECT COUNT(*) FROM t"));
    }

    @Test
    void importAsksAboutAmbiguousFiles() throws Exception {
        importFails(file("a.csv", "1,Ann\n2,Bob\n"), "add --no-header");
        importFails(file("a.csv", "2024-01-31,Ann\n2024-02-01,Bob\n"), "add --no-header");
        importFails(file("b.csv", "a,,e\nb,c,d\n1,2,3\n"), "column 2 has values, but no name");
        Path dates = file("d.csv", "d\n01/02/2024\n");
        importFails(dates, "line 2 has '01/02/2024', which may be day/month or month/day");
        succeeds("import", dates, "--date-order", "mdy");
        assertEquals(List.of("2024-01-02"), rows("SELECT * FROM d"));
    }

    @Test
    void importSkipsOnlyWhatIsPlainlyATitleAndShowsIt() throws Exception {
        Path names = file("a.csv", "name\nAnna\nBen\nSmith, John\nEck, Dan\nBerg, Eva\n");
        importFails(names, "If the table begins in line 4, add --skip 3");
        succeeds("import", names, "--separator", "tab");
        assertEquals(List.of("5"), rows("SELECT COUNT(*) FROM a"));
        importFails(file("b.csv", "name\nAnna\nBen\n\nSmith, John\nEck, Dan\nBerg, Eva\n"), "--skip");
        importFails(file("b.csv", "name,\nAnna,x\nBen,y\n"), "--skip");

        Path statement = file("c.csv", "Statement\nAccount;12\n\nday;amount;text\n31.01.2024;1,5;a\n");
        String out = succeeds("import", statement).out();
        assertContains(out, "Line 1 is skipped: 'Statement'\nLine 2 is skipped: 'Account;12'\n");
        succeeds("import", file("d.csv", "Title\n1,a\n"), "--skip", "1", "--no-header");
        assertEquals(List.of("1|a"), rows("SELECT * FROM d"));
    }

    @Test
    void fileWithoutRowsIsNoSuccess() throws Exception {
        importFails(file("t.csv", "Ann,Bob\n"), "the file has no rows");
    }

    @Test
    void dateOrderHoldsForEachSeparator() throws Exception {
        for (String mark : List.of(".", "-", "/")) {
            succeeds("import", file("t.csv", "d\n01" + mark + "02" + mark + "2024\n"), "--date-order", "mdy");
        }
        succeeds("import", file("t.csv", "d\n02.01.2024\n"));
        assertEquals(List.of("2024-01-02|4"), rows("SELECT d, COUNT(*) FROM t GROUP BY d"));
    }

    @Test
    void addressesAndTextsDecideNoDecimalMark() throws Exception {
        succeeds("import", file("a.csv", "ip;n\n192.168.100.200;1,5\n"));
        assertEquals(List.of("192.168.100.200|1.5"), rows("SELECT * FROM a"));
        execute("CREATE TABLE b (n NUMERIC(9, 3), v VARCHAR)");
        succeeds("import", file("b.csv", "n,v\n1.234,\"1,5\"\n"));
        assertEquals(List.of("1.234|1,5"), rows("SELECT * FROM b"));
    }

    @Test
    void importContinuesInAFileThatHasMoved() throws Exception {
        execute("CREATE TABLE t (id INT)");
        importFails(file("t.csv", numbers(4001) + "x\n"), "the same command continues");
        Path moved = file("moved.csv", numbers(4002));
        assertContains(succeeds("import", moved, "--table", "t").out(), "Continuing job");
        assertEquals(List.of("4002"), rows("SELECT COUNT(*) FROM t"));
    }

    @Test
    void jsonLinesKeepTypesAndLongNumbers() throws Exception {
        Path file = file("t.jsonl", """
                {"id": 12345678901234567890123, "zip": "12345", "more": {"a": [0.10000000000000000001]}}
                {"id": 2, oops}
                {"late": true, "id": 3}
                """);
        importFails(file, "line 2: invalid JSON");
        assertEquals(
                3,
                run("import", file, "--errors", directory.resolve("e.csv").toString())
                        .code());
        assertEquals(
                List.of("3|null|null|TRUE", "12345678901234567890123|123450|{\"a\":[0.10000000000000000001]}|null"),
                rows("SELECT id, zip || '0', more, late FROM t ORDER BY id"));
    }

    @Test
    void namesFollowTheLetterCaseOfTheDatabase() throws Exception {
        url = "jdbc:flotilla:mem:ImportInLowerCase;MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE";
        try (Connection lower = DriverManager.getConnection(url)) {
            Path file = file("T.csv", "ID,Day_Of,Price\n1,31.01.2024,1.5\n");
            succeeds("import", file);
            succeeds("import", file);
            assertEquals(List.of("2|2024-01-31|3.0"), rows(lower, "SELECT SUM(id), MAX(day_of), SUM(price) FROM t"));
        }
    }

    @Test
    void namesThatNeedQuotesArePrintedWithThem() throws Exception {
        String out = succeeds("import", file("order.csv", "year,Body Mass (g),kind\n1880,3750,a\n"))
                .out();
        assertContains(out, "New table \"ORDER\":\n  \"YEAR\" ");
        assertContains(out, "\n  \"BODY_MASS_(G)\" ");
        assertContains(out, "\n  KIND ");
        assertEquals(List.of("1880|3750"), rows("SELECT \"YEAR\", \"BODY_MASS_(G)\" FROM \"ORDER\""));
    }

    @Test
    void fractionOfASecondIsNeverRounded() throws Exception {
        execute("CREATE TABLE t (a TIME WITH TIME ZONE, b INTERVAL SECOND(2, 1), c TIMESTAMP(0))");
        for (String row : List.of("08:15:00.75+01,,", ",1.25,", ",,10000-01-01 08:15:00.5")) {
            importFails(file("t.csv", "a,b,c\n" + row + "\n"), "would be rounded");
        }
        succeeds("import", file("t.csv", "a,b\n08:15:00.000+01,1.50\n"));
        assertEquals(List.of("08:15:00+01|INTERVAL '1.5' SECOND"), rows("SELECT a, b FROM t"));
    }

    @Test
    void encodingIsNeverGuessed() throws Exception {
        Map<String, String> towns =
                Map.of("windows-1250", "Łódź", "windows-1252", "Malmö", "windows-1254", "Iğdır", "UTF-16LE", "Rome");
        for (Map.Entry<String, String> town : towns.entrySet()) {
            Path file = directory.resolve("t.csv");
            Files.writeString(file, "town\r\n" + town.getValue(), Charset.forName(town.getKey()));
            importFails(file, " is not in UTF-8; name its encoding with --encoding");
            succeeds("import", file, "--encoding", town.getKey());
            assertEquals(List.of(town.getValue()), rows("SELECT * FROM OLD TABLE (DELETE FROM t)"));
        }
    }

    @Test
    void valueThatTheTableWouldComputeOtherwiseIsRejected() throws Exception {
        execute(
                "CREATE TABLE t (total NUMERIC(9, 2) AS (price * factor / n), n INT, price NUMERIC(9, 2), factor INT DEFAULT 2)");
        Path file = file("t.csv", "total,n,price\n5,1,2.5\n,1,3\n7,1,4\n1,0,1\n");
        importFails(file, "line 4, column TOTAL: the table computes another value");
        assertEquals(
                3, run("import", file, "--errors", directory + "/errors.csv").code());
        assertEquals(List.of("5.00", "6.00"), rows("SELECT total FROM t"));
    }
}
