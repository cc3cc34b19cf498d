package org.flotilladb.server.cli.transfer.format;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The value of a cell of a workbook, or the stored result of its formula, in a notation that has only one meaning. */
record CellText(String value, SourceRow.Kind kind) {
    /** A workbook writes a control character as _x000D_. */
    private static final Pattern ESCAPE = Pattern.compile("_x(\\p{XDigit}{4})_");

    private static final Pattern NUMBER =
            Pattern.compile("[-+]?(?=\\.?\\d)\\d{0,999}+(\\.\\d{0,999}+)?([eE][-+]?\\d{1,4})?");
    private static final MathContext SHOWN_DIGITS = new MathContext(15);
    private static final int MAX_DIGITS_BEFORE_NOISE = 12;

    static boolean truth(String stored) {
        return switch (stored.strip().toLowerCase(Locale.ROOT)) {
            case "1", "true" -> true;
            case "0", "false" -> false;
            default -> throw new IllegalArgumentException(SourceRow.shown(stored) + " is neither true nor false");
        };
    }

    static CellText ofText(String stored) {
        String text = ESCAPE.matcher(stored)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16))));
        return new CellText(text, SourceRow.Kind.STRING);
    }

    static CellText ofNumber(String stored, CellFormat format, WorkbookCalendar calendar) {
        if (!NUMBER.matcher(stored).matches()) {
            throw new IllegalArgumentException(SourceRow.shown(stored) + " is not a number");
        }
        BigDecimal number = new BigDecimal(stored);
        String temporal = calendar.ofDays(number.doubleValue(), format);
        if (temporal != null) {
            return new CellText(temporal, SourceRow.Kind.FIELD);
        }
        String digits = withoutNoise(number).toPlainString();
        if (format.paddedDigits() > 0 && digits.chars().allMatch(Character::isDigit)) {
            // Postal codes and the like get their leading zeros from the format.
            return new CellText(
                    "0".repeat(Math.max(0, format.paddedDigits() - digits.length())) + digits, SourceRow.Kind.FIELD);
        }
        return new CellText(digits, SourceRow.Kind.LITERAL);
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
