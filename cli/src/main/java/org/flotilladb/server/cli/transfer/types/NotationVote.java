package org.flotilladb.server.cli.transfer.types;

import java.util.Objects;

/** Counts which of two notations the values of a column fit. */
final class NotationVote {
    final ValueTally onlyFirst = new ValueTally();
    final ValueTally onlySecond = new ValueTally();

    /** Values that fit both notations, with different meanings. */
    final ValueTally ambiguous = new ValueTally();

    /** Takes the meanings of a value in both notations; null if it has none. */
    void add(long line, String value, Object first, Object second) {
        if (!Objects.equals(first, second)) {
            (second == null ? onlyFirst : first == null ? onlySecond : ambiguous).add(line, value);
        }
    }

    boolean isMixed() {
        return onlyFirst.any() && onlySecond.any();
    }

    /** Whether the values do not show which meaning the ambiguous ones have. */
    boolean isUndecided() {
        return ambiguous.any() && onlyFirst.any() == onlySecond.any();
    }

    boolean prefersSecond() {
        return onlySecond.count() > onlyFirst.count();
    }

    /** Whether the notation changes the result. */
    boolean matters() {
        return onlyFirst.any() || onlySecond.any() || ambiguous.any();
    }

    /** The values that do not fit a notation. */
    ValueTally against(boolean isSecond) {
        return isSecond ? onlyFirst : onlySecond;
    }
}
