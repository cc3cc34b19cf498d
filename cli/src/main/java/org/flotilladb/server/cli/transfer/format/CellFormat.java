package org.flotilladb.server.cli.transfer.format;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * What the format of a cell says about its number. Only the format tells a date from a number.
 *
 * @param paddedDigits the length to which leading zeros fill an integer, or 0
 */
record CellFormat(Meaning meaning, int paddedDigits) {
    static final CellFormat GENERAL = new CellFormat(Meaning.NUMBER, 0);

    /** The parts of a format that are no placeholders: texts, escapes, paddings, and colors and locales in brackets. */
    private static final Pattern DECORATION = Pattern.compile("\"[^\"]*+\"|[\\\\_*].|\\[(?!(h++|m++|s++)])[^]]*+]");

    enum Meaning {
        /** A plain number. */
        NUMBER,
        /** A date, with or without a time. */
        DATE,
        /** A time such as h:mm, which hides whole days. */
        TIME,
        /** A time such as [h]:mm, which counts beyond a day. */
        DURATION
    }

    static CellFormat of(String code) {
        String signs = DECORATION.matcher(code.toLowerCase(Locale.ROOT)).replaceAll("");
        if (signs.matches("(?s).*[dmyhs].*")) {
            Meaning plain = signs.matches("(?s).*([dy]|mmm).*|[^hs]*") ? Meaning.DATE : Meaning.TIME;
            return new CellFormat(signs.contains("[") ? Meaning.DURATION : plain, 0);
        }
        return signs.matches("0{2,99}") ? new CellFormat(Meaning.NUMBER, signs.length()) : GENERAL;
    }

    /** See section 18.8.30 of ECMA-376. A format that is a time in some languages and a date in others counts as a time. */
    static CellFormat builtIn(int id) {
        return switch (id) {
            case 14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 36, 50, 51, 54, 57, 58, 71, 72, 73, 74, 77, 81 -> of("d");
            case 18, 19, 20, 21, 32, 33, 34, 35, 45, 47, 52, 53, 55, 56, 75, 76, 78, 80 -> of("h");
            case 46, 79 -> of("[h]");
            default -> GENERAL;
        };
    }
}
