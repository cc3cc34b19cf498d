package org.flotilladb.engine.factory;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.h2.jdbc.JdbcResultSet;
import org.h2.value.Value;
import org.h2.value.ValueLob;

/**
 * A row of a plain H2 database, as parameters for Flotilla. It keeps H2's own values, because a conversion to Java
 * objects would change some of them, for example timestamps in a gap of the time zone.
 *
 * @param sizeBytes an estimate of the memory that a transaction needs for the row
 */
@SuppressWarnings("ArrayRecordComponent")
public record CopiedRow(Object[] values, long sizeBytes) {

    /** Copies the current row of a result of H2. */
    public static CopiedRow of(ResultSet result, int columns) throws SQLException, IOException {
        JdbcResultSet h2 = result.unwrap(JdbcResultSet.class);
        Object[] values = new Object[columns];
        long sizeBytes = 0;
        for (int i = 0; i < columns; i++) {
            Value value = detached(h2.getInternal(i + 1));
            values[i] = value;
            sizeBytes += value instanceof ValueLob lob ? lob.octetLength() : value.getMemory();
        }
        return new CopiedRow(values, sizeBytes);
    }

    /** A LOB refers to the storage of its database. */
    private static Value detached(Value value) throws IOException {
        if (value.getValueType() == Value.BLOB) {
            try (InputStream in = value.getInputStream()) {
                return LobValues.blob(in, -1);
            }
        }
        if (value.getValueType() == Value.CLOB) {
            try (Reader in = value.getReader()) {
                return LobValues.clob(in, -1);
            }
        }
        return value;
    }
}
