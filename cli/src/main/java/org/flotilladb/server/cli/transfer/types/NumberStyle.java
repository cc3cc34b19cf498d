package org.flotilladb.server.cli.transfer.types;

import java.math.BigDecimal;
import java.util.EnumMap;
import java.util.Map;

/**
 * Finds out whether one format writes all numbers of a column. Otherwise a number type would lose a difference, such as that between the
 * versions 1.1 and 1.10. Its memory does not depend on the number of rows.
 */
final class NumberStyle {
    /** Something that a format writes below a threshold, such as zeros up to two decimal places. */
    private enum Habit {
        TRAILING_ZEROS,
        TRAILING_ZEROS_BEFORE_EXPONENT,
        NO_GROUP_MARKS,
        PLUS,
        CAPITAL_E,
        PLUS_IN_EXPONENT,
        ZEROS_IN_EXPONENT,
        NO_LEADING_ZERO,
        NO_EXPONENT_WHEN_LARGE,
        NO_EXPONENT_WHEN_SMALL
    }

    /** The values that have a habit must all measure less than those without it. */
    private static final class Threshold {
        int highestWith = Integer.MIN_VALUE;
        int lowestWithout = Integer.MAX_VALUE;
    }

    /** The values that contradict an earlier one. */
    final ValueTally contradictions = new ValueTally();

    private final Map<Habit, Threshold> thresholds = new EnumMap<>(Habit.class);
    private String zero;
    private boolean fits;

    /** @param plain the value without group marks and with a decimal point */
    void add(long line, String value, String plain, BigDecimal number) {
        int start = NumberText.afterSign(plain, 0);
        int point = NumberText.afterDigits(plain, start);
        int end = plain.startsWith(".", point) ? NumberText.afterDigits(plain, point + 1) : point;
        int places = Math.max(0, end - point - 1);
        boolean hasExponent = end < plain.length();
        fits = number.signum() != 0 || isOnlyZero(value);

        Habit zeros = hasExponent ? Habit.TRAILING_ZEROS_BEFORE_EXPONENT : Habit.TRAILING_ZEROS;
        observePadding(zeros, places, places > 0 && plain.charAt(end - 1) == '0');
        if (hasExponent) {
            observeExponent(plain, end);
        }
        observe(Habit.NO_GROUP_MARKS, value.length() == plain.length(), point - start);
        if (number.signum() > 0) {
            observe(Habit.PLUS, start > 0, 0);
        }
        if (number.signum() != 0) {
            int magnitude = number.precision() - number.scale();
            if (magnitude > 0) {
                observe(Habit.NO_EXPONENT_WHEN_LARGE, !hasExponent, magnitude);
            } else {
                observe(Habit.NO_EXPONENT_WHEN_SMALL, !hasExponent, -magnitude);
            }
            if (magnitude <= 0 && !hasExponent) {
                observe(Habit.NO_LEADING_ZERO, point == start, 0);
            }
        }
        if (!fits) {
            contradictions.add(line, value);
        }
    }

    private void observeExponent(String plain, int letter) {
        int start = NumberText.afterSign(plain, letter + 1);
        observe(Habit.CAPITAL_E, plain.charAt(letter) == 'E', 0);
        if (plain.charAt(letter + 1) != '-') {
            observe(Habit.PLUS_IN_EXPONENT, start > letter + 1, 0);
        }
        observePadding(Habit.ZEROS_IN_EXPONENT, plain.length() - start, plain.charAt(start) == '0');
    }

    /** No value may have fewer digits than another one has filled with zeros. */
    private void observePadding(Habit habit, int digits, boolean isFilled) {
        observe(habit, false, digits + 1);
        if (isFilled) {
            observe(habit, true, digits);
        }
    }

    /** Like {@link #add}, for the most frequent kind of number. */
    void addSmallInteger(long line, String value) {
        boolean isNegative = value.charAt(0) == '-';
        int digits = value.length() - (isNegative ? 1 : 0);
        boolean isZero = value.charAt(value.length() - digits) == '0';
        fits = !isZero || isOnlyZero(value);
        observePadding(Habit.TRAILING_ZEROS, 0, false);
        observe(Habit.NO_GROUP_MARKS, true, digits);
        if (!isZero) {
            observe(Habit.NO_EXPONENT_WHEN_LARGE, true, digits);
            if (!isNegative) {
                observe(Habit.PLUS, false, 0);
            }
        }
        if (!fits) {
            contradictions.add(line, value);
        }
    }

    /** No type has a negative zero. */
    private boolean isOnlyZero(String value) {
        zero = zero == null ? value : zero;
        return value.equals(zero) && !value.startsWith("-");
    }

    private void observe(Habit habit, boolean has, int measure) {
        Threshold threshold = thresholds.computeIfAbsent(habit, missing -> new Threshold());
        if (has) {
            threshold.highestWith = Math.max(threshold.highestWith, measure);
        } else {
            threshold.lowestWithout = Math.min(threshold.lowestWithout, measure);
        }
        fits &= threshold.highestWith < threshold.lowestWithout;
    }
}
