package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/** The entries of the indexes that {@link TextIndexes} guards. Stateless. */
public final class TextEntries {
    private static final int VERIFIED_TOGETHER = 512;

    private TextEntries() {}

    /** Returns these indexes of a session's mirror. */
    public static List<EntryIndex> indexes(SessionLocal session) {
        List<EntryIndex> found = new ArrayList<>();
        KeySpaceTable.all(session).forEach(table -> found.addAll(table.entryIndexes()));
        found.removeIf(index -> !index.ordersTexts());
        return found;
    }

    /** Returns whether this process encodes the same key for each stored entry. */
    public static boolean fit(SessionLocal session, KeyTransaction reader) {
        return indexes(session).stream().allMatch(index -> fits(session, reader, index));
    }

    private static boolean fits(SessionLocal session, KeyTransaction reader, EntryIndex index) {
        KeySpaceTable table = (KeySpaceTable) index.getTable();
        KeyCursor entries = reader.scan(index.prefix(), KeyBytes.after(index.prefix()), false, 0);
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> rowKeys = new ArrayList<>();
        boolean more = true;
        while (more) {
            more = entries.next();
            if (more) {
                keys.add(entries.key());
                rowKeys.add(table.rowKey(KeyBytes.signedAt(entries.value(), 0)));
            }
            if (!more || keys.size() == VERIFIED_TOGETHER) {
                List<byte[]> rows = reader.getAll(rowKeys);
                for (int i = 0; i < rows.size(); i++) {
                    if (rows.get(i) != null) {
                        Row row = table.decode(session, table.rowNumber(rowKeys.get(i)), rows.get(i));
                        if (!Arrays.equals(index.entryKey(index.prefix(), session, row), keys.get(i))) {
                            return false;
                        }
                    }
                }
                keys.clear();
                rowKeys.clear();
            }
        }
        return true;
    }
}
