package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.server.cli.transfer.format.RowPass;
import org.flotilladb.server.cli.transfer.types.FileSurvey;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the order in which an import takes the rows: that of the file, or that of the primary key if this lets them be sorted runs. The
 * fingerprint of a checkpoint tells which one an earlier run has chosen. Used by one thread, except for {@link #open}.
 */
final class ImportOrder implements AutoCloseable {
    /** Fewer rows take a second in any order. */
    private static final int MIN_SORTED_ROWS = 50_000;

    private final Connection connection;
    private final TableName table;
    private final FileSurvey survey;
    private final ImportPlan plan;
    private final LongConsumer progress;

    /** Null unless the rows were sorted. */
    private @Nullable SortedFile sorted;

    private boolean hasTriedToSort;
    private boolean isSorted;

    /** @param progress receives the number of rows that were read for sorting */
    ImportOrder(Connection connection, TableName table, FileSurvey survey, ImportPlan plan, LongConsumer progress) {
        this.connection = connection;
        this.table = table;
        this.survey = survey;
        this.plan = plan;
        this.progress = progress;
    }

    /** Chooses the order for an import that begins at its first row. */
    void begin() throws IOException, SQLException {
        try {
            // Rows between existing ones are no runs, and may be duplicates.
            isSorted = survey.rows() >= ShortcutProbe.rows(MIN_SORTED_ROWS) && table.isEmpty(connection) && sorts();
        } catch (UncheckedIOException e) {
            System.err.println("flotilla: the import takes longer, because " + e.getMessage());
            isSorted = false;
        }
    }

    /** Chooses the order in which the file begins with the rows of a checkpoint. Returns false if there is none. */
    boolean continues(ImportCheckpoint checkpoint) throws IOException, SQLException {
        isSorted = false;
        try (RowPass in = survey.file().inspect()) {
            if (new RowFingerprint().skipTo(in, checkpoint)) {
                return true;
            }
        }
        isSorted = !plan.createsTable() && sorts() && new RowFingerprint().skipTo(sortedPass(), checkpoint);
        return isSorted;
    }

    private boolean sorts() throws IOException, SQLException {
        if (!hasTriedToSort) {
            hasTriedToSort = true;
            int field = keyField();
            sorted = field >= 0 && survey.hasDescent(field) ? sortedBy(field) : null;
        }
        return sorted != null;
    }

    /** Returns -1 unless the table takes runs, and a field has the numbers of its rows. The order then has no effect on the result. */
    private int keyField() throws SQLException {
        if (plan.columns().stream().anyMatch(TableColumn::isComputed)) {
            return -1;
        }
        JobInserts.Encoder encoder = connection.unwrap(JobInserts.class).encoder(table.insert(plan.columns()));
        return encoder == null || encoder.keyParameter() < 0
                ? -1
                : plan.mappings().get(encoder.keyParameter()).field();
    }

    private @Nullable SortedFile sortedBy(int field) throws IOException {
        SortedFile rows = new SortedFile();
        boolean isComplete = false;
        try (RowPass in = survey.file().inspect()) {
            isComplete = rows.sorts(in, field, progress);
            return isComplete ? rows : null;
        } finally {
            if (!isComplete) {
                rows.close();
            }
        }
    }

    private RowPass sortedPass() {
        return Objects.requireNonNull(sorted).open();
    }

    /** Begins a pass in the chosen order. */
    RowPass open() throws IOException {
        return isSorted ? sortedPass() : survey.file().open();
    }

    @Override
    public void close() {
        if (sorted != null) {
            sorted.close();
        }
    }
}
