package org.flotilladb.server.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import javax.xml.stream.XMLStreamException;
import org.flotilladb.server.cli.common.CliException;

/** An open .xlsx workbook, with the texts, formats and calendar that its sheets share. Used by one thread at a time. */
final class WorkbookFile implements Closeable {
    private static final String MAIN_PART = "xl/workbook.xml";

    /** The content of all parts but the sheets stays on the heap. */
    private static final int HEAP_FRACTION = 4;

    record Sheet(String name, boolean isVisible, String part) {}

    private final ZipFile zip;
    private final Map<String, ZipEntry> parts = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final List<Sheet> sheets = new ArrayList<>();
    private final List<String> texts = new ArrayList<>();
    private final List<CellFormat> styles = new ArrayList<>();
    private final WorkbookCalendar calendar;
    private String program = "";
    private boolean hasCalculationSettings;
    private boolean awaitsCalculation;
    private long keptBytes;

    WorkbookFile(SourceFile file) throws IOException {
        zip = new ZipFile(file.path().toFile());
        try {
            zip.stream().forEach(entry -> parts.put(entry.getName(), entry));
            Map<String, String> byId = new HashMap<>();
            Map<String, String> byType = new HashMap<>();
            for (WorkbookPart in = kept("xl/_rels/workbook.xml.rels"); in.nextChild(1); ) {
                if (!in.attribute("TargetMode", "").equals("External")) {
                    String target = in.attribute("Target", "").replace(" ", "%20");
                    String part = URI.create("/" + MAIN_PART)
                            .resolve(target)
                            .getPath()
                            .substring(1);
                    String type = in.attribute("Type", "");
                    byId.put(in.attribute("Id", ""), part);
                    byType.put(type.substring(type.lastIndexOf('/') + 1), part);
                }
            }
            calendar = readMainPart(byId);
            String stylePart = byType.getOrDefault("styles", "xl/styles.xml");
            if (parts.containsKey(stylePart)) {
                readStyles(kept(stylePart));
            }
            String textPart = byType.getOrDefault("sharedStrings", "xl/sharedStrings.xml");
            if (parts.containsKey(textPart)) {
                for (WorkbookPart in = kept(textPart); in.nextChild(1, "si"); ) {
                    texts.add(in.text());
                }
            }
        } catch (IOException | XMLStreamException | RuntimeException e) {
            zip.close();
            throw unreadable("", e);
        }
    }

    static boolean isWorkbook(SourceFile file) throws IOException {
        if (file.isCompressed() || !file.head().startsWith("PK\3\4")) {
            return false;
        }
        try (ZipFile zip = new ZipFile(file.path().toFile())) {
            return zip.getEntry(MAIN_PART) != null;
        } catch (ZipException e) {
            throw SourceFile.damaged("this workbook or ZIP archive", e);
        }
    }

    static CliException unreadable(String place, Exception cause) {
        return cause instanceof CliException known
                ? known
                : new CliException(
                        "cannot read this workbook (" + SourceRow.printable(place + cause.getMessage())
                                + "); save it again as .xlsx, or save the sheet as CSV",
                        cause);
    }

    WorkbookPart open(String part) throws IOException, XMLStreamException {
        if (!parts.containsKey(part)) {
            throw new IOException(part + " is missing");
        }
        return new WorkbookPart(zip, parts.get(part));
    }

    private WorkbookPart kept(String part) throws IOException, XMLStreamException {
        WorkbookPart in = open(part);
        keptBytes += parts.get(part).getSize();
        if (keptBytes > Runtime.getRuntime().maxMemory() / HEAP_FRACTION) {
            throw new CliException(
                    "the strings of this workbook have " + (keptBytes >> 20) + " MB, and need " + HEAP_FRACTION
                            + " times as much heap; raise -Xmx in FLOTILLA_JAVA_OPTS, or save the sheet as CSV");
        }
        return in;
    }

    private WorkbookCalendar readMainPart(Map<String, String> partsById) throws IOException, XMLStreamException {
        boolean is1904 = false;
        boolean isIso = false;
        for (WorkbookPart in = kept(MAIN_PART); in.nextChild(1); ) {
            switch (in.name()) {
                case "fileVersion" -> program = in.attribute("appName", "");
                case "calcPr" -> {
                    hasCalculationSettings = true;
                    awaitsCalculation = CellText.truth(in.attribute("fullCalcOnLoad", "0"));
                }
                case "workbookPr" -> {
                    is1904 = CellText.truth(in.attribute("date1904", "0"));
                    isIso = !CellText.truth(in.attribute("dateCompatibility", "1"));
                }
                case "sheets" -> {
                    while (in.nextChild(2, "sheet")) {
                        String name = CellText.ofText(in.attribute("name", "")).value();
                        boolean isVisible = in.attribute("state", "visible").equals("visible");
                        sheets.add(new Sheet(name, isVisible, partsById.getOrDefault(in.attribute("id", ""), name)));
                    }
                }
                default -> {}
            }
        }
        return new WorkbookCalendar(is1904, isIso || program.equals("Calc"));
    }

    /** Conditional formatting and tables have formats in other elements, whose numbers mean nothing for cells. */
    private void readStyles(WorkbookPart in) throws XMLStreamException {
        Map<Integer, CellFormat> formats = new HashMap<>();
        List<Integer> ids = new ArrayList<>();
        while (in.nextChild(1)) {
            if (in.name().equals("numFmts")) {
                while (in.nextChild(2, "numFmt")) {
                    formats.put(in.number("numFmtId"), CellFormat.of(in.attribute("formatCode", "")));
                }
            } else if (in.name().equals("cellXfs")) {
                while (in.nextChild(2, "xf")) {
                    ids.add(in.number("numFmtId"));
                }
            }
        }
        ids.forEach(id -> styles.add(formats.computeIfAbsent(id, CellFormat::builtIn)));
    }

    List<Sheet> sheets() {
        return sheets;
    }

    /**
     * Whether the stored value of a formula is its result. A library does not calculate. It stores nothing, an empty text or 0, and may ask
     * the spreadsheet program to calculate the workbook when it opens it.
     */
    boolean isResult(String type, String stored) {
        if (stored == null || stored.isEmpty()) {
            // Not each spreadsheet program states its name.
            boolean isCalculated = (!program.isEmpty() || hasCalculationSettings) && !awaitsCalculation;
            return stored != null && !type.equals("n") && isCalculated;
        }
        return !(awaitsCalculation && stored.strip().matches("0(\\.0)?"));
    }

    /** Throws if the stored value does not fit the type of its cell. */
    CellText cell(String type, int style, String stored) {
        return switch (type) {
            case "n" -> CellText.ofNumber(stored.strip(), format(style), calendar);
            case "d" -> new CellText(calendar.ofIso(stored.strip(), format(style)), SourceRow.Kind.FIELD);
            case "b" -> new CellText(String.valueOf(CellText.truth(stored)), SourceRow.Kind.LITERAL);
            case "s" -> CellText.ofText(item(texts, Integer.parseInt(stored.strip()), "text"));
            case "str", "inlineStr", "e" -> CellText.ofText(stored);
            default -> throw new IllegalArgumentException("a cell has the unknown type " + SourceRow.shown(type));
        };
    }

    private CellFormat format(int style) {
        return style == 0 && styles.isEmpty() ? CellFormat.GENERAL : item(styles, style, "style");
    }

    private static <T> T item(List<T> items, int index, String what) {
        if (index < 0 || index >= items.size()) {
            throw new IllegalArgumentException("the " + what + " " + index + " is missing");
        }
        return items.get(index);
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}
