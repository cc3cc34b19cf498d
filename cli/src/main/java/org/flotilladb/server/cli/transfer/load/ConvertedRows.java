package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.server.cli.transfer.format.LongValue;
import org.flotilladb.server.cli.transfer.format.RowSource;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.InvalidValueException;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.ValueConverter;

/** Reads and converts the rows of a file. Used by one thread. */
final class ConvertedRows {
    /** Covers the objects of a value, so that rows of many short values also fill a batch. */
    private static final int VALUE_OVERHEAD_BYTES = 16;

    /** Limits the long values of a row that are no large objects. Each is on the heap several times while it is converted. */
    private static final long MAX_LOADED_CHARS =
            Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 8);

    /**
     * @param rejection null if the row has its values
     * @param fingerprint of all rows up to this one
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Row(SourceRow source, Object[] values, RejectedRow rejection, long fingerprint, long sizeBytes) {
        Row rejected(String column, String problem) {
            return new Row(source, values, new RejectedRow(source, column, problem), fingerprint, sizeBytes);
        }
    }

    private final RowSource in;
    private final int[] fields;
    private final String[] columnNames;
    private final ValueConverter[] converters;
    private final RowFingerprint fingerprint = new RowFingerprint();

    /** @param columns the columns of the table, in the order of the plan */
    ConvertedRows(RowSource in, ImportPlan plan, List<TableColumn> columns) {
        this.in = in;
        this.fields =
                plan.mappings().stream().mapToInt(ImportPlan.Mapping::field).toArray();
        this.columnNames = columns.stream().map(TableColumn::name).toArray(String[]::new);
        this.converters = new ValueConverter[fields.length];
        Arrays.setAll(converters, i -> plan.converter(fields[i], columns.get(i)));
    }

    /** Skips the rows before a checkpoint. Returns false if they are not the rows that the import has read then. */
    boolean skipTo(ImportCheckpoint checkpoint) throws IOException {
        return fingerprint.skipTo(in, checkpoint);
    }

    /** Returns null at the end of the file. */
    Row next() throws IOException {
        SourceRow row = in.next();
        if (row == null) {
            return null;
        }
        long sizeBytes =
                fingerprint.add(row) + (long) VALUE_OVERHEAD_BYTES * Math.max(fields.length, row.values().length);
        Object[] converted = new Object[fields.length];
        return new Row(row, converted, convert(row, converted), fingerprint.value(), sizeBytes);
    }

    private RejectedRow convert(SourceRow row, Object[] converted) throws IOException {
        if (row.problem() != null) {
            return new RejectedRow(row, null, row.problem());
        }
        long loadedChars = 0;
        for (int i = 0; i < fields.length; i++) {
            String value = row.value(fields[i]);
            LongValue whole = row.longValue(fields[i]);
            if (whole != null && !converters[i].isLargeObject()) {
                loadedChars += whole.lengthChars();
                if (loadedChars > MAX_LOADED_CHARS) {
                    return new RejectedRow(
                            row,
                            columnNames[i],
                            "a value of " + whole.lengthChars() + " characters needs a"
                                    + " CLOB or BLOB column, or more heap (-Xmx in FLOTILLA_JAVA_OPTS)");
                }
                value = whole.text().readAllAsString();
                whole = null;
            }
            try {
                converted[i] = whole != null
                        ? converters[i].convertLarge(value, whole)
                        : value == null ? null : converters[i].convert(value, row.kind(fields[i]));
            } catch (InvalidValueException e) {
                return new RejectedRow(row, columnNames[i], e.getMessage());
            }
        }
        return null;
    }
}
