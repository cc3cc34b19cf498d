package org.flotilladb.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.ReadOptions;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.format.RowSource;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.junit.jupiter.api.Test;

class WorkbookImportTest extends TransferFixture {
    private static final String TYPES = "application/vnd.openxmlformats-officedocument.spreadsheetml.";

    /** The styles are: 1 a date, 2 a date with a time, 3 a time, 4 five digits, 5 a number with a unit, 6 a duration. */
    private static final String STYLES = """
            <styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/>
            <numFmt numFmtId="165" formatCode="[Red]0.0 &quot;days&quot;"/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/>
            <xf numFmtId="22"/><xf numFmtId="20"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="46"/></cellXfs>
            <dxfs><dxf><numFmt numFmtId="14" formatCode="0%"/></dxf><dxf><numFmt numFmtId="165" formatCode="d"/></dxf></dxfs></styleSheet>""";

    /** What the saving program writes before the sheets. */
    private String properties = "";

    private String afterRows = "";
    private String relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

    /** Writes a workbook with the sheets S1, S2 and so on. */
    private Path workbook(String... sheets) throws IOException {
        Map<String, String> parts = new LinkedHashMap<>();
        StringBuilder names = new StringBuilder();
        StringBuilder targets = new StringBuilder();
        for (int i = 1; i <= sheets.length; i++) {
            names.append("<sheet name='S%1$d' sheetId='%1$d' r:id='r%1$d'/>".formatted(i));
            targets.append("<Relationship Id='r%1$d' Target='s%1$d.xml'/>".formatted(i));
            parts.put(
                    "xl/s" + i + ".xml",
                    "<worksheet><sheetData>" + sheets[i - 1] + "</sheetData>" + afterRows + "</worksheet>");
        }
        parts.put(
                "[Content_Types].xml",
                "<Types><Override PartName='/xl/styles.xml' ContentType='" + TYPES + "styles+xml'/></Types>");
        parts.put(
                "xl/workbook.xml",
                "<workbook xmlns:r='" + relationships + "'>" + properties + "<sheets>" + names
                        + "</sheets></workbook>");
        targets.append("<Relationship Id='t' Type='" + relationships + "/sharedStrings' Target='/texts.xml'/>");
        parts.put("texts.xml", "<sst><si><r><t>a </t></r> <r><t>&amp; b</t></r><rPh><t>guide</t></rPh></si></sst>");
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
        afterRows = "<mergeCells><mergeCell ref='A1:C1'/><mergeCell ref='A4:A6'/><mergeCell ref='B4:B6'/></mergeCells>";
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
                        + row(6, "<c r='E6'><v>1.234</v></c>", "<c/>", "n/a"));
        String out = succeeds("import", file, "--null", "n/a").out();
        assertContains(out, "workbook, sheet 'S2', header in line 3, 2 rows");
        assertContains(out, "their empty cells are NULL: 'A4:A6' and 1 more");
        assertContains(out, "Line 1 is skipped: 'Report'");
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

    private static String iso(int style, String value) {
        return "<c t='d' s='" + style + "'><v>" + value + "</v></c>";
    }

    /** Reads a sheet of one row, without the time that an import takes. */
    private String read(String... cells) throws IOException {
        try (SourceFile file = SourceFile.of(workbook(row(1, "a", "b") + row(2, cells)));
                RowSource in = new RowFile(file, new ReadOptions()).open()) {
            return String.join("|", in.next().values());
        }
    }

    @Test
    void timeBeyondADayIsADurationUnlessItHidesADate() throws Exception {
        assertEquals(
                "24:00:00|-06:00:00|2024-01-31T12:00:00|1900-02-29",
                read(number(3, "1"), number(3, "-0.25"), number(3, "45322.5"), number(1, "60")));
    }

    @Test
    void strictWorkbookKeepsItsTextsAndIsoDates() throws Exception {
        relationships = "http://purl.oclc.org/ooxml/officeDocument/relationships";
        properties = "<workbookPr dateCompatibility='0'/><extLst><ext><workbookPr/></ext></extLst>";
        assertEquals("a & b|2024-02-29", read("<c t='s'><v>0</v></c>", iso(0, "2024-02-29T00:00:00.000Z")));
        assertEquals(
                "08:30:00|36:00:00|25:00:00",
                read(iso(3, "08:29:59.99999999999680"), iso(6, "1899-12-31T12:00:00"), iso(6, "PT25H")));
        assertEquals(
                "2024-03-01|2024-03-01T00:00:00+02:00",
                read(iso(2, "2024-02-29T24:00"), iso(2, "2024-03-01T00:00+02:00")));
    }

    @Test
    void arrayFormulaGivesItsStoredResultsWhateverItsRange() throws Exception {
        assertEquals("1|2", read("<c><f t='array' ref='2:2'>X</f><v>1</v></c>", number(0, "2")));
    }

    @Test
    void cellWithoutACertainValueIsRefused() {
        for (String cell : List.of(iso(1, "2023-02-29"), iso(1, "45322"), number(99, "1"), "<c r='A2'><v>1</v></c>")) {
            assertContains(
                    assertThrows(CliException.class, () -> read("x", cell)).getMessage(), "(line 2: ");
        }
    }

    @Test
    void negativeDurationStaysADuration() throws Exception {
        succeeds("import", workbook(row(1, "overtime") + row(2, number(6, "0.0625")) + row(3, number(6, "-0.0625"))));
        assertEquals(List.of("01:30:00", "-01:30:00"), rows("TABLE t"));
    }

    @Test
    void emptyTextOfAFormulaIsAResultIfAProgramHasSavedIt() throws Exception {
        String sheet = row(1, "a", "b") + row(2, "x", "<c t='str'><f>T(1)</f><v></v></c>");
        importFails(workbook(sheet), "line 2, column 'b' has a formula without a stored result");
        for (String program : List.of("<fileVersion appName='xl'/>", "<calcPr/>")) {
            properties = program;
            succeeds("import", workbook(sheet));
        }
    }

    @Test
    void formulaWithoutAResultIsNeitherNullNorZero() throws Exception {
        properties = "<fileVersion appName='xl'/><calcPr fullCalcOnLoad='1'/>";
        String rows = row(1, "a", "b") + row(2, "x", "<c><f>1+1</f><v>2</v></c>");
        for (String stored : List.of("", "<v/>", "<v>0</v>")) {
            String formula = "<c><f>1+1</f>" + stored + "</c>";
            importFails(workbook(rows + row(3, "y", formula)), "line 3, column 'b' has a formula without");
            importFails(workbook(rows + row(3, formula)), "line 3, column 'a' has a formula without");
            importFails(workbook(row(1, "a", formula) + row(2, "x", "y")), "the header in line 1 has a formula");
        }
        Path file = workbook(rows + row(3, "y", "<c><f>1+1</f></c>"));
        assertEquals(
                3, run("import", file, "--errors", directory + "/errors.csv").code());
        succeeds("import", file, "--skip-column", "b");
        assertEquals(List.of("x|2", "x|null", "y|null"), rows("TABLE t"));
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
