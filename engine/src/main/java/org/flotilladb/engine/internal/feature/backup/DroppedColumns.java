package org.flotilladb.engine.internal.feature.backup;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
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

    /** By the name of the table, and by its number, of which one outlasts a rename and the other a copy. */
    private final Map<Object, Definition> tables = new HashMap<>();

    private final byte[] portableCatalog;

    /** The deletions of an incremental backup would be the index entries of a dropped column, and so have its values. */
    static final class NeedsFullBackup extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NeedsFullBackup(Definition table) {
            super("A column of " + table.name() + " was dropped or renamed.");
        }
    }

    DroppedColumns(KeyTransaction reader, long database) {
        portableCatalog = new PortableKeys(database).toPortable(CatalogKeys.catalogRows(database));
        for (KeyCursor catalog = scan(reader, CatalogKeys.catalogRows(database)); catalog.next(); ) {
            Definition definition = definition(catalog.value());
            List<String> parameters = definition.tableParameters();
            if (!parameters.isEmpty()) {
                tables.put(definition.name(), definition);
                tables.put(number(definition), definition);
            }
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

    private static Definition definition(byte[] stored) {
        CatalogRow row = new CatalogRow(stored);
        return new Definition(0, row.type(), row.sql());
    }

    private static String number(Definition table) {
        return TableParameter.numberIn(table.tableParameters().getFirst());
    }

    /** Receives a portable key of the parent backup that has changed. The catalog precedes all tables. */
    void checkFormer(byte[] key, byte[] value) {
        Definition former = KeyBytes.startsWith(key, portableCatalog) ? definition(value) : null;
        if (former != null && !former.tableParameters().isEmpty()) {
            Definition present = tables.getOrDefault(number(former), tables.get(former.name()));
            if (present != null && !new HashSet<>(present.columns()).containsAll(former.columns())) {
                throw new NeedsFullBackup(present);
            }
        }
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
