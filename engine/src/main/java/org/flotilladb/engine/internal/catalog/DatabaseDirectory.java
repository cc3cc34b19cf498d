package org.flotilladb.engine.internal.catalog;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** Lists and drops the databases of a key space. Safe for many threads. */
public final class DatabaseDirectory {
    /** The database whose administrators administer the cluster. */
    public static final String MAIN = "main";

    /** The last version of the catalog of a database that was dropped, or replaced by a restore. */
    public static final long LAST_VERSION = Long.MAX_VALUE;

    private static final long FENCE_WAIT_MS = 30_000;

    private final AutonomousTransactions transactions;

    public DatabaseDirectory(KeySpace keySpace) {
        this.transactions = new AutonomousTransactions(keySpace);
    }

    /** Returns the number for a new database. A new cluster enforces rights from its first database on. */
    public static long takeNumber(KeyTransaction transaction) {
        long next = StoredNumber.of(transaction.get(CatalogKeys.nextDatabase())) + 1;
        transaction.put(CatalogKeys.nextDatabase(), StoredNumber.toBytes(next));
        if (next == 1) {
            transaction.put(CatalogKeys.enforcesRights(), StoredNumber.toBytes(1));
        }
        return next;
    }

    /** Returns the number for a database that begins empty. Its mark tells it from those that may have written backups without an identity. */
    public static long takeNumberOfEmpty(KeyTransaction transaction) {
        long number = takeNumber(transaction);
        transaction.put(CatalogKeys.identity(number), new byte[] {0});
        return number;
    }

    public static KeySpaceException unfinishedRestore(String name) {
        return new KeySpaceException(
                FailureKind.REFUSED,
                "The restore of the database " + name
                        + " has not finished: wait for it. A restore at the start of the nodes needs nothing else. Only if the"
                        + " command './flotilla restore' was interrupted, run it again, or remove its partial data with the option --discard.");
    }

    /** The names of all databases, the oldest first. */
    public List<String> names() {
        return new ArrayList<>(namesByNumber().values());
    }

    public SortedMap<Long, String> namesByNumber() {
        byte[] prefix = CatalogKeys.databaseNames();
        return transactions.read(reader -> {
            TreeMap<Long, String> names = new TreeMap<>();
            for (KeyCursor cursor = scan(reader, prefix); cursor.next(); ) {
                byte[] key = cursor.key();
                String name = new String(key, prefix.length, key.length - prefix.length, StandardCharsets.UTF_8);
                names.put(StoredNumber.of(cursor.value()), name);
            }
            return names;
        });
    }

    /**
     * Drops a database, also while other processes use it. The first transaction removes its name and ends its catalog. Its keys are
     * removed in a second one, when no writer can commit any more. A repeated call completes an interrupted one.
     *
     * @return false if there is no such database
     */
    public boolean drop(String name) {
        boolean wasInterrupted = removeKeys(name, () -> {});
        transactions.run(transaction -> {
            byte[] number = transaction.get(CatalogKeys.databaseByName(name));
            if (number != null) {
                DroppedSchedule.record(transaction, name, StoredNumber.of(number));
                retire(transaction, name, StoredNumber.of(number));
            }
            return 0;
        });
        return removeKeys(name, () -> {}) || wasInterrupted;
    }

    /** Returns 0 if there is no such database. */
    public long number(String name) {
        return StoredNumber.of(transactions.read(reader -> reader.get(CatalogKeys.databaseByName(name))));
    }

    /** The first step of {@link #drop}. */
    public static void retire(KeyTransaction transaction, String name, long database) {
        transaction.makesRoom();
        endCatalog(transaction, database);
        transaction.delete(CatalogKeys.databaseByName(name));
        transaction.put(CatalogKeys.droppedDatabase(name), StoredNumber.toBytes(database));
    }

    /**
     * The second step. Returns false if no database with this name is retired.
     *
     * @param afterLastCommit runs while the keys still exist
     */
    public boolean removeKeys(String name, Runnable afterLastCommit) {
        byte[] record = CatalogKeys.droppedDatabase(name);
        long database = StoredNumber.of(transactions.read(reader -> reader.get(record)));
        if (database == 0) {
            return false;
        }
        // As for DROP TABLE: a writer commits before the fence, or its timestamp has the new epoch.
        KeySpace keySpace = transactions.keySpace();
        keySpace.raiseCatalogEpoch();
        for (long table : transactions.read(reader -> tables(reader, database))) {
            keySpace.raiseFence(CatalogKeys.tablePrefix(database, table), FENCE_WAIT_MS);
        }
        afterLastCommit.run();
        keySpace.releaseHolds(CatalogKeys.leases(database));
        transactions.run(transaction -> {
            if (StoredNumber.of(transaction.get(record)) == database) {
                transaction.makesRoom();
                remove(transaction, database);
                transaction.delete(record);
            }
            return 0;
        });
        return true;
    }

    private static List<Long> tables(KeyTransaction reader, long database) {
        List<Long> tables = new ArrayList<>();
        for (KeyCursor rows = scan(reader, CatalogKeys.catalogRows(database)); rows.next(); ) {
            CatalogRow row = new CatalogRow(rows.value());
            String parameter = new Definition(0, row.type(), row.sql()).tableParameter();
            if (parameter != null) {
                tables.add(TableParameter.parse(parameter).table());
            }
        }
        return tables;
    }

    /** Removes the keys of a database that has no writers of rows. Only the last version of its catalog remains. */
    private static void remove(KeyTransaction transaction, long database) {
        List<byte[]> keys = new ArrayList<>();
        for (KeyCursor metadata = scan(transaction, CatalogKeys.metadata(database)); metadata.next(); ) {
            keys.add(metadata.key());
        }
        keys.forEach(transaction::delete);
        endCatalog(transaction, database);
        for (byte[] prefix : List.of(CatalogKeys.tables(database), CatalogKeys.lobs(database))) {
            if (scan(transaction, prefix).next()) {
                KeyRangeRemoval.dropRange(transaction, prefix);
            }
        }
    }

    /** Closes the database for the processes that have it open. Each DDL statement writes the version too, so it commits before or fails. */
    private static void endCatalog(KeyTransaction transaction, long database) {
        transaction.changesCatalog();
        transaction.put(CatalogKeys.catalogVersion(database), StoredNumber.toBytes(LAST_VERSION));
    }

    private static KeyCursor scan(KeyTransaction transaction, byte[] prefix) {
        return transaction.scan(prefix, KeyBytes.after(prefix), false, 0);
    }
}
