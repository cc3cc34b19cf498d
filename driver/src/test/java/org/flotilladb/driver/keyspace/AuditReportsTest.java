package org.flotilladb.driver.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuditReportsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "'it''s a; secret'",
                "$$a secret$$",
                "12345",
                "\"a secret\"",
                "/* secret */ 'secret'",
                "U&'secret'"
            })
    void reportHidesPasswordInAnyForm(String password) {
        assertEquals(
                "CREATE USER app PASSWORD ? ADMIN",
                AuditReports.withoutSecrets("CREATE USER app PASSWORD " + password + " ADMIN"));
        assertEquals(
                "CREATE USER app IDENTIFIED BY ?",
                AuditReports.withoutSecrets("CREATE USER app IDENTIFIED BY " + password));
    }

    @Test
    void reportKeepsNamesAndHidesLiterals() {
        assertEquals(
                "ALTER USER \"it's $1\" SET SALT ? HASH ?; COMMENT ON TABLE t IS ?",
                AuditReports.withoutSecrets(
                        "ALTER USER \"it's $1\"\n SET SALT '01' HASH $$02$$; COMMENT ON TABLE t IS 'open"));
    }
}
