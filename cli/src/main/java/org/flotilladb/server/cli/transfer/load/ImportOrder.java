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

    /** Chooses the order for the rows after a checkpoint, which the caller still compares with the file. */
    void choose(ImportCheckpoint checkpoint) throws IOException, SQLException {
        isSorted = false;
        if (checkpoint.readRows() > 0) {
            isSorted = unorderedKey() >= 0 && !beginsInFileOrder(checkpoint) && sorts();
            return;
        }
        try {
            // Rows between existing ones are no runs, and may be duplicates.
            isSorted = survey.rows() >= ShortcutProbe.rows(MIN_SORTED_ROWS)
                    && unorderedKey() >= 0
                    && table.isEmpty(connection)
                    && sorts();
        } catch (SQLException e) {
            // The user may lack the right to read the table. The first INSERT meets each other cause again.
        } catch (UncheckedIOException e) {
            System.err.println("flotilla: the import takes longer, because " + e.getMessage());
        }
    }

    /** Whether the file begins with the rows of a checkpoint, in either order. */
    boolean beginsWith(ImportCheckpoint checkpoint) throws IOException, SQLException {
        return beginsInFileOrder(checkpoint)
                || (!plan.createsTable() && sorts() && new RowFingerprint().skipTo(sortedPass(), checkpoint));
    }

    private boolean beginsInFileOrder(ImportCheckpoint checkpoint) throws IOException {
        try (RowPass in = survey.file().inspect()) {
            return new RowFingerprint().skipTo(in, checkpoint);
        }
    }

    private boolean sorts() throws IOException, SQLException {
        if (!hasTriedToSort) {
            hasTriedToSort = true;
            int field = unorderedKey();
            sorted = field >= 0 ? sortedBy(field) : null;
        }
        return sorted != null;
    }

    /** Returns -1 unless the table takes runs, and a field has their numbers out of order. That order has no effect on the result. */
    private int unorderedKey() throws SQLException {
        if (plan.columns().stream().anyMatch(TableColumn::isComputed)) {
            return -1;
        }
        JobInserts.Encoder encoder = connection.unwrap(JobInserts.class).encoder(table.insert(plan.columns()));
        if (encoder == null || encoder.keyParameter() < 0) {
            return -1;
        }
        int field = plan.mappings().get(encoder.keyParameter()).field();
        return survey.hasDescent(field) ? field : -1;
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
