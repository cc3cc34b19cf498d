package org.flotilladb.engine.internal.feature.admin;

import static org.flotilladb.engine.internal.feature.admin.ClusterTable.column;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** The columns and rows of {@code FLOTILLA.TABLES}. A Region may contain several tables, so the sizes come from samples. */
final class TableSizeRows {
    private static final int SAMPLE_KEYS = 100;
    private static final int SAMPLE_BYTES = 1 << 20;

    /** @param isAll whether the range has no further keys */
    private record Sample(long keys, long sizeBytes, boolean isAll) {
        long bytesOf(long rows) {
            return isAll ? sizeBytes : sizeBytes * rows / keys;
        }
    }

    private TableSizeRows() {}

    static Column[] columns() {
        return new Column[] {
            column("TABLE_SCHEMA", TypeInfo.TYPE_VARCHAR), column("TABLE_NAME", TypeInfo.TYPE_VARCHAR),
                    column("ROW_COUNT", TypeInfo.TYPE_BIGINT),
            column("ROW_BYTES", TypeInfo.TYPE_BIGINT), column("INDEX_BYTES", TypeInfo.TYPE_BIGINT),
                    column("REGIONS", TypeInfo.TYPE_BIGINT)
        };
    }

    static Iterator<Value[]> of(SessionLocal session) {
        CatalogMirror mirror = CatalogMirror.of(session);
        byte[] all = CatalogKeys.tables(mirror.databaseId());
        List<KeySpace.KeyRange> regions = mirror.keySpace().ranges(all, KeyBytes.after(all));
        return KeySpaceTable.all(session).stream()
                .filter(table -> session.getUser().hasTableRight(table, Right.SELECT))
                .sorted(Comparator.comparing(KeySpaceTable::qualifiedName))
                .map(table -> mirror.transactions().read(reader -> row(session, table, reader, regions)))
                .iterator();
    }

    private static Value[] row(
            SessionLocal session, KeySpaceTable table, KeyTransaction reader, List<KeySpace.KeyRange> regions) {
        Sample sample = sample(reader, table.rowsPrefix());
        long rows = sample.isAll ? sample.keys : Math.max(sample.keys, table.getRowCountApproximation(session));
        long indexBytes = 0;
        for (EntryIndex index : table.entryIndexes()) {
            indexBytes += sample(reader, index.prefix()).bytesOf(rows);
        }
        byte[] start = table.prefix();
        byte[] end = KeyBytes.after(start);
        long regionCount = regions.stream()
                .filter(region -> Arrays.compareUnsigned(region.start(), end) < 0
                        && (region.end().length == 0 || Arrays.compareUnsigned(start, region.end()) < 0))
                .count();
        return ActivityRows.row(
                table.getSchema().getName(), table.getName(), rows, sample.bytesOf(rows), indexBytes, regionCount);
    }

    private static Sample sample(KeyTransaction reader, byte[] prefix) {
        KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, SAMPLE_KEYS + 1);
        long keys = 0;
        long sizeBytes = 0;
        while (cursor.next()) {
            if (keys == SAMPLE_KEYS || sizeBytes > SAMPLE_BYTES) {
                return new Sample(keys, sizeBytes, false);
            }
            keys++;
            sizeBytes += (long) cursor.key().length + cursor.value().length;
        }
        return new Sample(keys, sizeBytes, true);
    }
}
