package org.flotilladb.tools.history.lists;

import java.util.HashMap;
import java.util.Map;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryStep;

/** Visits the reads of one operation, and separates its own appends from those of other operations. */
final class ListReads {

    private ListReads() {}

    interface Visitor {
        /**
         * @param own the number of elements that the operation has appended to this list before the read
         * @param foreignLength the length of the list without the operation's own elements at its end
         */
        void read(HistoryStep read, int own, int foreignLength);
    }

    static void visit(ClientOperation operation, Visitor visitor) {
        Map<Integer, int[]> own = new HashMap<>();
        for (HistoryStep step : operation.steps()) {
            if (step.kind() == HistoryStep.Kind.APPEND) {
                own.merge(step.key(), step.values(), ListReads::joined);
            } else if (step.isAnsweredRead()) {
                int[] mine = own.getOrDefault(step.key(), new int[0]);
                visitor.read(step, mine.length, foreignLength(step.values(), mine));
            }
        }
    }

    private static int[] joined(int[] before, int[] next) {
        int[] all = java.util.Arrays.copyOf(before, before.length + 1);
        all[before.length] = next[0];
        return all;
    }

    /** The length of the list without the own elements at its end. */
    private static int foreignLength(int[] list, int[] own) {
        int length = list.length;
        while (length > 0 && contains(own, list[length - 1])) {
            length--;
        }
        return length;
    }

    private static boolean contains(int[] values, int wanted) {
        for (int value : values) {
            if (value == wanted) {
                return true;
            }
        }
        return false;
    }
}
