package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;

import java.sql.SQLException;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.Test;

/** The separate jars understand the names that the one jar writes. {@code JarTest} in the module bundle tests the other direction. */
class H2ClassNamesTest {
    @Test
    void relocatedNamesMeanTheClassesOfH2() throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            run(
                    fixture.session(),
                    "CREATE ALIAS by_name FOR 'org.flotilladb.shaded.h2.util.StringUtils.toUpperEnglish'",
                    "CREATE ALIAS by_source AS 'String f(String s) { return org.flotilladb.shaded.h2.util.StringUtils.toUpperEnglish(s); }'");
            check(fixture.session(), "SELECT by_name('a'), by_source('b')", "A,B");
        }
    }
}
