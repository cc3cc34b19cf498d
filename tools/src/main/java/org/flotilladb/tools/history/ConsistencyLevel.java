package org.flotilladb.tools.history;

import java.util.Locale;
import java.util.Set;

/**
 * The isolation levels, and the anomalies that each one allows. At every level, a transaction must see the commits that were acknowledged
 * before it began: Flotilla takes all timestamps from one source.
 */
public enum ConsistencyLevel {
    READ_COMMITTED(Set.of(
            AnomalyKind.NON_REPEATABLE_READ,
            AnomalyKind.G_SINGLE,
            AnomalyKind.G_NONADJACENT,
            AnomalyKind.G2_ITEM,
            AnomalyKind.LOST_UPDATE,
            AnomalyKind.LONG_FORK,
            AnomalyKind.WRITE_SKEW)),
    REPEATABLE_READ(Set.of(AnomalyKind.G2_ITEM, AnomalyKind.WRITE_SKEW)),
    SNAPSHOT(Set.of(AnomalyKind.G2_ITEM, AnomalyKind.WRITE_SKEW)),
    SERIALIZABLE(Set.of());

    private final Set<AnomalyKind> allowed;

    ConsistencyLevel(Set<AnomalyKind> allowed) {
        this.allowed = allowed;
    }

    public boolean forbids(AnomalyKind kind) {
        return !allowed.contains(kind);
    }

    /** The name in files and on the command line. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
