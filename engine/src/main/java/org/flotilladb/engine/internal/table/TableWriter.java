package org.flotilladb.engine.internal.table;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.internal.catalog.ChangeLog;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statistics.LiveStatistics;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.result.SearchRow;

/**
 * Writes the rows of one table together with their index entries, foreign key locks and statistics. {@link KeySpaceTable}
 * calls it. Safe for many threads.
 */
final class TableWriter {
    private static final long NOTHING_WRITTEN = -1;

    /** What the key of the next row usually takes in a run, with the lengths. */
    private static final int PACKED_KEY_BYTES = 6;

    private final KeySpaceTable table;
    private final Database h2;
    /** The parameters of the table engine in the catalog. The first one is the table's number. */
    private final List<String> engineParams;

    private final LiveStatistics statistics;
    private final ForeignKeyLocks references;

    /** Null unless a job changes the table. */
    private final ChangeLog changeLog;

    TableWriter(
            KeySpaceTable table,
            Database h2,
            List<String> engineParams,
            LiveStatistics statistics,
            ForeignKeyLocks references) {
        this.table = table;
        this.h2 = h2;
        this.engineParams = engineParams;
        this.statistics = statistics;
        this.references = references;
        TableParameter parameter = table.physicalId() == 0 ? null : TableParameter.parse(engineParams.get(0));
        this.changeLog = parameter == null || parameter.job() == 0
                ? null
                : new ChangeLog(table.mirror().databaseId(), parameter.table(), parameter.job());
    }

    /** Returns the job that changes the table, or 0. */
    long job() {
        return changeLog == null ? 0 : changeLog.job();
    }

    private void log(SessionLocal session, Row oldRow, Row newRow) {
        if (changeLog != null) {
            changeLog.add(table.transaction(session), table.layout(), oldRow, newRow);
        }
    }

    /** Runs writes that belong together. If one of them fails, all are undone. */
    void write(SessionLocal session, Runnable writes) {
        SessionState state = table.state(session);
        boolean done = false;
        long position = NOTHING_WRITTEN;
        try {
            state.writes(session, table);
            position = state.transaction(session).mark();
            writes.run();
            state.wrote(session);
            done = true;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        } finally {
            if (!done && position != NOTHING_WRITTEN) {
                state.failed(position);
            }
        }
    }

    void add(SessionLocal session, Row row) {
        write(session, () -> {
            for (Index index : table.getIndexes()) {
                index.add(session, row);
            }
            references.childWritten(session, null, row);
            log(session, null, row);
        });
        DdlStatement ddl = table.state(session).pass().ddl();
        if (ddl != null && table.physicalId() != 0) {
            ddl.rowInserted();
        }
    }

    void addRun(SessionLocal session, List<JobInserts.EncodedRow> rows) {
        boolean isNumbered = table.rowIndex().mainColumn() != SearchRow.ROWID_INDEX;
        write(session, () -> {
            KeyRun run = new KeyRun(rows.stream()
                    .mapToInt(row -> row.value().length + PACKED_KEY_BYTES)
                    .sum());
            for (JobInserts.EncodedRow row : rows) {
                byte[] key = table.rowKey(isNumbered ? row.number() : table.nextRowNumber(session));
                if (!run.endsBefore(key)) {
                    throw new KeySpaceException(FailureKind.UNCONFIRMED, "The numbers of the rows do not ascend.");
                }
                run.add(key, row.value());
            }
            table.transaction(session).confirm();
            table.transaction(session).insertRun(run);
        });
    }

    void remove(SessionLocal session, Row row) {
        write(session, () -> {
            List<Index> indexes = table.getIndexes();
            for (int i = indexes.size() - 1; i >= 0; i--) {
                indexes.get(i).remove(session, row);
            }
            references.parentChanged(session, row, null);
            log(session, row, null);
        });
        table.state(session).countRows(statistics, -1, 1);
    }

    void update(SessionLocal session, Row oldRow, Row newRow) {
        newRow.setKey(oldRow.getKey());
        write(session, () -> {
            for (Index index : table.getIndexes()) {
                index.update(session, oldRow, newRow);
            }
            references.childWritten(session, oldRow, newRow);
            references.parentChanged(session, oldRow, newRow);
            log(session, oldRow, newRow);
        });
        table.state(session).countRows(statistics, 0, 1);
    }

    /**
     * Updates all rows of one UPDATE.
     *
     * <ol>
     *   <li>The first pass removes the changed index entries of all rows.
     *   <li>The second pass adds the new entries. So rows can exchange unique values.
     * </ol>
     *
     * @param pairs passes each old row with its new row, for each pass
     */
    void updateAll(SessionLocal session, Consumer<BiConsumer<Row, Row>> pairs, Consumer<Row> checkOldRow) {
        pairs.accept((oldRow, newRow) -> {
            checkOldRow.accept(oldRow);
            setKey(newRow, oldRow);
            write(session, () -> {
                List<Index> indexes = table.getIndexes();
                for (int i = indexes.size() - 1; i >= 0; i--) {
                    Index index = indexes.get(i);
                    if (changes(index, oldRow, newRow)) {
                        index.remove(session, oldRow);
                    }
                }
                references.parentChanged(session, oldRow, newRow);
            });
        });
        pairs.accept((oldRow, newRow) -> {
            setKey(newRow, oldRow);
            write(session, () -> {
                for (Index index : table.getIndexes()) {
                    if (changes(index, oldRow, newRow)) {
                        index.add(session, newRow);
                    } else if (index == table.rowIndex()) {
                        index.update(session, oldRow, newRow);
                    }
                }
                references.childWritten(session, oldRow, newRow);
                log(session, oldRow, newRow);
            });
            table.state(session).countRows(statistics, 0, 1);
        });
    }

    private void setKey(Row newRow, Row oldRow) {
        int main = table.rowIndex().mainColumn();
        newRow.setKey(
                main == SearchRow.ROWID_INDEX
                        ? oldRow.getKey()
                        : newRow.getValue(main).getLong());
    }

    private static boolean changes(Index index, Row oldRow, Row newRow) {
        if (oldRow.getKey() != newRow.getKey()) {
            return true;
        }
        return index instanceof EntryIndex entries && entries.changes(oldRow, newRow);
    }

    // ---- all rows ---------------------------------------------------------------------------------------------------

    /**
     * Removes all rows.
     *
     * @return how many rows were removed. If the key range was dropped, this is the number in the statistics, because
     *     counting would read all rows
     */
    long truncate(SessionLocal session) {
        long[] removed = {0};
        table.state(session).checks().runPostponed(session);
        if (table.state(session).fences(table)) {
            long known = statistics.knownRows();
            replaceKeyRange(session);
            return known;
        }
        write(session, () -> {
            if (table.isReferenced()) {
                Cursor cursor = table.rowIndex().find(session, null, null, false);
                while (cursor.next()) {
                    references.parentChanged(session, cursor.get(), null);
                }
            }
            removed[0] = table.rowIndex().getRowCount(session);
            List<Index> indexes = table.getIndexes();
            for (int i = indexes.size() - 1; i >= 0; i--) {
                indexes.get(i).truncate(session);
            }
        });
        table.state(session).countRows(statistics, -statistics.rows(), removed[0]);
        return removed[0];
    }

    /**
     * Truncates a table with many rows: drops its key range, and gives the table a new number. The objects of this
     * mirror have the old number, so the mirror is retired at the end of the transaction.
     */
    private void replaceKeyRange(SessionLocal session) {
        write(session, () -> {
            KeyRangeRemoval.dropRange(table.transaction(session), table.prefix());
            table.lobs().dropAll(session);
        });
        TableNumbers numbers = table.state(session).tableNumbers();
        engineParams.clear();
        engineParams.addAll(RowLayout.PLAIN.parameters(numbers.next()));
        h2.updateMeta(session, table);
        numbers.tableDropped(table.physicalId());
        table.state(session).retireMirrorAtEnd();
    }

    /** Drops the keys of a table that is being removed. */
    void drop(SessionLocal session) {
        DdlStatement ddl = table.state(session).pass().ddl();
        // ALTER TABLE drops its empty copy, and fills a second one under the same number.
        boolean isNew = table.state(session).tableNumbers().made().contains(table.physicalId());
        write(session, () -> {
            if (ddl != null && ddl.hasGivenUpOnWriters() && !isNew) {
                // To delete single rows, the commit would have to wait for their locks.
                KeyRangeRemoval.dropRange(table.transaction(session), table.prefix());
            } else {
                KeyRangeRemoval.drop(session, table.transaction(session), table.prefix());
            }
            table.lobs().dropAll(session);
        });
        table.state(session).tableNumbers().tableDropped(table.physicalId());
    }
}
