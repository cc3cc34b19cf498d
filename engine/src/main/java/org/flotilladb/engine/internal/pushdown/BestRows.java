package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.h2.value.Value;

/** Keeps the first rows in an order, of rows that arrive in any order. Not thread-safe. */
final class BestRows<T> {
    /** @param keys what the order compares */
    record Kept<T>(Value[] keys, T row, long sizeBytes) {}

    private final int count;
    private final Comparator<Value[]> order;
    private final List<Kept<T>> kept = new ArrayList<>();
    /** Null until there are enough rows. */
    private Value[] worst;

    private long sizeBytes;

    BestRows(int count, Comparator<Value[]> order) {
        this.count = count;
        this.order = order;
    }

    boolean admits(Value[] keys) {
        return worst == null || order.compare(keys, worst) < 0;
    }

    void add(Value[] keys, T row, long rowBytes) {
        kept.add(new Kept<>(keys, row, rowBytes));
        sizeBytes += rowBytes;
        if (kept.size() >= 2 * count) {
            sorted();
        }
    }

    int size() {
        return kept.size();
    }

    long sizeBytes() {
        return sizeBytes;
    }

    List<Kept<T>> sorted() {
        kept.sort(Comparator.comparing(Kept::keys, order));
        while (kept.size() > count) {
            sizeBytes -= kept.remove(kept.size() - 1).sizeBytes;
        }
        worst = kept.size() == count ? kept.get(count - 1).keys : null;
        return kept;
    }
}
