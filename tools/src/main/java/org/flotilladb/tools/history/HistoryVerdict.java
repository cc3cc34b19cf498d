package org.flotilladb.tools.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The result of a checker: the number of anomalies of each kind, the first ones in full, and the parts that it could not decide. */
public final class HistoryVerdict {

    /** How many anomalies of each kind are kept in full. The others are only counted. */
    private static final int KEPT = 10;

    private final Map<AnomalyKind, Long> counts = new EnumMap<>(AnomalyKind.class);
    private final Map<AnomalyKind, List<FoundAnomaly>> kept = new EnumMap<>(AnomalyKind.class);
    private final List<String> undecided = new ArrayList<>();

    public void add(FoundAnomaly anomaly) {
        counts.merge(anomaly.kind(), 1L, Long::sum);
        List<FoundAnomaly> same = kept.computeIfAbsent(anomaly.kind(), kind -> new ArrayList<>());
        if (same.size() < KEPT) {
            same.add(anomaly);
        }
    }

    /** Adds a part of the history that has exceeded a limit of the checker, so that it has no verdict. */
    public void addUndecided(String sentence) {
        if (undecided.size() < KEPT) {
            undecided.add(sentence);
        }
    }

    public Map<AnomalyKind, Long> counts() {
        return Collections.unmodifiableMap(counts);
    }

    public long count(AnomalyKind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    /** The anomalies that were kept in full, in the order of {@link AnomalyKind}. */
    public List<FoundAnomaly> anomalies() {
        return kept.values().stream().flatMap(List::stream).toList();
    }

    /** Those of {@link #anomalies} that this level forbids. */
    public List<FoundAnomaly> forbidden(ConsistencyLevel level) {
        return anomalies().stream().filter(each -> level.forbids(each.kind())).toList();
    }

    public List<String> undecided() {
        return Collections.unmodifiableList(undecided);
    }
}
