package org.flotilladb.console;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Reads the results of one response, within its limits. Values become text, because JavaScript would round numbers. Used by one thread. */
final class ResultReader {
    static final int MAX_CELL_CHARS = 10_000;
    static final int MAX_RESPONSE_CHARS = 4_000_000;

    /** What a cell costs beside its text, so that empty cells have a limit, too. */
    private static final int CELL_CHARS = 4;

    private final int maxRows;
    private final int maxTextChars;
    private long leftChars = MAX_RESPONSE_CHARS;
    private boolean hasCutValues;

    ResultReader(int maxRows, int maxTextChars) {
        this.maxRows = maxRows;
        this.maxTextChars = maxTextChars;
    }

    static Map<String, Object> failure(SQLException e) {
        return Map.of(
                "error", cut(String.valueOf(e.getMessage())), "state", Objects.requireNonNullElse(e.getSQLState(), ""));
    }

    Map<String, Object> read(ResultSet result) throws SQLException {
        ResultSetMetaData meta = result.getMetaData();
        List<Map<String, String>> columns = new ArrayList<>();
        String[] kinds = new String[meta.getColumnCount()];
        for (int i = 0; i < kinds.length; i++) {
            kinds[i] = kind(meta.getColumnType(i + 1), meta.getColumnTypeName(i + 1));
            columns.add(Map.of("name", counted(meta.getColumnLabel(i + 1)), "kind", kinds[i]));
        }
        hasCutValues = false;
        List<List<@Nullable String>> rows = new ArrayList<>();
        boolean hasMore = result.next();
        while (hasMore && rows.size() < maxRows && leftChars > 0) {
            List<@Nullable String> row = new ArrayList<>();
            for (int i = 0; i < kinds.length; i++) {
                String value = value(result, i + 1, kinds[i]);
                leftChars -= CELL_CHARS;
                row.add(value == null ? null : counted(value));
            }
            rows.add(row);
            hasMore = result.next();
        }
        return Map.of("columns", columns, "rows", rows, "hasMore", hasMore, "hasCutValues", hasCutValues);
    }

    private static String kind(int type, String name) {
        return switch (type) {
            case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> "number";
            case Types.REAL, Types.FLOAT, Types.DOUBLE, Types.NUMERIC, Types.DECIMAL -> "number";
            case Types.BOOLEAN -> "boolean";
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB, Types.JAVA_OBJECT ->
                name.equals("UUID") ? "text" : "binary";
            case Types.CLOB, Types.NCLOB -> "clob";
            case Types.ARRAY -> "list";
            default -> name.startsWith("ROW(") ? "list" : "text";
        };
    }

    /** Reads only the beginning of a large object. */
    private static @Nullable String value(ResultSet result, int column, String kind) throws SQLException {
        try {
            if (kind.equals("binary")) {
                try (InputStream in = result.getBinaryStream(column)) {
                    return in == null ? null : HexFormat.of().formatHex(in.readNBytes(MAX_CELL_CHARS / 2 + 1));
                }
            }
            if (kind.equals("clob")) {
                try (Reader in = result.getCharacterStream(column)) {
                    return in == null ? null : beginning(in);
                }
            }
            return kind.equals("list") ? list(result, column) : result.getString(column);
        } catch (IOException e) {
            throw new SQLException("Column " + column + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Returns an array or a row as JSON. The text of H2 does not keep ['a, b'] apart from ['a', 'b']. */
    private static @Nullable String list(ResultSet result, int column) throws SQLException {
        boolean isArray = result.getMetaData().getColumnType(column) == Types.ARRAY;
        Array array = isArray ? result.getArray(column) : null;
        try (ResultSet parts = array != null ? array.getResultSet() : result.getObject(column, ResultSet.class)) {
            if (parts == null) {
                return null;
            }
            ResultSetMetaData meta = parts.getMetaData();
            // The result of an array has a row for each element, and its index in the first column.
            int first = isArray ? 2 : 1;
            StringJoiner json = new StringJoiner(", ", "[", "]");
            while (json.length() <= MAX_CELL_CHARS && parts.next()) {
                for (int i = first; i <= meta.getColumnCount(); i++) {
                    String kind = kind(meta.getColumnType(i), meta.getColumnTypeName(i));
                    json.add(element(value(parts, i, kind), kind));
                }
            }
            return json.toString();
        }
    }

    private static String element(@Nullable String value, String kind) {
        if (value == null || kind.equals("boolean")) {
            return String.valueOf(value).toLowerCase(Locale.ROOT);
        }
        // JSON has no numbers for NaN and Infinity.
        boolean isNumber = kind.equals("number") && Character.isDigit(value.charAt(value.length() - 1));
        return isNumber || kind.equals("list") ? value : JsonEncoder.of(value);
    }

    private static String beginning(Reader in) throws IOException {
        StringBuilder text = new StringBuilder();
        for (int c; text.length() <= MAX_CELL_CHARS && (c = in.read()) >= 0; ) {
            text.append((char) c);
        }
        return text.toString();
    }

    /** The row that exhausts the response is completed with short values, because it may have thousands of columns. */
    private String counted(String value) {
        String shown = cut(value, leftChars > -MAX_CELL_CHARS * 10L ? maxTextChars : 50);
        hasCutValues |= !shown.equals(value);
        leftChars -= shown.length();
        return shown;
    }

    private static String cut(String text) {
        return cut(text, MAX_CELL_CHARS);
    }

    private static String cut(String text, int maxChars) {
        return text.length() <= maxChars ? text : text.substring(0, maxChars) + "…";
    }
}
