package org.flotilladb.engine.internal.catalog;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.StatementTransaction;

/** The committed rows of a table that is small enough for a DDL statement without a job. Equal if keys and values are equal. */
public record SmallTable(List<ByteBuffer> keysAndValues) {
    private static final long MAX_BYTES = 1 << 20;

    /** Reads the rows at the timestamp of the statement, without the writes of its transaction. Returns null if the table is large. */
    public static SmallTable read(StatementTransaction transaction, long databaseId, long table) {
        byte[] prefix = CatalogKeys.rows(databaseId, table);
        KeyCursor rows = transaction.scan(prefix, KeyBytes.after(prefix), false, 0, 0);
        List<ByteBuffer> found = new ArrayList<>();
        long sizeBytes = 0;
        for (int count = 1; rows.next(); count++) {
            sizeBytes += rows.value().length;
            if (count > ShortcutProbe.rowsWithoutJob(DdlStatement.MAX_WRITES) || sizeBytes > MAX_BYTES) {
                return null;
            }
            found.add(ByteBuffer.wrap(rows.key()));
            found.add(ByteBuffer.wrap(rows.value()));
        }
        return new SmallTable(found);
    }
}
