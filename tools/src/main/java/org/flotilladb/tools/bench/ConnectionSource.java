package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Opens connections to the database under test. Each client thread has its own connection. Safe for use by many
 * threads.
 */
@FunctionalInterface
public interface ConnectionSource {
    Connection open() throws SQLException;
}
