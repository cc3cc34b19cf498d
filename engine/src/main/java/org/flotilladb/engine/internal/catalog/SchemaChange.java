package org.flotilladb.engine.internal.catalog;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.message.DbException;

/**
 * A DDL statement that changes the catalog in this transaction. It protects the tables from writers that still use the
 * old catalog, because such a writer would not, for example, add entries to a new index. Before the statement reads the
 * rows of a table, it
 *
 * <ol>
 *   <li>announces itself and the table in an autonomous transaction,
 *   <li>raises the epoch of the catalog, which every later timestamp carries,
 *   <li>raises the fence of the table in all its Regions,
 *   <li>takes a new timestamp for its reads.
 * </ol>
 *
 * Each transaction that writes a table sends the read timestamp of the statement that has planned the write. A Region
 * rejects writes with a timestamp before its fence. So there are two cases for a writer:
 *
 * <ul>
 *   <li>Its timestamp is older than the epoch. It commits before the fence is raised, and the DDL statement reads its
 *       rows, or it cannot commit.
 *   <li>Its timestamp carries the new epoch. The writer reads the announcement, and waits for the end of the DDL
 *       statement.
 * </ul>
 *
 * The commit of the DDL statement deletes the announcement. If another process has deleted it before, because it
 * considered this process dead, the commit fails. Used by the thread of the session.
 */
public final class SchemaChange {
    /** In an announcement, this number takes the place of a table, and shows that a job changes the catalog. */
    private static final long BY_JOB = -1;

    /** A job's change of the catalog is short. The lock of a job whose process was killed ends within this time. */
    private static final long JOB_TIMEOUT_MS = 15_000;

    private static final int PASSES_BEFORE_CHECK = 64;

    private final MirrorVersion mirror;
    private final long token = ThreadLocalRandom.current().nextLong();
    private final TreeSet<Long> tables = new TreeSet<>();
    private final TreeSet<Long> revocations = new TreeSet<>();
    /** Null if each process must load the whole catalog. */
    private CatalogDifference difference = new CatalogDifference();

    private byte[] announced;
    private byte[] guardedKey;
    private boolean isByJob;

    public SchemaChange(MirrorVersion mirror) {
        this.mirror = mirror;
    }

    /** Begins a change that waits for no locks of open transactions, so these transactions may wait for it. */
    public static SchemaChange byJob(MirrorVersion mirror) {
        SchemaChange change = new SchemaChange(mirror);
        change.isByJob = true;
        return change;
    }

    public static boolean isByJob(byte[] announcement) {
        return names(announcement, BY_JOB);
    }

    private byte[] announcementKey() {
        return CatalogKeys.announcement(mirror.databaseId());
    }

    public Set<Long> fencedTables() {
        return tables;
    }

    public boolean fences(long table) {
        return tables.contains(table);
    }

    /** Returns whether an announcement contains a table. */
    public static boolean names(byte[] announcement, long table) {
        if (announcement == null) {
            return false;
        }
        ByteBuffer in = ByteBuffer.wrap(announcement, Long.BYTES, announcement.length - Long.BYTES);
        while (in.hasRemaining()) {
            if (in.getLong() == table) {
                return true;
            }
        }
        return false;
    }

    /** Announces to all processes that the catalog changes. */
    public void announce() {
        if (announced == null) {
            replaceAnnouncement();
        }
    }

    /**
     * Makes all mirrors notice the commit even if {@link #raiseEpoch} never succeeds, because this process dies or loses the cluster.
     * The writers of a table have the announcement that comes with its fence.
     */
    public void announceCommit() {
        if (!mirror.keySpace().keepsEpochInMemory()) {
            announce();
        }
    }

    /** Takes the place of a fence for a table that this statement has created: no other transaction knows its number. */
    public void ownsNewTable(long table) {
        tables.add(table);
    }

    /** Called for each row of the catalog that the commit writes. A definition is null if the row does not exist. */
    public void changesRow(int id, Definition before, Definition after) {
        difference.add(id, before, after);
    }

    /** Called in place of {@link #changesRow} if the objects change without their rows. */
    public void changesAllObjects() {
        difference = null;
    }

    /** Adds marks of {@link Revocations} to the next version. */
    public void revokes(Collection<Long> marks) {
        revocations.addAll(marks);
    }

    private void replaceAnnouncement() {
        ByteBuffer value = ByteBuffer.allocate(Long.BYTES * (1 + tables.size() + (isByJob ? 1 : 0)))
                .putLong(token);
        tables.forEach(value::putLong);
        if (isByJob) {
            value.putLong(BY_JOB);
        }
        byte[] next = value.array();
        byte[] before = announced;
        mirror.transactions().run(own -> {
            byte[] there = own.get(announcementKey());
            // An announcement that exists before this one belongs to a dead process: the lock on the catalog was free.
            if (before != null && !Arrays.equals(there, before)) {
                throw takenOver();
            }
            // The statement may be a DROP, which must work on a full disk.
            own.makesRoom();
            own.put(announcementKey(), next);
            return 0;
        });
        announced = next;
        mirror.keySpace().raiseCatalogEpoch();
    }

    /**
     * Keeps other transactions from writing a table. The caller takes a new timestamp afterwards. Fails with LOCK_TIMEOUT if a
     * transaction with locks of FOR UPDATE does not end in time, because other work may rely on them.
     *
     * @param lockTimeoutMs how long to wait for transactions that are committing
     */
    public void fence(long table, long lockTimeoutMs) {
        if (!announce(Set.of(table))) {
            return;
        }
        guardedKey = mirror.keySpace()
                .raiseFenceUnlessGuarded(CatalogKeys.tablePrefix(mirror.databaseId(), table), lockTimeoutMs);
        if (guardedKey != null) {
            tables.remove(table);
            throw new KeySpaceException(
                    FailureKind.LOCK_TIMEOUT,
                    "An open transaction has locked rows of the table with FOR UPDATE: run the statement again after its"
                            + " end, or set a longer LOCK_TIMEOUT.");
        }
    }

    /** Returns the locked key for which {@link #fence} has failed, or null. */
    public byte[] guardedKey() {
        return guardedKey;
    }

    /**
     * Like {@link #fence}, but does not raise a fence if a transaction of another process has locked rows of its
     * table. The caller must then withdraw this DDL statement.
     *
     * @return a locked key, or null if the tables are fenced
     */
    public byte[] fenceUnlessLocked(Set<Long> more, long lockTimeoutMs) {
        if (!announce(more)) {
            return null;
        }
        for (long table : more) {
            byte[] lockedKey = mirror.keySpace()
                    .raiseFenceUnlessLocked(CatalogKeys.tablePrefix(mirror.databaseId(), table), lockTimeoutMs);
            if (lockedKey != null) {
                tables.removeAll(more);
                return lockedKey;
            }
        }
        return null;
    }

    /** Adds tables to the announcement. Returns false if the announcement contains them already. */
    private boolean announce(Set<Long> more) {
        if (!tables.addAll(more)) {
            return false;
        }
        replaceAnnouncement();
        return true;
    }

    /**
     * Throws if another process has taken over the right to change the catalog. Called in each transaction that writes
     * for this statement.
     */
    public void checkAnnounced(KeyTransaction own) {
        if (!Arrays.equals(own.get(announcementKey()), announced)) {
            throw takenOver();
        }
    }

    private static KeySpaceException takenOver() {
        return new KeySpaceException(
                FailureKind.STALE_SCHEMA, "another process has taken over the right to change the catalog");
    }

    /**
     * Adds the new version of the catalog to the transaction that is about to commit. Rolls the transaction back if
     * this fails.
     */
    public void complete(KeyTransaction ending) {
        boolean isComplete = false;
        try {
            addVersion(ending);
            isComplete = true;
        } finally {
            if (!isComplete) {
                ending.rollback();
            }
        }
    }

    private void addVersion(KeyTransaction ending) {
        ending.beginStatement();
        byte[] versionKey = CatalogKeys.catalogVersion(mirror.databaseId());
        CatalogVersion before = CatalogVersion.of(ending.get(versionKey));
        byte[] there = ending.get(announcementKey());
        if (before.number() != mirror.number() || (announced != null && !Arrays.equals(there, announced))) {
            throw new KeySpaceException(
                    FailureKind.CONFLICT,
                    "The catalog was changed by another process while this statement changed it: run it again.");
        }
        ending.changesCatalog();
        before.writeNext(
                ending,
                mirror.databaseId(),
                Stream.concat(tables.stream(), revocations.stream()).toList());
        if (difference != null) {
            difference.write(ending, mirror.databaseId(), before.number() + 1, !tables.isEmpty());
        }
        if (there != null) {
            ending.delete(announcementKey());
        }
    }

    /** Called after the commit. Other processes find the new version of the catalog with their next timestamp. */
    public void raiseEpoch() {
        try {
            mirror.keySpace().raiseCatalogEpoch();
        } catch (KeySpaceException e) {
            throw new KeySpaceException(
                    FailureKind.UNKNOWN_OUTCOME,
                    "The change of the catalog is committed, but other processes may notice it late: " + e.getMessage(),
                    e);
        }
    }

    /** Removes the announcement of a statement that has changed nothing, so that writers can continue. */
    public void withdraw() {
        if (announced != null) {
            removeAnnouncement(mirror, announced);
        }
    }

    private static void removeAnnouncement(MirrorVersion mirror, byte[] announcement) {
        byte[] key = CatalogKeys.announcement(mirror.databaseId());
        try {
            mirror.transactions().run(own -> {
                if (Arrays.equals(own.get(key), announcement)) {
                    own.delete(key);
                }
                return 0;
            });
        } catch (KeySpaceException e) {
            // The next transaction that waits for this announcement removes it.
        }
    }

    /**
     * Waits for the end of the DDL statement with this announcement. Then removes the announcement, in case its process
     * has died.
     *
     * @param lockTimeoutMs how long to wait
     */
    public static void await(MirrorVersion mirror, byte[] announcement, long lockTimeoutMs) {
        long timeoutMs = isByJob(announcement) ? Math.max(lockTimeoutMs, JOB_TIMEOUT_MS) : lockTimeoutMs;
        mirror.transactions().awaitUnlocked(CatalogKeys.catalogVersion(mirror.databaseId()), timeoutMs);
        removeAnnouncement(mirror, announcement);
    }

    /**
     * Called by a writer of a table that the announcement does not name. Checks at doubling intervals whether its process
     * has died. It would otherwise stay until the next DDL statement, and cost each statement a read of the version.
     */
    public static void passed(MirrorVersion mirror, byte[] announcement) {
        long passes = mirror.countPass();
        if (passes < PASSES_BEFORE_CHECK || Long.bitCount(passes) > 1) {
            return;
        }
        try {
            mirror.transactions().awaitUnlocked(CatalogKeys.catalogVersion(mirror.databaseId()), 0);
            removeAnnouncement(mirror, announcement);
        } catch (KeySpaceException e) {
            // The DDL statement still runs, or a later writer checks again.
        }
    }

    /**
     * Called before a transaction's conflict is reported. If a job is changing the catalog, this waits for the end, so
     * that the next attempt does not fail for the same reason. Never throws.
     */
    public static void awaitJob(MirrorVersion mirror) {
        try {
            byte[] key = CatalogKeys.announcement(mirror.databaseId());
            byte[] announcement = mirror.transactions().read(reader -> reader.get(key));
            if (isByJob(announcement)) {
                await(mirror, announcement, 0);
            }
        } catch (KeySpaceException | DbException e) {
            // The caller reports the conflict.
        }
    }
}
