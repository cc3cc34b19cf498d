package org.flotilladb.driver.jdbc;

import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Optional;
import org.flotilladb.engine.SqlSession;
import org.h2.api.ErrorCode;

/**
 * Collects the update counts and errors of a batch. The statements run together if possible, otherwise one by one.
 * After an error the batch continues, unless the error ended the transaction or the connection: the next statements
 * would then be in another transaction. Used by one thread.
 */
final class BatchExecution {
    private final long[] counts;
    private int at;
    private SQLException failure;
    private boolean ended;

    BatchExecution(int size) {
        counts = new long[size];
    }

    /** Runs one statement and returns its update count. */
    @FunctionalInterface
    interface Item {
        long run() throws SQLException;
    }

    void run(Item item) {
        if (ended) {
            return;
        }
        try {
            counts[at] = item.run();
            at++;
        } catch (SQLException e) {
            failed(e);
            ended = SqlSession.endsTransaction(e);
        }
    }

    /** Runs many statements together and returns their update counts, or empty if they must run one by one. */
    @FunctionalInterface
    interface Items {
        Optional<long[]> run() throws SQLException;
    }

    /**
     * Runs many statements together.
     *
     * @return false if the statements must run one by one
     */
    boolean runTogether(Items items) {
        if (ended) {
            return true;
        }
        try {
            Optional<long[]> done = items.run();
            done.ifPresent(these -> {
                System.arraycopy(these, 0, counts, at, these.length);
                at += these.length;
            });
            return done.isPresent();
        } catch (SQLException e) {
            failed(e);
            ended = true;
            return true;
        }
    }

    private void failed(SQLException cause) {
        SQLException e = cause.getErrorCode() == ErrorCode.METHOD_NOT_ALLOWED_FOR_QUERY
                ? new SQLException("A query is not allowed in a batch.", "90002", 90002, cause)
                : cause;
        counts[at++] = Statement.EXECUTE_FAILED;
        if (failure == null) {
            failure = e;
        } else {
            failure.setNextException(e);
        }
    }

    /** Returns the update counts, or throws if a statement failed. */
    long[] counts() throws BatchUpdateException {
        if (failure != null) {
            BatchUpdateException all = new BatchUpdateException(
                    failure.getMessage(),
                    failure.getSQLState(),
                    failure.getErrorCode(),
                    Arrays.copyOf(counts, at),
                    failure);
            all.setNextException(failure);
            throw all;
        }
        return counts;
    }
}
