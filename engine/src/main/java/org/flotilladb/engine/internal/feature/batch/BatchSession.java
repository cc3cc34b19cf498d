package org.flotilladb.engine.internal.feature.batch;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.util.Objects;
import java.util.function.Function;
import org.flotilladb.engine.internal.alter.JobStatement;
import org.flotilladb.engine.internal.feature.batch.BatchCheckpoint.RowPosition;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.SessionDependence;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.session.FlotillaSession;
import org.flotilladb.engine.internal.statement.StatementText;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.command.Prepared;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Delete;
import org.h2.command.dml.MergeUsing;
import org.h2.command.dml.Update;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.expression.Rownum;
import org.h2.expression.function.table.TableFunction;
import org.h2.message.DbException;
import org.h2.table.TableFilter;

/** The session in which a job runs its statement, on one range of row numbers in each transaction. Used by one thread. */
final class BatchSession implements AutoCloseable {
    private static final int BATCH_ROWS = 1000;

    private final FlotillaDatabase database;
    private final FlotillaSession session;
    private final JobStatement statement;

    BatchSession(FlotillaDatabase database, BatchCheckpoint checkpoint) throws SQLException {
        this.database = database;
        this.statement = checkpoint.statement();
        this.session = (FlotillaSession) database.connectToAccount(statement.user(), checkpoint.userDrops());
        try {
            session.execute(null, h2 -> {
                statement.applyToSession(H2Sessions.of(h2));
                return true;
            });
            session.setAutoCommit(false);
        } catch (SQLException | RuntimeException e) {
            session.close();
            throw e;
        }
    }

    /** Whether this process reads the statement as the one in which the user has written it. */
    boolean hasSameSettings() {
        return statement.fitsProcess(database, session.h2Session().getDatabase());
    }

    /** Throws unless the statement can run in batches. */
    void check() throws SQLException {
        checkedTable();
        String sql = sqlOfBatch();
        session.prepare(sql, h2 -> {
            try (PreparedStatement unused = h2.prepareStatement(sql)) {
                return true;
            } catch (SQLException e) {
                refuseIf(
                        e instanceof SQLSyntaxErrorException,
                        "is not valid with a condition on _ROWID_: run it as one statement");
                throw e;
            }
        });
    }

    private String sqlOfBatch() {
        return new StatementText(statement.sql(), session.h2Session().getMode()).onRangeOfRows();
    }

    /** Returns the table of the statement. Throws unless the statement has the same effect in batches as at once. */
    private KeySpaceTable checkedTable() throws SQLException {
        String sql = statement.sql();
        // The session has checked the text, for example against Java code, before it runs this work.
        return session.prepare(sql, h2 -> {
            try {
                return checkedTable(H2Sessions.of(h2), h2.nativeSQL(sql));
            } catch (DbException e) {
                throw e.getSQLException();
            }
        });
    }

    private static KeySpaceTable checkedTable(SessionLocal h2, String sql) throws SQLException {
        String text = new StatementText(sql, h2.getMode()).oneUpdateOrDelete();
        Prepared change = text == null ? null : h2.prepare(text);
        if (!(change instanceof DataChangeStatement known && known.getTable() instanceof KeySpaceTable table)) {
            throw SqlErrorConverter.invalid("Only one UPDATE or DELETE of a stored table can run in batches.");
        }
        refuseIf(
                change instanceof MergeUsing,
                "has a FROM, whose rows each batch would read anew: use subqueries, as in SET c = (SELECT ...) WHERE EXISTS (...)");
        h2.getUser().checkTableRight(table, change instanceof Update ? Right.UPDATE : Right.DELETE);
        TableFilter own =
                change instanceof Update update ? update.getTableFilter() : ((Delete) change).getTableFilter();
        refuseIf(!change.getParameters().isEmpty(), "has parameters: write their values into the text");
        refuseIf(
                CommandTree.any(change, StatementEffects::readsSession),
                "reads a variable or another value of this session: write the value into the text");
        refuseIf(
                change instanceof Update && SessionDependence.isReadByUpdatesOf(table),
                "changes a table that computes or checks its rows with a value of this session: run it as one statement");
        refuseIf(
                H2Statements.limit(change) != null || CommandTree.any(change, Rownum.class::isInstance),
                "limits or numbers its rows, which each batch would do anew: use a condition");
        refuseIf(
                CommandTree.any(
                        change, part -> part instanceof TableFilter each && each != own && each.getTable() == table),
                "has a query on its own table, which would see the earlier batches: store its result in another table first");
        refuseIf(
                CommandTree.any(
                        change,
                        part -> part instanceof TableFunction call
                                && call.getName().equalsIgnoreCase("FLOTILLA_AS_OF")),
                "reads FLOTILLA_AS_OF, which a job may not: copy these rows with CREATE TABLE ... AS first");
        int numberColumn = table.getMainIndexColumn();
        refuseIf(
                change instanceof Update update && numberColumn >= 0 && H2Statements.assigns(update, numberColumn),
                "changes the primary key, so a later batch could meet the row again: run it as one statement");
        return table;
    }

    private static void refuseIf(boolean isRefused, String reason) throws SQLException {
        if (isRefused) {
            throw SqlErrorConverter.invalid("The statement cannot run in batches, because it " + reason + ".");
        }
    }

    /** The next rows, as a transaction has found them. */
    private record Batch(BatchCheckpoint before, long upTo, int rows) {}

    /**
     * Commits the next batch together with its checkpoint. After an error the caller can simply try again, also if the outcome is
     * unknown: each batch reads the checkpoint in its own transaction, and writes it.
     */
    RowPosition commitNext(LeasedJob job) throws SQLException {
        try {
            KeySpaceTable planned = checkedTable();
            Batch batch = write(job, keys -> claim(keys, job, planned));
            RowPosition before = batch.before.position();
            if (before.isOver()) {
                return before;
            }
            // From its first write on, the transaction keeps its catalog.
            if (checkedTable().physicalId() != before.table()) {
                throw SqlErrorConverter.invalid("The table " + planned.qualifiedName()
                        + " was copied by ALTER TABLE, truncated or replaced, so its rows may have other numbers.");
            }
            RowPosition after = before.after(batch.upTo, batch.rows, change(before.next(), batch.upTo));
            write(job, keys -> {
                job.save(keys, batch.before.at(after).toBytes());
                return true;
            });
            session.commit();
            job.progress(
                    "rows", after.visitedRows(), Math.max(after.visitedRows(), planned.getRowCountApproximation(null)));
            return after;
        } finally {
            session.rollback();
        }
    }

    private static Batch claim(KeyTransaction keys, LeasedJob job, KeySpaceTable table) {
        byte[] stored = job.checkpoint(keys);
        job.save(keys, stored);
        BatchCheckpoint checkpoint = Objects.requireNonNull(BatchCheckpoint.of(stored));
        if (checkpoint.position().table() == 0) {
            KeyCursor highest = keys.scan(table.rowsPrefix(), KeyBytes.after(table.rowsPrefix()), true, 1);
            long last = highest.next() ? table.rowNumber(highest.key()) : Long.MIN_VALUE;
            checkpoint = checkpoint.at(new RowPosition(table.physicalId(), Long.MIN_VALUE, last, false, 0, 0));
        }
        RowPosition position = checkpoint.position();
        KeyCursor rows =
                keys.scan(table.rowKey(position.next()), KeyBytes.after(table.rowsPrefix()), false, BATCH_ROWS);
        int count = 0;
        while (rows.next() && table.rowNumber(rows.key()) <= position.last()) {
            if (++count == BATCH_ROWS) {
                return new Batch(checkpoint, table.rowNumber(rows.key()), count);
            }
        }
        return new Batch(checkpoint, position.last(), count);
    }

    private long change(long from, long upTo) throws SQLException {
        String sql = sqlOfBatch();
        return session.execute(sql, h2 -> {
            try (PreparedStatement batch = h2.prepareStatement(sql)) {
                batch.setLong(1, from);
                batch.setLong(2, upTo);
                return batch.executeLargeUpdate();
            }
        });
    }

    /** Writes keys in the transaction of the session. */
    private <T> T write(LeasedJob job, Function<KeyTransaction, T> writes) throws SQLException {
        job.checkRunning();
        return session.execute(null, h2 -> {
            SessionLocal local = H2Sessions.of(h2);
            SessionState state = CatalogMirror.of(local).state(local);
            try {
                T result = writes.apply(state.transaction(local));
                state.wrote(local);
                return result;
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e).getSQLException();
            }
        });
    }

    /** Any thread. */
    void cancel() {
        session.cancel();
    }

    @Override
    public void close() {
        session.close();
    }
}
