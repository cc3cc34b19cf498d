package org.flotilladb.engine.internal.feature.backup;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.lob.LobKeys;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** The values of dropped columns that old rows still have, and that a backup leaves out. Immutable. */
final class DroppedColumns {
    /** By the prefix of the rows. */
    private final TreeMap<byte[], RowLayout> layouts = new TreeMap<>(Arrays::compareUnsigned);

    private final TreeSet<byte[]> lobs = new TreeSet<>(Arrays::compareUnsigned);

    DroppedColumns(KeyTransaction reader, long database) {
        for (KeyCursor catalog = scan(reader, CatalogKeys.catalogRows(database)); catalog.next(); ) {
            CatalogRow row = new CatalogRow(catalog.value());
            List<String> parameters = new Definition(0, row.type(), row.sql()).tableParameters();
            if (!parameters.isEmpty() && TableParameter.namesLayout(parameters.getFirst())) {
                long table = TableParameter.parse(parameters.getFirst()).table();
                layouts.put(CatalogKeys.rows(database, table), RowLayout.of(parameters));
            }
        }
        layouts.values().removeIf(layout -> !layout.hasUnusedPositions());
        // The chunks come before their rows in the order of keys.
        layouts.forEach((prefix, layout) -> {
            if (layout.hasDroppedLobs()) {
                for (KeyCursor rows = scan(reader, prefix); rows.next(); ) {
                    RowCodec.droppedLobs(rows.value(), layout)
                            .forEach(lob -> lobs.add(LobKeys.lob(database, lob.table(), lob.id())));
                }
            }
        });
    }

    private static KeyCursor scan(KeyTransaction reader, byte[] prefix) {
        return reader.scan(prefix, KeyBytes.after(prefix), false, KeyTransaction.BULK);
    }

    boolean isChunk(byte[] key) {
        byte[] lob = lobs.floor(key);
        return lob != null && KeyBytes.startsWith(key, lob);
    }

    byte[] removeFrom(byte[] key, byte[] value) {
        Map.Entry<byte[], RowLayout> table = layouts.floorEntry(key);
        return table != null && KeyBytes.startsWith(key, table.getKey())
                ? RowCodec.withoutDroppedColumns(value, table.getValue())
                : value;
    }
}
