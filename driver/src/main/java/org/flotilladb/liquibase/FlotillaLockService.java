package org.flotilladb.liquibase;

import java.sql.SQLTransactionRollbackException;
import java.util.Objects;
import java.util.stream.Stream;
import liquibase.Scope;
import liquibase.database.Database;
import liquibase.database.ObjectQuotingStrategy;
import liquibase.exception.DatabaseException;
import liquibase.exception.LockException;
import liquibase.exception.UnexpectedLiquibaseException;
import liquibase.executor.ExecutorService;
import liquibase.lockservice.StandardLockService;
import liquibase.statement.core.InsertStatement;

/**
 * Gives Liquibase's lock to one instance at a time, also in an empty database. Liquibase counts the rows of its lock
 * table, and if there is none, deletes all and inserts a free lock. That removes a lock which another instance has
 * acquired since the count. This service only inserts: the slower instance then violates the primary key, and
 * Liquibase counts again.
 */
public final class FlotillaLockService extends StandardLockService {
    /** A minute with the default LOCK_TIMEOUT. */
    private static final int MAX_RELEASE_ATTEMPTS = 30;

    @Override
    public int getPriority() {
        return PRIORITY_DATABASE;
    }

    @Override
    public boolean supports(Database database) {
        return FlotillaChangeLogHistoryService.isFlotilla(database);
    }

    /** An instance may pause while it writes the row of the lock. Liquibase then asks again, as it does while another one migrates. */
    @Override
    public boolean acquireLock() throws LockException {
        try {
            return super.acquireLock();
        } catch (LockException e) {
            if (mayBeRepeated(e)) {
                return false;
            }
            throw e;
        }
    }

    /** A lock that remains would stop each later start. */
    @Override
    public void releaseLock() throws LockException {
        for (int attempt = 1; ; attempt++) {
            try {
                super.releaseLock();
                return;
            } catch (LockException e) {
                if (attempt == MAX_RELEASE_ATTEMPTS || !mayBeRepeated(e)) {
                    throw e;
                }
            }
        }
    }

    /** A conflict or a lock timeout, after which nothing is committed. */
    private static boolean mayBeRepeated(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(SQLTransactionRollbackException.class::isInstance);
    }

    /** Liquibase has no method for the initialization alone, so this check does it. */
    @Override
    protected boolean isDatabaseChangeLogLockTableInitialized(boolean tableJustCreated, boolean forceRecheck) {
        if (!super.isDatabaseChangeLogLockTableInitialized(tableJustCreated, forceRecheck)) {
            insertFreeLock();
        }
        return true;
    }

    private void insertFreeLock() {
        InsertStatement insert = new InsertStatement(
                        database.getLiquibaseCatalogName(),
                        database.getLiquibaseSchemaName(),
                        database.getDatabaseChangeLogLockTableName())
                .addColumnValue("ID", 1)
                .addColumnValue("LOCKED", false);
        ObjectQuotingStrategy quoting = database.getObjectQuotingStrategy();
        // Liquibase names its own tables in this way, whatever the change log has set.
        database.setObjectQuotingStrategy(ObjectQuotingStrategy.LEGACY);
        try {
            Scope.getCurrentScope()
                    .getSingleton(ExecutorService.class)
                    .getExecutor("jdbc", database)
                    .execute(insert);
            database.commit();
        } catch (DatabaseException e) {
            throw new UnexpectedLiquibaseException(e);
        } finally {
            database.setObjectQuotingStrategy(quoting);
        }
    }
}
