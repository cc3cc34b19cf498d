package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.CharBuffer;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.flotilladb.server.cli.transfer.format.ResultExport;
import org.jspecify.annotations.Nullable;

/** Reads the values of a result as text. Columns count from 0. Used by one thread. */
final class ResultColumns {
    /** A LOB may exceed the heap, and a table cannot be written before its values are measured. */
    private static final int MAX_LOB_CHARS = 10_000;

    private static final Set<Integer> BINARY_TYPES =
            Set.of(Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB);

    private final ResultSet rows;
    private final List<String> labels = new ArrayList<>();
    private final int[] types;

    ResultColumns(ResultSet rows) throws SQLException {
        this.rows = rows;
        ResultSetMetaData meta = rows.getMetaData();
        types = new int[meta.getColumnCount()];
        for (int i = 0; i < types.length; i++) {
            labels.add(meta.getColumnLabel(i + 1));
            // JDBC has no type for UUID, and drivers report it as binary.
            types[i] = "UUID".equalsIgnoreCase(meta.getColumnTypeName(i + 1)) ? Types.OTHER : meta.getColumnType(i + 1);
        }
    }

    int count() {
        return types.length;
    }

    List<String> labels() {
        return labels;
    }

    boolean next() throws SQLException {
        return rows.next();
    }

    /** Returns binary values in hexadecimal, others as the driver formats them, and null for null. */
    @Nullable
    String text(int column) throws SQLException {
        if (BINARY_TYPES.contains(types[column])) {
            byte[] bytes = rows.getBytes(column + 1);
            return bytes == null ? null : HexFormat.of().formatHex(bytes);
        }
        return rows.getString(column + 1);
    }

    /** Like {@link #text}, but returns only the start of a long LOB, and says so. */
    @Nullable
    String shortText(int column) throws SQLException, IOException {
        if (types[column] == Types.ARRAY) {
            // The text of the driver has no quotes, so it hides where an element ends.
            return new ResultExport(rows).json(column + 1);
        }
        String start;
        if (types[column] == Types.BLOB) {
            try (InputStream in = rows.getBinaryStream(column + 1)) {
                start = in == null ? null : HexFormat.of().formatHex(in.readNBytes(MAX_LOB_CHARS / 2 + 1));
            }
        } else if (types[column] == Types.CLOB || types[column] == Types.NCLOB) {
            try (Reader in = rows.getCharacterStream(column + 1)) {
                start = in == null ? null : start(in);
            }
        } else {
            return text(column);
        }
        return start == null || start.length() <= MAX_LOB_CHARS
                ? start
                : start.substring(0, MAX_LOB_CHARS) + "... (cut; the formats csv and json have all of it)";
    }

    private static String start(Reader in) throws IOException {
        CharBuffer start = CharBuffer.allocate(MAX_LOB_CHARS + 1);
        int count = 0;
        while (count >= 0 && start.hasRemaining()) {
            count = in.read(start);
        }
        return start.flip().toString();
    }

    boolean isNumber(int column) {
        return switch (types[column]) {
            case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> true;
            case Types.REAL, Types.FLOAT, Types.DOUBLE, Types.DECIMAL, Types.NUMERIC -> true;
            default -> false;
        };
    }

    /** Whether a value is hard to read on two lines. */
    boolean isUnbreakable(int column) {
        return switch (types[column]) {
            case Types.TIME, Types.TIME_WITH_TIMEZONE, Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE -> true;
            default -> isNumber(column);
        };
    }
}
