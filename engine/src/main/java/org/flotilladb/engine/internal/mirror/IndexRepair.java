package org.flotilladb.engine.internal.mirror;

import java.sql.SQLIntegrityConstraintViolationException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;

/**
 * Makes the entries of one index agree with the rows. Its keys have no generation, so they change in place. Each write corrects one entry,
 * so an interrupted repair does no harm. {@link IndexRebuild} has fenced the table. Used by one thread.
 */
final class IndexRepair {
    private static final int BATCH_KEYS = 256;
    private static final int BATCH_BYTES = 1 << 20;

    private final SessionLocal session;
    private final EntryIndex index;
    private final KeySpaceTable table;
    private final KeyTransaction reader;
    private final Consumer<Consumer<KeyTransaction>> writer;

    /** The values of the first row that repeats those of another one, or null. */
    private String duplicate;

    /** @param writer runs work in a transaction of its own, perhaps several times */
    IndexRepair(
            SessionLocal session, EntryIndex index, KeyTransaction reader, Consumer<Consumer<KeyTransaction>> writer) {
        this.session = session;
        this.index = index;
        this.table = (KeySpaceTable) index.getTable();
        this.reader = reader;
        this.writer = writer;
    }

    void run() {
        Progress.tell(() -> "Repairing the index " + name());
        inBatches(index.prefix(), this::removeWrong);
        inBatches(table.rowsPrefix(), this::addMissing);
    }

    String name() {
        return index.getName() + " of " + table.qualifiedName();
    }

    /** Throws if rows have remained without an entry. Only the user knows which of two rows is right. */
    void checkUnique() {
        if (duplicate != null) {
            throw DbException.convert(new SQLIntegrityConstraintViolationException(
                    "The unique index " + name() + " cannot be repaired, because several rows have " + duplicate
                            + ". FLOTILLA_CHECK() lists all such rows as VALUE_TWICE: change or delete them, and call"
                            + " FLOTILLA_REBUILD_INDEXES() again. All other entries were repaired.",
                    "23505",
                    ErrorCode.DUPLICATE_KEY_1));
        }
    }

    private void inBatches(byte[] prefix, Consumer<List<Map.Entry<byte[], byte[]>>> work) {
        List<Map.Entry<byte[], byte[]>> batch = new ArrayList<>();
        long sizeBytes = 0;
        for (KeyCursor keys = reader.scan(prefix, KeyBytes.after(prefix), false, 0); keys.next(); ) {
            batch.add(Map.entry(keys.key(), keys.value()));
            sizeBytes += keys.key().length + keys.value().length;
            if (batch.size() == BATCH_KEYS || sizeBytes >= BATCH_BYTES) {
                work.accept(batch);
                batch.clear();
                sizeBytes = 0;
            }
        }
        work.accept(batch);
    }

    private void removeWrong(List<Map.Entry<byte[], byte[]>> entries) {
        List<byte[]> wrong = new ArrayList<>();
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> rowKeys = new ArrayList<>();
        for (Map.Entry<byte[], byte[]> entry : entries) {
            if (KeyBytes.endsWithSigned(entry.getValue(), 0)) {
                keys.add(entry.getKey());
                rowKeys.add(table.rowKey(KeyBytes.signedAt(entry.getValue(), 0)));
            } else {
                wrong.add(entry.getKey());
            }
        }
        List<byte[]> rows = reader.getAll(rowKeys);
        for (int i = 0; i < keys.size(); i++) {
            if (rows.get(i) == null || !index.isEntryOf(session, decode(rowKeys.get(i), rows.get(i)), keys.get(i))) {
                wrong.add(keys.get(i));
            }
        }
        writer.accept(own -> wrong.forEach(own::delete));
    }

    private void addMissing(List<Map.Entry<byte[], byte[]>> stored) {
        List<Row> rows =
                stored.stream().map(row -> decode(row.getKey(), row.getValue())).toList();
        List<byte[]> keys =
                rows.stream().map(row -> index.entryKey(session, row)).toList();
        writer.accept(own -> {
            List<byte[]> owners = own.getAll(keys);
            for (int i = 0; i < keys.size(); i++) {
                byte[] value = EntryIndex.entryValue(rows.get(i));
                byte[] owner = own.buffers(keys.get(i)) ? own.get(keys.get(i)) : owners.get(i);
                if (owner == null) {
                    own.put(keys.get(i), value);
                } else if (duplicate == null && !Arrays.equals(owner, value)) {
                    duplicate = uniqueValues(rows.get(i));
                }
            }
        });
    }

    private Row decode(byte[] key, byte[] value) {
        return table.decode(session, table.rowNumber(key), value);
    }

    private String uniqueValues(Row row) {
        return Stream.of(index.getColumns())
                .limit(index.getUniqueColumnCount())
                .map(column -> column.getName() + " = "
                        + row.getValue(column.getColumnId()).getTraceSQL())
                .collect(Collectors.joining(", "));
    }
}
