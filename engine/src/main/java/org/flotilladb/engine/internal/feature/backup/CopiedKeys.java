package org.flotilladb.engine.internal.feature.backup;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.DatabaseImage;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** The keys that a backup would have, without its files. */
public final class CopiedKeys implements DatabaseImage {
    private static final int BATCH_BYTES = 1 << 20;

    private record PortablePair(byte[] key, byte[] value) {}

    private final List<List<PortablePair>> batches = new ArrayList<>();

    private CopiedKeys(KeyTransaction reader, String name) {
        KeyCursor keys = new DatabaseSnapshot(reader, StoredNumber.of(reader.get(CatalogKeys.databaseByName(name))));
        long bytes = BATCH_BYTES;
        while (keys.next()) {
            if (bytes >= BATCH_BYTES) {
                batches.add(new ArrayList<>());
                bytes = 0;
            }
            batches.get(batches.size() - 1).add(new PortablePair(keys.key(), keys.value()));
            bytes += keys.key().length + (long) keys.value().length;
        }
    }

    public static DatabaseImage of(KeySpace keySpace, String name) {
        return new AutonomousTransactions(keySpace).read(reader -> new CopiedKeys(reader, name));
    }

    @Override
    public void writeTo(KeySpace keySpace, String name) {
        AutonomousTransactions transactions = new AutonomousTransactions(keySpace);
        long number = transactions.run(transaction -> {
            long taken = DatabaseDirectory.takeNumber(transaction);
            transaction.insert(CatalogKeys.databaseByName(name), StoredNumber.toBytes(taken));
            return taken;
        });
        PortableKeys portable = new PortableKeys(number);
        for (List<PortablePair> batch : batches) {
            transactions.run(transaction -> {
                batch.forEach(pair -> transaction.put(portable.toStored(pair.key()), pair.value()));
                return 0;
            });
        }
    }
}
