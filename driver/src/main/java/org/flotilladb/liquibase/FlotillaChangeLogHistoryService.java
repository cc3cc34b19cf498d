package org.flotilladb.liquibase;

import java.sql.SQLException;
import liquibase.changelog.StandardChangeLogHistoryService;
import liquibase.database.Database;
import liquibase.exception.DatabaseException;

/**
 * Permits several instances of an application to run Liquibase concurrently on an empty database. Liquibase creates its
 * table {@code DATABASECHANGELOG} before it acquires its lock. The second instance finds the table and continues.
 * Liquibase finds this class by {@link java.util.ServiceLoader}; without Liquibase it is not loaded.
 */
public final class FlotillaChangeLogHistoryService extends StandardChangeLogHistoryService {
    private static final int MAX_ATTEMPTS = 5;
    private static final String ALREADY_EXISTS = "42S01";

    @Override
    public int getPriority() {
        return PRIORITY_DATABASE;
    }

    @Override
    public boolean supports(Database database) {
        return isFlotilla(database);
    }

    static boolean isFlotilla(Database database) {
        return database.getConnection() != null
                && String.valueOf(database.getConnection().getURL()).startsWith("jdbc:flotilla:");
    }

    @Override
    public void init() throws DatabaseException {
        for (int attempt = 1; ; attempt++) {
            try {
                super.init();
                return;
            } catch (DatabaseException e) {
                if (attempt == MAX_ATTEMPTS || !isCreatedByAnother(e)) {
                    throw e;
                }
                getDatabase().rollback();
                reset();
            }
        }
    }

    private static boolean isCreatedByAnother(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException sql && ALREADY_EXISTS.equals(sql.getSQLState())) {
                return true;
            }
        }
        return false;
    }
}
