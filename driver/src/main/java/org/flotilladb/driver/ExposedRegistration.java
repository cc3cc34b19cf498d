package org.flotilladb.driver;

import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Tells JetBrains Exposed that Flotilla's URLs have the dialect of H2. Exposed has a method for this, but no service that it
 * would load in time, so the driver and the DataSource call the method when their classes are loaded.
 */
public final class ExposedRegistration {
    /** The class of Exposed 1, and that of earlier versions. */
    private static final List<String> CLASSES =
            List.of("org.jetbrains.exposed.v1.jdbc.Database", "org.jetbrains.exposed.sql.Database");

    private ExposedRegistration() {}

    /** Does nothing in an application without Exposed. */
    public static void register() {
        for (String name : CLASSES) {
            try {
                Object companion = Class.forName(name).getField("Companion").get(null);
                companion
                        .getClass()
                        .getMethod("registerJdbcDriver", String.class, String.class, String.class)
                        .invoke(companion, JdbcUrl.PREFIX, "org.flotilladb.Driver", "H2");
            } catch (ClassNotFoundException e) {
                // The application does not use this version.
            } catch (ReflectiveOperationException | LinkageError e) {
                LoggerFactory.getLogger(ExposedRegistration.class)
                        .warn("Cannot register the driver with Exposed; call Database.registerJdbcDriver", e);
            }
        }
    }
}
