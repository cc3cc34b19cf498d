package org.flotilladb.liquibase;

import liquibase.database.Database;
import liquibase.database.DatabaseConnection;
import liquibase.database.core.H2Database;
import liquibase.exception.UnexpectedLiquibaseException;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.ServiceFiles;

/**
 * Tells Liquibase the driver of {@code jdbc:flotilla:} URLs, for its Maven plug-in and its command line. It claims no
 * connection, so Liquibase uses its own support for H2, and change sets with {@code dbms="h2"} apply.
 */
public final class FlotillaDriverLookup extends H2Database {
    /** Liquibase asks only one class of each name. */
    @Override
    public String getShortName() {
        return "flotilla";
    }

    @Override
    public String getDefaultDriver(String url) {
        requireOtherDatabases();
        return DatabaseAccess.accepts(url) ? "org.flotilladb.Driver" : null;
    }

    @Override
    public boolean isCorrectDatabaseImplementation(DatabaseConnection connection) {
        requireOtherDatabases();
        return false;
    }

    /** Without them, Liquibase would go on, and skip the change sets for H2. */
    private static void requireOtherDatabases() {
        ServiceFiles.hidesLibrary(Database.class).ifPresent(message -> {
            throw new UnexpectedLiquibaseException(message);
        });
    }
}
