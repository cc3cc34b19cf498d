package org.flotilladb.sqltests.load;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the acknowledged commits outside of the database, with the amount that each transaction moved, and the
 * transactions with an unknown outcome. In memory, and optionally in a journal. Safe for use by many threads.
 */
public final class CommitLedger {

    private final Map<Long, Integer> amounts = new ConcurrentHashMap<>();
    private final Set<Long> unknown = ConcurrentHashMap.newKeySet();
    private final CommitJournal journal;

    public CommitLedger() {
        this(null);
    }

    /** @param journal receives each commit before it is counted, and syncs it; or null */
    public CommitLedger(CommitJournal journal) {
        this.journal = journal;
    }

    /** Records that the commit of {@code id} returned. */
    public void add(long id, int amount) {
        if (journal != null) {
            journal.acknowledged(id, amount);
        }
        Integer before = amounts.put(id, amount);
        if (before != null) {
            throw new IllegalStateException("transaction " + id + " was acknowledged twice");
        }
    }

    /** Records that the outcome of {@code id} is unknown. */
    public void addUnknown(long id) {
        if (journal != null) {
            journal.unknown(id);
        }
        unknown.add(id);
    }

    public int count() {
        return amounts.size();
    }

    public int unknownCount() {
        return unknown.size();
    }

    Map<Long, Integer> amounts() {
        return amounts;
    }

    boolean isUnknown(long id) {
        return unknown.contains(id);
    }
}
