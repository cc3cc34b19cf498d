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
            isSorted = unorderedKey() != null && !beginsInFileOrder(checkpoint) && sorts();
            return;
        }
        try {
            // Rows between existing ones are no runs, and may be duplicates.
            isSorted = survey.rows() >= ShortcutProbe.rows(MIN_SORTED_ROWS)
                    && unorderedKey() != null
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
            SortedFile.Key key = unorderedKey();
            sorted = key == null ? null : sortedBy(key);
        }
        return sorted != null;
    }

    /** Returns null unless the table takes runs, and a field has its primary key out of order. That order has no effect on the result. */
    private SortedFile.@Nullable Key unorderedKey() throws SQLException {
        if (plan.columns().stream().anyMatch(TableColumn::isComputed)) {
            return null;
        }
        JobInserts.Encoder encoder = connection.unwrap(JobInserts.class).encoder(table.insert(plan.columns()));
        JobInserts.SortKey key = encoder == null ? null : encoder.sortKey();
        if (key == null) {
            return null;
        }
        int field = plan.mappings().get(key.parameter()).field();
        return survey.hasDescent(field) ? new SortedFile.Key(field, key.isUuid()) : null;
    }

    private @Nullable SortedFile sortedBy(SortedFile.Key key) throws IOException {
        SortedFile rows = new SortedFile();
        boolean isComplete = false;
        try (RowPass in = survey.file().inspect()) {
            isComplete = rows.sorts(in, key, progress);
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
