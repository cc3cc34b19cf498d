package org.flotilladb.engine.internal.mirror;

import java.util.Arrays;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/**
 * The keys of an index contain the number of an ENUM value, which depends on ZERO_BASED_ENUMS. All processes count as the
 * {@link RecordedSettings} say, whatever their URL is. Stateless.
 */
final class EnumKeys {
    private static final int SAMPLE_ENTRIES = 16;

    private EnumKeys() {}

    /** Returns what a key adds to the numbers of this process. */
    static int offset(CatalogMirror mirror) {
        // The first object records the settings of its process.
        if (mirror.catalog().isEmpty()) {
            return 0;
        }
        boolean recorded = RecordedSettings.read(mirror).hasZeroBasedEnums();
        return (recorded ? 0 : 1) - (mirror.database().zeroBasedEnums() ? 0 : 1);
    }

    /**
     * Earlier releases have counted as their URL said. If the entries show that this was the URL of this process, corrects the record and
     * throws, so that the mirror is opened again.
     */
    static void verify(CatalogMirror mirror) {
        SessionLocal session = mirror.keeper();
        int votes = KeySpaceTable.all(session).stream()
                .flatMap(table -> table.entryIndexes().stream())
                .filter(EntryIndex::shiftsEnums)
                .mapToInt(index -> mirror.transactions().read(reader -> votesForUrl(session, reader, index)))
                .sum();
        if (votes <= 0) {
            return;
        }
        byte[] key = CatalogKeys.settings(mirror.databaseId());
        mirror.transactions().run(recorder -> {
            RecordedSettings recorded = RecordedSettings.of(recorder.get(key));
            recorder.put(
                    key, recorded.withZeroBasedEnums(session.zeroBasedEnums()).toBytes());
            return 0;
        });
        throw new KeySpaceException(FailureKind.STALE_SCHEMA, "the recorded settings have changed");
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
