package org.flotilladb.engine.internal.activity;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.internal.activity.StatementUsage.UsageKey;

/** The statements of one instance that have taken most time, and the sum of all others. Thread-safe. */
final class StatementStatistics {
    static final int MAX_STATEMENTS = 1000;

    /** A report travels in one message. Beyond this size, the plans of the faster statements are shortened. */
    private static final int WHOLE_PLANS_CHARS = 1_000_000;

    static final UsageKey OTHERS = new UsageKey("", StatementKind.OTHER, "(other statements)");

    /** Many go at once, so that a new statement has time to prove its weight, and few insertions sort. */
    private static final int EVICTED = MAX_STATEMENTS / 5;

    private final Map<UsageKey, StatementUsage> listed = new ConcurrentHashMap<>();

    /** Guarded by this. */
    private StatementTotals others = StatementTotals.NONE;

    /** Returns the object in which executions of this shape count. */
    StatementUsage list(StatementUsage usage) {
        StatementUsage known = usage.listedAs;
        if (known == null || !known.isListed) {
            known = listed.get(usage.key);
            known = known != null ? known : add(usage);
            usage.listedAs = known;
        }
        return known;
    }

    private synchronized StatementUsage add(StatementUsage usage) {
        if (listed.size() >= MAX_STATEMENTS) {
            record Weighed(StatementUsage usage, long totalNs) {}
            listed.values().stream()
                    .map(each -> new Weighed(each, each.totals(false).totalNs()))
                    .sorted(Comparator.comparingLong(Weighed::totalNs))
                    .limit(EVICTED)
                    .forEach(each -> evict(each.usage));
        }
        StatementUsage known = listed.computeIfAbsent(usage.key, key -> usage);
        known.isListed = true;
        return known;
    }

    private void evict(StatementUsage usage) {
        usage.isListed = false;
        listed.remove(usage.key);
        others = others.plus(usage.totals(true));
    }

    synchronized List<InstanceReport.StatementLine> lines() {
        List<InstanceReport.StatementLine> lines = new ArrayList<>();
        listed.values()
                .forEach(each -> lines.add(new InstanceReport.StatementLine(
                        each.key, each.totals(false), Objects.requireNonNullElse(each.plan, ""))));
        lines.sort(Comparator.comparingLong(line -> -line.totals().maxNs()));
        long planChars = 0;
        for (int i = 0; i < lines.size(); i++) {
            InstanceReport.StatementLine line = lines.get(i);
            planChars += line.plan().length();
            if (planChars > WHOLE_PLANS_CHARS) {
                lines.set(
                        i,
                        new InstanceReport.StatementLine(
                                line.key(), line.totals(), StatementShapes.shortened(line.plan())));
            }
        }
        lines.add(new InstanceReport.StatementLine(OTHERS, others, ""));
        lines.removeIf(line -> line.totals().calls() == 0);
        return lines;
    }
}
