package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.server.cli.transfer.format.RowSource;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.table.TableColumn;
import org.flotilladb.server.cli.transfer.types.InvalidValueException;
import org.flotilladb.server.cli.transfer.types.ValueConverter;

/** Reads and converts the rows of a file, one transaction at a time. Used by one thread at a time. */
final class BatchReader {
    /** Covers the objects of a value, so that rows of many short values also fill a batch. */
    private static final int VALUE_OVERHEAD_BYTES = 16;

    /**
     * The rows of one transaction.
     *
     * @param sources the origin of each element of {@code values}
     * @param fingerprint of all rows up to the end of this batch
     */
    record Batch(List<Object[]> values, List<SourceRow> sources, List<RejectedRow> rejected, long fingerprint) {
        int readRows() {
            return values.size() + rejected.size();
        }
    }

    private final RowSource in;
    private final int[] fields;
    private final String[] columnNames;
    private final ValueConverter[] converters;
    private final int maxRows;
    private final RowFingerprint fingerprint = new RowFingerprint();

    /** @param columns the columns of the table, in the order of the plan */
    BatchReader(RowSource in, ImportPlan plan, List<TableColumn> columns, int maxRows) {
        this.maxRows = maxRows;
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

    /** Returns a batch without rows at the end of the file. */
    Batch next() throws IOException {
        List<Object[]> values = new ArrayList<>();
        List<SourceRow> sources = new ArrayList<>();
        List<RejectedRow> rejected = new ArrayList<>();
        long sizeBytes = 0;
        while (values.size() + rejected.size() < maxRows && sizeBytes < ImportJob.MAX_BATCH_BYTES) {
            SourceRow row = in.next();
            if (row == null) {
                break;
            }
            sizeBytes +=
                    fingerprint.add(row) + (long) VALUE_OVERHEAD_BYTES * Math.max(fields.length, row.values().length);
            Object[] converted = new Object[fields.length];
            RejectedRow rejection = convert(row, converted);
            if (rejection == null) {
                values.add(converted);
                sources.add(row);
            } else {
                rejected.add(rejection);
            }
        }
        return new Batch(values, sources, rejected, fingerprint.value());
    }

    private RejectedRow convert(SourceRow row, Object[] converted) {
        if (row.problem() != null) {
            return new RejectedRow(row, null, row.problem());
        }
        for (int i = 0; i < fields.length; i++) {
            String value = row.value(fields[i]);
            try {
                converted[i] = value == null ? null : converters[i].convert(value, row.kind(fields[i]));
            } catch (InvalidValueException e) {
                return new RejectedRow(row, columnNames[i], e.getMessage());
            }
        }
        return null;
    }
}
