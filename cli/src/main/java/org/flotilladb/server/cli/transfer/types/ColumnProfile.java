package org.flotilladb.server.cli.transfer.types;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.transfer.format.SourceRow;

/** What all values of one column of a file have in common. Its memory does not depend on the number of rows. */
final class ColumnProfile {
    private static final int UUID_LENGTH = 36;

    /** The kinds of values that can share a type. */
    enum Family {
        NUMBER,
        DATE,
        DATE_WITH_ZONE,
        TIME,
        BOOLEAN,
        JSON,
        /** Digits whose exact characters matter. */
        CODE,
        TEXT
    }

    private static final int MICROSECOND_NS = 1000;
    private static final List<String> DATE_PARTS = List.of("first", "second", "third");
    private static final Pattern IP_ADDRESS = Pattern.compile("\\d{1,3}(\\.([01]\\d\\d|2[0-4]\\d|25[0-5])){3}");

    /** The first notation has a decimal point, the second a decimal comma. */
    final NotationVote decimalMark = new NotationVote();

    /** The first notation begins with the day, the second with the month. */
    final NotationVote dateOrder = new NotationVote();

    private final Map<Family, ValueTally> families = new EnumMap<>(Family.class);

    /** The longest parts of numbers, for each notation. */
    final int[] integerDigits = new int[2];

    final int[] fractionDigits = new int[2];

    /** For each notation. */
    final NumberStyle[] numberStyles = {new NumberStyle(), new NumberStyle()};

    /** The dates and truth values that are written in another way than an earlier one. */
    final ValueTally otherSpellings = new ValueTally();

    private final Map<String, String> spellings = new HashMap<>();
    private long addresses;

    /** The lengths of the numbers with several points and no comma. */
    private final IntSummaryStatistics dottedLengths = new IntSummaryStatistics();

    /** Whether a date with slashes or hyphens has two meanings. With points, the day is first unless something shows otherwise. */
    boolean hasOpenDateOrder;

    /** The values that are too long for the heap. */
    final ValueTally longValues = new ValueTally();
    /** The formulas without a result. */
    final ValueTally uncalculated = new ValueTally();

    /** Whether a small integer, or a text as long as a UUID, follows a larger one. */
    boolean hasDescent;

    private long lastInteger = Long.MIN_VALUE;
    private String lastUuid = "";

    boolean hasCommaInNumber;
    boolean exceedsLong;
    boolean hasTimeOfDay;
    boolean hasNanoseconds;

    ValueTally of(Family family) {
        return families.computeIfAbsent(family, missing -> new ValueTally());
    }

    boolean hasValues() {
        return families.values().stream().anyMatch(ValueTally::any);
    }

    /** Whether all numbers could be addresses such as 192.168.100.200. */
    boolean hasOnlyAddresses() {
        return addresses == of(Family.NUMBER).count();
    }

    /** Whether all numbers could be codes such as 555.123.456. In a file with decimal commas, only equal lengths suggest that. */
    boolean hasOnlyDottedCodes(boolean fileHasDecimalComma) {
        return dottedLengths.getCount() == of(Family.NUMBER).count()
                && (!fileHasDecimalComma || dottedLengths.getMin() == dottedLengths.getMax());
    }

    /** @param choosesType false if only the notations matter. The sizes, styles and spellings of the values then stay incomplete */
    void add(long line, String value, SourceRow.Kind kind, boolean choosesType) {
        if (kind == SourceRow.Kind.UNCALCULATED) {
            uncalculated.add(line, value);
        } else if (!value.isEmpty()) {
            of(classify(line, value, kind, choosesType)).add(line, value);
        }
        if (!hasDescent && value.length() == UUID_LENGTH) {
            hasDescent = value.compareToIgnoreCase(lastUuid) < 0;
            lastUuid = value;
        }
    }

    void addLong(long line, String start) {
        longValues.add(line, start);
        of(Family.TEXT).add(line, start);
    }

    private Family classify(long line, String value, SourceRow.Kind kind, boolean choosesType) {
        if (kind == SourceRow.Kind.NESTED) {
            return Family.JSON;
        }
        Family number = number(line, value, kind == SourceRow.Kind.LITERAL, choosesType);
        if (number != null) {
            return kind == SourceRow.Kind.STRING ? Family.TEXT : number;
        }
        if (value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false")) {
            spelled(line, value, value.toLowerCase(Locale.ROOT), value);
            return kind == SourceRow.Kind.STRING ? Family.TEXT : Family.BOOLEAN;
        }
        boolean dependsOnOrder = DateTimeText.dependsOnOrder(value);
        if (!choosesType && !dependsOnOrder && of(Family.NUMBER).count() == 0) {
            // Dates and texts only count against the numbers of a column.
            return Family.TEXT;
        }
        Temporal time = DateTimeText.parse(value, true);
        if (dependsOnOrder) {
            Temporal monthFirst = DateTimeText.parse(value, false);
            dateOrder.add(line, value, time, monthFirst);
            hasOpenDateOrder |= time != null
                    && monthFirst != null
                    && !time.equals(monthFirst)
                    && value.charAt(NumberText.afterDigits(value, 0)) != '.';
            time = time == null ? monthFirst : time;
        }
        if (time == null) {
            return Family.TEXT;
        }
        if (choosesType && !(time instanceof LocalTime)) {
            spelledDate(line, value);
            if (time instanceof LocalDate || time.getLong(ChronoField.NANO_OF_DAY) == 0) {
                spelled(line, value, "midnight", time instanceof LocalDate ? "omitted" : "written");
            }
        }
        if (time instanceof LocalDate) {
            return Family.DATE;
        }
        hasTimeOfDay = true;
        hasNanoseconds |= time.get(ChronoField.NANO_OF_SECOND) % MICROSECOND_NS != 0;
        if (time instanceof LocalTime) {
            // 2:10 may also be a duration or a score.
            return value.indexOf(':') == value.lastIndexOf(':') ? Family.TEXT : Family.TIME;
        }
        return time instanceof OffsetDateTime ? Family.DATE_WITH_ZONE : Family.DATE;
    }

    /** Compares the three parts of a date and the marks between them with those of earlier dates. */
    private void spelledDate(long line, String value) {
        int at = 0;
        for (String part : DATE_PARTS) {
            int start = at;
            at = NumberText.afterDigits(value, start);
            int digits = at - start;
            while (digits == 0 && at < value.length() && Character.isLetter(value.charAt(at))) {
                at++;
            }
            int mark = at;
            while (!part.equals("third") && !Character.isLetterOrDigit(value.charAt(at))) {
                at++;
            }
            spelled(
                    line,
                    value,
                    part,
                    (digits == 0 ? "name" : digits == 4 ? "year" : "number") + value.substring(mark, at));
            if (digits == 1 || (digits == 2 && value.charAt(start) == '0')) {
                spelled(line, value, part + " below ten", digits == 1 ? "without zero" : "with zero");
            }
        }
    }

    private void spelled(long line, String value, String subject, String spelling) {
        if (!spelling.equals(spellings.computeIfAbsent(subject, first -> spelling))) {
            otherSpellings.add(line, value);
        }
    }

    /** Returns null if the value is not a number. */
    private Family number(long line, String value, boolean isLiteral, boolean choosesType) {
        if (NumberText.isSmallInteger(value)) {
            if (!hasDescent) {
                long before = lastInteger;
                lastInteger = Long.parseLong(value);
                hasDescent = lastInteger < before;
            }
            for (int i = 0; i < numberStyles.length && !isLiteral && choosesType; i++) {
                numberStyles[i].addSmallInteger(line, value);
            }
            return NumberText.looksLikeCode(value) ? Family.CODE : small(value);
        }
        String withPoint = NumberText.plain(value, '.');
        String withComma = isLiteral ? withPoint : NumberText.plain(value, ',');
        if (withPoint == null && withComma == null) {
            return null;
        }
        decimalMark.add(line, value, withPoint, withComma);
        hasCommaInNumber |= value.indexOf(',') >= 0;
        if (withPoint == null && value.indexOf(',') < 0) {
            dottedLengths.accept(value.length());
        }
        addresses += withPoint == null && IP_ADDRESS.matcher(value).matches() ? 1 : 0;
        if (choosesType) {
            measure(line, isLiteral ? null : value, withPoint, 0);
            measure(line, isLiteral ? null : value, withComma, 1);
        }
        return !isLiteral && NumberText.looksLikeCode(withPoint != null ? withPoint : withComma)
                ? Family.CODE
                : Family.NUMBER;
    }

    private Family small(String integer) {
        integerDigits[0] = Math.max(integerDigits[0], integer.length());
        integerDigits[1] = Math.max(integerDigits[1], integer.length());
        return Family.NUMBER;
    }

    /** @param value null for a number of JSON, whose syntax says that only its value matters */
    private void measure(long line, String value, String plain, int notation) {
        if (plain == null) {
            return;
        }
        BigDecimal number = new BigDecimal(plain);
        if (value != null) {
            numberStyles[notation].add(line, value, plain, number);
        }
        int digits = number.precision() - number.scale();
        integerDigits[notation] = Math.max(integerDigits[notation], digits);
        fractionDigits[notation] = Math.max(fractionDigits[notation], number.scale());
        exceedsLong |= digits > 19 || (digits == 19 && number.toBigInteger().bitLength() >= Long.SIZE);
    }
}
