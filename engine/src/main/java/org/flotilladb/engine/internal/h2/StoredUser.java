package org.flotilladb.engine.internal.h2;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.h2.engine.Constants;
import org.h2.engine.DbObject;
import org.h2.security.SHA256;
import org.h2.util.MathUtils;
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
            "USER IF NOT EXISTS (U&)?\"((?:[^\"]|\"\")*)\".* SALT '([0-9a-f]*)' HASH '([0-9a-f]*)'( ADMIN)?$",
            Pattern.DOTALL);

    /** The beginning of a salt that marks an account of an administrator of the cluster. H2's own salts have 8 bytes. */
    private static final String CLUSTER_MARK = "cluster:";

    /** The same for the initial administrator, if it was created without a password. */
    private static final String UNSET_MARK = "not set:";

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
        if (!user.find()) {
            return null;
        }
        String name = user.group(2).replace("\"\"", "\"");
        return new StoredUser(
                user.group(1) == null ? name : StringUtils.decodeUnicodeStringSQL(name, '\\'),
                StringUtils.convertHexToBytes(user.group(3)),
                StringUtils.convertHexToBytes(user.group(4)),
                user.group(5) != null);
    }

    /**
     * Whether this is the account under which an administrator of the database main works in another database. The mark is in the salt, so
     * it survives a backup and ends when the account receives a password of its own.
     */
    public boolean isOfCluster() {
        return hasMark(CLUSTER_MARK);
    }

    /** Whether the initial password of the nodes may still become the password of this user. */
    public boolean awaitsPassword() {
        return hasMark(UNSET_MARK);
    }

    private boolean hasMark(String mark) {
        return salt.length > mark.length() && new String(salt, StandardCharsets.ISO_8859_1).startsWith(mark);
    }

    /** Returns the clause {@code SALT ... HASH ...} for an account that {@link #isOfCluster}. */
    public static String clusterPassword(byte[] passwordHash) {
        return markedPassword(CLUSTER_MARK, passwordHash);
    }

    /** The same for an account that {@link #awaitsPassword}. No password fits it. */
    public static String unsetPassword() {
        return markedPassword(UNSET_MARK, MathUtils.secureRandomBytes(4 * UNSET_MARK.length()));
    }

    /** The same for an ordinary account. */
    public static String saltedPassword(byte[] passwordHash) {
        return markedPassword("", passwordHash);
    }

    private static String markedPassword(String mark, byte[] passwordHash) {
        byte[] salt = MathUtils.secureRandomBytes(mark.length() + Constants.SALT_LEN);
        System.arraycopy(mark.getBytes(StandardCharsets.ISO_8859_1), 0, salt, 0, mark.length());
        return "SALT '" + StringUtils.convertBytesToHex(salt) + "' HASH '"
                + StringUtils.convertBytesToHex(SHA256.getHashWithSalt(passwordHash, salt)) + "'";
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
