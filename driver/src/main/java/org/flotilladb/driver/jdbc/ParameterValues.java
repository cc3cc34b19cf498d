package org.flotilladb.driver.jdbc;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.Date;
import java.sql.SQLException;
import java.sql.SQLXML;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.Calendar;
import java.util.TimeZone;
import org.flotilladb.engine.factory.LobValues;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.util.LegacyDateTimeUtils;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.h2.value.ValueToObjectConverter;
import org.h2.value.ValueVarbinary;

/**
 * Converts parameters to values of H2 at the time of the call. The values are immutable and can be set again: streams
 * are read to their end ({@link LobValues} stores large ones in a temporary file), and mutable objects are copied.
 */
final class ParameterValues {
    private ParameterValues() {}

    static Value bytes(byte[] bytes) throws SQLException {
        return bytes == null ? ValueNull.INSTANCE : converted(() -> ValueVarbinary.get(bytes));
    }

    static Value date(Connection h2, Date date, Calendar calendar) throws SQLException {
        JdbcConnection own = own(h2);
        return date == null
                ? ValueNull.INSTANCE
                : converted(() -> LegacyDateTimeUtils.fromDate(own, zone(calendar), date));
    }

    static Value time(Connection h2, Time time, Calendar calendar) throws SQLException {
        JdbcConnection own = own(h2);
        return time == null
                ? ValueNull.INSTANCE
                : converted(() -> LegacyDateTimeUtils.fromTime(own, zone(calendar), time));
    }

    static Value timestamp(Connection h2, Timestamp timestamp, Calendar calendar) throws SQLException {
        JdbcConnection own = own(h2);
        return timestamp == null
                ? ValueNull.INSTANCE
                : converted(() -> LegacyDateTimeUtils.fromTimestamp(own, zone(calendar), timestamp));
    }

    private static TimeZone zone(Calendar calendar) {
        return calendar == null ? null : calendar.getTimeZone();
    }

    static Value array(Connection h2, Array array) throws SQLException {
        return array == null ? ValueNull.INSTANCE : ofType(h2, array.getArray(), Value.ARRAY);
    }

    /**
     * Converts an object.
     *
     * @param type the target type of H2; {@link Value#UNKNOWN}: the type of the object
     */
    static Value object(Connection h2, int parameter, Object object, int type) throws SQLException {
        Value lob = lob(parameter, object);
        Value value = lob != null ? lob : ofType(h2, object, type);
        if (type == Value.UNKNOWN) {
            return value;
        }
        JdbcConnection own = own(h2);
        return converted(() -> value.convertTo(type, own));
    }

    /**
     * Converts an object that can be read only once, or only while its connection is open. Returns null for other
     * objects.
     */
    private static Value lob(int parameter, Object object) throws SQLException {
        return switch (object) {
            case InputStream in -> blob(parameter, in, -1);
            case Reader reader -> clob(parameter, reader, -1);
            case Blob blob -> blob(parameter, blob.getBinaryStream(), -1);
            case Clob clob -> clob(parameter, clob.getCharacterStream(), -1);
            case SQLXML xml -> clob(parameter, xml.getCharacterStream(), -1);
            case null, default -> null;
        };
    }

    private static Value ofType(Connection h2, Object object, int type) throws SQLException {
        JdbcConnection own = own(h2);
        return object == null
                ? ValueNull.INSTANCE
                : converted(() -> ValueToObjectConverter.objectToValue(own.getSession(), object, type));
    }

    private static JdbcConnection own(Connection h2) throws SQLException {
        return h2.unwrap(JdbcConnection.class);
    }

    /**
     * Reads a stream.
     *
     * @param length the number of bytes; negative: all
     */
    static Value blob(int parameter, InputStream in, long length) throws SQLException {
        if (in == null) {
            return ValueNull.INSTANCE;
        }
        try {
            return LobValues.blob(in, length);
        } catch (IOException e) {
            throw cannotRead(parameter, e);
        }
    }

    /** Reads a character stream. The length is in characters. */
    static Value clob(int parameter, Reader in, long length) throws SQLException {
        if (in == null) {
            return ValueNull.INSTANCE;
        }
        try {
            return LobValues.clob(in, length);
        } catch (IOException e) {
            throw cannotRead(parameter, e);
        }
    }

    private static SQLException cannotRead(int parameter, IOException e) {
        return new SQLException(
                "The stream for parameter " + parameter + " cannot be read: " + e.getMessage() + ".",
                "90028",
                90028,
                e);
    }

    /** A conversion of H2. */
    @FunctionalInterface
    private interface Conversion {
        Value run() throws SQLException;
    }

    private static Value converted(Conversion conversion) throws SQLException {
        try {
            return conversion.run();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }
}
