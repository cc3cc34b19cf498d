package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStoreException;

/** Converts errors of the key space to the SQL errors that users see. */
public final class SqlErrorConverter {
    /** The maximum number of causes that {@link #isOutOfMemory} examines. */
    private static final int MAX_CAUSES = 1_000;

    private SqlErrorConverter() {}

    public static DbException convert(KeySpaceException e) {
        String message = e.kind() == FailureKind.STALE_SCHEMA
                ? "The catalog was changed by another session (" + e.getMessage() + "): run the transaction again."
                : e.getMessage();
        return DbException.convert(new SQLException(message, e.kind().sqlState(), e.errorCode(), e));
    }

    /** The error for an invalid argument of a function. The message states which arguments are valid. */
    public static SQLException invalid(String message) {
        return new SQLException(message, "22023", 0);
    }

    /** Restores the SQLState of an error that H2 has wrapped in a general error. */
    public static SQLException surfaced(SQLException e) {
        MVStoreException store = Causes.find(e, MVStoreException.class);
        if (store != null && store.getErrorCode() == DataUtils.ERROR_TOO_MANY_OPEN_TRANSACTIONS) {
            return tooManyTransactions(e);
        }
        KeySpaceException below = Causes.find(e, KeySpaceException.class);
        return below != null && ErrorCode.GENERAL_ERROR_1 == e.getErrorCode()
                ? convert(below).getSQLException()
                : e;
    }

    /**
     * H2 reads its limit once, when its classes are loaded. {@code DatabaseOpener} raises it, unless H2 was loaded before.
     */
    private static SQLException tooManyTransactions(SQLException e) {
        return new SQLException(
                "Too many transactions are open. H2 allows 255 if the application has used H2 before Flotilla:"
                        + " start Java with -Dh2.maxOpenTransactions=65535, or use the jar org.flotilladb:flotilla, which"
                        + " contains its own H2.",
                "53300",
                ErrorCode.GENERAL_ERROR_1,
                e);
    }

    public static SQLException closedUnderStatement(boolean undone, SQLException e) {
        return undone
                ? new SQLException(
                        "H2 was shut down during this statement, and its transaction was rolled back: run it again.",
                        "40001",
                        ErrorCode.DEADLOCK_1,
                        e)
                : new SQLException(
                        "H2 was shut down during this statement: whether it was committed is unknown.", "08007", 0, e);
    }

    /**
     * The error for a statement that has exhausted the heap.
     *
     * @param undone whether nothing was committed since the statement began
     */
    public static SQLException outOfMemory(boolean undone, SQLException e) {
        if (!undone) {
            return new SQLException(
                    "The Java heap was full after the statement had begun to commit, so its outcome is unknown: check the data"
                            + " before you repeat it, and increase the heap (-Xmx).",
                    "08007",
                    ErrorCode.OUT_OF_MEMORY,
                    e);
        }
        return new SQLException(
                "The Java heap is too small for this statement, and its transaction was rolled back: read fewer rows at a time,"
                        + " set LAZY_QUERY_EXECUTION=TRUE, or increase the heap (-Xmx).",
                "53200",
                ErrorCode.OUT_OF_MEMORY,
                e);
    }

    /**
     * Returns whether an OutOfMemoryError has caused this error. H2 wraps it, adds it to the error of a later step, or
     * reports only its own error code. Errors that the key space has classified keep their meaning: after an unknown
     * outcome the transaction may be committed.
     */
    public static boolean isOutOfMemory(Throwable failure) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        ArrayDeque<Throwable> open = new ArrayDeque<>();
        open.add(failure);
        boolean found = false;
        while (!open.isEmpty() && seen.size() < MAX_CAUSES) {
            Throwable at = open.remove();
            if (!seen.add(at)) {
                continue;
            }
            if (at instanceof KeySpaceException known && known.kind() != FailureKind.INTERNAL) {
                return false;
            }
            found |= at instanceof OutOfMemoryError;
            if (at instanceof SQLException sql) {
                found |= sql.getErrorCode() == ErrorCode.OUT_OF_MEMORY;
                addIfPresent(open, sql.getNextException());
            }
            addIfPresent(open, at.getCause());
            Collections.addAll(open, at.getSuppressed());
        }
        return found;
    }

    private static void addIfPresent(ArrayDeque<Throwable> open, Throwable next) {
        if (next != null) {
            open.add(next);
        }
    }

    /** The statement has closed H2. */
    public static SQLException shutDown() {
        return new SQLException(
                "SHUTDOWN is not supported: an embedded database closes with its last connection, and SIGTERM"
                        + " stops a node.",
                "HYC00",
                ErrorCode.FEATURE_NOT_SUPPORTED_1);
    }

    /** H2 keeps a prepared transaction in memory only. */
    public static SQLException twoPhaseCommit() {
        return new SQLException(
                "PREPARE COMMIT is not supported: a crash would roll the prepared transaction back. It is still"
                        + " open; end it with COMMIT or ROLLBACK.",
                "HYC00",
                ErrorCode.FEATURE_NOT_SUPPORTED_1);
    }

    /** A pool would close its connection after the SQLState 0A000. */
    public static SQLException unsupported(String what, String alternative) {
        return DbException.getJdbcSQLException(
                what + " is not supported: " + alternative,
                null,
                "HYC00",
                ErrorCode.FEATURE_NOT_SUPPORTED_1,
                null,
                null);
    }

    public static SQLException mistakenJoinColumn() {
        return new SQLException(
                "A RIGHT JOIN of a table with itself by USING or NATURAL cannot name a common column without its table:"
                        + " write the alias of the right side before the column, or use a LEFT JOIN.",
                "HYC00",
                ErrorCode.FEATURE_NOT_SUPPORTED_1);
    }

    /** Whether the statement names an object that the catalog does not contain. */
    public static boolean missesObject(SQLException e) {
        return switch (e.getErrorCode()) {
            case ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1,
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_DATABASE_EMPTY_1,
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_WITH_CANDIDATES_2,
                    ErrorCode.COLUMN_NOT_FOUND_1,
                    ErrorCode.SCHEMA_NOT_FOUND_1,
                    ErrorCode.SEQUENCE_NOT_FOUND_1,
                    ErrorCode.INDEX_NOT_FOUND_1,
                    ErrorCode.FUNCTION_NOT_FOUND_1 -> true;
            default -> false;
        };
    }

    /** The kind of the error of the key space that caused this error, or null. */
    public static FailureKind kind(SQLException e) {
        KeySpaceException cause = Causes.find(e, KeySpaceException.class);
        return cause == null ? null : cause.kind();
    }
}
