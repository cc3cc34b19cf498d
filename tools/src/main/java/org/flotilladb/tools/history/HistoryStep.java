package org.flotilladb.tools.history;

import java.util.Arrays;
import java.util.Locale;

/**
 * A read or write of one key within an operation. Immutable: no code may change the array.
 *
 * @param key a list, register, set, account or counter, depending on the workload
 * @param values the values that were written or read; null for a read without a result
 */
public record HistoryStep(Kind kind, int key, int[] values) {

    /** The kinds of steps. The brackets show the content of {@code values}. */
    public enum Kind {
        /** Reads a list, a register, a set or a balance [all elements]. */
        READ,
        /** Appends to a list [element]. */
        APPEND,
        /** Writes a register [value]. */
        WRITE,
        /** A compare-and-set of a register that had the expected value [expected, value]. */
        CAS,
        /** A compare-and-set of a register that had another value, and was not changed [expected, value]. */
        CAS_MISMATCH,
        /** Adds an element to a set, or a child to its parent [element]. */
        INSERT,
        /** Deletes the row with this key []. */
        DELETE,
        /** Transfers money from this account to another one [other account, amount]. */
        TRANSFER,
        /** Adds one to a counter []. */
        INCREMENT;

        /** The name in files. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public static HistoryStep read(int key, int... values) {
        return new HistoryStep(Kind.READ, key, values);
    }

    /** A read without a result. */
    public static HistoryStep unanswered(int key) {
        return new HistoryStep(Kind.READ, key, null);
    }

    public static HistoryStep append(int key, int element) {
        return new HistoryStep(Kind.APPEND, key, new int[] {element});
    }

    public static HistoryStep write(int key, int value) {
        return new HistoryStep(Kind.WRITE, key, new int[] {value});
    }

    public static HistoryStep cas(int key, int expected, int value) {
        return new HistoryStep(Kind.CAS, key, new int[] {expected, value});
    }

    public static HistoryStep insert(int key, int element) {
        return new HistoryStep(Kind.INSERT, key, new int[] {element});
    }

    public static HistoryStep delete(int key) {
        return new HistoryStep(Kind.DELETE, key, new int[0]);
    }

    public static HistoryStep transfer(int from, int to, int amount) {
        return new HistoryStep(Kind.TRANSFER, from, new int[] {to, amount});
    }

    public static HistoryStep increment(int key) {
        return new HistoryStep(Kind.INCREMENT, key, new int[0]);
    }

    public boolean isAnsweredRead() {
        return kind == Kind.READ && values != null;
    }

    /** This read with its result. */
    public HistoryStep answered(int... answer) {
        return new HistoryStep(kind, key, answer);
    }

    /** This compare-and-set, after the register had another value. */
    public HistoryStep mismatched() {
        return new HistoryStep(Kind.CAS_MISMATCH, key, values);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof HistoryStep that
                && kind == that.kind
                && key == that.key
                && Arrays.equals(values, that.values);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * kind.hashCode() + key) + Arrays.hashCode(values);
    }

    @Override
    public String toString() {
        return kind.label() + " " + key
                + (values == null ? " ?" : values.length == 0 && kind != Kind.READ ? "" : " " + text());
    }

    private String text() {
        return Arrays.toString(values).replace(",", "");
    }
}
