package org.flotilladb.engine.internal.table;

import java.sql.SQLException;
import java.util.Locale;
import org.flotilladb.engine.internal.h2.CopiedDefinitions;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.value.Value;

/**
 * Rejects the rows and index entries that no entry of a Raft log could hold, before the commit would. The errors are no
 * KeySpaceExceptions, because a smaller transaction or a job would not help. Stateless.
 */
public final class RowLimits {
    static final int MAX_ROW_BYTES = 16 << 20;

    /** The lock of a row may name such a key, so one log entry must hold both. */
    private static final int MAX_KEY_BYTES = 8 << 20;

    private RowLimits() {}

    /** Encodes a row whose large LOBs are stored. */
    public static byte[] encode(KeySpaceTable table, Row row) {
        return encode(table, row.getValueList());
    }

    public static byte[] encode(KeySpaceTable table, Value[] values) {
        byte[] bytes = table.layout().encode(values);
        if (bytes.length > MAX_ROW_BYTES) {
            throw tooLarge(
                    "A row of the table " + name(table),
                    bytes.length,
                    MAX_ROW_BYTES,
                    "use the type CLOB or BLOB for large values, which do not count.");
        }
        return bytes;
    }

    /** Returns the key of a new index entry. */
    public static byte[] checkedKey(EntryIndex index, byte[] key) {
        int sizeBytes = key.length - index.prefix().length;
        if (sizeBytes > MAX_KEY_BYTES) {
            throw tooLarge(
                    "The entry of a row in the index " + CopiedDefinitions.originalName(index.getName())
                            + " of the table " + name((KeySpaceTable) index.getTable()),
                    sizeBytes,
                    MAX_KEY_BYTES,
                    "store the value as a CLOB or BLOB, and index a generated column with its HASH or its beginning.");
        }
        return key;
    }

    private static String name(KeySpaceTable table) {
        return table.getSchema().getName() + "." + CopiedDefinitions.originalName(table.getName());
    }

    private static DbException tooLarge(String what, int sizeBytes, int maxBytes, String advice) {
        return DbException.convert(new SQLException(
                String.format(
                        Locale.ROOT,
                        "%s has %,d bytes, above the limit of %d MiB (%,d bytes): %s",
                        what,
                        sizeBytes,
                        maxBytes >> 20,
                        maxBytes,
                        advice),
                "54000"));
    }
}
