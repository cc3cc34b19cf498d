package org.flotilladb.engine.internal.h2;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.h2.engine.Constants;
import org.slf4j.LoggerFactory;

/**
 * The version of H2 in this process. With the separate jars the application's build chooses it. The engine replaces parts of H2, so an
 * untested version could lose rows without an error. Safe for many threads.
 */
public final class H2Version {
    /** Must equal {@code h2.version} in pom.xml. */
    static final String CURRENT = "2.6.260";

    /** Spring Boot 4.2 chooses it. The campaign compares Flotilla on this version, too. */
    static final String PREVIOUS = "2.5.252";

    private static final String FOUND = found();
    private static final boolean IS_CURRENT = FOUND.equals(CURRENT);
    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private H2Version() {}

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

    static boolean isCurrent() {
        return IS_CURRENT;
    }

    /** Throws unless this version is tested. Warns once about the previous one. */
    public static void check() throws SQLException {
        if (IS_CURRENT) {
            return;
        }
        if (!FOUND.equals(PREVIOUS)) {
            throw new SQLException(
                    "The class path has H2 " + FOUND
                            + ", with which Flotilla is not tested and could return wrong results. " + advice(),
                    "08001");
        }
        if (HAS_WARNED.compareAndSet(false, true)) {
            LoggerFactory.getLogger(H2Version.class)
                    .warn(
                            "The class path has H2 {}. Flotilla works with it, but then has its faults in joins, recursive queries and"
                                    + " the rights of views. {}",
                            FOUND,
                            advice());
        }
    }

    private static String advice() {
        return "Use H2 " + CURRENT + ". In Maven, put com.h2database:h2:" + CURRENT
                + " first into dependencyManagement."
                + " In Gradle, add implementation(\"com.h2database:h2:" + CURRENT + "!!\")."
                + " With Spring Boot, set the property h2.version to " + CURRENT + "."
                + " Or depend on org.flotilladb:flotilla, which contains its own H2.";
    }
}
