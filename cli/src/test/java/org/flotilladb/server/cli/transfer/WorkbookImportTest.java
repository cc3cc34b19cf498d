package org.flotilladb.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;

class WorkbookImportTest extends TransferFixture {
    private static final String TYPES = "application/vnd.openxmlformats-officedocument.spreadsheetml.";

    /** The styles are: 1 a date, 2 a date with a time, 3 a time, 4 five digits, 5 a number with a unit, 6 a duration. */
    private static final String STYLES = """
            <styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/>
            <numFmt numFmtId="165" formatCode="[Red]0.0 &quot;days&quot;"/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/>
            <xf numFmtId="22"/><xf numFmtId="20"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="46"/></cellXfs></styleSheet>""";

    /** What the saving program writes before the sheets. */
    private String properties = "";

    /** Writes a workbook with the sheets S1, S2 and so on. */
    private Path workbook(String... sheets) throws IOException {
        Map<String, String> parts = new LinkedHashMap<>();
        StringBuilder names = new StringBuilder();
        StringBuilder targets = new StringBuilder();
        for (int i = 1; i <= sheets.length; i++) {
            names.append("<sheet name='S%1$d' sheetId='%1$d' r:id='r%1$d'/>".formatted(i));
            targets.append("<Relationship Id='r%1$d' Target='s%1$d.xml'/>".formatted(i));
            parts.put("xl/s" + i + ".xml", "<worksheet><sheetData>" + sheets[i - 1] + "</sheetData></worksheet>");
        }
        parts.put(
                "[Content_Types].xml",
                "<Types><Override PartName='/xl/styles.xml' ContentType='" + TYPES + "styles+xml'/></Types>");
        parts.put(
                "xl/workbook.xml",
                "<workbook xmlns:r='http://schemas.openxmlformats.org/officeDocument/2006/relationships'>" + properties
                        + "<sheets>" + names + "</sheets></workbook>");
        parts.put("xl/_rels/workbook.xml.rels", "<Relationships>" + targets + "</Relationships>");
        parts.put("xl/styles.xml", STYLES);
        Path file = directory.resolve("t.xlsx");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
            for (Map.Entry<String, String> part : parts.entrySet()) {
                zip.putNextEntry(new ZipEntry(part.getKey()));
                zip.write(part.getValue().getBytes(UTF_8));
            }
        }
        return file;
    }

    /** A cell that is no XML is a text. */
    private static String row(int number, String... cells) {
        StringBuilder xml = new StringBuilder("<row r='" + number + "'>");
        for (String cell : cells) {
            xml.append(cell.startsWith("<") ? cell : "<c t='inlineStr'><is><t>" + cell + "</t></is></c>");
        }
        return xml + "</row>";
    }

    private static String number(int style, String value) {
        return "<c s='" + style + "'><v>" + value + "</v></c>";
    }

    @Test
    void cellsKeepTheirTypesBelowATitle() throws Exception {
        Path file = workbook(
                "",
                row(1, "Report")
                        + row(3, "d", "ts", "t", "zip", "n", "took", "s", "b", "f")
                        + row(
                                4,
                                number(1, "45322"),
                                number(2, "45322.5"),
                                number(3, "0.75"),
                                number(4, "1234"),
                                number(5, "0.30000000000000004"),
                                number(6, "1.5"),
                                "007_x000D_",
                                "<c t='b'><v>1</v></c>",
                                "<c><f>1+1</f><v>1234567890123456789</v></c>")
                        + row(6, "<c r='E6'><v>1.234</v></c>", "<c/>", "n/a", "<c/>", "<c><f>1+1</f></c>"));
        String out = succeeds("import", file, "--null", "n/a").out();
        assertContains(out, "workbook, sheet 'S2', header in line 3, 2 rows");
        assertContains(out, "Line 1 is skipped: 'Report'");
        assertContains(out, "Formulas without a stored result are NULL, first in line 6");
        assertEquals(
                List.of(
                        "2024-01-31|2024-01-31 12:00:00|18:00:00|01234|0.300|36:00:00|007\r|TRUE|1234567890123456789",
                        "null|null|null|null|1.234|null|null|null|null"),
                rows("TABLE t"));
    }

    @Test
    void earlyDatesAreThoseThatTheSavingProgramShows() throws Exception {
        String sheet = row(1, "d") + row(2, number(1, "16")) + row(3, number(1, "61"));
        succeeds("import", workbook(sheet));
        assertEquals(List.of("1900-01-16", "1900-03-01"), rows("TABLE t"));
        properties = "<fileVersion appName='Calc'/>";
        succeeds("import", workbook(sheet + row(4, number(2, "-18108.75"))), "--table", "calc");
        assertEquals(List.of("1900-01-15 00:00:00", "1900-03-01 00:00:00", "1850-06-01 06:00:00"), rows("TABLE calc"));
        properties += "<workbookPr date1904='true'/>";
        succeeds("import", workbook(sheet + row(4, number(1, "-1"))), "--table", "mac");
        assertEquals(List.of("1904-01-17", "1904-03-02", "1903-12-31"), rows("TABLE mac"));
    }

    @Test
    void negativeDurationStaysADuration() throws Exception {
        succeeds("import", workbook(row(1, "overtime") + row(2, number(6, "0.0625")) + row(3, number(6, "-0.0625"))));
        assertEquals(List.of("01:30:00", "-01:30:00"), rows("TABLE t"));
    }

    @Test
    void emptyTextOfAFormulaIsAResultIfAProgramHasSavedIt() throws Exception {
        String sheet = row(1, "a", "b") + row(2, "x", "<c t='str'><f>T(1)</f><v></v></c>");
        assertContains(succeeds("import", workbook(sheet), "--dry-run").out(), "without a stored result");
        properties = "<fileVersion appName='xl'/>";
        String out = succeeds("import", workbook(sheet + row(3, "y", "<c><f>1</f></c>")), "--dry-run")
                .out();
        assertContains(out, "without a stored result are NULL, first in line 3");
    }

    @Test
    void severalSheetsNeedAChoice() throws Exception {
        Path file = workbook(row(1, "a") + row(2, "x"), row(1, "b") + row(2, "y") + row(3, "z"), "");
        importFails(file, "the workbook has the sheets 'S1', 'S2'; choose one with --sheet");
        assertContains(run("import", file, "--sheet", "S3").err(), "the sheet 'S3' is empty");
        assertContains(run("import", file, "--sheet", "S4").err(), "no sheet 'S4'");
        succeeds("import", file, "--sheet", "s2", "--skip", "1", "--no-header");
        assertEquals(List.of("y", "z"), rows("SELECT c1 FROM t"));
    }

    @Test
    void valueBesideTheTableAndADamagedFileAreErrors() throws Exception {
        Path file = workbook(row(1, "a", "b") + row(2, "x", "y", "lost"));
        importFails(file, "column 3 has values, but no name in line 1");
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 200));
        importFails(file, "is cut off or damaged");
        importFails(workbook(row(1, "a") + row(2, number(0, "many"))), "cannot read this workbook");
    }
}
