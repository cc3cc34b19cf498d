package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.h2.index.Index;
import org.jspecify.annotations.Nullable;

/** The first inputs of a join with their steps. Immutable. */
record JoinOrder(@Nullable JoinOrder earlier, JoinInput input, JoinStep step, long inputs, double costNs) {
    /** With up to so many inputs the search keeps the best order of each subset. */
    private static final int MAX_COMPLETE_INPUTS = 10;

    /** With more it keeps some for each first input. The cheapest of all would be those that put off the large tables. */
    private static final int ORDERS_FOR_EACH_START = 8;

    /** Each row costs at least this much in the rest of the query. */
    private static final double LATER_ROW_NS = 200;

    /** A table without a condition may follow so few rows, as two nations in a report on the trade between them. */
    private static final double MAX_PRODUCT_ROWS = 16;

    /** @param index null for the cheapest one */
    static JoinOrder of(@Nullable JoinOrder earlier, JoinInput input, @Nullable Index index) {
        long before = earlier == null ? 0 : earlier.inputs;
        JoinStep step = input.step(before, earlier == null ? 1 : earlier.rows(), index);
        return new JoinOrder(
                earlier, input, step, before | input.bit, (earlier == null ? 0 : earlier.costNs) + step.costNs());
    }

    /** An estimate below one row is mostly wrong, and would make all later steps look free. */
    double rows() {
        return Math.max(1, step.keptRows());
    }

    private double rank() {
        return costNs + rows() * LATER_ROW_NS;
    }

    JoinInput first() {
        return earlier == null ? input : earlier.first();
    }

    List<JoinOrder> fromFirst() {
        List<JoinOrder> all = earlier == null ? new ArrayList<>() : earlier.fromFirst();
        all.add(this);
        return all;
    }

    /** Returns the cheapest order that begins with one of these. It depends only on the estimates, and on the order in FROM. */
    static JoinOrder cheapest(List<JoinInput> written, List<JoinOrder> starts) {
        List<JoinOrder> level = starts;
        for (int size = 1; size < written.size(); size++) {
            Map<Long, JoinOrder> next = new LinkedHashMap<>();
            for (JoinOrder order : level) {
                for (JoinOrder longer : order.continuations(written)) {
                    next.merge(longer.inputs, longer, (one, other) -> other.rank() < one.rank() ? other : one);
                }
            }
            Map<JoinInput, Integer> kept = new HashMap<>();
            level = new ArrayList<>(next.values());
            level.sort(Comparator.comparingDouble(JoinOrder::rank));
            if (written.size() > MAX_COMPLETE_INPUTS) {
                level.removeIf(each -> kept.merge(each.first(), 1, Integer::sum) > ORDERS_FOR_EACH_START);
            }
        }
        return Collections.min(level, Comparator.comparingDouble(JoinOrder::rank));
    }

    private List<JoinOrder> continuations(List<JoinInput> all) {
        List<JoinOrder> joined = new ArrayList<>();
        List<JoinOrder> products = new ArrayList<>();
        for (JoinInput next : all) {
            if ((inputs & next.bit) == 0 && (next.needs & ~inputs) == 0) {
                JoinOrder longer = of(this, next, null);
                ((next.neighbors & inputs) != 0 || longer.rows() <= MAX_PRODUCT_ROWS ? joined : products).add(longer);
            }
        }
        return joined.isEmpty() ? products : joined;
    }
}
