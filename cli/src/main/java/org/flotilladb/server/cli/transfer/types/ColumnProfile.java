package org.flotilladb.server.cli.transfer.types;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.EnumMap;
import java.util.Map;
import org.flotilladb.server.cli.transfer.format.SourceRow;

/** What all values of one column of a file have in common. Its memory does not depend on the number of rows. */
final class ColumnProfile {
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

    /** The first notation has a decimal point, the second a decimal comma. */
    final NotationVote decimalMark = new NotationVote();

    /** The first notation begins with the day, the second with the month. */
    final NotationVote dateOrder = new NotationVote();

    private final Map<Family, ValueTally> families = new EnumMap<>(Family.class);

    /** The longest parts of numbers, for each notation. */
    final int[] integerDigits = new int[2];

    final int[] fractionDigits = new int[2];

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

    void add(long line, String value, SourceRow.Kind kind) {
        if (!value.isEmpty()) {
            of(classify(line, value, kind)).add(line, value);
        }
    }

    private Family classify(long line, String value, SourceRow.Kind kind) {
        if (kind == SourceRow.Kind.NESTED) {
            return Family.JSON;
        }
        Family number = number(line, value, kind == SourceRow.Kind.LITERAL);
        if (number != null) {
            return kind == SourceRow.Kind.STRING ? Family.TEXT : number;
        }
        if (value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false")) {
            return kind == SourceRow.Kind.STRING ? Family.TEXT : Family.BOOLEAN;
        }
        Temporal time = DateTimeText.parse(value, true);
        if (DateTimeText.dependsOnOrder(value)) {
            Temporal monthFirst = DateTimeText.parse(value, false);
            dateOrder.add(line, value, time, monthFirst);
            time = time == null ? monthFirst : time;
        }
        if (time == null) {
            return Family.TEXT;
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

    /** Returns null if the value is not a number. */
    private Family number(long line, String value, boolean isLiteral) {
        if (NumberText.isSmallInteger(value)) {
            return NumberText.looksLikeCode(value) ? Family.CODE : small(value);
        }
        String withPoint = NumberText.plain(value, '.');
        String withComma = isLiteral ? withPoint : NumberText.plain(value, ',');
        if (withPoint == null && withComma == null) {
            return null;
        }
        decimalMark.add(line, value, withPoint, withComma);
        hasCommaInNumber |= value.indexOf(',') >= 0;
        measure(withPoint, 0);
        measure(withComma, 1);
        return !isLiteral && NumberText.looksLikeCode(withPoint != null ? withPoint : withComma)
                ? Family.CODE
                : Family.NUMBER;
    }

    private Family small(String integer) {
        integerDigits[0] = Math.max(integerDigits[0], integer.length());
        integerDigits[1] = Math.max(integerDigits[1], integer.length());
        return Family.NUMBER;
    }

    private void measure(String plain, int notation) {
        if (plain == null) {
            return;
        }
        BigDecimal number = new BigDecimal(plain);
        int digits = number.precision() - number.scale();
        integerDigits[notation] = Math.max(integerDigits[notation], digits);
        fractionDigits[notation] = Math.max(fractionDigits[notation], number.scale());
        exceedsLong |= digits > 19 || (digits == 19 && number.toBigInteger().bitLength() >= Long.SIZE);
    }
}
