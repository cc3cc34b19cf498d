package org.flotilladb.engine.internal.mirror;

import org.flotilladb.engine.internal.h2.StoredUser;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.util.StringUtils;

/**
 * Rejects administrators without a password in clusters. The script of a database without a password contains a
 * statement that creates such a user. In a cluster every other process could log in as this administrator.
 */
public final class AdminPasswords {
    private AdminPasswords() {}

    /** @param sql the catalog's statement that creates the user */
    public static void check(String sql) {
        StoredUser user = StoredUser.parse(sql);
        if (user == null || !user.isAdmin() || !user.isWithoutPassword()) {
            return;
        }
        String name = StringUtils.quoteIdentifier(user.name());
        throw DbException.get(
                ErrorCode.FEATURE_NOT_SUPPORTED_1,
                "the administrator " + name + " without a password, in a cluster; run CREATE USER " + name
                        + " PASSWORD '...' ADMIN first (a script then leaves the user as it is), or remove the statement"
                        + " from the script");
    }
}
