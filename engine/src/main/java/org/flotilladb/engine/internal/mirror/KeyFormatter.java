package org.flotilladb.engine.internal.mirror;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.TreeMap;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;

/**
 * Describes keys for users: the table, the row or the index entry. It knows the tables of one database. A key may
 * consist of any bytes, because Regions can be split anywhere. Used by one thread.
 */
public final class KeyFormatter {
    private static final HexFormat HEX = HexFormat.of();
    private static final int MAX_NUMBER_BYTES = 8;

    private final long database;
    private final TreeMap<Long, KeySpaceTable> tables = new TreeMap<>();

    /** Uses the tables that the session sees now. */
    public KeyFormatter(SessionLocal session) {
        database = CatalogMirror.of(session).databaseId();
        KeySpaceTable.all(session).forEach(table -> tables.put(table.physicalId(), table));
    }

    /** The description of a key. {@code table} is null if the key belongs to no table of this database. */
    private record Place(KeySpaceTable table, String owner, String within) {
        String words() {
            return within.isEmpty() ? owner : owner + " " + within;
        }
    }

    /** Returns the table that contains a whole range, or null. */
    public String table(byte[] start, byte[] end) {
        KeySpaceTable table = start.length == 0 ? null : place(start).table;
        if (table == null || end.length == 0) {
            return null;
        }
        byte[] behind = KeyBytes.after(CatalogKeys.tablePrefix(database, table.physicalId()));
        return Arrays.compareUnsigned(end, behind) <= 0 ? table.qualifiedName() : null;
    }

    /** Describes a range as {@code from .. to}. */
    public String range(byte[] start, byte[] end) {
        Place from = start.length == 0 ? null : place(start);
        Place to = end.length == 0 ? null : place(end);
        boolean same = from != null && to != null && from.table != null && from.table == to.table;
        return (from == null ? "beginning" : from.words()) + " .. "
                + (to == null ? "end" : same && !to.within.isEmpty() ? to.within : to.words());
    }

    /** Returns the table of a key, or null. */
    public String table(byte[] key) {
        KeySpaceTable table = place(key).table;
        return table == null ? null : table.qualifiedName();
    }

    KeySpaceTable tableOf(byte[] key) {
        return place(key).table;
    }

    /** Describes the place of a key in its table. */
    String within(byte[] key) {
        return place(key).within;
    }

    /** Returns the prefix of a key that identifies its table. If the table is known, also its index. */
    public byte[] owner(byte[] key) {
        Reader reader = new Reader(key);
        reader.next();
        reader.number();
        if (tables.containsKey(reader.number()) && reader.next() == 'i') {
            reader.number();
        }
        return Arrays.copyOf(key, reader.at);
    }

    /** Describes a key. */
    public String at(byte[] key) {
        return place(key).words();
    }

    private Place place(byte[] key) {
        Reader reader = new Reader(key);
        int kind = reader.next();
        long owner = reader.number();
        if (kind == 'm' && owner >= 0) {
            String part = reader.next() == 'z' ? "advisory locks" : "catalog";
            return new Place(null, owner == 0 ? "databases" : part + ofDatabase(owner), "");
        }
        long table = reader.number();
        if (kind == 'l' && owner >= 0 && table >= 0) {
            KeySpaceTable of = owner == database ? tables.get(table) : null;
            return new Place(null, "LOBs" + (of == null ? ofDatabase(owner) : " of " + of.qualifiedName()), "");
        }
        if (kind != 't' || owner < 0 || table < 0) {
            return new Place(null, "key " + HEX.formatHex(key), "");
        }
        KeySpaceTable known = owner == database ? tables.get(table) : null;
        String words = known == null ? "table number " + table + ofDatabase(owner) : known.qualifiedName();
        return new Place(known, words, within(known, reader));
    }

    private String ofDatabase(long number) {
        return number == database ? "" : " of database number " + number;
    }

    private static String within(KeySpaceTable table, Reader reader) {
        return switch (reader.next()) {
            case -1 -> "";
            case 'r' -> reader.atEnd() ? "rows" : "row " + reader.signed();
            case 'i' -> {
                long index = reader.number();
                yield "index " + indexName(table, index) + (reader.atEnd() ? "" : " at " + reader.rest());
            }
            case 'f' -> "references";
            default -> "at " + reader.all();
        };
    }

    /** Returns whether the index uses the entries with this number. */
    private static boolean holds(Index index, long number) {
        return !(index instanceof EntryIndex entries) || entries.generation() == number >>> Integer.SIZE;
    }

    /** @param number the id of the index and the generation of its entries */
    private static String indexName(KeySpaceTable table, long number) {
        int id = (int) number;
        if (table != null) {
            for (Index index : table.getIndexes()) {
                if (index.getId() == id) {
                    return index.getName() + (holds(index, number) ? "" : " from an unfinished rebuild");
                }
            }
        }
        return "number " + id;
    }

    /** Reads the parts of a key that {@link KeyBytes} has written. Returns -1 for other bytes. */
    private static final class Reader {
        private final byte[] key;
        private int at;

        Reader(byte[] key) {
            this.key = key;
        }

        boolean atEnd() {
            return at == key.length;
        }

        int next() {
            return atEnd() ? -1 : key[at++] & 0xff;
        }

        /** Reads what {@link KeyBytes#addNumber} has written. */
        long number() {
            int count = next();
            if (count < 0 || count >= MAX_NUMBER_BYTES || key.length - at < count) {
                return -1;
            }
            long number = 0;
            for (int i = 0; i < count; i++) {
                number = number << 8 | next();
            }
            return number;
        }

        /** Reads what {@link KeyBytes#addSigned} has written. */
        String signed() {
            int head = key[at] & 0xff;
            int count = head < 0x80 ? 0x7f - head : head - 0x80;
            if (count > MAX_NUMBER_BYTES || key.length - at - 1 != count) {
                return "at " + rest();
            }
            return Long.toString(KeyBytes.signedAt(key, at));
        }

        String rest() {
            return HEX.formatHex(key, at, key.length);
        }

        String all() {
            return HEX.formatHex(key);
        }
    }
}
