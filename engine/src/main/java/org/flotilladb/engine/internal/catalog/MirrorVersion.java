package org.flotilladb.engine.internal.catalog;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction;

/**
 * The version of the catalog that a mirror shows, and whether it is still the newest one. Most checks cost no request:
 * each timestamp brings the epoch of the catalog, and the version is read again only after the epoch has changed. Safe
 * for many threads.
 */
public final class MirrorVersion {
    /** The tables that have changed after one version, up to another one. */
    private record ChangedTables(long after, long upTo, Set<Long> tables) {}

    private final AutonomousTransactions transactions;
    private final long databaseId;
    private final List<byte[]> versionAndAnnouncement;
    private final List<byte[]> versionKey;
    private volatile long number;
    /** The last epoch at which the mirror was up to date and no DDL statement was announced. 0: none. */
    private volatile long epoch;

    /** The writes that have passed an announcement since that epoch. */
    private final AtomicLong passes = new AtomicLong();

    private volatile boolean retired;
    private volatile boolean isSound = true;
    private volatile boolean isSpoiled;
    private final Set<Long> spoiledTables = ConcurrentHashMap.newKeySet();
    /** The version of the last DDL statement on this mirror that has created or fenced a table. */
    private final Map<Long, Long> changedIn = new ConcurrentHashMap<>();

    private volatile long forgottenUpTo;

    /** The later versions are {@linkplain CatalogDifference#isPlain plain} up to this one. */
    private volatile long plainUpTo;

    /** The last result of {@link #changedTables}, so that each statement reads only the changes that are new. */
    private volatile ChangedTables known = new ChangedTables(-1, -1, Set.of());

    public MirrorVersion(AutonomousTransactions transactions, long databaseId) {
        this.transactions = transactions;
        this.databaseId = databaseId;
        this.versionKey = List.of(CatalogKeys.catalogVersion(databaseId));
        this.versionAndAnnouncement =
                List.of(CatalogKeys.catalogVersion(databaseId), CatalogKeys.announcement(databaseId));
    }

    public AutonomousTransactions transactions() {
        return transactions;
    }

    public KeySpace keySpace() {
        return transactions.keySpace();
    }

    public long databaseId() {
        return databaseId;
    }

    public long number() {
        return number;
    }

    /** For a change of the catalog that has no mirror. */
    public void changedTo(long newVersion) {
        number = newVersion;
    }

    /** Called after a DDL statement on this mirror has committed the next version. */
    public void changed(Collection<Long> fencedTables, Collection<Long> createdTables) {
        long next = number + 1;
        if (next % CatalogVersion.HISTORY_CHANGES == 0) {
            forgottenUpTo = next - CatalogVersion.HISTORY_CHANGES;
            changedIn.values().removeIf(version -> version <= forgottenUpTo);
        }
        fencedTables.forEach(table -> changedIn.put(table, next));
        createdTables.forEach(table -> changedIn.put(table, next));
        number = next;
    }

    /** Returns whether no DDL statement on this mirror has created or changed a table after a version. */
    public boolean isUnchangedSince(long table, long version) {
        return changedIn.getOrDefault(table, 0L) <= version && forgottenUpTo <= version;
    }

    public boolean isRetired() {
        return retired;
    }

    /** No transaction begins on the mirror any more. */
    public void retire() {
        isSound = false;
        retired = true;
    }

    /** Retires the mirror because the catalog has a later version. */
    public void outdate() {
        retired = true;
    }

    public void outdateBefore(long newest) {
        if (number < newest) {
            outdate();
        }
    }

    /** Returns whether nothing speaks against the mirror but its version. */
    public boolean isSound() {
        return isSound;
    }

    /**
     * Retires the mirror because H2 has run a DDL statement on it that has not committed. Open transactions leave it too, if they can.
     *
     * @param tables those that H2 has begun to change
     */
    public void spoil(Collection<Long> tables) {
        spoiledTables.addAll(tables);
        isSpoiled = true;
        retire();
    }

    /** Returns whether the objects may differ from the catalog of this version. */
    public boolean isSpoiled() {
        return isSpoiled;
    }

    /** Returns whether a session that cannot leave the mirror must not use this table. */
    public boolean isSpoiled(long table) {
        return isSpoiled && spoiledTables.contains(table);
    }

    /** Returns the tables that DDL statements have changed after a version and up to now. Null means that they are unknown. */
    public Set<Long> changedAfter(long version) {
        return transactions.read(reader ->
                CatalogVersion.of(reader.peekAll(versionKey).get(0)).touchedSince(version, reader, databaseId));
    }

    /** Reads the newest version before the mirror loads the catalog, and more at the same timestamp. */
    public <T> T read(Function<KeyTransaction, T> more) {
        long epochBefore = keySpace().catalogEpoch(true);
        return transactions.read(reader -> {
            List<byte[]> found = reader.peekAll(versionAndAnnouncement);
            number = StoredNumber.of(found.get(0));
            noteUpToDate(found, epochBefore);
            return more.apply(reader);
        });
    }

    /** Takes the version of the rows that the mirror loads. The catalog may have changed since {@link #read}. */
    public void loads(KeyTransaction readerOfRows) {
        long loaded = StoredNumber.of(readerOfRows.peekAll(versionKey).get(0));
        if (loaded != number) {
            epoch = 0;
            number = loaded;
        }
    }

    /**
     * Returns whether the mirror is as new as a timestamp. Retires the mirror if it is not.
     *
     * @param reader a transaction that has its timestamp
     * @param epochBefore the epoch that was known before the timestamp was taken
     */
    public boolean isCurrent(KeyTransaction reader, long epochBefore) {
        if (retired) {
            return false;
        }
        if (keySpace().catalogEpoch(false) == epoch) {
            return true;
        }
        List<byte[]> found = reader.peekAll(versionAndAnnouncement);
        if (StoredNumber.of(found.get(0)) != number) {
            outdate();
            return false;
        }
        noteUpToDate(found, epochBefore);
        return true;
    }

    /**
     * Remembers the epoch, so that the next checks make no request. While a DDL statement is announced, each check
     * reads the version. The version was read after {@code epochBefore}, so it is valid for that epoch, and perhaps not
     * for a newer one.
     */
    private void noteUpToDate(List<byte[]> found, long epochBefore) {
        if (found.get(1) == null && epochBefore > epoch) {
            epoch = epochBefore;
            passes.set(0);
        }
    }

    long countPass() {
        return passes.incrementAndGet();
    }

    /**
     * Returns whether the mirror is as new as the catalog, for a statement that reads the newest versions. The
     * statement has fixed the state of its rows before: a DDL statement commits its version before any row that this
     * mirror cannot read.
     */
    public boolean isNewest(KeyTransaction reader) {
        return isVersion(reader.peekAll(versionKey).get(0));
    }

    /** Returns whether a read of the newest versions shows that the mirror has the newest catalog. */
    public boolean isNewestNow() {
        if (!keySpace().servesNewest() || retired) {
            return false;
        }
        StatementTransaction reader = transactions.newestReader();
        try {
            return readNewest(reader) && isNewest(reader);
        } catch (KeySpaceException e) {
            return false;
        } finally {
            reader.rollback();
        }
    }

    /** Returns whether the mirror shows the version that is stored in this value of the version key. */
    public boolean isVersion(byte[] stored) {
        return !retired && StoredNumber.of(stored) == number;
    }

    byte[] key() {
        return versionKey.get(0);
    }

    /** Starts reading the newest catalog rows in a transaction. Returns false if no replica can serve them now. */
    public boolean readNewest(StatementTransaction reader) {
        reader.beginStatement();
        return reader.readNewest(key(), false) || reader.readNewestRemotely(key());
    }

    /**
     * Returns the tables that DDL statements have changed since this version, for a transaction that cannot move to a
     * newer mirror. Null means that every table may have changed.
     */
    public Set<Long> changedTables(KeyTransaction reader, long epochBefore) {
        if (!retired && keySpace().catalogEpoch(false) == epoch) {
            return Set.of();
        }
        List<byte[]> found = reader.peekAll(versionAndAnnouncement);
        if (StoredNumber.of(found.get(0)) == number) {
            noteUpToDate(found, epochBefore);
            return Set.of();
        }
        CatalogVersion stored = CatalogVersion.of(found.get(0));
        long own = number;
        ChangedTables before = known;
        if (before.after != own || before.upTo > stored.number()) {
            before = new ChangedTables(own, own, Set.of());
        }
        if (before.upTo >= stored.number()) {
            return before.tables;
        }
        Set<Long> tables = stored.touchedSince(before.upTo, reader, databaseId);
        if (tables != null) {
            tables.addAll(before.tables);
            known = new ChangedTables(own, stored.number(), tables);
        }
        return tables;
    }

    /** Like {@link #changedTables}, for a statement that begins on the outdated mirror. Null if more than tables may have changed. */
    public Set<Long> onlyChangedTables(KeyTransaction reader, long epochBefore) {
        long from = Math.max(number, plainUpTo);
        long to = StoredNumber.of(reader.peekAll(versionKey).get(0));
        if (to > from) {
            CatalogDifference difference = CatalogDifference.between(reader, databaseId, from, to);
            if (difference == null || !difference.isPlain()) {
                return null;
            }
            plainUpTo = to;
        }
        return isSound ? changedTables(reader, epochBefore) : null;
    }

    /** Returns the announcement of the DDL statement that runs now, or null. The writer has its timestamp. */
    public byte[] announcement(KeyTransaction writer, long epochBefore) {
        if (!retired && keySpace().catalogEpoch(false) == epoch) {
            return null;
        }
        List<byte[]> found = writer.peekAll(versionAndAnnouncement);
        if (StoredNumber.of(found.get(0)) == number) {
            noteUpToDate(found, epochBefore);
        }
        return found.get(1);
    }
}
