package org.flotilladb.engine.internal.earlier;

import java.util.Arrays;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/** Earlier commits have numbered the ENUM values in index entries as their URL said, and not as the database has recorded. Stateless. */
public final class UnrecordedEnums {
    private static final int SAMPLE_ENTRIES = 16;

    private UnrecordedEnums() {}

    /** Whether the entries show that they were written with the URL of this process, which differs from the record. */
    public static boolean followUrl(MirrorContext mirror) {
        SessionLocal session = mirror.keeper();
        return KeySpaceTable.all(session).stream()
                        .flatMap(table -> table.entryIndexes().stream())
                        .filter(EntryIndex::shiftsEnums)
                        .mapToInt(index -> mirror.transactions().read(reader -> votesForUrl(session, reader, index)))
                        .sum()
                > 0;
    }

    /** Counts the entries that fit only the URL, less those that fit only the record. NULL fits both, and is at one end. */
    private static int votesForUrl(SessionLocal session, KeyTransaction reader, EntryIndex index) {
        KeySpaceTable table = (KeySpaceTable) index.getTable();
        int votes = 0;
        for (boolean reverse : new boolean[] {false, true}) {
            KeyCursor entries = reader.scan(index.prefix(), KeyBytes.after(index.prefix()), reverse, SAMPLE_ENTRIES);
            for (int left = SAMPLE_ENTRIES; left > 0 && entries.next(); left--) {
                long number = KeyBytes.signedAt(entries.value(), 0);
                byte[] value = reader.get(table.rowKey(number));
                if (value != null) {
                    Row row = table.decode(session, number, value);
                    votes += Arrays.equals(entries.key(), index.unshiftedKey(session, row)) ? 1 : 0;
                    votes -= Arrays.equals(entries.key(), index.entryKey(index.prefix(), session, row)) ? 1 : 0;
                }
            }
        }
        return votes;
    }
}
