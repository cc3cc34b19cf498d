package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;

/**
 * Loads the {@link EmbeddedNodeProvider} with {@link ServiceLoader}, first with the class loader of the driver, then
 * with that of the thread.
 */
final class EmbeddedNodeLoader {
    /** The search reads all jars. A provider of another class loader is not kept, because its application may be undeployed. */
    private static volatile EmbeddedNodeProvider own;

    private EmbeddedNodeLoader() {}

    static EmbeddedNodeProvider find() throws SQLException {
        if (own != null) {
            return own;
        }
        ClassLoader driver = EmbeddedNodeLoader.class.getClassLoader();
        EmbeddedNodeProvider found =
                find(Arrays.asList(driver, Thread.currentThread().getContextClassLoader()));
        if (found.getClass().getClassLoader() == driver) {
            own = found;
        }
        return found;
    }

    static EmbeddedNodeProvider find(List<ClassLoader> loaders) throws SQLException {
        for (ClassLoader loader : loaders) {
            try {
                for (EmbeddedNodeProvider provider : ServiceLoader.load(EmbeddedNodeProvider.class, loader)) {
                    return provider;
                }
            } catch (ServiceConfigurationError e) {
                throw new SQLException("The embedded node cannot be loaded: " + e.getMessage() + ".", "08001", e);
            }
        }
        throw new SQLException(
                "A database inside this process needs the node's classes: add org.flotilladb:flotilla-server to the"
                        + " class path.",
                "08001",
                90046);
    }
}
