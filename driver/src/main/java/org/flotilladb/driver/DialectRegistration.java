package org.flotilladb.driver;

import org.slf4j.LoggerFactory;

/**
 * Tells the libraries that choose their dialect by the URL that Flotilla's is that of H2. They have methods for this, but no service that
 * they would load in time, so the driver and the DataSource call these methods when their classes are loaded.
 */
public final class DialectRegistration {
    private DialectRegistration() {}

    private interface Call {
        void on(Class<?> library) throws ReflectiveOperationException;
    }

    /** Does nothing in an application without such a library. */
    public static void register() {
        call("org.jetbrains.exposed.v1.jdbc.Database", DialectRegistration::registerWithExposed);
        // Exposed before version 1.
        call("org.jetbrains.exposed.sql.Database", DialectRegistration::registerWithExposed);
        call(
                "com.github.pagehelper.page.PageAutoDialect",
                library -> library.getMethod("registerDialectAlias", String.class, Class.class)
                        .invoke(null, "flotilla", Class.forName("com.github.pagehelper.dialect.helper.HsqldbDialect")));
    }

    private static void registerWithExposed(Class<?> database) throws ReflectiveOperationException {
        Object companion = database.getField("Companion").get(null);
        companion
                .getClass()
                .getMethod("registerJdbcDriver", String.class, String.class, String.class)
                .invoke(companion, JdbcUrl.PREFIX, "org.flotilladb.Driver", "H2");
    }

    private static void call(String className, Call registration) {
        try {
            registration.on(Class.forName(className));
        } catch (ClassNotFoundException e) {
            // The application does not use this library.
        } catch (ReflectiveOperationException | LinkageError e) {
            LoggerFactory.getLogger(DialectRegistration.class)
                    .warn("Cannot register the driver with {}; give that library the dialect of H2", className, e);
        }
    }
}
