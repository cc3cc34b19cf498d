package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.QueryStreams;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.RowLimits;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.result.ResultTarget;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;

/** Fills the table of CREATE TABLE AS with the rows of its query, which reads at one timestamp. Used by the thread of the job. */
final class QueryCopy implements ResultTarget {

    private final ChangePlan plan;
    private final KeySpaceTable target;
    private final BatchRunner batches;
    private final LeasedJob job;
    private final RowCopier copier;
    private final SessionLocal session;
    private final List<Row> pending = new ArrayList<>();

    /** Takes the rows of a large result while they ascend. */
    private final RunWriter runs;

    private boolean takesRuns;
    private long pendingBytes;
    private long rowCount;

    /** At least the highest number of a written row. */
    private long highestNumber = Long.MIN_VALUE;

    QueryCopy(FlotillaDatabase database, ChangePlan plan, BatchRunner batches, LeasedJob job) {
        this.plan = plan;
        this.target = plan.target();
        this.batches = batches;
        this.job = job;
        this.copier = new RowCopier(database, plan, batches.state(), job);
        this.session = plan.run().h2();
        this.runs = new RunWriter(BatchRunner.WRITERS, batches::put);
        this.takesRuns = copier.fitsRuns();
    }

    /** @param snapshot has read the catalog of the plan */
    void run(KeyTransaction snapshot) throws SQLException {
        JobStatement statement = batches.state().statement;
        // Lazy mode keeps the rows of views off the heap.
        session.setLazyQueryExecution(true);
        job.interruptWith(session::cancel);
        try (runs) {
            plan.run().evaluate(snapshot, connection -> {
                try (FunctionPath path = new FunctionPath(session)) {
                    runQuery(statement.query());
                }
                return null;
            });
        } catch (SQLException | DbException e) {
            // H2 reports each interruption as a cancellation, but a job whose database closes must remain.
            job.checkRunning();
            throw e;
        } finally {
            job.interruptWith(() -> {});
        }
        plan.run().returnUnusedValues();
        batches.run((transaction, next, maxKeys) -> {
            next.sequences = plan.run().newSequences();
            next.endCopy(plan);
        });
    }

    /** Receives the rows one by one, like H2's own CREATE TABLE AS. */
    private void runQuery(String sql) throws SQLException {
        Query query = (Query) session.prepare(sql);
        Runnable endStream = QueryStreams.prepare(query);
        session.startStatementWithinTransaction(null);
        try {
            RunningCommand.run(session, query, () -> {
                try (ResultInterface rest = query.query(0, this)) {
                    while (rest != null && rest.next()) {
                        addRow(rest.currentRow());
                    }
                }
                return null;
            });
        } finally {
            endStream.run();
            session.endStatement();
        }
        runs.flush();
        write(pending);
    }

    @Override
    public void addRow(Value... values) {
        try {
            add(newRow(values, ++rowCount));
        } catch (SQLException e) {
            throw DbException.convert(e);
        }
    }

    private void add(Row row) throws SQLException {
        // Runs have no checkpoint. That of the first batch tells the next owner to begin with another table.
        if (takesRuns && batches.state().rowsDone > 0) {
            if (row.getKey() > highestNumber) {
                highestNumber = row.getKey();
                if (runs.add(target.rowKey(highestNumber), RowLimits.encode(target, row))) {
                    job.progress("copying rows", rowCount, 0);
                }
                return;
            }
            takesRuns = false;
            runs.flush();
        }
        pending.add(row);
        pendingBytes +=
                Stream.of(row.getValueList()).mapToLong(Value::getMemory).sum();
        if (pending.size() >= ShortcutProbe.rows(KeyBatch.MAX_KEYS) || pendingBytes >= KeyBatch.MAX_BYTES) {
            write(pending);
            pendingBytes = 0;
        }
    }

    @Override
    public long getRowCount() {
        return rowCount;
    }

    @Override
    public void limitsWereApplied() {}

    private Row newRow(Value[] values, long number) {
        Row row = target.getTemplateRow();
        Column[] columns = target.getVisibleColumns();
        for (int i = 0; i < columns.length; i++) {
            row.setValue(columns[i].getColumnId(), values[i]);
        }
        target.convertInsertRow(session, row, null);
        plan.check(session, row);
        int main = target.getMainIndexColumn();
        row.setKey(main == SearchRow.ROWID_INDEX ? number : row.getValue(main).getLong());
        return row;
    }

    /** Writes the rows, and empties the list. */
    private void write(List<Row> rows) throws SQLException {
        while (!rows.isEmpty()) {
            long doneBefore = batches.state().rowsDone;
            job.progress("copying rows", rowCount - rows.size(), 0);
            batches.runPaced((transaction, next, maxKeys) -> {
                List<Row> batch = rows.subList(0, Math.min(rows.size(), maxKeys));
                if (target.getMainIndexColumn() != SearchRow.ROWID_INDEX) {
                    checkPrimaryKeys(transaction, batch);
                }
                batch.forEach(row -> copier.putRow(transaction, row));
                next.rowsDone += batch.size();
                next.sequences = plan.run().newSequences();
            });
            rows.subList(0, (int) (batches.state().rowsDone - doneBefore)).clear();
        }
    }

    /** The rows of most queries ascend, and then need no lookups. */
    private void checkPrimaryKeys(KeyTransaction transaction, List<Row> rows) {
        Iterator<byte[]> stored = transaction
                .getAll(rows.stream()
                        .filter(row -> row.getKey() <= highestNumber)
                        .map(row -> target.rowKey(row.getKey()))
                        .toList())
                .iterator();
        Set<Long> numbers = new HashSet<>();
        for (Row row : rows) {
            if ((row.getKey() <= highestNumber && stored.next() != null) || !numbers.add(row.getKey())) {
                throw DbException.get(
                        ErrorCode.DUPLICATE_KEY_1,
                        "PRIMARY KEY ON " + target.getTraceSQL() + " VALUES (" + row.getKey() + ")");
            }
        }
        highestNumber = Math.max(highestNumber, Collections.max(numbers));
    }
}
