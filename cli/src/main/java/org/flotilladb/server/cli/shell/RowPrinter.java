package org.flotilladb.server.cli.shell;

import java.io.PrintStream;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/** Prints the rows of a result. */
public enum RowPrinter {
    /** For programs: a header line, then one line per row, with tabs between columns and {@code NULL} for null. */
    TABS {
        @Override
        long print(ResultSet rows, PrintStream out, BooleanSupplier cancelled) throws SQLException {
            ResultSetMetaData meta = rows.getMetaData();
            int columns = meta.getColumnCount();
            StringBuilder line = new StringBuilder();
            for (int i = 1; i <= columns; i++) {
                line.append(i > 1 ? "\t" : "").append(escape(meta.getColumnLabel(i)));
            }
            emit(line, out);
            long count = 0;
            while (!cancelled.getAsBoolean() && isRead(out, count) && rows.next()) {
                for (int i = 1; i <= columns; i++) {
                    String value = text(rows, meta, i);
                    line.append(i > 1 ? "\t" : "").append(value == null ? "NULL" : escape(value));
                }
                emit(line, out);
                count++;
            }
            out.flush();
            return count;
        }
    },

    /**
     * For users: aligned columns, with numbers on the right. Computes the widths again for every {@value #WINDOW} rows,
     * so memory is bounded.
     */
    TABLE {
        @Override
        long print(ResultSet rows, PrintStream out, BooleanSupplier cancelled) throws SQLException {
            ResultSetMetaData meta = rows.getMetaData();
            int columns = meta.getColumnCount();
            String[] header = new String[columns];
            boolean[] right = new boolean[columns];
            for (int i = 0; i < columns; i++) {
                header[i] = visible(meta.getColumnLabel(i + 1));
                right[i] = isNumber(meta.getColumnType(i + 1));
            }
            List<String[]> window = new ArrayList<>();
            long count = 0;
            while (!cancelled.getAsBoolean() && isRead(out, count) && rows.next()) {
                String[] row = new String[columns];
                for (int i = 0; i < columns; i++) {
                    String value = text(rows, meta, i + 1);
                    row[i] = value == null ? "NULL" : visible(value);
                }
                window.add(row);
                count++;
                if (window.size() == WINDOW) {
                    printWindow(header, right, window, out, cancelled);
                    window.clear();
                }
            }
            if (count == 0 || !window.isEmpty()) {
                printWindow(header, right, window, out, cancelled);
            }
            return count;
        }

        private void printWindow(
                String[] header, boolean[] right, List<String[]> rows, PrintStream out, BooleanSupplier cancelled) {
            if (cancelled.getAsBoolean()) {
                return;
            }
            int[] widths = new int[header.length];
            for (int i = 0; i < header.length; i++) {
                widths[i] = width(header[i]);
                for (String[] row : rows) {
                    widths[i] = Math.max(widths[i], width(row[i]));
                }
            }
            StringBuilder line = new StringBuilder();
            appendRow(line, header, new boolean[header.length], widths);
            emit(line, out);
            for (int i = 0; i < header.length; i++) {
                line.append(i > 0 ? "-+-" : "").append("-".repeat(widths[i]));
            }
            emit(line, out);
            for (int i = 0; i < rows.size() && !cancelled.getAsBoolean(); i++) {
                appendRow(line, rows.get(i), right, widths);
                emit(line, out);
            }
            out.flush();
        }

        private void appendRow(StringBuilder line, String[] row, boolean[] right, int[] widths) {
            for (int i = 0; i < row.length; i++) {
                String padding = " ".repeat(widths[i] - width(row[i]));
                boolean last = i == row.length - 1;
                line.append(i > 0 ? " | " : "")
                        .append(right[i] ? padding : "")
                        .append(row[i])
                        .append(right[i] || last ? "" : padding);
            }
        }
    };

    private static final int WINDOW = 1000;
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    /**
     * Prints all rows, or stops when the reader of the output has closed it. Flushes, and returns the number of rows.
     */
    public long print(ResultSet rows, PrintStream out) throws SQLException {
        return print(rows, out, () -> false);
    }

    /** Prints the rows until {@code cancelled} is true, which is checked before each row. */
    abstract long print(ResultSet rows, PrintStream out, BooleanSupplier cancelled) throws SQLException;

    /** Whether the reader of the output still exists. Checked once per {@value #WINDOW} rows. */
    private static boolean isRead(PrintStream out, long count) {
        return count % WINDOW != 0 || !out.checkError();
    }

    private static void emit(StringBuilder line, PrintStream out) {
        // println would flush after each row.
        out.append(line).append('\n');
        line.setLength(0);
    }

    /**
     * Returns the text of a value: binary values in hexadecimal, others as the driver formats them, and null for null.
     */
    private static String text(ResultSet rows, ResultSetMetaData meta, int column) throws SQLException {
        // JDBC has no type for UUID, and drivers report it as binary.
        if (meta.getColumnTypeName(column).equalsIgnoreCase("UUID")) {
            return rows.getString(column);
        }
        switch (meta.getColumnType(column)) {
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB -> {
                byte[] bytes = rows.getBytes(column);
                return bytes == null ? null : HexFormat.of().formatHex(bytes);
            }
            default -> {
                return rows.getString(column);
            }
        }
    }

    private static boolean isNumber(int type) {
        return switch (type) {
            case Types.TINYINT,
                    Types.SMALLINT,
                    Types.INTEGER,
                    Types.BIGINT,
                    Types.REAL,
                    Types.FLOAT,
                    Types.DOUBLE,
                    Types.DECIMAL,
                    Types.NUMERIC -> true;
            default -> false;
        };
    }

    /** Keeps a value in its line and column: backslash, tab and line breaks are written as two characters. */
    private static String escape(String value) {
        StringBuilder escaped = null;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            String replacement = switch (c) {
                case '\\' -> "\\\\";
                case '\t' -> "\\t";
                case '\n' -> "\\n";
                case '\r' -> "\\r";
                default -> null;
            };
            if (replacement != null && escaped == null) {
                escaped = new StringBuilder(value.length() + 8).append(value, 0, i);
            }
            if (escaped != null) {
                if (replacement != null) {
                    escaped.append(replacement);
                } else {
                    escaped.append(c);
                }
            }
        }
        return escaped == null ? value : escaped.toString();
    }

    /** Escapes a value and its control characters, which a terminal would interpret. */
    private static String visible(String value) {
        return CONTROL.matcher(escape(value))
                .replaceAll(
                        found -> String.format("\\\\u%04x", (int) found.group().charAt(0)));
    }

    /**
     * Returns the number of terminal columns of a text: zero for combining marks, two for wide East Asian characters.
     */
    private static int width(String text) {
        int width = 0;
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            width += Math.max(0, org.jline.utils.WCWidth.wcwidth(c));
            i += Character.charCount(c);
        }
        return width;
    }
}
