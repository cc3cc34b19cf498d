package org.flotilladb.driver.cluster;

import java.sql.SQLException;

/** The nodes have accepted the login, but the user may only have sessions at them. */
public final class KeysRefusedException extends SQLException {

    private static final long serialVersionUID = 1L;

    public KeysRefusedException() {
        super(
                "This client may not read keys, which SQL in the client and this command need: leave SQL_AT=CLIENT out. Or log in"
                        + " as an administrator if the nodes have certificates, and otherwise use their account of the"
                        + " operating system or their FLOTILLA_SECRET_FILE.",
                "42501",
                90040);
    }
}
