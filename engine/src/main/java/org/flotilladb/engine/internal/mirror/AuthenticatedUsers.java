package org.flotilladb.engine.internal.mirror;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.Database;
import org.h2.engine.User;
import org.h2.message.DbException;
import org.h2.security.auth.AuthenticationInfo;
import org.h2.security.auth.Authenticator;

/**
 * Opens H2's sessions without a password. A connection proves its credentials once, and needs a new session of H2 for each mirror. Uses
 * H2's interface for external authentication. Stateless.
 */
public final class AuthenticatedUsers implements Authenticator {
    /** The setting of H2 that selects this authenticator. */
    public static final String SETTING = ";AUTHREALM=FLOTILLA";

    /** Lets the users of a database log in this way, also after {@code SET AUTHENTICATOR}. */
    public static void enable(Database database) {
        if (!(database.getAuthenticator() instanceof AuthenticatedUsers)) {
            database.setAuthenticator(new AuthenticatedUsers());
        }
    }

    /** The SQLState makes a pool replace the connection. */
    public static DbException dropped(String user) {
        return SqlErrorConverter.convert(new KeySpaceException(
                FailureKind.CLOSED, "The user " + user + " was dropped: open another connection."));
    }

    @Override
    public User authenticate(AuthenticationInfo info, Database database) {
        User user = database.findUser(info.getUserName());
        if (user == null) {
            throw dropped(info.getUserName());
        }
        return user;
    }

    @Override
    public void init(Database database) {
        // Nothing to prepare: the catalog contains the users.
    }
}
