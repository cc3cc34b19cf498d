package org.flotilladb.engine.internal.h2;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.h2.engine.DbObject;
import org.h2.security.SHA256;
import org.h2.util.StringUtils;
import org.h2.util.Utils;

/**
 * A user as H2 writes it to the catalog.
 *
 * @param salt of the password
 * @param hash of the salt and of H2's hash of the user name and the password; empty without a password
 */
public record StoredUser(String name, byte[] salt, byte[] hash, boolean isAdmin) {
    private static final Pattern TEXT = Pattern.compile(
            "USER IF NOT EXISTS \"((?:[^\"]|\"\")*)\".* SALT '([0-9a-f]*)' HASH '([0-9a-f]*)'( ADMIN)?$",
            Pattern.DOTALL);

    /** Returns the user that a row of the catalog defines, or null. */
    public static StoredUser of(CatalogRow row) {
        return row.type() == DbObject.USER ? parse(row.sql()) : null;
    }

    /**
     * Parses the catalog's statement that creates the user.
     *
     * @return null if the statement has another form
     */
    public static StoredUser parse(String sql) {
        Matcher user = TEXT.matcher(sql);
        return user.find()
                ? new StoredUser(
                        user.group(1).replace("\"\"", "\""),
                        StringUtils.convertHexToBytes(user.group(2)),
                        StringUtils.convertHexToBytes(user.group(3)),
                        user.group(4) != null)
                : null;
    }

    /** @param passwordHash H2's hash of the user name and the password */
    public boolean hasPassword(byte[] passwordHash) {
        return hash.length > 0 && Utils.compareSecure(SHA256.getHashWithSalt(passwordHash, salt), hash);
    }

    /** Whether the user has no password, or an empty one. */
    public boolean isWithoutPassword() {
        return hash.length == 0 || hasPassword(SHA256.getKeyPasswordHash(name, new char[0]));
    }
}
