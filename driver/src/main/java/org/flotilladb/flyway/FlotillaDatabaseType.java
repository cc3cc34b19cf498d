package org.flotilladb.flyway;

import java.sql.Connection;
import org.flotilladb.driver.ServiceFiles;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.extensibility.Plugin;
import org.flywaydb.core.internal.database.h2.H2DatabaseType;

/**
 * Tells Flyway that {@code jdbc:flotilla:} URLs belong to its support for H2. Flyway needs this where it is given a URL: in
 * its Maven plug-in, its command line and {@code spring.flyway.url}. Where it is given a DataSource, it recognizes H2 by the
 * product's name. Flyway finds this class by {@link java.util.ServiceLoader}; without Flyway nothing loads it.
 */
public final class FlotillaDatabaseType extends H2DatabaseType {
    /** Flyway asks this before it looks at a URL. Without its own plug-ins it would fail later, with a message that names no cause. */
    @Override
    public boolean isEnabled() {
        ServiceFiles.hidesLibrary(Plugin.class).ifPresent(message -> {
            throw new FlywayException(message);
        });
        return true;
    }

    @Override
    public String getName() {
        return "Flotilla";
    }

    @Override
    public boolean handlesJDBCUrl(String url) {
        return url.startsWith("jdbc:flotilla:");
    }

    @Override
    public String getDriverClass(String url, ClassLoader loader) {
        return "org.flotilladb.Driver";
    }

    @Override
    public boolean handlesDatabaseProductNameAndVersion(String product, String version, Connection connection) {
        return false;
    }
}
