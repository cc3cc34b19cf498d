package org.flotilladb.postgres;

import java.sql.Connection;
import java.sql.SQLException;

/** The databases behind a port. Safe for use by many threads. */
public interface PortDatabases {
    /**
     * Opens a connection to a database that exists, with no other proof of the user than the password.
     *
     * @param database a name without the separators of a URL
     * @param password not blank
     */
    Connection connect(String database, String user, String password) throws SQLException;

    /** Whether nodes run the SQL of these connections. If this process does, the port refuses administrators. */
    boolean runAtNodes();
}
