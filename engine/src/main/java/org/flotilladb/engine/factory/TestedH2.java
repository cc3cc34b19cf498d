package org.flotilladb.engine.factory;

import java.sql.SQLException;
import org.h2.engine.Constants;

/**
 * Guards each start of the driver or of a node against an untested version of H2. With the separate jars the application's build chooses
 * the version, and the engine replaces parts of H2, so another one could lose rows without an error. This class needs no class that such a
 * version may lack. Safe for many threads.
 */
public final class TestedH2 {
    /** Must equal {@code h2.version} in pom.xml. */
    private static final String VERSION = "2.6.260";

    private static final String FOUND = found();

    private TestedH2() {}

    /** The compiler would copy these constants into this class. */
    private static String found() {
        try {
            return constant("VERSION_MAJOR") + "." + constant("VERSION_MINOR") + "." + constant("BUILD_ID");
        } catch (ReflectiveOperationException | LinkageError e) {
            return "of an unknown version";
        }
    }

    private static Object constant(String name) throws ReflectiveOperationException {
        return Constants.class.getField(name).get(null);
    }

    /** @throws SQLException with the way to set the version in Maven, Gradle and Spring Boot */
    public static void require() throws SQLException {
        if (!FOUND.equals(VERSION)) {
            throw new SQLException(
                    "The class path has H2 " + FOUND + ", with which Flotilla could return wrong results."
                            + " Use H2 " + VERSION + "."
                            + " In Maven, put com.h2database:h2:" + VERSION + " first into dependencyManagement."
                            + " In Gradle, add implementation(\"com.h2database:h2:" + VERSION + "!!\")."
                            + " With Spring Boot, set the property h2.version to " + VERSION + "."
                            + " Or depend on org.flotilladb:flotilla, which contains its own H2.",
                    "08001");
        }
    }
}
