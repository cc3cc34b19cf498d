package org.flotilladb.engine;

import java.util.HexFormat;
import java.util.Locale;

/**
 * How far a listener has come: a position, and what it has handled of the things that follow. Offsets sort like their texts, in the order
 * of delivery. See "Offsets" in docs/internals/history.md.
 *
 * @param position all commits up to here are handled
 * @param detail empty, or a constant of this class. Hexadecimal digits may follow {@link #ROWS} and {@link #CHANGES}
 */
public record ChangeOffset(String position, String detail) implements Comparable<ChangeOffset> {
    /** A RESET of each table is due. */
    public static final String RESET = "a";

    /** A RESET of each table is due, and then the rows of the position. */
    public static final String RESET_AND_ROWS = "ab";

    /** The rows of the position are due, after the one whose key follows. */
    public static final String ROWS = "b";

    /** Means the same as no detail, but sorts behind the details above. */
    public static final String STARTED = "c";

    /** The changes of the next timestamp are handled up to the one that follows. */
    public static final String CHANGES = "d";

    /** The changes of the next timestamp are handled, and the RESETs of its DDL statement are due. */
    public static final String DEFINITION = "e";

    private static final int TIMESTAMP_CHARS = 16;

    /** Does not check the position, which may be another moment. */
    public static ChangeOffset parse(String text) {
        int slash = text.indexOf('/');
        return slash < 0
                ? new ChangeOffset(text, "")
                : new ChangeOffset(
                        text.substring(0, slash),
                        text.substring(slash + 1).strip().toLowerCase(Locale.ROOT));
    }

    /** The detail with which a listener begins. */
    public static String start(boolean withReset, boolean withRows) {
        return withReset ? (withRows ? RESET_AND_ROWS : RESET) : (withRows ? ROWS : "");
    }

    public long timestamp() {
        return HexFormat.fromHexDigitsToLong(position, 0, TIMESTAMP_CHARS);
    }

    public ChangeOffset with(String otherDetail) {
        return new ChangeOffset(position, otherDetail);
    }

    /** Whether RESETs or existing rows are due before the changes. */
    public boolean isStarting() {
        return !detail.isEmpty() && detail.compareTo(STARTED) < 0;
    }

    /** The text for users. It omits a detail that only saves repetitions. */
    public String shown() {
        return isStarting() ? toString() : position;
    }

    @Override
    public int compareTo(ChangeOffset other) {
        int order = position.compareTo(other.position);
        return order != 0 ? order : detail.compareTo(other.detail);
    }

    @Override
    public String toString() {
        return detail.isEmpty() ? position : position + "/" + detail;
    }
}
