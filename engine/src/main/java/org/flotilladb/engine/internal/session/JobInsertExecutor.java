package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.flotilladb.base.Optimization;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.message.DbException;
import org.h2.value.Value;

/**
 * Inserts the rows of a job as one batch, which needs no locks and no lookups. If the batch fails, an explicit
 * transaction finds the rows that the table refuses. Used by the thread of the session.
 */
final class JobInsertExecutor implements JobInserts {
    private static final int MAX_ATTEMPTS = 10;

    /** Only a part that fails runs row by row, with a request for each row. */
    private static final int ROWS_PER_PART = 50;

    /** H2 reports these errors of values outside the SQLState classes for data. */
    private static final Set<Integer> ROW_ERROR_CODES = Set.of(
            ErrorCode.HEX_STRING_ODD_1,
            ErrorCode.HEX_STRING_WRONG_1,
            ErrorCode.INVALID_VALUE_2,
            ErrorCode.ERROR_EXECUTING_TRIGGER_3);

    private final FlotillaSession session;

    JobInsertExecutor(FlotillaSession session) {
        this.session = session;
    }

    @Override
    public void commit(Insert insert, List<Object[]> rows, OwnedJob job, Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException {
        requireAutoCommit();
        if (!rows.isEmpty() && commitAll(insert, rows, job, checkpoint.apply(List.of()))) {
            return;
        }
        ConflictBackoff.repeat(MAX_ATTEMPTS, JobInsertExecutor::isConflict, () -> {
            commitAccepted(insert, rows, job, checkpoint);
            return null;
        });
    }

    private void requireAutoCommit() throws SQLException {
        if (!session.getAutoCommit()) {
            throw new SQLException("A job inserts rows in transactions of its own: use autocommit mode.", "25001");
        }
    }

    @Override
    public Encoder encoder(Insert insert) throws SQLException {
        requireAutoCommit();
        return Optimization.SORTED_RUNS.isOff()
                ? null
                : session.executeTogether(insert.sql(1), 1, h2 -> Optional.ofNullable(encoder(h2, insert)))
                        .flatMap(found -> found)
                        .orElse(null);
    }

    private static InsertEncoder encoder(Connection h2, Insert insert) throws SQLException {
        SessionLocal local = H2Sessions.of(h2);
        try {
            return InsertEncoder.of(local.prepare(insert.sql(1)), local);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    @Override
    public boolean commitRun(Insert insert, Encoder encoder, List<EncodedRow> rows, OwnedJob job, byte[] checkpoint)
            throws SQLException {
        requireAutoCommit();
        SqlWork<Boolean> work = h2 -> {
            InsertEncoder now = encoder(h2, insert);
            if (!((InsertEncoder) encoder).equalsInEffect(now)) {
                return false;
            }
            save(job, checkpoint);
            try {
                now.table().insertRun(H2Sessions.of(h2), rows);
            } catch (DbException e) {
                throw e.getSQLException();
            }
            return true;
        };
        // The first attempt after a split of the Region fails.
        Optional<Boolean> first = session.executeTogether(insert.sql(1), rows.size(), work);
        return (first.isPresent() ? first : session.executeTogether(insert.sql(1), rows.size(), work)).orElse(false);
    }

    private static boolean isConflict(Exception error) {
        return error instanceof SQLException e
                && ("40001".equals(e.getSQLState()) || e.getErrorCode() == ErrorCode.LOCK_TIMEOUT_1);
    }

    private boolean commitAll(Insert insert, List<Object[]> rows, OwnedJob job, byte[] checkpoint) throws SQLException {
        return session.executeTogether(insert.sql(1), rows.size(), h2 -> {
                    insert(h2, insert, rows);
                    return save(job, checkpoint);
                })
                .isPresent();
    }

    private void commitAccepted(
            Insert insert, List<Object[]> rows, OwnedJob job, Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException {
        session.setAutoCommit(false);
        try {
            byte[] next = checkpoint.apply(insertAccepted(insert, rows));
            session.execute(null, h2 -> save(job, next));
            session.commit();
        } finally {
            session.rollback();
            session.setAutoCommit(true);
        }
    }

    private List<RefusedRow> insertAccepted(Insert insert, List<Object[]> rows) throws SQLException {
        List<RefusedRow> refused = new ArrayList<>();
        for (int from = 0; from < rows.size(); from += ROWS_PER_PART) {
            List<Object[]> part = rows.subList(from, Math.min(rows.size(), from + ROWS_PER_PART));
            String sql = insert.sql(1);
            if (session.executeTogether(sql, part.size(), h2 -> insert(h2, insert, part))
                    .isPresent()) {
                continue;
            }
            for (int i = 0; i < part.size(); i++) {
                List<Object[]> row = part.subList(i, i + 1);
                try {
                    session.execute(sql, h2 -> insert(h2, insert, row));
                } catch (SQLException e) {
                    if (!concernsRow(e)) {
                        throw e;
                    }
                    refused.add(new RefusedRow(from + i, e));
                }
            }
        }
        return refused;
    }

    private static boolean concernsRow(SQLException e) {
        String state = String.valueOf(e.getSQLState());
        return state.startsWith("22") || state.startsWith("23") || ROW_ERROR_CODES.contains(e.getErrorCode());
    }

    private boolean save(OwnedJob job, byte[] checkpoint) throws SQLException {
        try {
            job.save(session.state().transaction(session.h2Session()), checkpoint);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
        session.state().wrote(session.h2Session());
        return true;
    }

    private static boolean insert(Connection h2, Insert insert, List<Object[]> rows) throws SQLException {
        int rowsPerStatement = JobInserts.rowsPerStatement(rows.get(0).length);
        int inFullStatements = rows.size() - rows.size() % rowsPerStatement;
        insert(h2, insert, rows.subList(0, inFullStatements), rowsPerStatement);
        insert(h2, insert, rows.subList(inFullStatements, rows.size()), 1);
        return true;
    }

    private static void insert(Connection h2, Insert insert, List<Object[]> rows, int rowsPerStatement)
            throws SQLException {
        if (rows.isEmpty()) {
            return;
        }
        int columns = rows.get(0).length;
        SessionLocal local = H2Sessions.of(h2);
        String sql = insert.sql(rowsPerStatement);
        // A comment in a row can give the text for several rows another meaning than the one that the session has
        // checked.
        CatalogMirror.of(local).owner().guard().check(sql, local.getDatabase());
        try (PreparedStatement statement = h2.prepareStatement(sql)) {
            List<Parameter> typed = null;
            int parameter = 0;
            int count = 0;
            for (Object[] row : rows) {
                for (Object value : row) {
                    if (value instanceof Object[] || value instanceof List) {
                        typed = typed != null
                                ? typed
                                : local.prepare(insert.sql(1)).getParameters();
                        value = composite(value, typed.get(parameter % columns), local);
                    }
                    statement.setObject(++parameter, value);
                }
                if (++count % rowsPerStatement == 0) {
                    statement.executeUpdate();
                    parameter = 0;
                }
            }
        }
    }

    private static Value composite(Object value, Parameter parameter, SessionLocal local) throws SQLException {
        try {
            return CompositeValues.of(value, parameter.getType(), local);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }
}
