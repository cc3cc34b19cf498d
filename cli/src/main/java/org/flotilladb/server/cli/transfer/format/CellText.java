package org.flotilladb.server.cli.transfer.format;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.dhatim.fastexcel.reader.Cell;

/** The value of a cell of a workbook, or the stored result of its formula, in a notation that has only one meaning. */
record CellText(String value, SourceRow.Kind kind) {
    /** A workbook writes a control character as _x000D_. */
    private static final Pattern ESCAPE = Pattern.compile("_x(\\p{XDigit}{4})_");

    /** The parts of a format that are no placeholders: texts, escapes, paddings, and colors and locales in brackets. */
    private static final Pattern DECORATION = Pattern.compile("\"[^\"]*+\"|[\\\\_*].|\\[(?!(h++|m++|s++)])[^]]*+]");

    private static final Pattern TEMPORAL = Pattern.compile("[dmyhs]");
    private static final Pattern DATE = Pattern.compile("[dy]");
    private static final Pattern ZEROS = Pattern.compile("0{2,99}");
    private static final Pattern DIGITS = Pattern.compile("\\d+");

    private static final MathContext SHOWN_DIGITS = new MathContext(15);
    private static final int MAX_DIGITS_BEFORE_NOISE = 12;
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    /** The number of 1 January 10000. A spreadsheet shows no later date. */
    private static final int END_OF_DAYS = 2_958_466;

    /** Before this day, LibreOffice shows the dates of the Julian calendar. */
    private static final LocalDate FIRST_DAY = LocalDate.of(1582, 10, 15);

    /**
     * The day from which LibreOffice counts in both directions. Null for other programs, which follow Excel: it has no negative dates, and
     * counts a 29 February 1900.
     */
    static LocalDate dayZero(String program, boolean isDate1904) {
        return !program.equals("Calc") ? null : isDate1904 ? LocalDate.of(1904, 1, 1) : LocalDate.of(1899, 12, 30);
    }

    static CellText of(Cell cell, LocalDate dayZero) {
        if (cell.getValue() instanceof BigDecimal number) {
            return ofNumber(cell, number, dayZero);
        } else if (cell.getValue() instanceof Boolean truth) {
            return new CellText(truth.toString(), SourceRow.Kind.LITERAL);
        }
        String text = ESCAPE.matcher(cell.getText())
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16))));
        return new CellText(text, SourceRow.Kind.STRING);
    }

    private static CellText ofNumber(Cell cell, BigDecimal stored, LocalDate dayZero) {
        String format =
                DECORATION.matcher(formatOf(cell).toLowerCase(Locale.ROOT)).replaceAll("");
        double days = stored.doubleValue();
        long firstDay = format.contains("[")
                ? -END_OF_DAYS
                : dayZero == null ? 0 : FIRST_DAY.toEpochDay() - dayZero.toEpochDay();
        if (TEMPORAL.matcher(format).find() && days >= firstDay && days < END_OF_DAYS) {
            return new CellText(temporal(cell, format, days, dayZero), SourceRow.Kind.FIELD);
        }
        String digits = withoutNoise(stored).toPlainString();
        if (ZEROS.matcher(format).matches() && DIGITS.matcher(digits).matches()) {
            // Postal codes and the like get their leading zeros from the format.
            return new CellText(
                    "0".repeat(Math.max(0, format.length() - digits.length())) + digits, SourceRow.Kind.FIELD);
        }
        return new CellText(digits, SourceRow.Kind.LITERAL);
    }

    /** The library lacks the texts of the East Asian formats, whose numbers are in section 18.8.30 of ECMA-376. */
    private static String formatOf(Cell cell) {
        int id = Objects.requireNonNullElse(cell.getDataFormatId(), 0);
        String implied = id == 32 || id == 33 ? "h" : (id >= 27 && id <= 36) || (id >= 50 && id <= 58) ? "d" : "";
        return Objects.requireNonNullElse(cell.getDataFormatString(), implied);
    }

    private static String temporal(Cell cell, String format, double days, LocalDate dayZero) {
        Duration time = Duration.ofMillis(Math.round(days * DAY_MS));
        if (format.contains("[") || (time.toDays() == 0 && !DATE.matcher(format).find())) {
            String clock = DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.MIDNIGHT.plus(time.abs()));
            return String.format(
                            Locale.ROOT,
                            time.isNegative() ? "-%02d" : "%02d",
                            time.abs().toHours())
                    + clock.substring(2);
        }
        LocalDateTime moment =
                dayZero == null ? cell.asDate() : dayZero.atStartOfDay().plus(time);
        return moment.toLocalTime().equals(LocalTime.MIDNIGHT)
                ? moment.toLocalDate().toString()
                : DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(moment);
    }

    /** A spreadsheet computes in binary, so it stores 0.1 + 0.2 as 0.30000000000000004. Other long numbers keep their digits. */
    private static BigDecimal withoutNoise(BigDecimal stored) {
        if (stored.scale() == 0) {
            return stored;
        }
        BigDecimal number = BigDecimal.valueOf(stored.doubleValue());
        BigDecimal shown = number.round(SHOWN_DIGITS).stripTrailingZeros();
        return shown.precision() <= MAX_DIGITS_BEFORE_NOISE ? shown : number.stripTrailingZeros();
    }
}
