package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.CatalogUsers;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.StateReader;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.security.SHA256;

/**
 * A database that a restore is writing. It has a new number and no name, so no client can open it. The key {@link CatalogKeys#restore}
 * records the number, so that the next restore can remove the keys after a crash. Thread-safe.
 */
public final class StagedDatabase {
    private static final int MAX_ATTEMPTS = 6;

    /** Each transaction of this class may be repeated after it has committed. */
    private static final Predicate<Exception> IS_TEMPORARY =
            ConflictBackoff.after(FailureKind.LOCK_TIMEOUT, FailureKind.UNAVAILABLE, FailureKind.UNKNOWN_OUTCOME);

    private final RestoreTarget target;
    private final long number;
    private final long replaced;
    private final PortableKeys portable;
    private final byte[] record;

    private StagedDatabase(RestoreTarget target, long number, long replaced) {
        this.replaced = replaced;
        this.target = target;
        this.number = number;
        this.portable = new PortableKeys(number);
        this.record = CatalogKeys.restore(target.database());
    }

    /**
     * Checks that the target is empty, and replaces an earlier restore of it.
     *
     * @param replaced the number of a target that need not be empty, or 0
     */
    static StagedDatabase begin(RestoreTarget target, long replaced) {
        new DatabaseDirectory(target.keySpace()).removeKeys(target.database(), () -> {});
        long number = commit(target, transaction -> {
            checkEmpty(transaction, target, replaced);
            dropStaged(transaction, target);
            long next = DatabaseDirectory.takeNumber(transaction);
            transaction.put(CatalogKeys.restore(target.database()), StoredNumber.toBytes(next));
            return next;
        });
        return new StagedDatabase(target, number, replaced);
    }

    /** Removes the unfinished restore of any process. Returns false if there is none. */
    public static boolean discardAny(RestoreTarget target) {
        boolean hadReplaced = new DatabaseDirectory(target.keySpace()).removeKeys(target.database(), () -> {});
        return commit(target, transaction -> dropStaged(transaction, target)) != 0 || hadReplaced;
    }

    /** Removes this restore, unless it was published or replaced. */
    void discard() {
        new AutonomousTransactions(target.keySpace())
                .run(transaction -> isCurrent(transaction) ? dropStaged(transaction, target) : 0);
    }

    /** Writes the keys of a backup, which ascend. */
    void load(StateReader keys, int threads) throws IOException, SQLException {
        try (RunWriter writer = new RunWriter(threads, this::write)) {
            while (keys.next()) {
                writer.add(portable.toStored(keys.key()), keys.value());
            }
            writer.flush();
        }
    }

    private void write(Consumer<KeyTransaction> writes) {
        commit(target, transaction -> {
            checkCurrent(transaction);
            // A restore that replaces this one drops its ranges, and no write may be committed in a dropped range.
            transaction.lockShared(record);
            writes.accept(transaction);
            return 0;
        });
    }

    long number() {
        return number;
    }

    boolean replacesData() {
        return replaced != 0;
    }

    /** Gives the database its name, in one transaction with its last changes. The caller removes the keys of a replaced database. */
    void publish(Consumer<KeyTransaction> lastChanges) {
        byte[] name = CatalogKeys.databaseByName(target.database());
        commit(target, transaction -> {
            if (StoredNumber.of(transaction.get(name)) != number) {
                checkCurrent(transaction);
                long existing = checkEmpty(transaction, target, replaced);
                if (existing != 0) {
                    DatabaseDirectory.retire(transaction, target.database(), existing);
                }
                transaction.changesCatalog();
                lastChanges.accept(transaction);
                transaction.put(name, StoredNumber.toBytes(number));
                transaction.delete(record);
            }
            return 0;
        });
        target.keySpace().raiseCatalogEpoch();
    }

    private boolean isCurrent(KeyTransaction transaction) {
        return StoredNumber.of(transaction.get(record)) == number;
    }

    private void checkCurrent(KeyTransaction transaction) {
        if (!isCurrent(transaction)) {
            throw BackupErrors.refused("Another command has replaced or discarded this restore of the database "
                    + target.database() + ": run one restore at a time.");
        }
    }

    /** Returns 1 if there was a restore, otherwise 0. */
    private static long dropStaged(KeyTransaction transaction, RestoreTarget target) {
        byte[] record = CatalogKeys.restore(target.database());
        byte[] stored = transaction.get(record);
        if (stored == null) {
            return 0;
        }
        if (StoredNumber.of(stored) != 0) {
            CatalogKeys.all(StoredNumber.of(stored)).forEach(prefix -> KeyRangeRemoval.dropRange(transaction, prefix));
        }
        transaction.delete(record);
        return 1;
    }

    /** Returns the number of the database with the name of the target, or 0 if there is none. */
    private static long checkEmpty(KeyTransaction transaction, RestoreTarget target, long replaced) {
        long existing = StoredNumber.of(transaction.get(CatalogKeys.databaseByName(target.database())));
        if (existing == 0) {
            return 0;
        }
        CatalogSummary catalog = new CatalogSummary();
        for (KeyCursor rows = scan(transaction, CatalogKeys.catalogRows(existing)); rows.next(); ) {
            catalog.add(rows.value());
        }
        if (!catalog.isEmpty() && existing != replaced) {
            throw BackupErrors.refused(
                    "The database " + target.database()
                            + " is not empty: choose another name or directory. To return it to a state of its own backups, add --replace.");
        }
        // The nodes of a protected cluster accept these writes only from its administrators.
        if (!target.keySpace().isProtected()
                && !catalog.acceptsAdministrator(target.user(), target.password())
                && !administersCluster(transaction, target)) {
            throw new KeySpaceException(
                    FailureKind.NOT_AUTHENTICATED,
                    "The database " + target.database()
                            + " exists, and only its administrator may replace it: check the user and the password.");
        }
        return existing;
    }

    private static boolean administersCluster(KeyTransaction transaction, RestoreTarget target) {
        return CatalogUsers.read(transaction, DatabaseDirectory.MAIN, CatalogUsers.NONE)
                .isAdministrator(
                        target.user(),
                        SHA256.getKeyPasswordHash(
                                target.user(), target.password().toCharArray()));
    }

    private static KeyCursor scan(KeyTransaction transaction, byte[] prefix) {
        return transaction.scan(prefix, KeyBytes.after(prefix), false, 0);
    }

    /** Also outlasts an election, and the locks of a killed restore. */
    static long commit(RestoreTarget target, AutonomousTransactions.Work work) {
        return ConflictBackoff.repeat(
                MAX_ATTEMPTS, IS_TEMPORARY, () -> new AutonomousTransactions(target.keySpace()).run(work));
    }
}
