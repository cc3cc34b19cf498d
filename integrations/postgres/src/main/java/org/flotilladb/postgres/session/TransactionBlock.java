package org.flotilladb.postgres.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL's transactions over a JDBC connection. A statement that is alone runs in autocommit mode, in which Flotilla repeats it
 * after a conflict or the loss of a node. Used by the thread of its connection.
 */
final class TransactionBlock {
    private static final int MAX_SAVEPOINTS = 1000;

    private enum State {
        /** No transaction is open. */
        IDLE,
        /** The statements of one message, or those before one Sync. */
        IMPLICIT,
        /** After BEGIN. */
        EXPLICIT,
        /** After an error in an explicit transaction, which now waits for its rollback. */
        FAILED
    }

    private record NamedSavepoint(String name, Savepoint point, PgSettings.Snapshot settings, boolean isReadOnly) {}

    private final Connection connection;
    private final PgSettings settings;
    private final List<NamedSavepoint> savepoints = new ArrayList<>();
    private State state = State.IDLE;

    /** Whether the database has run a statement of the open transaction. */
    private boolean hasBegun;

    /** Whether such a statement may have written or locked rows. */
    private boolean hasWritten;

    /** Whether DDL has run in it. */
    private boolean hasDefined;

    /** Null for the default of the session. */
    private @Nullable String isolation;

    private @Nullable Boolean readOnly;
    private long endedCount;

    /** What JDBC was told last. Each change may cost a request. */
    private boolean isAutoCommit = true;

    private int jdbcLevel = Connection.TRANSACTION_READ_COMMITTED;

    TransactionBlock(Connection connection, PgSettings settings) throws SQLException {
        this.connection = connection;
        this.settings = settings;
        connection.setAutoCommit(true);
    }

    /** The letter in the message ReadyForQuery. */
    char status() {
        return state == State.EXPLICIT ? 'T' : state == State.FAILED ? 'E' : 'I';
    }

    boolean hasBegun() {
        return hasBegun;
    }

    /** Rises with the end of each transaction, which ends its portals. */
    long endedCount() {
        return endedCount;
    }

    String isolation() throws PgException {
        return isolation != null ? isolation : settings.get(PgSettings.ISOLATION);
    }

    boolean isReadOnly() throws PgException {
        return readOnly != null ? readOnly : settings.get(PgSettings.READ_ONLY).equals("on");
    }

    void checkNotFailed() throws PgException {
        if (state == State.FAILED) {
            throw new PgException(
                    "25P02", "current transaction is aborted: end it with ROLLBACK, or roll back to a savepoint");
        }
    }

    /** @param isAlone whether it may commit by itself, unless a transaction is open */
    void beforeStatement(boolean isAlone) throws SQLException {
        if (hasBegun) {
            return;
        }
        state = state == State.IDLE && !isAlone ? State.IMPLICIT : state;
        isolation = isolation();
        readOnly = isReadOnly();
        int level = PgSettings.LEVELS.getOrDefault(isolation, jdbcLevel);
        if (level != jdbcLevel) {
            connection.setTransactionIsolation(level);
            jdbcLevel = level;
        }
        if (state != State.IDLE) {
            connection.setAutoCommit(false);
            isAutoCommit = false;
            hasBegun = true;
        }
    }

    /** Returns false if a transaction was open already. */
    boolean begin() {
        boolean isNew = state != State.EXPLICIT;
        state = State.EXPLICIT;
        return isNew;
    }

    /** Null leaves a mode as it is. */
    void setModes(@Nullable String level, @Nullable Boolean onlyReads) throws PgException {
        if (hasBegun
                && ((level != null && !level.equals(isolation()))
                        || (Boolean.FALSE.equals(onlyReads) && isReadOnly()))) {
            throw new PgException(
                    "25001",
                    "the transaction has run a statement: set its isolation level and READ WRITE before the first one");
        }
        isolation = level != null ? level : isolation;
        readOnly = onlyReads != null ? onlyReads : readOnly;
    }

    /** Returns whether it has committed. A failed transaction rolls back. */
    boolean end(boolean commits) throws SQLException {
        boolean hasCommitted = false;
        try {
            if (commits && state != State.FAILED) {
                if (hasBegun) {
                    connection.commit();
                }
                hasCommitted = true;
            }
        } finally {
            boolean rollsBack = hasBegun && !hasCommitted;
            state = State.IDLE;
            hasBegun = false;
            hasWritten = false;
            hasDefined = false;
            isolation = null;
            readOnly = null;
            savepoints.clear();
            endedCount++;
            returnToAutoCommit(rollsBack);
            settings.transactionEnded(hasCommitted);
        }
        return hasCommitted;
    }

    /** If this fails, only the end of the connection keeps the writes from being committed with a later statement. */
    private void returnToAutoCommit(boolean rollsBack) throws SQLException {
        try {
            if (rollsBack) {
                connection.rollback();
            }
            if (!isAutoCommit) {
                connection.setAutoCommit(true);
                isAutoCommit = true;
            }
        } catch (SQLException e) {
            connection.close();
        }
    }

    /** At the end of a simple query, and at Sync. */
    void endImplicit() throws SQLException {
        if (state == State.IDLE || state == State.IMPLICIT) {
            end(true);
        }
    }

    /** After any error. */
    void fail(String sqlState) throws SQLException {
        if (state == State.IDLE || state == State.IMPLICIT) {
            end(false);
            return;
        }
        // After a conflict or the loss of a node, the database has also undone the writes before the savepoints.
        if (savepoints.isEmpty() || sqlState.startsWith("40") || sqlState.startsWith("08")) {
            // Nothing can save the transaction, so others need not wait for its locks.
            boolean keepsDefinition = hasDefined;
            end(false);
            hasDefined = keepsDefinition;
        }
        state = State.FAILED;
    }

    void beforeWrite() {
        hasWritten = hasBegun;
    }

    /** DDL commits the transaction of the database, which has the savepoints. */
    void beforeDefinition() throws PgException {
        if (hasWritten) {
            throw new PgException(
                    "25001",
                    "DDL would commit the rows that this transaction has written or locked: commit them first");
        }
        savepoints.clear();
    }

    /** H2 would keep CREATE SEQUENCE and a few others in the transaction. */
    void definitionRan() throws SQLException {
        hasDefined = state != State.IDLE;
        if (hasBegun) {
            connection.commit();
        }
    }

    boolean hasDefined() {
        return hasDefined;
    }

    /** For COMMIT and ROLLBACK. Returns whether it has committed. */
    boolean finish(boolean commits) throws SQLException {
        boolean keepsDefinition = hasDefined;
        boolean hasCommitted = end(commits);
        if (keepsDefinition && !hasCommitted) {
            throw PgException.unsupported(
                    "to roll back DDL", "the transaction has ended and its rows are undone, but undo its DDL yourself");
        }
        return hasCommitted;
    }

    void savepoint(String name) throws SQLException {
        if (state != State.EXPLICIT) {
            throw new PgException("25P01", "a savepoint needs a transaction: run BEGIN first");
        }
        if (savepoints.size() == MAX_SAVEPOINTS) {
            throw new PgException("54000", "the transaction has " + MAX_SAVEPOINTS + " savepoints: release some");
        }
        beforeStatement(false);
        // H2 forgets no name before the end of the transaction, so the names repeat.
        savepoints.add(new NamedSavepoint(
                name, connection.setSavepoint("PORT_" + savepoints.size()), settings.snapshot(), isReadOnly()));
    }

    void release(String name) throws PgException {
        savepoints.subList(indexOf(name), savepoints.size()).clear();
    }

    void rollBackTo(String name) throws SQLException {
        int index = indexOf(name);
        connection.rollback(savepoints.get(index).point());
        settings.restore(savepoints.get(index).settings());
        readOnly = savepoints.get(index).isReadOnly();
        savepoints.subList(index + 1, savepoints.size()).clear();
        state = State.EXPLICIT;
    }

    private int indexOf(String name) throws PgException {
        for (int i = savepoints.size() - 1; i >= 0; i--) {
            if (savepoints.get(i).name().equals(name)) {
                return i;
            }
        }
        throw new PgException(
                "3B001",
                "there is no savepoint " + PgException.quote(name) + "; DDL and the end of a transaction remove all");
    }
}
