package org.flotilladb.engine.internal.job;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** Reads and writes the keys of the jobs of one database. Thread-safe. */
final class JobStore {

    /** The number of ended jobs that {@code FLOTILLA.JOBS} keeps. */
    static final int MAX_ENDED = 100;

    private final AutonomousTransactions transactions;
    private final long databaseId;

    JobStore(AutonomousTransactions transactions, long databaseId) {
        this.transactions = transactions;
        this.databaseId = databaseId;
    }

    <T> T read(Function<KeyTransaction, T> reads) {
        return transactions.read(reads::apply);
    }

    /** Commits a transaction, also on a full disk: a job must be able to end there. */
    void write(Consumer<KeyTransaction> writes) {
        transactions.run(transaction -> {
            transaction.makesRoom();
            writes.accept(transaction);
            return 0;
        });
    }

    ClusterActivity activity() {
        return ClusterActivity.of(transactions.keySpace().status());
    }

    byte[] leaseKey(long id) {
        return CatalogKeys.jobLease(databaseId, id);
    }

    /** Returns null if the job does not exist. */
    JobRecord get(KeyTransaction transaction, long id) {
        return JobRecord.of(transaction.get(CatalogKeys.job(databaseId, id)));
    }

    void put(KeyTransaction transaction, JobRecord record) {
        transaction.put(CatalogKeys.job(databaseId, record.id()), record.toBytes());
    }

    void lockShared(KeyTransaction transaction, long id) {
        transaction.lockShared(CatalogKeys.job(databaseId, id));
    }

    void delete(KeyTransaction transaction, long id) {
        transaction.delete(CatalogKeys.job(databaseId, id));
    }

    /** Returns all jobs, the oldest first. */
    List<JobRecord> all(KeyTransaction transaction) {
        return records(transaction, CatalogKeys.jobs(databaseId), JobRecord::of);
    }

    long nextId(KeyTransaction transaction) {
        byte[] key = CatalogKeys.lastJob(databaseId);
        long id = StoredNumber.of(transaction.get(key)) + 1;
        transaction.put(key, StoredNumber.toBytes(id));
        return id;
    }

    /** Removes a job with the lease that its process may have left. */
    void purge(KeyTransaction transaction, long id) {
        delete(transaction, id);
        transaction.delete(leaseKey(id));
    }

    /** The records below a prefix, without those that the parser does not know. */
    static <T> List<T> records(KeyTransaction reader, byte[] prefix, Function<byte[], T> parser) {
        List<T> records = new ArrayList<>();
        for (KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0); cursor.next(); ) {
            Optional.ofNullable(parser.apply(cursor.value())).ifPresent(records::add);
        }
        return records;
    }
}
