package org.flotilladb.driver.cluster;

import java.sql.SQLException;

/** The nodes have accepted the login, but the user may only have sessions at them. */
public final class KeysRefusedException extends SQLException {

    private static final long serialVersionUID = 1L;

    public KeysRefusedException() {
        super(
                "Only administrators of a database may read its keys, which SQL in the client needs: leave SQL_AT=CLIENT out,"
                        + " or log in as an administrator.",
                "42501",
                90040);
    }
}
