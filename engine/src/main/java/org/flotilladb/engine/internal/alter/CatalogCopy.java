package org.flotilladb.engine.internal.alter;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** The metadata keys of a database at one timestamp. Immutable. */
final class CatalogCopy {

    /** Other DDL statements take the lowest free object ids, so they do not reach those of a job. */
    private static final int ID_MARGIN = 1000;

    private static final Pattern CREATE_TABLE = Pattern.compile("CREATE (CACHED|MEMORY) TABLE ");
    private static final String BEFORE_PARAMETER = "\nWITH \"";

    private final long database;
    private final NavigableMap<byte[], byte[]> keys = new TreeMap<>(Arrays::compareUnsigned);

    CatalogCopy(long database, KeyTransaction reader) {
        this.database = database;
        // The nodes let the users of a database read only these of the keys for all databases.
        byte[] allowsJava = reader.get(CatalogKeys.allowsJava());
        if (allowsJava != null) {
            keys.put(CatalogKeys.allowsJava(), allowsJava);
        }
        for (byte[] prefix : List.of(CatalogKeys.databaseNames(), CatalogKeys.metadata(database))) {
            KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0);
            while (cursor.next()) {
                keys.put(cursor.key(), cursor.value());
            }
        }
    }

    byte[] get(byte[] key) {
        return keys.get(key);
    }

    NavigableMap<byte[], byte[]> withPrefix(byte[] prefix) {
        return withPrefix(keys, prefix);
    }

    static NavigableMap<byte[], byte[]> withPrefix(NavigableMap<byte[], byte[]> keys, byte[] prefix) {
        return keys.subMap(prefix, true, KeyBytes.after(prefix), false);
    }

    /**
     * Returns the keys for a dry run. In them no table has a job, the next table gets {@code tableNumber}, and new indexes
     * get ids above {@code idsAbove}.
     */
    NavigableMap<byte[], byte[]> forDryRun(long tableNumber, long idsAbove) {
        NavigableMap<byte[], byte[]> copy = new TreeMap<>(keys);
        copy.putAll(changedTables(parameter -> parameter.withJob(0)));
        copy.remove(CatalogKeys.announcement(database));
        copy.put(CatalogKeys.nextTable(database), StoredNumber.toBytes(tableNumber));
        copy.put(CatalogKeys.droppedIndexes(database), StoredNumber.toBytes(idsAbove));
        return copy;
    }

    /** Returns the catalog rows that make the writers of some tables fill the change logs of a job; with 0, end that. */
    Map<byte[], byte[]> rowsWithJob(Collection<Long> tables, long job) {
        return changedTables(parameter -> tables.contains(parameter.table()) ? parameter.withJob(job) : parameter);
    }

    private Map<byte[], byte[]> changedTables(UnaryOperator<TableParameter> change) {
        NavigableMap<byte[], byte[]> changed = new TreeMap<>(Arrays::compareUnsigned);
        withPrefix(CatalogKeys.catalogRows(database)).forEach((key, value) -> {
            CatalogRow row = new CatalogRow(value);
            String sql = row.sql();
            int at = sql.lastIndexOf(BEFORE_PARAMETER);
            if (at >= 0 && CREATE_TABLE.matcher(sql).lookingAt()) {
                int start = at + BEFORE_PARAMETER.length();
                int end = sql.indexOf('"', start);
                TableParameter before = TableParameter.parse(sql.substring(start, end));
                TableParameter after = change.apply(before);
                if (!after.equals(before)) {
                    changed.put(key, row.encodeWith(sql.substring(0, start) + after.text() + sql.substring(end)));
                }
            }
        });
        return changed;
    }

    /**
     * Returns the id above which the indexes of a job begin. Their ids are a part of their keys, so they must still be free
     * when the job ends.
     */
    long reserveIds() {
        byte[] prefix = CatalogKeys.catalogRows(database);
        BitSet used = new BitSet();
        withPrefix(prefix).keySet().forEach(key -> used.set((int) KeyBytes.signedAt(key, prefix.length)));
        int id = (int) StoredNumber.of(get(CatalogKeys.droppedIndexes(database)));
        for (int free = 0; free < ID_MARGIN; free++) {
            id = used.nextClearBit(id + 1);
        }
        for (int next = used.nextSetBit(id + 1); next >= 0 && next <= id + ID_MARGIN; next = used.nextSetBit(id + 1)) {
            id = next;
        }
        return id;
    }
}
