package org.flotilladb.engine.factory;

import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.H2Version;

/** Guards each start of the driver or of a node against an untested version of H2. It needs no class that such a version may lack. */
public final class TestedH2 {
    private TestedH2() {}

    /** @throws SQLException with the way to set the version in Maven, Gradle and Spring Boot */
    public static void require() throws SQLException {
        H2Version.check();
    }
}
